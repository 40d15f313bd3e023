// A live plot: by default the last two minutes, one or two lines, marks where the leader changed.
import { svg } from "./dom.js";
import { duration } from "./words.js";

export const spanMs = 120_000;
const height = 120, left = 46, bottom = 16, top = 8;

function niceCeiling(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map((step) => step * power).find((step) => step >= value * 0.999);
}

// One path for each stretch without a hole.
function pathOf(samples, which, x, y) {
  let path = "";
  let isDown = false;
  for (const sample of samples) {
    const value = sample.values[which];
    if (value === null || value === undefined) { isDown = false; continue; }
    path += `${isDown ? "L" : "M"}${x(sample.at).toFixed(1)} ${y(value).toFixed(1)}`;
    isDown = true;
  }
  return path;
}

// samples: [{at, values: [..]}], oldest first; marks: times.
export function drawPlot(holder, { samples, marks = [], format, smallest, label, spanMsMax = spanMs }) {
  const width = Math.max(holder.clientWidth, 200);
  const now = Date.now();
  const span = Math.min(Math.max(now - (samples[0]?.at ?? now), 30_000), spanMsMax);  // wider while it fills
  const values = samples.flatMap((sample) => sample.values).filter((value) => typeof value === "number");
  const ceiling = niceCeiling(Math.max(smallest, ...values));
  const x = (at) => left + (width - left) * (1 - (now - at) / span);
  const y = (value) => top + (height - top - bottom) * (1 - value / ceiling);
  const lines = [0, 0.5, 1].map((part) => svg("g", {},
    svg("line", { class: "grid", x1: left, x2: width, y1: y(ceiling * part), y2: y(ceiling * part) }),
    svg("text", { x: left - 7, y: y(ceiling * part) + 4 }, format(ceiling * part))));
  const first = pathOf(samples, 0, x, y);
  const isWhole = samples.length > 1 && samples.every((sample) => typeof sample.values[0] === "number");
  const area = isWhole
    ? svg("path", { class: "area", d: `${first}L${x(samples.at(-1).at)} ${y(0)}L${x(samples[0].at)} ${y(0)}Z` }) : null;
  holder.replaceChildren(svg("svg", { class: "plot", viewBox: `0 0 ${width} ${height}`, height, role: "img", "aria-label": label },
    ...lines,
    svg("text", { class: "start", x: left, y: height - 2 }, `${duration(span)} ago`), svg("text", { x: width, y: height - 2 }, "now"),
    area,
    ...marks.filter((at) => now - at < span).map((at) => svg("line", { class: "mark", x1: x(at), x2: x(at), y1: top, y2: height - bottom })),
    svg("path", { class: "line first", d: first }),
    svg("path", { class: "line second", d: pathOf(samples, 1, x, y) })));
}

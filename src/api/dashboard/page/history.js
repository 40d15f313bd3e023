// The elections as this member has seen them: a strip of who led when, and a list, the newest first.
import { byId, html, setText, svg } from "./dom.js";
import { clock, duration } from "./words.js";

const minute = 60_000, stripMs = 15 * minute;
const colour = (leader) => (leader ? `leader-${leader.id % 7}` : "leader-none");

// Sightings become stretches: a change of the ballot alone, under one leader or none, begins no new one.
function stretchesOf(sightings) {
  const stretches = [];
  for (const { time, leader, ballot } of sightings) {
    const last = stretches.at(-1);
    if (last && last.leader?.id === leader?.id) {
      last.ballot = ballot;
      continue;
    }
    stretches.push({ from: Date.parse(time), leader, ballot });
  }
  stretches.forEach((stretch, i) => { stretch.to = stretches[i + 1]?.from ?? null; });
  return stretches;
}

// A gap is told with the leader that ended it.
function item(stretch, before) {
  const { round, priority, id } = stretch.ballot;
  const length = stretch.to === null ? " since then" : ` for ${duration(stretch.to - stretch.from)}`;
  const gap = before && !before.leader ? `, after ${duration(stretch.from - before.from)} without a leader` : "";
  const words = stretch.leader
    ? [html("strong", {}, `member ${stretch.leader.id} leads`), length,
      html("span", { class: "quiet" }, `, election round ${round}${priority > 0 ? `, priority ${priority}` : ""}${gap}`)]
    : [html("strong", { class: "bad" }, "no leader"), " since then",
      html("span", { class: "quiet" }, `; the last ballot is round ${round}, of member ${id}`)];
  return html("li", {},
    html("time", { datetime: new Date(stretch.from).toISOString(), title: new Date(stretch.from).toLocaleString() }, clock(stretch.from)),
    html("span", {}, svg("svg", { class: "dot", viewBox: "0 0 10 10", "aria-hidden": "true" }, svg("circle", { class: colour(stretch.leader), cx: 5, cy: 5, r: 5 })), ...words));
}

function strip(span, now) {
  const width = 1000;
  const x = (at) => width * Math.max(0, 1 - (now - at) / span);
  const parts = stretches.map((stretch) => {
    const to = x(stretch.to ?? now);
    const from = Math.min(x(stretch.from), to - (stretch.leader ? 0 : 3));  // a short gap is seen, too
    return svg("rect", { class: colour(stretch.leader), x: from, width: Math.max(to - from, 0), y: 0, height: 14 });
  });
  // Gaps on top.
  parts.sort((a, b) => a.classList.contains("leader-none") - b.classList.contains("leader-none"));
  return svg("svg", { viewBox: `0 0 ${width} 14`, height: 14, preserveAspectRatio: "none", role: "img", "aria-label": `Leaders in the last ${duration(span)}` }, ...parts);
}

let shown = "";
let stretches = [];

export function onElections(sightings) {
  const key = JSON.stringify(sightings);
  if (key !== shown) {
    shown = key;
    stretches = stretchesOf(sightings);
    const items = stretches.map((stretch, i) => (stretch.leader || stretch.to === null ? item(stretch, stretches[i - 1]) : null));
    byId("history").replaceChildren(...items.filter(Boolean).reverse());
  }
}

// `now` is that of this browser; its clock may differ from the member's a little.
export function drawStrip() {
  if (stretches.length === 0) return;
  const now = Math.max(Date.now(), stretches.at(-1).from);
  const span = Math.min(Math.max(now - stretches[0].from, minute), stripMs);
  byId("history-strip").replaceChildren(strip(span, now));
  setText(byId("history-legend"), `Leaders in the last ${duration(span)}, as this member saw it`);
}

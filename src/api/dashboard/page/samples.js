// Rates and histories. The members keep only current values, so the page samples them while it is open.
import { html } from "./dom.js";
import { drawPlot } from "./plot.js";
import { card } from "./widgets.js";
import { brief, count } from "./words.js";

// Over a shorter window, the rate of a quiet topic would jump between 0 and 1.
const rateWindowMs = 5_000;
const historyMs = 3_600_000, gapMs = 30_000;

export class Rates {
  constructor() { this.samples = []; }

  // Takes pairs of a counter's name and its value.
  add(counters) {
    const at = performance.now();
    this.samples.push({ at, counters: new Map(counters) });
    while (this.samples.length > 2 && at - this.samples[0].at > rateWindowMs) this.samples.shift();
  }

  // Returns the growth per second, or null if it is not known yet or the counter has restarted.
  of(name) {
    const old = this.samples[0], fresh = this.samples.at(-1);
    const rate = (1000 * (fresh.counters.get(name) - old.counters.get(name))) / (fresh.at - old.at);
    return rate >= 0 ? rate : null;
  }
}

// Histories outlive their views, so that a look at another page loses nothing.
const histories = new Map();

// Returns {element, add(value)}: a plot of up to an hour.
export function historyCard(title, subject) {
  const samples = histories.get(title + subject) ?? [], plot = html("div");
  histories.set(title + subject, samples);
  function add(value) {
    const at = Date.now();
    if (at - samples.at(-1)?.at > gapMs) samples.push({ at, values: [null] });
    if (value !== null) samples.push({ at, values: [value] });
    while (at - samples[0]?.at > historyMs) samples.shift();
    drawPlot(plot, { samples, smallest: 10, format: brief, spanMsMax: historyMs, label: `${title}: now ${count(value)}` });
  }
  return { add, element: card(html("figure", {},
    html("figcaption", {}, html("h2", {}, title), html("span", { class: "now" }, "recorded while this page is open")), plot)) };
}

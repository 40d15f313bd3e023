// Message rate and latencies out of the metrics, which only count.
import { byId, html, memberLink } from "./dom.js";
import { drawPlot, spanMs } from "./plot.js";
import { count, duration, unbroken } from "./words.js";

const windowMs = 5_000;  // for the percentiles: a second alone may have no acknowledgement in it
const gapMs = 15_000;
const scrapes = [];      // {at, values}
const rate = [], latency = [], marks = [];
let title = "";

export function onLeaderChange(at) { marks.push(at); }

export const messagesPerSecond = () => rate.at(-1)?.values[0] ?? 0;

// The value below which `share` of what was observed between two scrapes lies; null: nothing was observed.
function percentile(name, before, after, share) {
  const grown = (key) => (after.get(key) ?? 0) - (before.get(key) ?? 0);
  const total = grown(`${name}_count`);
  if (!(total > 0)) return null;
  let lower = 0, below = 0;
  for (const key of after.keys()) {
    if (!key.startsWith(`${name}_bucket{le="`)) continue;
    const upper = Number(key.slice(key.indexOf('"') + 1, key.lastIndexOf('"')));
    const upTo = grown(key);
    if (upTo >= total * share) {
      if (!Number.isFinite(upper)) return lower;
      return lower + (upper - lower) * ((total * share - below) / Math.max(upTo - below, 1));
    }
    lower = upper;
    below = upTo;
  }
  return lower;
}

function forgetOld(list, now) {
  while (list.length > 0 && now - (list[0].at ?? list[0]) > spanMs + 2_000) list.shift();
}

export function onMetrics(values, isLeader) {
  const now = Date.now();
  const last = scrapes.at(-1);
  const name = "bellwether_appended_messages_total";
  // Another process counts from 0 again.
  const hasStartedAnew = last && values.get("process_start_time_seconds") !== last.values.get("process_start_time_seconds");
  // There are no scrapes while another view is shown.
  if (hasStartedAnew || (last && now - last.at > gapMs)) addGap(now);
  if (scrapes.length > 0) {
    const seconds = (now - last.at) / 1000;
    rate.push({ at: now, values: [Math.max(values.get(name) - last.values.get(name), 0) / seconds] });
    const old = scrapes.find((scrape) => now - scrape.at <= windowMs + 500) ?? last;
    const of = isLeader ? "bellwether_acknowledgement_seconds" : "bellwether_log_sync_seconds";
    if (of !== title) latency.length = 0;  // another quantity
    title = of;
    latency.push({ at: now, values: [percentile(of, old.values, values, 0.5), percentile(of, old.values, values, 0.99)] });
  }
  scrapes.push({ at: now, values });
  while (now - scrapes[0].at > gapMs) scrapes.shift();
  for (const list of [rate, latency, marks]) forgetOld(list, now);
}

export function addGap(at = Date.now()) {
  scrapes.length = 0;
  rate.push({ at, values: [null] });
  latency.push({ at, values: [null, null] });
}

const ms = (seconds) => (seconds === null || seconds === undefined ? "–" : seconds < 0.01 ? `${(seconds * 1000).toFixed(2)}${unbroken}ms` : duration(seconds * 1000));

export function drawRates(status) {
  const isLeader = status?.leader?.id === status?.id;
  const nowRate = rate.at(-1)?.values[0];
  const highest = Math.max(0, ...rate.map((sample) => sample.values[0] ?? 0));
  byId("rate-now").replaceChildren(html("b", {}, typeof nowRate === "number" ? count(nowRate) : "–"), ` now, at most ${count(highest)}`);
  drawPlot(byId("rate-plot"), { samples: rate, marks, smallest: 10, format: (value) => (value >= 10_000 ? `${count(value / 1000)}k` : count(value)),
    label: `Messages committed per second at this member, the last two minutes: now ${count(nowRate ?? 0)}, at most ${count(highest)}` });

  const [p50, p99] = latency.at(-1)?.values ?? [];
  byId("latency-title").textContent = isLeader ? "Acknowledgement" : "Disk sync here";
  byId("latency-now").replaceChildren(html("span", { class: "key" }), "p50 ", html("b", {}, ms(p50)), "  ",
    html("span", { class: "key second" }), "p99 ", html("b", {}, ms(p99)));
  drawPlot(byId("latency-plot"), { samples: latency, marks, smallest: 0.0005, format: (value) => (value >= 1 ? `${value} s` : `${+(value * 1000).toPrecision(3)} ms`),
    label: `${isLeader ? "Time from an append to its acknowledgement" : "Time of a sync of this member's disk"}: p50 ${ms(p50)}, p99 ${ms(p99)}` });
  byId("latency-legend").replaceChildren(...legend(status, isLeader));
}

function legend(status, isLeader) {
  if (isLeader) return ["From an append's arrival here to the acknowledgement by a majority's disks. Vertical lines mark leader changes."];
  const where = status?.leader ? [", at ", memberLink(status.leader.address, `member ${status.leader.id}`)] : [""];
  return ["Acknowledgements are timed by the leader", ...where, ". Vertical lines mark leader changes."];
}

// The logs with their rates, and their readers with how far these are behind. All of it comes from the metrics, which the page has anyway.
import { byId, html, setText } from "./dom.js";
import { count, visible } from "./words.js";

const shownMax = 20;
const windowMs = 5_000;  // a log with a message now and then would jump between 0 and 1 from second to second
const scrapes = [];      // {at, started, totals}

const unescaped = (label) => label.replace(/\\(.)/g, (_, letter) => (letter === "n" ? "\n" : letter));

// Returns the labels and the value of each series of a metric.
function seriesOf(values, name) {
  const all = [];
  for (const [key, value] of values) {
    if (!key.startsWith(`${name}{`)) continue;
    const labels = [...key.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, label, text]) => [label, unescaped(text)]);
    all.push({ ...Object.fromEntries(labels), value, labels: key.slice(name.length) });
  }
  return all;
}

// Returns a function that gives the messages a second of a log, or null while there is only one look at it.
function ratesAfter(totals, started) {
  const at = Date.now();
  if (scrapes.at(-1)?.started !== started) scrapes.length = 0;
  while (scrapes.length > 0 && at - scrapes[0].at > windowMs + 500) scrapes.shift();
  const old = scrapes[0];
  scrapes.push({ at, started, totals });
  // A log that was made since the old look, or made anew, has counted from 0.
  return (log) => {
    if (old === undefined || at === old.at) return null;
    const before = old.totals.get(log) ?? 0;
    return (totals.get(log) - (before > totals.get(log) ? 0 : before)) / ((at - old.at) / 1000);
  };
}

const number = (text) => html("td", { class: "number" }, text);
const name = (text) => html("th", { scope: "row", class: "name" }, visible(text));
const bytes = (size) => `${count(Math.ceil(size / 2 ** 20))}\u00a0MiB`;
const rateInWords = (rate) => (rate === null ? "–" : rate > 0 && rate < 10 ? rate.toFixed(1) : count(rate));

// Rows are replaced only if they differ, so that a selection stays.
function fill(id, rows, total) {
  const left = total - rows.length;
  if (left > 0) rows.push(html("tr", {}, html("td", { colspan: rows[0].children.length }, `… and ${count(left)} more`)));
  const body = byId(id);
  const isSame = body.children.length === rows.length && rows.every((row, i) => row.isEqualNode(body.children[i]));
  if (!isSame) body.replaceChildren(...rows);
}

export function onLogMetrics(values) {
  const logs = seriesOf(values, "bellwether_log_messages_total");
  const rateOf = ratesAfter(new Map(logs.map(({ log, value }) => [log, value])), values.get("process_start_time_seconds"));
  const busiest = [...logs].sort((one, other) => rateOf(other.log) - rateOf(one.log) || other.value - one.value).slice(0, shownMax);
  fill("logs", busiest.sort((one, other) => one.log.localeCompare(other.log)).map(({ log, labels }) => html("tr", {}, name(log),
    number(count(values.get(`bellwether_log_parts${labels}`))), number(count(values.get(`bellwether_log_kept_messages${labels}`))),
    number(rateInWords(rateOf(log))),
    number(bytes(values.get(`bellwether_log_live_bytes${labels}`))), number(bytes(values.get(`bellwether_log_disk_bytes${labels}`))))), logs.length);

  // The member lists the readers that are furthest behind first.
  const lags = seriesOf(values, "bellwether_reader_behind_messages");
  fill("readers", lags.slice(0, shownMax).map(({ reader, log, value, labels }) => html("tr", {}, name(reader),
    html("td", { class: "name" }, visible(log)), number(count(values.get(`bellwether_reader_members${labels}`))), number(count(value)))), lags.length);
  byId("readers-table").hidden = lags.length === 0;

  const total = values.get("bellwether_logs") ?? 1;
  setText(byId("logs-legend"), logs.length < Math.min(total, 1000) ? `This token may see ${count(logs.length)} of ${count(total)} topics.` : "");
  byId("logs-card").hidden = total === 1 && lags.length === 0;
}

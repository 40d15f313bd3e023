// The first page's short lists of topics and consumer groups. They come from the metrics, which that page has anyway.
import { byId, html, patch } from "./dom.js";
import { Rates } from "./samples.js";
import { link, nameColumn, numberColumn, table } from "./widgets.js";
import { perSecond, size } from "./words.js";

const shownMax = 5;
const rates = new Rates();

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

export function showBusiest(values) {
  const topics = seriesOf(values, "bellwether_log_messages_total").map((series) => ({ ...series, name: series.log }));
  rates.add(topics.map(({ name, value }) => [name, value]));
  const busiest = topics.sort((a, b) => rates.of(b.name) - rates.of(a.name) || b.value - a.value).slice(0, shownMax);
  // The member lists the groups with the most lag first.
  const lags = seriesOf(values, "bellwether_reader_behind_messages").slice(0, shownMax);
  patch(byId("busiest"), topics.length > 0 && [html("h2", {}, "Busiest topics"), table("Busiest topics", [
    nameColumn("Topic", "topics"),
    numberColumn("Per second", ({ name }) => rates.of(name), perSecond),
    numberColumn("On disk", ({ labels }) => values.get(`bellwether_log_disk_bytes${labels}`), size),
  ], busiest.sort((a, b) => a.name.localeCompare(b.name)))], lags.length > 0 && table("Groups with the most lag", [
    { title: "Group", kind: "text", cell: ({ reader }) => link("groups", reader) },
    { title: "Topic", kind: "text", cell: ({ log }) => link("topics", log) },
    numberColumn("Lag", ({ value }) => value),
  ], lags));
}

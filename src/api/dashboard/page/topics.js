// The list of topics, and one topic with its tabs. A tab is a view whose refresh gets the topic.
import { addressOf } from "./address.js";
import { call, getLatest, orAbsent, path } from "./ask.js";
import { html, patch } from "./dom.js";
import { field, openDialog } from "./forms.js";
import { groupsTab } from "./groups.js";
import { messagesTab } from "./messages.js";
import { may, mayAny } from "./permissions.js";
import { getProblems, problemList } from "./problems.js";
import { Rates, historyCard } from "./samples.js";
import { schemasTab } from "./schemas.js";
import { openSend } from "./send.js";
import { partitionsField, retentionOf, settingsTab } from "./settings.js";
import { heldBackIn, heldBackNote } from "./transactions.js";
import { badge, bar, button, card, facts, heading, link, listing, nameColumn, numberColumn, share, stack, sum, table } from "./widgets.js";
import { ago, count, perSecond, size, visible } from "./words.js";

const listTopics = async () => (await getLatest("/v1/topics", { brief: true })).topics;

const create = () => openDialog({
  title: "Create a topic",
  content: [field("Name", "topic", { required: true }), partitionsField(1)],
  action: "Create",
  async act({ topic, amount }, next) {
    // The same request would add partitions to an existing topic.
    if ((await listTopics()).some(({ name }) => name === topic)) throw new Error("This topic exists already.");
    await call("PUT", path`/v1/topics/${topic}`, { partitions: Number(amount) });
    next.go(addressOf("topics", topic));
    return `Created ${topic}.`;
  },
});

export function topicsView() {
  const rates = new Rates(), summary = stack();
  const list = listing("Topics", [
    nameColumn("Topic", "topics"),
    { title: "Cleanup", kind: "minor", cell: ({ cleanup }) => badge(cleanup) },
    { title: "Retention", kind: "minor", cell: retentionOf },
    numberColumn("Partitions", ({ partitions }) => partitions, count, "minor"),
    numberColumn("Messages", ({ messages }) => messages),
    numberColumn("Per second", ({ rate }) => rate, perSecond),
    numberColumn("Size", ({ live_bytes }) => live_bytes, size),
    numberColumn("On disk", ({ disk_bytes }) => disk_bytes, size, "minor"),
  ], "There is no topic that this token may see.");
  async function refresh() {
    const topics = await listTopics();
    rates.add(topics.map(({ id, next, appended }) => [id, appended ?? next]));
    for (const topic of topics) topic.rate = rates.of(topic.id);
    patch(summary, facts({ Topics: count(topics.length), Partitions: count(sum(topics, "partitions")), Messages: count(sum(topics, "messages")),
      "Per second": perSecond(topics.some(({ rate }) => rate !== null) ? sum(topics, "rate") : null), "On disk": size(sum(topics, "disk_bytes")) }));
    list.show(topics);
  }
  return { refresh, content: [heading(["Topics"], mayAny("append", "manage") && button("Create topic", create, { class: "primary" })), summary, list.element] };
}

const retainedIn = ({ first, next, messages }) => messages ?? next - first;

function partitionsTab({ name }) {
  const plot = historyCard("Messages per second", name), holder = card();
  function refresh({ offsets, heldBack }, rates) {
    const largest = Math.max(...offsets.map(retainedIn));
    plot.add(rates.of("all"));
    patch(holder, table("Partitions", [
      { title: "Partition", cell: ({ partition }) => (may("view", name) ? link("topics", name, { partition }, `${partition}`) : partition) },
      numberColumn("First offset", ({ first }) => first),
      { title: "End offset", kind: "number",
        cell: ({ partition, next }) => [heldBack.has(partition) && [badge(`held at ${count(heldBack.get(partition))}`, "warn"), " "], count(next)] },
      numberColumn("Per second", ({ partition }) => rates.of(partition), perSecond),
      numberColumn("Retained offsets", retainedIn, (retained) => share(retained, largest), "minor"),
    ], offsets));
  }
  return { refresh, content: [plot.element, holder] };
}

export function topicView(route) {
  const { name, query } = route;
  const tabs = [
    may("view", name) && { id: "messages", label: "Messages", view: messagesTab },
    { id: "partitions", label: "Partitions", view: partitionsTab },
    { id: "groups", label: "Groups", view: groupsTab },
    mayAny("view", "append", "manage") && { id: "schemas", label: "Schemas", view: schemasTab },
    { id: "settings", label: "Settings", view: settingsTab },
  ].filter(Boolean);
  const chosen = tabs.find(({ id }) => id === query.tab) ?? tabs[0], tab = chosen.view(route);
  const rates = new Rates(), actions = bar(), summary = stack();
  async function refresh() {
    const [topic, heldBack, problems] = await Promise.all([orAbsent(getLatest(path`/v1/topics/${name}`, { defaults: chosen.id === "settings" || null })),
      heldBackIn(name), getProblems({ topic: name })]);
    topic.heldBack = heldBack;
    rates.add([["all", topic.appended ?? topic.next], ...topic.offsets.map(({ partition, next }) => [partition, next])]);
    patch(actions, may("append", name) && button("Send a message", () => openSend(topic), { class: "primary" }));
    patch(summary, facts({ Messages: `${topic.messages_is_upper_bound ? "up to " : ""}${count(topic.messages)}`,
      "Per second": perSecond(rates.of("all")), Size: size(topic.live_bytes),
      Partitions: topic.partitions, Retention: retentionOf(topic), Oldest: ago(topic.oldest) }), heldBackNote(topic), problemList(problems));
    await tab.refresh(topic, rates);
  }
  return { refresh, content: [heading([link("topics", "", {}, "Topics"), visible(name)], actions), summary,
    html("nav", { class: "tabs", "aria-label": "Topic" }, tabs.map(({ id, label }) =>
      html("a", { id: `tab-${id}`, href: addressOf("topics", name, { tab: id }), "aria-current": id === chosen.id && "page" }, label))),
    tab.content] };
}

// The list of groups, and one group with its lag, its members and the owner of each partition. A share group has jobs instead.
import { addressOf } from "./address.js";
import { call, getLatest, orAbsent, path } from "./ask.js";
import { html, patch } from "./dom.js";
import { openDialog } from "./forms.js";
import { may, mayUseGroup } from "./permissions.js";
import { getProblems, problemList } from "./problems.js";
import { pauseButton } from "./queue_actions.js";
import { failedJobsCard, unfinishedJobs } from "./queue_jobs.js";
import { configsTable, hasWorkers, httpWorkersNote, isShare, jobColumns, jobFacts, jobNotes, leaderView, queueState, workersColumn } from "./queues.js";
import { openReset } from "./reset.js";
import { historyCard } from "./samples.js";
import { heldBackIn, heldBackNote } from "./transactions.js";
import { badge, bar, button, card, facts, heading, link, listing, nameColumn, numberColumn, quiet, share, stack, sum, table, warning } from "./widgets.js";
import { ago, count, duration, visible } from "./words.js";

const topicsInRowMax = 3, topicsInFullMax = 5;

const stateOf = (group) => (isShare(group) ? queueState(group) : group.members > 0 ? badge("active", "good") : badge("no members"));
const topicLinks = (topics) => [topics.slice(0, topicsInRowMax).map(({ topic }, i) => [i > 0 && ", ", link("topics", topic)]),
  topics.length > topicsInRowMax && ` and ${count(topics.length - topicsInRowMax)} more`];

const groupColumns = [
  nameColumn("Group", "groups"),
  { title: "State", kind: "text", cell: (group) => [stateOf(group), sum(group.topics, "lost") > 0 && [" ", badge(`${count(sum(group.topics, "lost"))} lost`, "bad")]] },
  { title: "Topics", kind: "text minor", cell: ({ topics }) => topicLinks(topics) },
  numberColumn("Members", ({ members }) => members, count, "minor"),
  numberColumn("Lag", ({ topics }) => sum(topics, "lag")),
];

const [groupColumn, stateColumn, topicsColumn] = groupColumns;
// A phone has no space for the state beside three numbers, so the state goes below the name there.
const shareGroupColumns = [{ ...groupColumn, cell: (group) => [groupColumn.cell(group), html("div", { class: "only-narrow" }, stateColumn.cell(group))] },
  { ...stateColumn, kind: "text minor" }, topicsColumn, workersColumn, ...jobColumns];

// Returns {content, show(groups)}. Share groups have a list of their own, if there are any.
function groupLists(ifEmpty) {
  const consumers = listing("Consumer groups", groupColumns, ifEmpty), queues = listing("Share groups", shareGroupColumns), holder = stack(), notes = stack();
  holder.hidden = true;
  function show(groups) {
    const shareGroups = groups.filter(isShare);
    consumers.element.hidden = groups.length > 0 && shareGroups.length === groups.length;
    consumers.show(groups.filter((group) => !isShare(group)));
    holder.hidden = shareGroups.length === 0;
    if (holder.hidden) return;
    if (!holder.hasChildNodes()) holder.append(html("h2", {}, "Share groups"), queues.element, notes);
    queues.show(shareGroups);
    patch(notes, jobNotes({ running: shareGroups[0].jobs.running }), shareGroups.map(httpWorkersNote));
  }
  return { show, content: [consumers.element, holder] };
}

export function groupsView() {
  const summary = stack(), list = groupLists("There are no groups. A group appears with its first commit.");
  async function refresh() {
    const { groups } = await getLatest("/v1/groups", leaderView);
    patch(summary, facts({ Groups: count(groups.length), Members: count(sum(groups, "members")), Lag: count(sum(groups, "lag")) }));
    list.show(groups);
  }
  return { refresh, content: [heading(["Groups"]), summary, ...list.content] };
}

export function groupsTab({ name }) {
  const list = groupLists("No group has committed an offset in this topic.");
  async function refresh() {
    const { groups } = await getLatest("/v1/groups", leaderView);
    list.show(groups.map((group) => ({ ...group, topics: group.topics.filter(({ topic }) => topic === name) })).filter(({ topics }) => topics.length > 0)
      .map((group) => ({ ...group, jobs: group.topics[0].jobs })));
  }
  return { refresh, content: list.content };
}

const remove = (name) => openDialog({
  title: `Delete the group ${name}?`,
  content: warning("This deletes its committed offsets for good. Its consumers will then repeat or skip messages."),
  action: "Delete",
  destroys: true,
  async act(_, next) {
    await call("DELETE", path`/v1/groups/${name}`);
    next.go(addressOf("groups"));
    return `Deleted ${name}.`;
  },
});

// Adds the partitions without a commit, because a consumer that is stuck at its first message looks like that.
function topicsOf(group) {
  const topics = new Map(group.topics.map((entry) => [entry.topic, entry]));
  for (const row of group.uncommitted ?? []) {
    if (!topics.has(row.topic)) topics.set(row.topic, { topic: row.topic, offsets: [] });
    topics.get(row.topic).offsets.push(row);
  }
  for (const entry of topics.values()) entry.lag ??= sum(entry.offsets, "lag");
  return [...topics.values()];
}

function topicCard(group, { topic, offsets }, heldBack) {
  const largest = Math.max(...offsets.map((row) => row.lag));
  const ifCommitted = (cell) => (row) => (row.offset === undefined ? "–" : cell(row));
  const positionColumns = [
    { title: isShare(group) ? "Start" : "Offset", kind: "number",
      cell: ifCommitted(({ partition, offset }) => (may("view", topic) ? link("topics", topic, { partition, from: offset, open: offset }, count(offset)) : count(offset))) },
    { title: "End", kind: "number minor", cell: ({ end }) => count(end) },
  ];
  const columns = isShare(group) ? [...jobColumns, ...positionColumns] : [
    { title: "Lag", kind: "number", cell: ({ lag }) => share(lag, largest) },
    ...positionColumns,
    { title: "Owner", cell: ({ owner }) => (owner ? [html("bdi", { title: visible(owner.id) }, visible(owner.client_id)), " ", quiet(owner.host)] : quiet("none")) },
    { title: "Last commit", cell: ({ offset, committed }) => (committed ? ago(committed) : quiet(offset === undefined ? "never" : "unknown")) },
  ];
  return card(stack(bar(html("h2", {}, link("topics", topic)), mayUseGroup(group.name) && may("view", topic) && button("Reset offsets", () => openReset(group.name, topic))),
    heldBackNote({ name: topic, heldBack })),
  table(`Offsets in ${topic}`, [{ title: "Partition", cell: ({ partition }) => partition }, ...columns], offsets.sort((a, b) => a.partition - b.partition)));
}

const memberColumns = [
  { title: "Client", kind: "text", cell: ({ client_id }) => visible(client_id) },
  { title: "Host", cell: ({ host }) => host },
  { title: "Member id", kind: "text minor", cell: ({ id }) => quiet(visible(id)) },
  numberColumn("Partitions", ({ assigned }) => assigned.flatMap(({ partitions }) => partitions).length),
  numberColumn("Session timeout", ({ session_timeout_ms }) => session_timeout_ms, duration, "minor"),
];

export function groupView({ name, query }) {
  const actions = bar(), summary = stack(), plot = historyCard("Lag", name), details = stack(), members = card(), configs = card();
  const unfinished = card(), failed = failedJobsCard();
  // A group can have thousands of partitions. With many topics it lists them, and shows the partitions of the chosen one.
  const list = listing("Topics", [{ ...nameColumn("Topic"), cell: ({ topic }) => link("groups", name, { topic }, topic) }, numberColumn("Lag", ({ lag }) => lag)]);
  list.element.hidden = true;
  async function refresh() {
    const [group, problems] = await Promise.all([orAbsent(getLatest(path`/v1/groups/${name}`, { ...leaderView, jobs: true })),
      getProblems({ group: name })]);
    const topics = topicsOf(group), hasMany = topics.length > topicsInFullMax, totalLag = sum(topics, "lag");
    const shown = topics.filter(({ topic }) => !hasMany || topic === query.topic);
    const heldBack = await Promise.all(shown.map(({ topic }) => heldBackIn(topic)));
    patch(actions, isShare(group) && pauseButton(group), !hasWorkers(group) && !group.read_only && button("Delete group", () => remove(name), { class: "danger" }));
    patch(summary, facts(isShare(group) ? jobFacts(group) : { Lag: count(totalLag), Members: count(group.members), Topics: count(topics.length) }),
      group.paused && warning("This queue is paused, so its workers get no jobs."), isShare(group) && jobNotes(group.jobs), problemList(problems));
    plot.add(totalLag);
    patch(details, shown.map((entry, i) => topicCard(group, entry, heldBack[i])));
    list.element.hidden = !hasMany;
    if (hasMany) list.show(topics.map((entry) => ({ ...entry, name: entry.topic })));
    patch(members, group.consumers.length > 0 && [html("h2", {}, "Members"), table("Members", memberColumns, group.consumers)]);
    patch(configs, configsTable(group));
    patch(unfinished, unfinishedJobs(group));
    await failed.refresh(group);
  }
  return { refresh, content: [heading([link("groups", "", {}, "Groups"), visible(name)], actions), summary,
    unfinished, failed.element, plot.element, details, list.element, members, configs] };
}

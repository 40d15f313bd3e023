// The jobs on a queue's page: those that run or wait for a retry, and the failed ones that no redrive has passed.
import { getLatest, path } from "./ask.js";
import { excerpt } from "./bytes.js";
import { html, patch } from "./dom.js";
import { bytesOf } from "./message_content.js";
import { may } from "./permissions.js";
import { redriveButton } from "./queue_actions.js";
import { deadLetterConfig } from "./queues.js";
import { badge, bar, card, link, numberColumn, quiet, table } from "./widgets.js";
import { ago, count, duration, visible } from "./words.js";

// Other groups may share the dead-letter topic, so more letters are read than shown.
const lettersReadMax = 200, lettersShownMax = 20, valueBytesMax = 200;

function jobLink({ topic, partition, offset }) {
  const label = `${topic} ${partition}:${offset}`;
  return may("view", topic) ? link("topics", topic, { partition, from: offset, open: offset }, label) : visible(label);
}

const unfinishedColumns = [
  { title: "Job", kind: "text", cell: jobLink },
  { title: "State", cell: ({ state }) => badge(state, state === "running" ? "good" : "warn") },
  numberColumn("Attempt", ({ attempt }) => attempt),
  numberColumn("For", ({ age_ms }) => age_ms, duration),
];

export function unfinishedJobs({ unfinished, jobs }) {
  if (!unfinished?.length) return false;
  const total = jobs.running + (jobs.retrying ?? 0);
  return [html("h2", {}, "Running and retrying jobs"), table("Unfinished jobs", unfinishedColumns, unfinished),
    total > unfinished.length && html("p", { class: "legend" }, `${count(unfinished.length)} of ${count(total)}`)];
}

function jobOf(letter) {
  const header = (name) => letter.headers?.findLast((one) => one.name === `__dlq.errors.${name}`)?.value ?? "";
  return { letter, group: header("group"), topic: header("topic"), partition: header("partition"), offset: header("offset"),
    attempts: header("delivery.count"), reason: header("reason") || header("message") };
}

// Returns the offset that the redrives have reached in each partition of the dead-letter topic.
async function redrivenUpTo(name, topic) {
  const progress = await getLatest(path`/v1/groups/${name}.redrive`).catch((error) => {
    if (error.status !== 404) throw error;
  });
  return new Map(progress?.topics.find((one) => one.topic === topic)?.offsets.map(({ partition, offset }) => [partition, offset]));
}

// Returns the newest first.
async function readFailedJobs(name, topic) {
  const [passed, text] = await Promise.all([redrivenUpTo(name, topic),
    getLatest(path`/v1/topics/${topic}/messages`, { offset: -lettersReadMax, limit: lettersReadMax, value_bytes: valueBytesMax })]);
  return text.split("\n").filter((line) => line.trim() !== "").map((line) => jobOf(JSON.parse(line)))
    .filter(({ group, letter }) => group === name && letter.offset >= (passed.get(letter.partition) ?? 0)).reverse().slice(0, lettersShownMax);
}

const failedColumns = (topic) => [
  { title: "Job", kind: "text", cell: jobLink },
  { title: "Reason", kind: "text", cell: ({ reason }) => visible(reason) },
  { title: "Attempts", kind: "number minor", cell: ({ attempts }) => visible(attempts) },
  { title: "Failed", cell: ({ letter: { partition, offset, time } }) => link("topics", topic, { partition, from: offset, open: offset }, ago(time)) },
  { title: "Value", kind: "text minor", cell: ({ letter }) => excerpt(bytesOf(letter.message, letter.base64)) },
];

// Returns {element, refresh(group)}. The letters are read again only when their counts have changed.
export function failedJobsCard() {
  const element = card();
  let jobs = [], readAt = "";
  async function refresh(group) {
    const topic = group.configs?.[deadLetterConfig], letters = group.letters_to_redrive ?? 0;
    if (!topic || letters + (group.lost_letters ?? 0) === 0) return patch(element);
    const title = html("h2", {}, "Failed jobs to redrive");
    if (!may("view", topic)) return patch(element, title, quiet(`This token may not read their dead letters in ${visible(topic)}.`));
    const state = `${topic} ${letters} ${group.jobs.dead_letters}`;
    if (state !== readAt) [jobs, readAt] = [await readFailedJobs(group.name, topic), state];
    patch(element, bar(title, redriveButton(group)), jobs.length > 0 && table("Failed jobs", failedColumns(topic), jobs),
      html("p", { class: "legend" }, jobs.length < letters && `The newest ${count(jobs.length)} are shown. `, "All dead letters are in ", link("topics", topic), "."));
  }
  return { element, refresh };
}

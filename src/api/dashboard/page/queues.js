// What the views of groups show of a share group: its waiting, running and failed jobs, and its configs.
import { html } from "./dom.js";
import { badge, link, numberColumn, quiet, table, warning } from "./widgets.js";
import { count, duration, plural, visible } from "./words.js";

export const deadLetterConfig = "errors.deadletterqueue.topic.name";

export const isShare = ({ type }) => type === "share";

// Locks, ages and timers are only in the leader's memory, so the views ask for its figures. They are null without a leader.
export const leaderView = { leader: true };
const countIfKnown = (jobs) => (jobs === null ? "–" : count(jobs));

export const jobColumns = ["Waiting", "Running", "Failed"].map((title) => numberColumn(title, ({ jobs }) => jobs[title.toLowerCase()], countIfKnown));

// HTTP workers are no members and have no identity, so only their calls can be counted.
const isActive = (http) => Boolean(http) && http.waiting_takes + http.held_locks > 0;

export const hasWorkers = ({ members, http_workers: http }) => members > 0 || isActive(http);

function workersOf({ members, http_workers: http }) {
  if (isActive(http)) return members > 0 ? `${count(members)} + HTTP` : "HTTP";
  return members === 0 && http === null ? "–" : count(members);
}

export const workersColumn = { title: "Workers", kind: "number minor", order: ({ members }) => members, cell: workersOf };

export function queueState(group) {
  if (group.paused) return badge("paused", "warn");
  if (hasWorkers(group)) return badge("active", "good");
  return badge(group.http_workers === null ? "unknown" : "no workers");
}

export const httpWorkersNote = ({ name, http_workers: http }) => isActive(http)
  && quiet([visible(name), ` has HTTP workers, with ${plural(http.waiting_takes, "waiting take")} and ${plural(http.held_locks, "held lock")}.`]);

// The leader looks up the age only this often.
const ageRefreshMs = 10_000;

function oldestJob({ waiting, running }, ms) {
  if (waiting + running === 0) return "none";
  if (typeof ms !== "number") return "–";
  return ms < ageRefreshMs ? `under ${duration(ageRefreshMs)}` : duration(ms);
}

// A timer is always a few milliseconds late, which is not worth a look.
const timerFacts = (timers) => ({ "Pending timers": countIfKnown(timers && timers.pending),
  ...(timers?.overdue_ms >= 1000 && { "Timers overdue": duration(timers.overdue_ms) }) });

export const jobFacts = ({ jobs, members, http_workers: http, letters_to_redrive: letters, oldest_job_ms: oldestMs, timers }) => ({
  Waiting: count(jobs.waiting), "Of these, to retry": count(jobs.retrying ?? 0), "Oldest job": oldestJob(jobs, oldestMs),
  ...(timers !== undefined && timerFacts(timers)),
  ...(jobs.delayed > 0 && { Delayed: count(jobs.delayed) }),
  Running: countIfKnown(jobs.running), Failed: count(jobs.failed), "Dead letters": count(jobs.dead_letters),
  Workers: workersOf({ members, http_workers: http }),
  ...(isActive(http) && { "Waiting takes": count(http.waiting_takes), "Held locks": count(http.held_locks) }),
  ...(letters !== undefined && jobs.dead_letters > 0 && { "To redrive": count(letters) }),
});

export const jobNotes = ({ running, skipped, lost }) => [
  running === null && quiet(["Running jobs count as waiting, because this member could not get the leader's figures. ", link("", "", {}, "Find the leader")]),
  skipped > 0 && warning(`${plural(skipped, "failed job")} got no dead letter.`),
  lost > 0 && warning(`The group has lost ${plural(lost, "job")}, deleted before a worker finished them.`),
];

const configColumns = [
  { title: "Name", kind: "text", cell: ([name]) => name },
  { title: "Value", kind: "text", cell: ([name, value]) => (name === deadLetterConfig && value !== "" ? link("topics", value) : visible(value)) },
];

export const configsTable = ({ configs }) => configs && [html("h2", {}, "Configs"), table("Configs", configColumns, Object.entries(configs))];

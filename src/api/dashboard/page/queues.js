// What the views of groups show of a share group: its waiting, running and failed jobs, and its configs.
import { html } from "./dom.js";
import { link, numberColumn, quiet, table, warning } from "./widgets.js";
import { count, plural, visible } from "./words.js";

export const isShare = ({ type }) => type === "share";

// The number of running jobs is null at a follower, because locks are only in the leader's memory.
const countIfKnown = (jobs) => (jobs === null ? "–" : count(jobs));

export const jobColumns = ["Waiting", "Running", "Failed"].map((title) => numberColumn(title, ({ jobs }) => jobs[title.toLowerCase()], countIfKnown));

// HTTP workers are no members, so only their calls show, and only at the leader.
const isActive = (http) => Boolean(http) && http.waiting_takes + http.held_locks > 0;

export const httpWorkersNote = ({ name, http_workers: http }) => isActive(http)
  && quiet([visible(name), ` has HTTP workers, with ${plural(http.waiting_takes, "waiting take")} and ${plural(http.held_locks, "held lock")}.`]);

export const jobFacts = ({ jobs, members, http_workers: http, letters_to_redrive: letters }) => ({
  Waiting: count(jobs.waiting), "Of these, to retry": count(jobs.retrying ?? 0),
  ...(jobs.delayed > 0 && { Delayed: count(jobs.delayed) }),
  Running: countIfKnown(jobs.running), Failed: count(jobs.failed), "Dead letters": count(jobs.dead_letters), Workers: count(members),
  ...(isActive(http) && { "Waiting takes": count(http.waiting_takes), "Held locks": count(http.held_locks) }),
  ...(letters !== undefined && jobs.dead_letters > 0 && { "To redrive": count(letters) }),
});

export const jobNotes = ({ running, skipped, lost }) => [
  running === null && quiet(["Running jobs count as waiting here, because only the leader knows them. ", link("", "", {}, "Find the leader")]),
  skipped > 0 && warning(`${plural(skipped, "failed job")} got no dead letter.`),
  lost > 0 && warning(`The group has lost ${plural(lost, "job")}, deleted before a worker finished them.`),
];

const configColumns = [
  { title: "Name", kind: "text", cell: ([name]) => name },
  { title: "Value", kind: "text", cell: ([name, value]) => (name === "errors.deadletterqueue.topic.name" && value !== "" ? link("topics", value) : visible(value)) },
];

export const configsTable = ({ configs }) => configs && [html("h2", {}, "Configs"), table("Configs", configColumns, Object.entries(configs))];

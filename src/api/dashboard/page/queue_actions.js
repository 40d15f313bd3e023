// Pauses, resumes and redrives a queue. The member applies the rules of `bellwetherctl redrive`, so the page has none of its own.
import { call, get, path, withQuery } from "./ask.js";
import { html } from "./dom.js";
import { checkbox, field, openDialog } from "./forms.js";
import { may } from "./permissions.js";
import { button, quiet, warning } from "./widgets.js";
import { count, plural, visible } from "./words.js";

const pauseLevel = 12;
// The member passes at most this many letters in one call.
const redrivenMax = 10_000;

const openPause = (name, pauses) => openDialog({
  title: `${pauses ? "Pause" : "Resume"} the queue ${name}?`,
  content: html("p", {}, pauses ? "Its workers get no more jobs until it is resumed. Running jobs go on, and new ones wait." : "Its workers get jobs again."),
  action: pauses ? "Pause" : "Resume",
  async act() {
    const { level } = await get("/v1/status");
    await call("PUT", path`/v1/groups/${name}`, { configs: { "share.delivery.paused": pauses ? "true" : null } });
    const raised = pauses && level < pauseLevel ? ` The cluster is now at level ${pauseLevel}, so its members cannot go back to a release without it.` : "";
    return `${pauses ? "Paused" : "Resumed"} ${name}.${raised}`;
  },
});

export const pauseButton = ({ name, paused, read_only: isReadOnly }) => !isReadOnly
  && button(paused ? "Resume queue" : "Pause queue", () => openPause(name, !paused), { class: paused && "primary" });

const redrive = (name, query) => call("POST", withQuery(path`/v1/redrives/${name}`, query));
const sentence = (text) => visible(`${text[0].toUpperCase()}${text.slice(1)}.`);
const lostLetters = ({ lost, lost_is_upper_bound: isBound }) => `${isBound ? "Up to " : ""}${plural(lost, "dead letter")} got deleted before a redrive.`;

const confirmation = (name, plan) => ({
  title: `Redrive ${plural(plan.redriven, "job")} of ${name}?`,
  content: [html("p", {}, "The jobs are appended to their topics again, and run after those that wait there."),
    plan.left_out > 0 && warning(`${plural(plan.left_out, "job")} will be left out.`, plan.warnings.map((text) => [" ", sentence(text)])),
    plan.lost > 0 && warning(lostLetters(plan)),
    plan.other_readers && [warning(sentence(plan.other_readers)), checkbox("Append the jobs anyway", "force", { required: true }),
      quiet("To spare those groups, name another topic with bellwetherctl redrive --to.")]],
  action: "Redrive",
  async act({ force }) {
    // The limit leaves the jobs that have failed since the preview to the next redrive.
    const done = await redrive(name, { limit: Math.max(plan.redriven + plan.left_out, 1), force: force || null });
    return `Redrove ${plural(done.redriven, "job")} of ${name}${done.left_out > 0 ? `, and left out ${count(done.left_out)}` : ""}.`;
  },
});

const openRedrive = (name) => openDialog({
  title: `Redrive the failed jobs of ${name}`,
  content: field("At most this many, the oldest first", "limit", { type: "number", min: 1, max: redrivenMax, placeholder: count(redrivenMax) }),
  action: "Preview",
  async act({ limit }, next) {
    return next.openDialog(confirmation(name, await redrive(name, { limit, dry_run: true })));
  },
});

export const redriveButton = ({ name, topics, read_only: isReadOnly }) => !isReadOnly && topics.some(({ topic }) => may("append", topic))
  && button("Redrive jobs", () => openRedrive(name));

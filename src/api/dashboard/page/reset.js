// Resets a group's offsets in a topic: a dry run first, and then exactly the offsets that the preview has shown.
import { call, get, path } from "./ask.js";
import { choice, field, openDialog } from "./forms.js";
import { placeOf } from "./place.js";
import { heldBackIn } from "./transactions.js";
import { bar, numberColumn, table, warning } from "./widgets.js";
import { count, plural } from "./words.js";

const targets = [["earliest", "The earliest offset"], ["latest", "The end"], ["since", "A time"], ["offset", "An offset"], ["shift", "Shift by a number"]];
const examples = { since: "2h, 10:30 or 2026-12-18 10:30", offset: "1000", shift: "+1 or -100" };

function moveOf(to, value) {
  if (!(to in examples)) return { offset: to };
  const place = placeOf(to === "shift" ? value.replace("+", "") : value);
  if (to === "since" && place.since) return place;
  if (to !== "since" && Number.isSafeInteger(Number(place.offset))) return { [to]: Number(place.offset) };
  throw new Error(`Write a value such as ${examples[to]}.`);
}

function effectOf({ previous, offset, messages = Math.abs(offset - previous) }) {
  if (previous === null) return "first commit";
  return messages === 0 ? "none" : `${offset > previous ? "skips" : "repeats"} ${count(messages)}`;
}

const previewColumns = [
  { title: "Partition", cell: ({ partition }) => partition },
  { title: "Old offset", kind: "number", cell: ({ previous }) => (previous === null ? "–" : count(previous)) },
  numberColumn("New offset", ({ offset }) => offset),
  numberColumn("End", ({ end }) => end, count, "minor"),
  { title: "Effect", cell: effectOf },
];

async function preview(group, topic, { to, value, partition }, review) {
  const { id, partitions } = await get(path`/v1/topics/${topic}`);
  if (to === "offset" && partition === "" && partitions > 1) throw new Error("An offset belongs to one partition. Enter its number.");
  const move = (fields) => call("PUT", path`/v1/groups/${group}/${topic}`,
    { ...fields, partition: partition === "" ? undefined : Number(partition), topic_id: id, back: true, create: false });
  const { members, offsets, type } = await move({ ...moveOf(to, value), dry_run: true });
  const heldBack = await heldBackIn(topic);
  const skipsHeld = offsets.some((row) => row.offset > Math.max(row.previous, heldBack.get(row.partition) ?? Infinity));
  return review.openDialog({
    title: `Reset ${group} in ${topic}?`,
    content: [table("Preview", previewColumns, offsets),
      skipsHeld && warning("An open transaction holds back these messages. Moving the group does not help, and may skip good messages. Abort the transaction instead."),
      type === "share" && warning("All jobs from the new offsets on are delivered, including the finished ones."),
      members > 0 && warning(`The group has ${plural(members, "active member")}. Stop its consumers first, or the reset is refused.`)],
    action: "Reset",
    destroys: true,
    async act(_, next) {
      await move({ offset: offsets.map(({ offset }) => offset) });
      next.go();
      return `Reset ${plural(offsets.length, "partition")} of ${topic}.`;
    },
  });
}

export function openReset(group, topic) {
  const target = choice("Move to", "to", targets), value = field("Value", "value");
  value.hidden = true;
  target.onchange = () => {
    value.control.placeholder = examples[target.control.value] ?? "";
    value.hidden = value.control.placeholder === "";
  };
  openDialog({
    title: `Reset the offsets of ${group} in ${topic}`,
    content: [bar(target, field("Partition", "partition", { type: "number", min: 0, placeholder: "all" })), value],
    action: "Preview",
    act: (typed, next) => preview(group, topic, typed, next),
  });
}

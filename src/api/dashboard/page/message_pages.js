// Reads a topic one page at a time. A position is a list with one offset for each partition that is read.
import { call, getLatest, ifLeaderless, path, withQuery } from "./ask.js";
import { addContents } from "./message_content.js";
import { placeOf } from "./place.js";

export const pageSize = 50;
// A list gets only the beginning of each value, so that large messages do not make it slow.
const valueBytesMax = 1024;

const messagesPath = (name) => path`/v1/topics/${name}/messages`;

async function read(topic, query) {
  const text = await getLatest(messagesPath(topic.name), { limit: pageSize, value_bytes: valueBytesMax, ...query });
  const lines = text.split("\n").filter((line) => line.trim() !== "").map((line) => JSON.parse(line));
  await addContents(topic, lines.filter((line) => "offset" in line));
  return lines;
}

export async function readWhole(topic, { partition, offset }) {
  const [message] = await read(topic, { topic_id: topic.id, partition, offset, limit: 1, value_bytes: null });
  if (message?.offset !== offset) throw new Error("This message has been deleted.");
  return message;
}

// Returns the position at which a read would start. The first id of an event stream has the offsets just before it.
export async function offsetsAt(name, query) {
  const target = withQuery(messagesPath(name), { ...query, limit: 1, value_bytes: 1, follow: false, local: ifLeaderless() });
  const events = await call("GET", target, undefined, { Accept: "text/event-stream" });
  return events.match(/^id: (.*)@/m)[1].split(",").map((offset) => Number(offset) + 1);
}

function spansOf(topic, partition) {
  const spans = topic.offsets.filter((span) => !partition || span.partition === Number(partition));
  if (spans.length === 0) throw new Error(`This topic has no partition ${partition}.`);
  return spans;
}

export const endOf = (topic, partition) => spansOf(topic, partition).map(({ next }) => next);

// Returns the messages, oldest first, and the positions of the `older` and the `newer` page, which are false at the ends.
// Messages that arrive later begin at `next`.
export async function readPage(topic, { partition, from, start, before }) {
  const spans = spansOf(topic, partition), cursor = before || start;
  const isBackward = Boolean(before) || !(start || from);
  let position = endOf(topic, partition);
  // Since the address was made, the topic may have lost old messages or gained partitions.
  if (cursor) position = spans.map(({ first }, i) => Math.max(first, Number(cursor.split(",")[i] ?? 0)));
  else if (from) position = await offsetsAt(topic.name, { partition, ...placeOf(from) });
  const messages = await read(topic, isBackward ? { partition, offset: -pageSize, before: position } : { partition, offset: position });
  const shown = spans.map((span) => messages.filter((message) => message.partition === span.partition));
  const older = shown.map((some, i) => some[0]?.offset ?? position[i]);
  const newer = shown.map((some, i) => (isBackward || some.length === 0 ? position[i] : some.at(-1).offset + 1));
  // A partition may begin or end with offsets that a committed read does not show, so a short page is the last one.
  const hasNewer = (isBackward || messages.length >= pageSize) && spans.some(({ next }, i) => newer[i] < next);
  const hasOlder = (!isBackward || messages.length >= pageSize) && spans.some(({ first }, i) => older[i] > first);
  const next = spans.map((span, i) => Math.min(newer[i], topic.heldBack?.get(span.partition) ?? Infinity));
  return { messages, older: hasOlder && older, newer: hasNewer && newer, next };
}

export const isDeleted = (topic, { partition, offset }) => offset < topic.offsets.find((span) => span.partition === partition).first;

// Runs one bounded step of a search. Returns {messages, next, scanned, end}.
export async function searchStep(topic, { partition, from, key, contains }, position, limit) {
  const lines = await read(topic, { partition, key, contains, limit, ...(position ? { offset: position } : placeOf(from || "earliest")) });
  return { ...lines.pop(), messages: lines };
}

// The key and the value of a message, each as {field, bytes, isCut, decoded}, and how they are shown.
import { excerpt, fromBase64, fromText, showBytes } from "./bytes.js";
import { decodeAll, namesSchema, subjectsOf } from "./decode.js";
import { html } from "./dom.js";
import { badge, link, quiet } from "./widgets.js";
import { visible } from "./words.js";

// A list waits this long for the decoded values, so that it neither flickers nor depends on a busy registry.
const decodeWaitMs = 500;

const schemasByTopicId = new Map();

// Returns {key, value}: the sets of the schema ids that this page has decoded in the topic.
export function shownSchemas({ id }) {
  if (!schemasByTopicId.has(id)) schemasByTopicId.set(id, { key: new Set(), value: new Set() });
  return schemasByTopicId.get(id);
}

// Decoding a cut value ends with an error, but the text before that error is the beginning of the whole.
const isDecoded = ({ isCut, decoded }) => Boolean(decoded?.json) && (!decoded.error || Boolean(isCut));

export const bytesOf = (text, base64) => (typeof text === "string" ? fromText(text) : base64 ? fromBase64(base64) : null);

// A plain 64-bit integer below 2^56 looks like a schema's id and three bytes, and may even decode. So eight bytes need a subject.
async function decodeContents(topic, contents) {
  const mayBeInteger = ({ bytes }) => bytes.length === 8;
  const subjects = contents.some(mayBeInteger) ? await subjectsOf(topic.name) : [];
  const subjectOf = ({ field }) => `${topic.name}-${field}`;
  const isEncoded = (content) => !mayBeInteger(content) || subjects.includes(subjectOf(content));
  const results = await decodeAll(contents.filter(isEncoded).map(({ bytes }) => bytes));
  for (const content of contents) {
    content.decoded = results.get(content.bytes) ?? {
      error: `eight bytes may be an integer, so decoding needs the subject ${subjectOf(content)} and a leader`,
    };
    if (isDecoded(content)) shownSchemas(topic)[content.field].add(content.decoded.id);
  }
}

// Gives each message its `keyContent` and `valueContent`. Their `decoded` is filled in by the time that `whenDecoded` resolves.
export async function addContents(topic, messages) {
  for (const message of messages) {
    message.keyContent = { field: "key", bytes: bytesOf(message.key, message.key_base64) };
    // Only a message whose value was cut has a size.
    message.valueContent = { field: "value", bytes: bytesOf(message.message, message.base64), isCut: message.size !== undefined };
  }
  const encoded = messages.flatMap(({ keyContent, valueContent }) => [keyContent, valueContent]).filter(({ bytes }) => namesSchema(bytes));
  if (encoded.length === 0) return;
  const whenDecoded = decodeContents(topic, encoded);
  for (const message of messages) message.whenDecoded = whenDecoded;
  await Promise.race([whenDecoded, new Promise((resolve) => { setTimeout(resolve, decodeWaitMs); })]);
}

export const contentExcerpt = (content) => (isDecoded(content) ? [excerpt(fromText(content.decoded.json)), content.isCut && "…"] : excerpt(content.bytes));

const mark = (text, level, reason) => [html("span", { title: visible(reason) }, badge(text, level)), " "];

// Plain JSON looks like a decoded value, so a row says which of the two it has. Other binary data may begin with a zero byte, too.
// So the warning is only for a value whose schema exists, and for the exceptions in a topic whose values are decoded.
export function decodingMark(topic, content) {
  const { bytes, decoded } = content;
  if (isDecoded(content)) return mark("decoded", "", `Schema ${decoded.id}`);
  const isPending = namesSchema(bytes) && !decoded, isExpected = decoded?.json !== undefined || shownSchemas(topic).value.size > 0;
  return bytes !== null && !isPending && isExpected && mark("not decoded", "warn", decoded?.error ?? "The value does not begin with a schema's id.");
}

export function showContent(topic, { bytes, decoded }, asHex) {
  if (!decoded) return showBytes(bytes, asHex);
  const note = decoded.error ? quiet(`Not decoded: ${visible(decoded.error)}`)
    : link("topics", topic.name, { tab: "schemas", id: decoded.id }, `Schema ${decoded.id}`);
  return [showBytes(decoded.error || asHex ? bytes : fromText(decoded.json), asHex), html("p", { class: "legend decoding" }, note)];
}

// The key and the value of a message, each as {bytes, isCut, subject, decoded}, and how they are shown.
import { excerpt, fromBase64, fromText, showBytes } from "./bytes.js";
import { decodeAll, namesSchema, subjectsOf } from "./decode.js";
import { html } from "./dom.js";
import { badge, link, quiet } from "./widgets.js";
import { visible } from "./words.js";

// A list waits this long for the decoded values, so that it neither flickers nor depends on a busy registry.
const decodeWaitMs = 500;

export const bytesOf = (text, base64) => (typeof text === "string" ? fromText(text) : base64 ? fromBase64(base64) : null);

// A plain 64-bit integer below 2^56 looks like a schema's id and three bytes, and may even decode. So eight bytes need a subject.
async function decodeContents(topic, contents) {
  const mayBeInteger = ({ bytes }) => bytes.length === 8;
  const subjects = contents.some(mayBeInteger) ? await subjectsOf(topic) : [];
  const isEncoded = (content) => !mayBeInteger(content) || subjects.includes(content.subject);
  const results = await decodeAll(contents.filter(isEncoded).map(({ bytes }) => bytes));
  for (const content of contents) {
    content.decoded = results.get(content.bytes) ?? {
      error: `eight bytes may be an integer, so decoding needs the subject ${content.subject} and a leader`,
    };
  }
}

// Gives each message its `keyContent` and `valueContent`. Their `decoded` is filled in by the time that `whenDecoded` resolves.
export async function addContents(topic, messages) {
  for (const message of messages) {
    message.keyContent = { bytes: bytesOf(message.key, message.key_base64), subject: `${topic}-key` };
    // Only a message whose value was cut has a size.
    message.valueContent = { bytes: bytesOf(message.message, message.base64), isCut: message.size !== undefined, subject: `${topic}-value` };
  }
  const encoded = messages.flatMap(({ keyContent, valueContent }) => [keyContent, valueContent]).filter(({ bytes }) => namesSchema(bytes));
  if (encoded.length === 0) return;
  const whenDecoded = decodeContents(topic, encoded);
  for (const message of messages) message.whenDecoded = whenDecoded;
  await Promise.race([whenDecoded, new Promise((resolve) => { setTimeout(resolve, decodeWaitMs); })]);
}

// Decoding a cut value ends with an error, but the text before that error is the beginning of the whole.
export function contentExcerpt({ bytes, isCut, decoded }) {
  if (!decoded?.json || (decoded.error && !isCut)) return excerpt(bytes);
  return [excerpt(fromText(decoded.json)), isCut && "…"];
}

// Other binary data may begin with a zero byte, too. So a list marks only the values whose schema exists.
export const undecodedMark = ({ isCut, decoded }) => Boolean(decoded?.error) && !isCut && "json" in decoded &&
  [html("span", { title: visible(decoded.error) }, badge("not decoded", "warn")), " "];

export function showContent(topic, { bytes, decoded }, asHex) {
  if (!decoded) return showBytes(bytes, asHex);
  const note = decoded.error ? quiet(`Not decoded: ${visible(decoded.error)}`)
    : link("topics", topic.name, { tab: "schemas", id: decoded.id }, `Schema ${decoded.id}`);
  return [showBytes(decoded.error || asHex ? bytes : fromText(decoded.json), asHex), html("p", { class: "legend decoding" }, note)];
}

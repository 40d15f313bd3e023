// The dialog that sends one message to a topic.
import { call, getLatest, path, withQuery } from "./ask.js";
import { formatChoice, fromText, toBase64, typedBytes } from "./bytes.js";
import { decodeAll, namesSchema } from "./decode.js";
import { html, patch } from "./dom.js";
import { checkbox, choice, field, openDialog, partitionChoices, textField } from "./forms.js";
import { ownSubjects, schemasOfMessages } from "./topic_schemas.js";
import { bar, stack, warning } from "./widgets.js";
import { count } from "./words.js";

function headerOf(line) {
  const [, name, value] = line.match(/^([^=]+)=(.*)$/) ?? [];
  if (name === undefined) throw new Error(`Write the header “${line}” as name=value.`);
  return { name, value };
}

// An append creates its topic, so the dialog first makes sure that the topic is still there.
const currentTopic = (name) => getLatest(path`/v1/topics/${name}`).catch((error) => {
  throw error.status === 404 ? new Error(`Nothing was sent, because the topic ${name} has been deleted.`) : error;
});

// Returns those of "key" and "value" for which the topic's consumers expect a schema.
async function fieldsWithSchema(topic) {
  const [subjects, ids] = await Promise.all([ownSubjects(topic.name), schemasOfMessages(topic)]);
  return ["key", "value"].filter((name) => subjects.includes(`${topic.name}-${name}`) || ids[name].size > 0);
}

// Hex that a serializer has written needs no warning.
const isSerialized = async (bytes) => namesSchema(bytes) && !(await decodeAll([bytes])).get(bytes).error;

const schemaWarning = (fields) => fields.length > 0 && warning(`This topic's ${fields.map((name) => `${name}s`).join(" and ")} have a schema. ` +
  "The dashboard stores what you type without serializing it, so consumers that use the schema will fail on this message, and may stop at it.");

export function openSend(topic) {
  const { name, partitions } = topic, note = stack();
  // Sending the same message again after a timeout reuses its idempotency key, so the message is stored once.
  const attempts = new Map();

  async function send(typed, record, next) {
    const attempt = JSON.stringify(typed);
    if (!attempts.has(attempt)) attempts.set(attempt, crypto.getRandomValues(new Uint32Array(4)).join("-"));
    const { partition, offset } = await call("POST", withQuery(path`/v1/topics/${name}/records`, { partition: typed.partition }), record,
      { "Idempotency-Key": attempts.get(attempt) });
    next.go();
    return offset === null ? "Stored." : `Stored at offset ${count(offset)} of partition ${partition}.`;
  }

  async function act(typed, next) {
    if (typed.tombstone && (typed.key === "" || typed.value !== "")) throw new Error("A tombstone needs a key, and has no value.");
    const bytes = { key: typed.key === "" ? null : fromText(typed.key), value: typed.tombstone ? null : typedBytes(typed) };
    const value = typed.tombstone ? { message: null } : { base64: toBase64(bytes.value) };
    const record = { key: typed.key || undefined, ...value, headers: typed.headers.split("\n").filter(Boolean).map(headerOf) };
    const plain = [];
    for (const each of await fieldsWithSchema(await currentTopic(name))) if (bytes[each] && !await isSerialized(bytes[each])) plain.push(each);
    if (plain.length === 0) return send(typed, record, next);
    return next.openDialog({
      title: `Send to ${name} without a schema?`,
      content: [schemaWarning(plain), html("p", {}, "A single message cannot be deleted afterwards.")],
      action: "Send without a schema",
      destroys: true,
      act: (_, confirmed) => currentTopic(name).then(() => send(typed, record, confirmed)),
    });
  }

  // A failure of this early warning needs no report, because sending checks again.
  fieldsWithSchema(topic).then((fields) => patch(note, schemaWarning(fields)), () => {});
  openDialog({
    title: `Send a message to ${name}`,
    content: [note, textField("Value", "value", 6),
      bar(field("Key", "key", { placeholder: "none" }), choice("Partition", "partition", partitionChoices(partitions, "Automatic")), formatChoice()),
      textField("Headers, one name=value on each line", "headers", 2),
      checkbox("Send a tombstone, which deletes the key from a compacted topic", "tombstone")],
    action: "Send",
    act,
  });
}

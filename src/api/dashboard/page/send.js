// The dialog that sends one message to a topic.
import { call, path, withQuery } from "./ask.js";
import { formatChoice, toBase64, typedBytes } from "./bytes.js";
import { checkbox, choice, field, openDialog, partitionChoices, textField } from "./forms.js";
import { bar } from "./widgets.js";
import { count } from "./words.js";

function headerOf(line) {
  const [, name, value] = line.match(/^([^=]+)=(.*)$/) ?? [];
  if (name === undefined) throw new Error(`Write the header “${line}” as name=value.`);
  return { name, value };
}

export function openSend({ name, partitions }) {
  // Sending the same message again after a timeout reuses its idempotency key, so the message is stored once.
  const attempts = new Map();
  openDialog({
    title: `Send a message to ${name}`,
    content: [textField("Value", "value", 6),
      bar(field("Key", "key", { placeholder: "none" }), choice("Partition", "partition", partitionChoices(partitions, "Automatic")), formatChoice()),
      textField("Headers, one name=value on each line", "headers", 2),
      checkbox("Send a tombstone, which deletes the key from a compacted topic", "tombstone")],
    action: "Send",
    async act(typed, next) {
      if (typed.tombstone && (typed.key === "" || typed.value !== "")) throw new Error("A tombstone needs a key, and has no value.");
      const value = typed.tombstone ? { message: null } : { base64: toBase64(typedBytes(typed)) };
      const record = { key: typed.key || undefined, ...value, headers: typed.headers.split("\n").filter(Boolean).map(headerOf) };
      const attempt = JSON.stringify(typed);
      if (!attempts.has(attempt)) attempts.set(attempt, crypto.getRandomValues(new Uint32Array(4)).join("-"));
      const { partition, offset } = await call("POST", withQuery(path`/v1/topics/${name}/records`, { partition: typed.partition }), record,
        { "Idempotency-Key": attempts.get(attempt) });
      next.go();
      return offset === null ? "Stored." : `Stored at offset ${count(offset)} of partition ${partition}.`;
    },
  });
}

// A topic's settings, and its deletion. Any change can cost messages or their order, so each is confirmed with its consequence.
import { addressOf } from "./address.js";
import { call, path } from "./ask.js";
import { html, patch } from "./dom.js";
import { choice, field, openDialog } from "./forms.js";
import { offsetsAt } from "./message_pages.js";
import { may } from "./permissions.js";
import { bar, button, card, quiet, stack, table, warning } from "./widgets.js";
import { count, plural, size, visible } from "./words.js";

const partitionsMax = 256;
const timeUnits = [[86_400_000, "day"], [3_600_000, "hour"], [60_000, "minute"], [1000, "second"], [1, "millisecond"]];
const sizeUnits = [[2 ** 30, "GiB"], [2 ** 20, "MiB"], [1, "bytes"]];

const unitOf = (value, units) => units.find(([factor]) => value % factor === 0);

function exactDuration(ms) {
  // Kafka's tools write 2^63-1 for no limit, which a JavaScript number cannot hold exactly.
  if (ms > Number.MAX_SAFE_INTEGER) return "forever";
  const [factor, word] = unitOf(ms, timeUnits);
  return ms === 0 ? "0" : plural(ms / factor, word);
}

// The unit is chosen from a list, because a typed "12m" could mean months.
const amountFields = (units) => (value) => {
  const [factor] = unitOf(value, units);
  return bar(field("Amount, or empty for the default", "amount", { type: "number", min: 1, value: value / factor || null }), choice("Unit", "unit", units, factor));
};

export const partitionsField = (value) => field("Partitions", "amount", { type: "number", value, min: value, max: partitionsMax, required: true });

export const retentionOf = ({ cleanup, retention_ms: ms, retention_bytes: bytes }) =>
  (cleanup === "compact" ? "by key" : [ms && exactDuration(ms), bytes && size(bytes)].filter(Boolean).join(", ") || "forever");

const asDuration = { format: exactDuration, fields: amountFields(timeUnits.map(([factor, word]) => [factor, `${word}s`])) };
const settings = [
  { id: "partitions", label: "Partitions", format: count, fields: partitionsField, effect: "Partitions cannot be removed, and adding some moves keys to other partitions." },
  { id: "retention_ms", label: "Retention time", unset: "forever", ...asDuration, effect: "Older messages are deleted for good." },
  { id: "retention_bytes", label: "Retention size", unset: "unlimited", format: size, fields: amountFields(sizeUnits), effect: "A larger partition loses its oldest messages for good." },
  { id: "cleanup", label: "Cleanup", format: String, effect: "“delete” applies the retention; “compact” deletes all but the last message of each key.",
    fields: (value) => choice("Policy", "policy", ["delete", "compact", "compact,delete"].map((policy) => [policy, policy]), value) },
];
const compactionSettings = [
  { id: "keep_tombstones_ms", label: "Keep tombstones", ...asDuration, effect: "A consumer that lags by more than this can miss a deletion." },
  { id: "compact_after_ms", label: "Compact after", ...asDuration, effect: "Only older messages are compacted." },
  { id: "compact_within_ms", label: "Compact within", ...asDuration, effect: "Consumers stop seeing replaced messages within this time." },
];

const inWords = ({ format, unset = "default" }, value) => (value === null ? unset : format(value));

async function lossByRetention(topic, ms) {
  const kept = await offsetsAt(topic.name, { since: `${ms}ms` });
  let lost = 0, precision = "about";
  topic.offsets.forEach(({ first, next, messages = next - first }, i) => {
    // The count is taken on the side of the cut where no restore has skipped offsets. If both sides have a gap, all messages count.
    const before = Math.max(kept[i] - first, 0), after = next - kept[i];
    lost += after <= messages ? messages - after : Math.min(before, messages);
    if (Math.min(before, after) > messages) precision = "up to";
  });
  return ` That is now ${precision} ${count(Math.min(lost, topic.messages))} of ${plural(topic.messages, "message")}.`;
}

const change = (topic, setting) => openDialog({
  title: `${setting.label} of ${topic.name}`,
  content: setting.fields(topic[setting.id]),
  action: "Review",
  async act({ policy, amount, unit = 1 }, review) {
    const value = policy ?? (amount === "" ? null : amount * unit);
    const canCount = setting.id === "retention_ms" && value !== null && topic.cleanup !== "compact" && may("view", topic.name);
    return review.openDialog({
      title: `Change ${topic.name}?`,
      content: [html("p", {}, `${setting.label}: from ${inWords(setting, topic[setting.id])} to ${inWords(setting, value)}`),
        value !== null && warning(setting.effect, canCount && await lossByRetention(topic, value))],
      action: "Apply",
      destroys: true,
      async act(_, next) {
        await call("PUT", path`/v1/topics/${topic.name}`, { [setting.id]: value });
        next.go();
        return `Changed ${topic.name}.`;
      },
    });
  },
});

const confirmByName = (name, action, consequence, act) => openDialog({
  title: `${action} the topic ${name}?`,
  content: [warning(consequence), field("Type the topic's name to confirm", "topic")],
  action,
  destroys: true,
  async act({ topic }, next) {
    if (topic !== name) throw new Error(`Type ${name} to ${action.toLowerCase()} this topic.`);
    return act(next);
  },
});

const remove = ({ name, messages }) => confirmByName(name, "Delete", `This deletes ${plural(messages, "message")} and the groups' offsets for good.`, async (next) => {
  await call("DELETE", path`/v1/topics/${name}`);
  next.go(addressOf("topics"));
  return `Deleted ${name}.`;
});

const empty = ({ name, messages }) => confirmByName(name, "Empty",
  `This deletes all of its messages for good, now ${count(messages)}. The topic keeps its settings and its groups.`, async (next) => {
    await call("DELETE", path`/v1/topics/${name}/records`);
    next.go();
    return `Emptied ${name}.`;
  });

// Returns the configs that are set, under Kafka's names. The member reports some of them as settings.
const configsOf = (topic) => Object.entries({
  "cleanup.policy": topic.cleanup === "delete" ? null : topic.cleanup,
  "retention.ms": topic.retention_ms,
  "retention.bytes": topic.retention_bytes,
  ...(topic.cleanup !== "delete" && {
    "delete.retention.ms": topic.keep_tombstones_ms,
    "min.compaction.lag.ms": topic.compact_after_ms,
    "max.compaction.lag.ms": topic.compact_within_ms,
  }),
  ...topic.configs,
}).filter(([, value]) => value !== null);

function configsCard(topic) {
  const own = new Map(configsOf(topic));
  return card(html("h2", {}, "Kafka configs"), table("Kafka configs", [
    { title: "Config", kind: "text", cell: (name) => visible(name) },
    { title: "Value", kind: "text", cell: (name) => (own.has(name) ? html("strong", {}, visible(`${own.get(name)}`)) : topic.defaults[name].value) },
    { title: "Effect", kind: "text minor", cell: (name) => quiet(topic.defaults[name]?.effect ?? "") },
  ], [...new Set([...own.keys(), ...Object.keys(topic.defaults)])]),
  html("p", { class: "legend" }, "Bold values are set for this topic, and the others are defaults. Kafka's tools change them."));
}

export function settingsTab({ name }) {
  const holder = stack();
  // The built-in topic has one partition, and cannot be compacted or deleted.
  const isBuiltIn = name === "messages";
  const mayChange = ({ id }) => may("manage", name) && !(isBuiltIn && ["partitions", "cleanup"].includes(id));
  const refresh = (topic) => patch(holder, card(table("Settings", [
    { title: "Setting", cell: ({ label }) => label },
    { title: "Value", cell: (setting) => inWords(setting, topic[setting.id]) },
    { title: "Effect", kind: "text minor", cell: ({ effect }) => quiet(effect) },
    { title: "", kind: "number", cell: (setting) => mayChange(setting) && button("Change", () => change(topic, setting), { "aria-label": `Change ${setting.label}` }) },
  ], topic.cleanup === "delete" ? settings : [...settings, ...compactionSettings]),
  html("p", { class: "legend" }, "By default, only the nodes' retention flags limit a topic.")),
  may("manage", name) && bar(button("Empty topic", () => empty(topic), { class: "danger" }),
    !isBuiltIn && button("Delete topic", () => remove(topic), { class: "danger" })),
  configsCard(topic));
  return { refresh, content: holder };
}

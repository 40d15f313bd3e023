// The key-value store: the keys under a prefix, the locks, the leases, and one key. Every write is a check-and-set.
import { addressOf } from "./address.js";
import { ask, call, get, ifLeaderless, path, withQuery } from "./ask.js";
import { downloadButton, formatChoice, fromBase64, showBytes, toHex, toText, typedBytes } from "./bytes.js";
import { html, patch } from "./dom.js";
import { field, openDialog, textField } from "./forms.js";
import { may, mayAny, readablePrefixes } from "./permissions.js";
import { Refusal } from "./request.js";
import { bar, button, card, facts, heading, link, listing, quiet, stack, table, warning } from "./widgets.js";
import { count, duration, size, visible } from "./words.js";

const heldMax = 100, carriageReturn = 13;

const keyPath = (key) => path`/v1/kv/${key}`;
const folderOf = (key) => key.slice(0, key.lastIndexOf("/") + 1);

function stepsTo(key) {
  const steps = [...key.matchAll(/([^/]*)\//g)].map((step) => link("keys", "", { prefix: key.slice(0, step.index) + step[0] }, step[1] || "(root)"));
  return [link("keys", "", {}, "Keys"), ...steps, visible(key.slice(folderOf(key).length))];
}

async function checkAndSet(method, { key, revision, flags }, value) {
  if (await call(method, withQuery(keyPath(key), { cas: revision, flags }), value) === true) return;
  throw new Error(revision === 0 ? "This key exists already. Open it to change its value."
    : "Nothing was changed, because somebody else has changed this key meanwhile. Cancel to see its new value.");
}

const create = (prefix) => openDialog({
  title: "Create a key",
  content: [field("Key", "key", { value: prefix, required: true }), textField("Value", "value", 8), formatChoice()],
  action: "Create",
  async act(typed, next) {
    await checkAndSet("PUT", { key: typed.key, revision: 0 }, typedBytes(typed));
    next.go(addressOf("keys", typed.key));
    return `Created ${typed.key}.`;
  },
});

function edit(record) {
  // A text field would drop carriage returns, so a value that has any is edited as hex.
  const text = record.value.includes(carriageReturn) ? null : toText(record.value);
  openDialog({
    title: `Edit ${record.key}`,
    content: [textField("Value", "value", 12, text ?? toHex(record.value)), formatChoice(text === null ? "hex" : "text"),
      quiet(`Saving replaces the value, if the key is still at revision ${count(record.revision)}.`)],
    action: "Save",
    async act(typed, next) {
      await checkAndSet("PUT", record, typedBytes(typed));
      next.go();
      return `Saved ${record.key}.`;
    },
  });
}

const remove = ({ key, revision, session }) => openDialog({
  title: `Delete the key ${key}?`,
  content: html("p", {}, session && "This also takes the lock from its holder. ", "The value cannot be brought back."),
  action: "Delete",
  destroys: true,
  async act(_, next) {
    await checkAndSet("DELETE", { key, revision });
    next.go(addressOf("keys", "", { prefix: folderOf(key) }));
    return `Deleted ${key}.`;
  },
});

// The member refuses a listing that is wider than the token's prefixes, so those prefixes take its place.
async function entriesUnder(prefix) {
  if (!may("get", prefix)) return readablePrefixes().filter((key) => key.startsWith(prefix)).map((key) => ({ key, isPrefix: true }));
  try {
    const keys = await get(keyPath(prefix), { keys: true, separator: "/", stale: ifLeaderless() });
    return keys.map((key) => ({ key, isPrefix: key.endsWith("/") && key !== prefix }));
  } catch (error) {
    if (error.status === 404) return [];
    throw error;
  }
}

const entryColumns = [
  { title: "Name", kind: "text", order: ({ name }) => name,
    cell: ({ key, name, isPrefix }) => (isPrefix ? link("keys", "", { prefix: key }, name) : link("keys", key, {}, name)) },
  { title: "Kind", order: ({ isPrefix }) => !isPrefix, cell: ({ isPrefix }) => quiet(isPrefix ? "prefix" : "key") },
];
const lockColumns = [
  { title: "Key", kind: "text", cell: ({ key }) => link("keys", key) },
  { title: "Held by", kind: "text", cell: ({ value, name, session }) => visible(value || name || session) },
];
const leaseColumns = [
  // etcdctl writes a lease's id in hex.
  { title: "Lease", cell: ({ id }) => BigInt(id).toString(16).padStart(16, "0") },
  { title: "TTL", kind: "number", cell: ({ ttl_ms }) => duration(ttl_ms) },
  { title: "First keys", kind: "text", cell: ({ keys }) => (keys.length === 0 ? quiet("none") : keys.map((key) => html("div", {}, link("keys", key)))) },
];

// Fills a card with the first locks or leases.
async function showHeld(holder, title, columns) {
  const name = title.toLowerCase(), held = await get(`/v1/${name}`, { stale: true, limit: heldMax });
  patch(holder, held.count > 0 && [html("h2", {}, title), table(title, columns, held[name]),
    held.count > heldMax && quiet(`… and ${count(held.count - heldMax)} more`)]);
}

export function keysView({ query: { prefix = "" } }) {
  const list = listing("Keys", entryColumns, "There are no keys here."), locks = card(), leases = card();
  async function refresh() {
    const entries = await entriesUnder(prefix);
    list.show(entries.map((entry) => ({ ...entry, name: entry.key.slice(folderOf(prefix).length) || entry.key })));
    if (prefix === "") await Promise.all([showHeld(locks, "Locks", lockColumns), showHeld(leases, "Leases", leaseColumns)]);
  }
  const mayCreate = prefix === "" ? mayAny("put") : may("put", prefix);
  return { refresh, content: [
    heading(prefix === "" ? ["Keys"] : stepsTo(prefix), mayCreate && button("Create key", () => create(prefix), { class: "primary" })), list.element, locks, leases] };
}

export function keyView({ name: key }) {
  const actions = bar(), holder = stack();
  async function refresh() {
    const { status, body, text } = await ask(withQuery(keyPath(key), { stale: ifLeaderless() }), { seconds: 30 });
    if (status !== 200) throw new Refusal(status, status === 404 ? `There is no key ${key}.` : body);
    const [{ Value, ModifyIndex, CreateIndex, Session }] = body;
    // A write has to repeat the flags. They have 64 bits, which a parsed number would round.
    const record = { key, value: fromBase64(Value ?? ""), revision: ModifyIndex, session: Session, flags: text.match(/"Flags":(\d+)/)[1] };
    patch(actions, may("put", key) && [button("Edit", () => edit(record), { class: "primary" }), button("Delete key", () => remove(record), { class: "danger" })]);
    patch(holder, facts({ Size: size(record.value.length), Revision: count(ModifyIndex), "First revision": count(CreateIndex), Flags: record.flags }),
      Session && warning(`The session ${Session} holds this key as a lock.`),
      card(bar(html("h2", {}, "Value"), downloadButton(record.value, key)), showBytes(record.value)));
  }
  return { refresh, content: [heading(stepsTo(key), actions), holder] };
}

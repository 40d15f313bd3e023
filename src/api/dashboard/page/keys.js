// The key-value store: the keys under a prefix, the locks, the leases, and one key. Every write is a check-and-set.
import { addressOf } from "./address.js";
import { Absent, ask, call, get, ifLeaderless, path, withQuery } from "./ask.js";
import { downloadButton, formatChoice, fromBase64, showBytes, toBase64, toFieldText, toHex, typedBytes } from "./bytes.js";
import { html, patch } from "./dom.js";
import { field, openDialog, textField } from "./forms.js";
import { bytesOfName, decodeName } from "./names.js";
import { may, mayAny, readablePrefixes } from "./permissions.js";
import { Refusal } from "./request.js";
import { bar, button, card, facts, heading, link, listing, quiet, stack, table, warning } from "./widgets.js";
import { count, duration, plural, size, visible } from "./words.js";

const heldMax = 100;

// Browsers and proxies resolve `..` and `//` in a path, even if they are percent-encoded, so such a key goes in the query.
const keyTarget = (key, query) => (/(^|\/)(\.?\.?\/|\.\.?$)/.test(key) ? withQuery("/v1/kv/", { ...query, key }) : withQuery(path`/v1/kv/${key}`, query));

const folderOf = (key) => key.slice(0, key.lastIndexOf("/") + 1);

function stepsTo(key) {
  const steps = [...key.matchAll(/([^/]*)\//g)].map((step) => link("keys", "", { prefix: key.slice(0, step.index) + step[0] }, step[1] || "(root)"));
  return [link("keys", "", {}, "Keys"), ...steps, visible(key.slice(folderOf(key).length))];
}

async function checkAndSet(method, { key, revision, flags }, value) {
  if (await call(method, keyTarget(key, { cas: revision, flags }), value) === true) return;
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
  const text = toFieldText(record.value);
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

// etcdctl writes a lease's id in hex.
const leaseName = (id) => BigInt(id).toString(16).padStart(16, "0");

// Returns {state, ifDeleted} in sentences, or undefined for a key with neither a session nor a lease.
function holdOn({ key, session, lease }) {
  if (session) return { state: `The session ${session} holds this key as a lock.`, ifDeleted: "This also takes the lock from its holder. " };
  if (!lease) return undefined;
  // Each contender for etcd's lock NAME attaches the key NAME/LEASE to its lease.
  if (!key.endsWith(`/${BigInt(lease).toString(16)}`)) return { state: `This key is deleted when the lease ${leaseName(lease)} expires.` };
  return { state: `With this key, the lease ${leaseName(lease)} holds the etcd lock ${visible(folderOf(key).slice(0, -1))}, or waits for it.`,
    ifDeleted: "This also takes the lock from its holder, or a waiting client's place in line. " };
}

const remove = ({ key, revision, hold }) => openDialog({
  title: `Delete the key ${key}?`,
  content: html("p", {}, hold?.ifDeleted, "The value cannot be brought back."),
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
  if (!may("get", prefix)) {
    const readable = readablePrefixes().filter((key) => key.startsWith(prefix));
    if (readable.length === 0) throw new Absent(`This token may not read ${prefix === "" ? "any keys" : `the keys under ${prefix}`}.`);
    return readable.map((key) => ({ key, isPrefix: true }));
  }
  try {
    const keys = await get(keyTarget(prefix, { keys: true, encoded: true, separator: "/", stale: ifLeaderless() }));
    return keys.map(decodeName).map((key) => ({ key, isPrefix: key.endsWith("/") && key !== prefix }));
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
const keyLink = (encoded) => link("keys", decodeName(encoded));
const etcdHolder = ({ value, lease, waiting }) =>
  [value && `${visible(value)}, by `, `etcd lease ${leaseName(lease)}`, waiting > 0 && quiet(`, with ${plural(waiting, "client")} waiting`)];
const lockColumns = [
  { title: "Key", kind: "text", cell: ({ key }) => keyLink(key) },
  { title: "Held by", kind: "text", cell: (lock) => (lock.lease ? etcdHolder(lock) : visible(lock.value || lock.name || lock.session)) },
];
const leaseColumns = [
  { title: "Lease", cell: ({ id }) => leaseName(id) },
  { title: "TTL", kind: "number", cell: ({ ttl_ms }) => duration(ttl_ms) },
  { title: "First keys", kind: "text", cell: ({ keys }) => (keys.length === 0 ? quiet("none") : keys.map((key) => html("div", {}, keyLink(key)))) },
];

// Fills a card with the first locks or leases.
async function showHeld(holder, title, columns, query) {
  const name = title.toLowerCase(), held = await get(`/v1/${name}`, { ...query, encoded: true, stale: true, limit: heldMax });
  patch(holder, held.count > 0 && [html("h2", {}, title), table(title, columns, held[name]),
    held.count > heldMax && quiet(`… and ${count(held.count - heldMax)} more`)]);
}

export function keysView({ query: { prefix = "" } }) {
  const list = listing("Keys", entryColumns, "There are no keys here."), locks = card(), leases = card();
  const ifPartial = !may("get", prefix) && quiet("This token may read only the prefixes that are listed.");
  async function refresh() {
    const entries = await entriesUnder(prefix);
    list.show(entries.map((entry) => ({ ...entry, name: entry.key.slice(folderOf(prefix).length) || entry.key })));
    if (prefix === "") await Promise.all([showHeld(locks, "Locks", lockColumns, { etcd: true }), showHeld(leases, "Leases", leaseColumns)]);
  }
  const mayCreate = prefix === "" ? mayAny("put") : may("put", prefix);
  return { refresh, content: [
    heading(prefix === "" ? ["Keys"] : stepsTo(prefix), mayCreate && button("Create key", () => create(prefix), { class: "primary" })), ifPartial, list.element, locks, leases] };
}

// Only etcd's API shows a key's lease. Returns its id as a decimal string, or undefined.
async function leaseOf(key) {
  try {
    const { kvs } = await call("POST", "/v3/kv/range", { key: toBase64(bytesOfName(key)), keys_only: true, serializable: true });
    return kvs?.[0].lease;
  } catch (error) {
    // A proxy may let only GET or only /v1 through, and the key is still worth showing.
    if ([403, 404, 405].includes(error.status)) return undefined;
    throw error;
  }
}

export function keyView({ name: key }) {
  const actions = bar(), holder = stack();
  async function refresh() {
    const { status, body, text } = await ask(keyTarget(key, { stale: ifLeaderless() }), { seconds: 30 });
    if (status === 404) throw new Absent(`There is no key ${key}.`);
    if (status === 403) throw new Absent(`This token may not read the key ${key}.`);
    if (status !== 200) throw new Refusal(status, body);
    const [{ Value, ModifyIndex, CreateIndex, Session }] = body;
    const hold = holdOn({ key, session: Session, lease: await leaseOf(key) });
    // A write has to repeat the flags. They have 64 bits, which a parsed number would round.
    const record = { key, value: fromBase64(Value ?? ""), revision: ModifyIndex, hold, flags: text.match(/"Flags":(\d+)/)[1] };
    patch(actions, may("put", key) && [button("Edit", () => edit(record), { class: "primary" }), button("Delete key", () => remove(record), { class: "danger" })]);
    patch(holder, facts({ Size: size(record.value.length), Revision: count(ModifyIndex), "First revision": count(CreateIndex), Flags: record.flags }),
      hold && warning(hold.state),
      card(bar(html("h2", {}, "Value"), downloadButton(record.value, key)), showBytes(record.value)));
  }
  return { refresh, content: [heading(stepsTo(key), actions), holder] };
}

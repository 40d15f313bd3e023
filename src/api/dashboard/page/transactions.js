// Open Kafka transactions. Each holds back the read_committed consumers of the partitions that it has written to.
import { call, get, ifLeaderless, path } from "./ask.js";
import { html, patch } from "./dom.js";
import { openDialog } from "./forms.js";
import { may, mayOperate } from "./permissions.js";
import { button, heading, link, numberColumn, quiet, table, warning } from "./widgets.js";
import { count, duration, plural, visible } from "./words.js";

const shownMax = 100, partitionsInRowMax = 8;

const written = ({ partitions }) => partitions.filter(({ first_offset }) => first_offset !== null);

// Returns a map from each partition that is held back to its last stable offset. It is empty if the member cannot tell,
// so that the rest of the topic's page still works.
export async function heldBackIn(topic) {
  const held = new Map();
  if (ifLeaderless()) return held;
  const { transactions } = await get("/v1/transactions", { topic }).catch(() => ({ transactions: [] }));
  for (const { partition, first_offset } of transactions.flatMap(written).filter((entry) => entry.topic === topic)) {
    held.set(partition, Math.min(first_offset, held.get(partition) ?? Infinity));
  }
  return held;
}

export const heldBackNote = ({ name, heldBack }) => heldBack.size > 0 && html("p", { class: "warning" },
  link("transactions", "", { topic: name }, "Open transactions"), ` hold back the read_committed consumers of ${plural(heldBack.size, "partition")}.`);

const abort = (id) => openDialog({
  title: `Abort the transaction ${id}?`,
  content: warning("This aborts the transaction that is open under this id when you confirm. Its producer gets an error, and read_committed consumers skip its messages."),
  action: "Abort",
  destroys: true,
  async act(_, next) {
    await call("DELETE", path`/v1/transactions/${id}`);
    next.go();
    return `Aborted ${id}.`;
  },
});

function heldBy(transaction) {
  const held = written(transaction);
  if (held.length === 0) return quiet("nothing yet");
  return [held.slice(0, partitionsInRowMax).map(({ topic, partition, first_offset: from }) =>
    html("div", {}, link("topics", topic, { tab: "partitions" }, `${topic}/${partition}`), quiet(` from ${count(from)}`))),
  held.length > partitionsInRowMax && quiet(`… and ${count(held.length - partitionsInRowMax)} more`)];
}

const columns = [
  { title: "Transactional id", kind: "text", cell: ({ id }) => (id ? visible(id) : "(hidden)") },
  { title: "Holds back", kind: "text", cell: heldBy },
  numberColumn("Age", ({ age_ms }) => age_ms, duration),
  numberColumn("Timeout", ({ timeout_ms }) => timeout_ms, duration, "minor"),
  numberColumn("Epoch", ({ epoch }) => epoch, count, "minor"),
  { title: "", kind: "number",
    cell: ({ id }) => (mayOperate() || may("append", id)) && button("Abort", () => abort(id), { class: "danger", "aria-label": `Abort ${visible(id)}` }) },
];

export function transactionsView({ query: { topic } }) {
  const holder = html("section", { id: "transactions", class: "card" });
  async function refresh() {
    const { transactions, more } = await get("/v1/transactions", { topic, limit: shownMax });
    patch(holder, transactions.length === 0 ? html("p", { class: "empty" }, "No transaction is open.") : table("Transactions", columns, transactions),
      more && html("p", { class: "legend" }, "Only the oldest transactions are shown."));
  }
  return { refresh, content: [heading(topic ? [link("transactions", "", {}, "Open transactions"), visible(topic)] : ["Open transactions"]), holder] };
}

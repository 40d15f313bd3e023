// A topic's tab with its subjects in the schema registry. It shows one version of one subject at a time.
import { addressOf, go } from "./address.js";
import { get, path } from "./ask.js";
import { fromText, showBytes } from "./bytes.js";
import { html, patch } from "./dom.js";
import { badge, bar, button, card, entry, link, stack } from "./widgets.js";
import { visible } from "./words.js";

const formats = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };

const ifMissing = (value) => (error) => (error.status === 404 ? value : Promise.reject(error));

// A subject belongs to the topic before its last hyphen, unless it is a Protobuf file (SR14).
const belongsTo = (topic, subject) => subject.startsWith(`${topic}-`) && subject.lastIndexOf("-") === topic.length && !subject.endsWith(".proto");

// Returns {subject, version} for the address. A message names only an id, which several subjects may have.
async function chosenVersion(topic, { id, subject, version }, subjects) {
  if (!id) return { subject: subject ?? subjects.find((each) => each === `${topic}-value`) ?? subjects[0], version };
  const users = await get(path`/schemas/ids/${id}/versions`, { deleted: true });
  if (users.length === 0) throw new Error(`This token may see no subject that has the schema ${id}.`);
  return users.findLast((user) => belongsTo(topic, user.subject)) ?? users[0];
}

async function readVersion({ subject, version }) {
  const [versions, shown, config] = await Promise.all([
    get(path`/subjects/${subject}/versions`).catch(ifMissing([])),
    // Old messages still use the versions that are soft-deleted.
    get(path`/subjects/${subject}/versions/${version ?? "latest"}`, { deleted: version ? true : null }),
    get(path`/config/${subject}`, { defaultToGlobal: true })]);
  return { ...shown, versions, level: config.compatibilityLevel };
}

function showVersion(topic, subjects, { subject, version, versions, id, schemaType = "AVRO", level, references, schema }) {
  const choose = (label, isShown, query) => button(label, () => go(addressOf("topics", topic, { tab: "schemas", ...query })), { "aria-pressed": `${isShown}` });
  const listed = subjects.includes(subject) ? subjects : [...subjects, subject];
  return html("dl", { id: "schema" },
    entry("Subject", bar(listed.map((each) => choose(html("bdi", {}, visible(each)), each === subject, { subject: each })))),
    entry("Version", bar(versions.map((each) => choose(`${each}`, each === version, { subject, version: each })),
      !versions.includes(version) && badge(`${version} is deleted`, "warn"))),
    entry("Id", id),
    entry("Format", formats[schemaType] ?? schemaType),
    entry("Compatibility", level),
    references?.length > 0 && entry("References", stack(references.map((reference) => html("div", {}, html("bdi", {}, visible(reference.name)), ": ",
      link("topics", topic, { tab: "schemas", subject: reference.subject, version: reference.version }, `${reference.subject}, version ${reference.version}`))))),
    entry("Schema", showBytes(fromText(schema))));
}

export function schemasTab({ name, query }) {
  const holder = card();
  const say = (text) => patch(holder, html("p", { class: "empty" }, text));
  async function refresh() {
    const all = await get("/subjects", { subjectPrefix: `${name}-` });
    const subjects = all.filter((subject) => belongsTo(name, subject)), chosen = await chosenVersion(name, query, subjects);
    if (!chosen.subject) return say(`This topic has no schemas. A serializer registers them under subjects such as ${name}-value.`);
    patch(holder, showVersion(name, subjects, await readVersion(chosen)));
  }
  return { refresh, content: holder };
}

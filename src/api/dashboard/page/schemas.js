// A topic's tab with its subjects in the schema registry. It shows one version of one subject, or its changes from another version.
import { addressOf, go } from "./address.js";
import { get, path } from "./ask.js";
import { html, patch } from "./dom.js";
import { endOf } from "./message_pages.js";
import { showChanges, showSchema } from "./schema_text.js";
import { belongsTo, ownSubjects, schemasOfMessages } from "./topic_schemas.js";
import { badge, bar, button, card, entry, link, quiet, stack } from "./widgets.js";
import { visible } from "./words.js";

const formats = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };

const ifMissing = (value) => (error) => (error.status === 404 ? value : Promise.reject(error));

// Returns {subject, version} for an id, which several subjects may have, or {id} if the token may see none of them.
async function versionWithId(topic, id) {
  const users = await get(path`/schemas/ids/${id}/versions`, { deleted: true });
  return users.findLast((user) => belongsTo(topic, user.subject)) ?? users[0] ?? { id: Number(id) };
}

// Returns a function that gives the versions that the topic's messages use. It reads again only when the topic has changed.
function watchMessages() {
  const known = new Map();
  let state = null, ids = [];
  return async (topic) => {
    const now = `${topic.id} ${endOf(topic)}`;
    if (now !== state) {
      const { key, value } = await schemasOfMessages(topic);
      ids = [...new Set([...value, ...key])];
      for (const id of ids) if (!known.has(id)) known.set(id, await versionWithId(topic.name, id).catch(ifMissing(null)));
      state = now;
    }
    return ids.map((id) => known.get(id)).filter(Boolean);
  };
}

// Old messages still use the versions that are soft-deleted.
const readVersion = (subject, version) => get(path`/subjects/${subject}/versions/${version}`, { deleted: true });

async function readChosen({ subject, version = "latest", id }, compare) {
  if (!subject) return { ...await get(path`/schemas/ids/${id}`), id };
  const versionsPath = path`/subjects/${subject}/versions`;
  const [live, all, shown, other, config] = await Promise.all([get(versionsPath).catch(ifMissing([])), get(versionsPath, { deleted: true }),
    readVersion(subject, version), compare && readVersion(subject, compare), get(path`/config/${subject}`, { defaultToGlobal: true })]);
  return { ...shown, live, all, other, level: config.compatibilityLevel };
}

// `sources` has a {subject} or an {id} for each schema that the user can choose.
function showVersion(topic, sources, shown) {
  const { subject, version, live, all, other, id, schemaType = "AVRO", level, references } = shown;
  // The router gives the focus back to the button with the same id.
  const choose = (buttonId, label, isShown, query, attributes) => button(label, () => go(addressOf("topics", topic, { tab: "schemas", ...query })),
    { id: buttonId, "aria-pressed": `${isShown}`, ...attributes });
  const chooseSource = (source) => (source.subject
    ? choose(`subject-${source.subject}`, html("bdi", {}, visible(source.subject)), source.subject === subject, source)
    : choose(`schema-${source.id}`, `Schema ${source.id}`, !subject && source.id === id, source));
  const chooseOther = (each) => choose(`compare-${each}`, `${each}`, each === other?.version,
    { subject, version, compare: each === other?.version ? null : each }, { "aria-label": `Compare with version ${each}` });
  return html("dl", { id: "schema" },
    entry("Subject", bar(sources.map(chooseSource))),
    entry("Version", !subject ? quiet("This token may see no subject that has this schema.")
      : bar((live.length > 0 ? live : all).map((each) => choose(`version-${each}`, `${each}`, each === version, { subject, version: each })),
        !live.includes(version) && badge(`${version} is deleted`, "warn"))),
    entry("Id", id),
    entry("Format", formats[schemaType] ?? schemaType),
    level && entry("Compatibility", level),
    references?.length > 0 && entry("References", stack(references.map((reference) => html("div", {}, html("bdi", {}, visible(reference.name)), ": ",
      link("topics", topic, { tab: "schemas", subject: reference.subject, version: reference.version }, `${reference.subject}, version ${reference.version}`))))),
    all?.length > 1 && entry("Compare with", bar(all.filter((each) => each !== version).map(chooseOther))),
    other ? entry("Changes", other.version < version ? showChanges(other, shown) : showChanges(shown, other)) : entry("Schema", showSchema(shown)));
}

function sourcesOf(versions) {
  const sources = versions.map(({ subject, id }) => (subject ? { subject } : { id }));
  return [...new Map(sources.map((source) => [source.subject ?? source.id, source])).values()];
}

export function schemasTab({ name, query }) {
  const holder = card(), versionsOfMessages = watchMessages();
  let drawn = null;
  async function refresh(topic) {
    const [subjects, used] = await Promise.all([ownSubjects(name), versionsOfMessages(topic)]);
    const own = subjects.map((subject) => ({ subject })), ofValues = own.find(({ subject }) => subject === `${name}-value`);
    const usual = ofValues ?? used[0] ?? own[0];
    const chosen = query.id ? await versionWithId(name, query.id) : query.subject ? query : usual && { ...usual, ...query };
    const state = chosen && [sourcesOf([...own, ...used, chosen]), await readChosen(chosen, query.compare)];
    // A long schema takes a while to lay out and to compare.
    if (drawn === JSON.stringify(state)) return;
    drawn = JSON.stringify(state);
    patch(holder, state ? showVersion(name, ...state)
      : html("p", { class: "empty" }, `This topic has no schemas. A serializer registers them under subjects such as ${name}-value.`));
  }
  return { refresh, content: holder };
}

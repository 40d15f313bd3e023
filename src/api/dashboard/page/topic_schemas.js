// Finds the schemas that a topic uses: those of its own subjects, and those that its messages name under any subject.
import { get } from "./ask.js";
import { shownSchemas } from "./message_content.js";
import { readPage } from "./message_pages.js";
import { may } from "./permissions.js";

// A subject belongs to the topic before its last hyphen, unless it is a Protobuf file (SR14).
export const belongsTo = (name, subject) => subject.startsWith(`${name}-`) && subject.lastIndexOf("-") === name.length && !subject.endsWith(".proto");

// The list includes the soft-deleted subjects, because old messages still use them.
export const ownSubjects = async (name) =>
  (await get("/subjects", { subjectPrefix: `${name}-`, deleted: true })).filter((subject) => belongsTo(name, subject));

// Returns {key, value}: the sets of the schema ids in the topic's newest messages, and in the others that this page has shown.
export async function schemasOfMessages(topic) {
  if (may("view", topic.name)) await (await readPage(topic, {})).messages[0]?.whenDecoded;
  return shownSchemas(topic);
}

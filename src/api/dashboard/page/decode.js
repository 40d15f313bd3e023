// Has the member decode the keys and values that name a schema (SR16). The JSON stays a text, because parsing would round its numbers.
import { call, get, ifLeaderless, withQuery } from "./ask.js";
import { toBase64 } from "./bytes.js";

const batchValuesMax = 1000, batchBytesMax = 256 * 1024, valueBytesMax = 2 * 1024 * 1024;

// A serializer begins its output with a zero byte and the schema's id, which has four bytes and is not 0.
export const namesSchema = (bytes) => bytes?.length >= 5 && bytes[0] === 0 && bytes.slice(1, 5).some(Boolean);

// Returns the subjects whose names begin with the topic's, or none if they cannot be read now. That read needs a leader.
export const subjectsOf = async (topic) =>
  (ifLeaderless() ? [] : get("/subjects", { subjectPrefix: `${topic}-`, deleted: true }).catch(() => []));

function firstBatchOf(values) {
  let bytes = 0;
  return values.slice(0, batchValuesMax).filter((value, i) => (bytes += value.length) <= batchBytesMax || i === 0);
}

// Returns a map from each of the values to its {id, json, error}. If a call fails, that is the error of the remaining values.
export async function decodeAll(values) {
  const results = new Map(values.filter(({ length }) => length > valueBytesMax).map((value) => [value, { error: "It is longer than 2 MiB." }]));
  const target = withQuery("/v1/decode", { local: ifLeaderless() });
  let rest = values.filter((value) => !results.has(value));
  try {
    while (rest.length > 0) {
      // The member may stop before the end of the list.
      const { results: some } = await call("POST", target, { values: firstBatchOf(rest).map(toBase64) });
      if (!some?.length) throw new Error("This member sent an unexpected response.");
      some.forEach((result, i) => results.set(rest[i], result));
      rest = rest.slice(some.length);
    }
  } catch (failure) {
    const error = failure.status ? failure.message : "This member did not respond.";
    for (const value of rest) results.set(value, { error });
  }
  return results;
}

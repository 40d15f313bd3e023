// Names in addresses. The name of a key need not be UTF-8, so each of its invalid bytes is kept as a lone surrogate from
// U+DC80 to U+DCFF, as in Python's PEP 383.

const surrogateBase = 0xdc00;
export const invalidByte = /[\udc80-\udcff]/gu;
export const hexOfInvalid = (surrogate) => (surrogate.charCodeAt(0) - surrogateBase).toString(16);

export const encodeName = (name) => `${name}`.replace(/([\udc80-\udcff])|[^\udc80-\udcff]+/gu,
  (text, invalid) => (invalid ? `%${hexOfInvalid(invalid)}` : encodeURIComponent(text.toWellFormed())));

export const bytesOfName = (name) => Uint8Array.from(encodeName(name).match(/%..|./g) ?? [],
  (part) => (part.length > 1 ? parseInt(part.slice(1), 16) : part.charCodeAt(0)));

// The alternatives are the sequences of two, three and four bytes of UTF-8, and then any single byte.
const escapedCharacter = /%[cd].%[89ab].|%e.(?:%[89ab].){2}|%f[0-7](?:%[89ab].){3}|%[0-9a-f]{2}/gi;

export const decodeName = (encoded) => encoded.replace(escapedCharacter, (escapes) => {
  try {
    return decodeURIComponent(escapes);
  } catch {
    return escapes.replace(/%([89a-f][0-9a-f])/gi, (_, hex) => String.fromCharCode(surrogateBase + parseInt(hex, 16)));
  }
});

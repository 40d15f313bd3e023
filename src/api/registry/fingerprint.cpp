#include "api/registry/fingerprint.hpp"

#include <openssl/sha.h>

#include <algorithm>
#include <cstdint>

#include "protocol/entry_fields.hpp"

namespace bellwether::registry {

Fingerprint fingerprint_of(const View& view, schema::Format format, std::string_view canonical_form,
                           std::vector<Reference> references) {
  std::ranges::sort(references, {}, &Reference::name);
  FieldWriter out;
  out.put_long(name_of(format));
  out.put_long(canonical_form);
  for (const Reference& reference : references) {
    out.put_long(reference.name);
    out.put_long(reference.subject);
    out.put(reference.version);
    out.put_long(view.fingerprint(view.version(reference.subject, reference.version).value_or(Version()).id));
  }
  Fingerprint digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(out.bytes().data()), out.bytes().size(),
         reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

// The loop ends because the caller has checked `ids_max`, which is far less than the range.
SchemaId derive_id(const View& view, const Fingerprint& fingerprint) {
  std::uint64_t front = 0;
  for (std::size_t at = 0; at < sizeof front; ++at)
    front = front << 8 | static_cast<unsigned char>(fingerprint.at(at));
  auto offset = static_cast<SchemaId>(front % derived_ids);
  while (!view.fingerprint(first_derived_id + offset).empty()) offset = (offset + 1) % derived_ids;
  return first_derived_id + offset;
}

}  // namespace bellwether::registry

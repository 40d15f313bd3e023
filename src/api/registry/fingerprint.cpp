#include "api/registry/fingerprint.hpp"

#include <openssl/sha.h>

#include <algorithm>
#include <cstdint>

#include "protocol/entry_fields.hpp"

namespace bellwether::registry {
namespace {

SchemaId offset_of(std::string_view fingerprint) {
  std::uint64_t front = 0;
  for (const char byte : fingerprint.substr(0, sizeof front))
    front = front << 8 | static_cast<unsigned char>(byte);
  return static_cast<SchemaId>(front % derived_ids);
}

}  // namespace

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

// Even with `ids_max` ids, an id is practically never this far from the one that its fingerprint gives.
bool is_foreign_id(const View& view, SchemaId id) {
  constexpr SchemaId distance_max = 32;
  if (id < first_derived_id || id >= first_derived_id + derived_ids) return true;
  return (id - first_derived_id + derived_ids - offset_of(view.fingerprint(id))) % derived_ids > distance_max;
}

// The loop ends because the caller has checked `ids_max`, which is far less than the range.
SchemaId derive_id(const View& view, const Fingerprint& fingerprint) {
  SchemaId offset = offset_of(fingerprint);
  while (!view.fingerprint(first_derived_id + offset).empty()) offset = (offset + 1) % derived_ids;
  return first_derived_id + offset;
}

}  // namespace bellwether::registry

// api/registry/keys.hpp: the registry's keys in the store. They are the cluster's own, so clients neither see nor write
// them. This is a stored format (docs/internals/schema-registry.md, SR2).
//
//   key after \0 schema \0              value
//   guard                               none; every transaction writes this key
//   id \0 ID                            the fingerprint, which outlives the text
//   text \0 ID                          the type, the references and the text
//   version \0 SUBJECT \0 NUMBER        the id, and whether the version is soft-deleted
//   config \0 SUBJECT                   the level and `normalize`
//   mode \0 SUBJECT                     the mode
//   fingerprint \0 FINGERPRINT ID       none; finds the ids of a fingerprint
//   use \0 ID SUBJECT \0 NUMBER         none; finds the versions of an id
//   reference \0 SUBJECT \0 NUMBER ID   none; finds the ids that refer to a version
//
// ID and NUMBER have 32 bits and are big-endian, so that keys sort by them. No subject contains a zero byte.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "api/registry/records.hpp"

namespace bellwether::registry::keys {

constexpr std::string_view root{"\0schema\0", 8};
constexpr std::size_t number_bytes = 4;

inline std::string with_number(std::string key, std::uint32_t value) {
  for (int shift = 24; shift >= 0; shift -= 8) key += static_cast<char>(value >> shift);
  return key;
}

// Returns the big-endian number at the end of the bytes.
inline std::uint32_t last_number(std::string_view bytes) {
  std::uint32_t value = 0;
  for (const char byte : bytes.substr(bytes.size() - std::min(bytes.size(), number_bytes)))
    value = value << 8 | static_cast<unsigned char>(byte);
  return value;
}

// Returns the subject of a key that consists of a prefix of that length, SUBJECT, a zero byte and NUMBER.
inline std::string_view subject_in(std::string_view key, std::size_t prefix_bytes) {
  key.remove_prefix(prefix_bytes);
  return key.substr(0, key.find('\0'));
}

inline std::string table(std::string_view name) { return std::string(root).append(name) + '\0'; }

inline std::string guard() { return std::string(root).append("guard"); }
inline std::string ids() { return table("id"); }
inline std::string id(SchemaId of) { return with_number(ids(), of); }
inline std::string text(SchemaId of) { return with_number(table("text"), of); }
inline std::string versions() { return table("version"); }
inline std::string versions(std::string_view subject) { return versions().append(subject) + '\0'; }
inline std::string version(std::string_view subject, VersionNumber at) {
  return with_number(versions(subject), at);
}
inline std::string config(std::string_view subject) { return table("config").append(subject); }
inline std::string mode(std::string_view subject) { return table("mode").append(subject); }

inline std::string ids_with(const Fingerprint& fingerprint) { return table("fingerprint") + fingerprint; }
inline std::string uses(SchemaId of) { return with_number(table("use"), of); }
inline std::string use(SchemaId of, std::string_view subject, VersionNumber at) {
  return with_number(uses(of).append(subject) + '\0', at);
}
inline std::string referrers(std::string_view subject, VersionNumber at) {
  return with_number(table("reference").append(subject) + '\0', at);
}

}  // namespace bellwether::registry::keys

#include "api/registry/guids.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <charconv>
#include <cstddef>

#include "api/registry/keys.hpp"
#include "base/hex.hpp"

namespace bellwether::registry {

std::optional<Guid> guid_of(const SchemaText& schema) {
  std::string hashed(schema.text);
  for (const Reference& reference : schema.references)
    hashed += keys::with_number(reference.name + reference.subject, reference.version);
  Guid guid{};
  if (EVP_Digest(hashed.data(), hashed.size(), guid.data(), nullptr, EVP_md5(), nullptr) != 1)
    return std::nullopt;
  return guid;
}

std::string text_of(const Guid& guid) {
  std::string text = hex_of_bytes(guid);
  for (const std::size_t at : {20U, 16U, 12U, 8U}) text.insert(at, 1, '-');
  return text;
}

std::optional<Guid> parse_guid(std::string_view text) {
  std::string digits(text);
  std::erase(digits, '-');
  Guid guid{};
  if (digits.size() != 2 * guid.size()) return std::nullopt;
  const char* next = digits.data();
  for (unsigned char& byte : guid) {
    if (std::from_chars(next, next + 2, byte, 16).ptr != next + 2) return std::nullopt;
    next += 2;
  }
  return guid;
}

std::optional<SchemaId> GuidIndex::find(const View& view, const Guid& guid) {
  const auto known = find_known(view, guid);
  if (known || revision_ == view.guard()) return known;
  update(view);
  return find_known(view, guid);
}

std::optional<SchemaId> GuidIndex::find_known(const View& view, const Guid& guid) const {
  const auto found = std::ranges::find_if(entries_, [&](const Entry& entry) {
    return entry.guid == guid && entry.text_revision == view.text_revision(entry.id);
  });
  return found == entries_.end() ? std::nullopt : std::optional(found->id);
}

void GuidIndex::update(const View& view) {
  std::vector<Entry> current;
  view.visit_ids_from(0, [&](SchemaId id) {
    const Revision revision = view.text_revision(id);
    const auto old = std::ranges::lower_bound(entries_, id, {}, &Entry::id);
    if (old != entries_.end() && old->id == id && old->text_revision == revision) {
      current.push_back(*old);
    } else if (const auto stored = view.schema(id)) {
      current.push_back({id, revision, guid_of(*stored)});
    }
    return true;
  });
  entries_ = std::move(current);
  revision_ = view.guard();
}

}  // namespace bellwether::registry

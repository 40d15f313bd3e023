#include "api/registry/edit.hpp"

#include <utility>

#include "api/registry/keys.hpp"
#include "api/registry/limits.hpp"
#include "base/size_text.hpp"

namespace bellwether::registry {
namespace {

std::string reference_key(const Reference& reference, SchemaId referrer) {
  return keys::with_number(keys::referrers(reference.subject, reference.version), referrer);
}

}  // namespace

void Edit::put(std::string key, std::string value) { changes_.push_back({std::move(key), std::move(value)}); }
void Edit::erase(std::string key) { changes_.push_back({std::move(key), std::nullopt}); }

void Edit::add_version(const View& view, std::string_view subject, const Version& version,
                       const Fingerprint& fingerprint, const SchemaText& schema) {
  put(keys::version(subject, version.number), encode(version));
  put(keys::use(version.id, subject, version.number));
  if (view.fingerprint(version.id).empty()) {
    put(keys::id(version.id), fingerprint);
    put(keys::with_number(keys::ids_with(fingerprint), version.id));
  }
  if (view.text_bytes(version.id) > 0) return;
  put(keys::text(version.id), encode(schema));
  for (const Reference& reference : schema.references) put(reference_key(reference, version.id));
}

void Edit::soft_delete(std::string_view subject, Version version) {
  version.is_deleted = true;
  put(keys::version(subject, version.number), encode(version));
}

void Edit::remove_version(const View& view, std::string_view subject, const Version& version) {
  erase(keys::version(subject, version.number));
  erase(keys::use(version.id, subject, version.number));
  if (view.size_of(keys::versions(subject)).records == 1) {
    set_config(subject, std::nullopt);
    set_mode(subject, std::nullopt);
  }
  if (view.size_of(keys::uses(version.id)).records > 1) return;
  erase(keys::text(version.id));
  const SchemaText schema = view.schema(version.id).value_or(SchemaText());
  for (const Reference& reference : schema.references) erase(reference_key(reference, version.id));
}

void Edit::free_id(const View& view, SchemaId id) {
  erase(keys::id(id));
  erase(keys::with_number(keys::ids_with(Fingerprint(view.fingerprint(id))), id));
}

void Edit::set_config(std::string_view subject, const std::optional<Config>& config) {
  config ? put(keys::config(subject), encode(*config)) : erase(keys::config(subject));
}

void Edit::set_mode(std::string_view subject, std::optional<Mode> mode) {
  mode ? put(keys::mode(subject), encode(*mode)) : erase(keys::mode(subject));
}

std::uint64_t Edit::added_bytes() const {
  std::uint64_t bytes = 0;
  for (const Change& change : changes_) {
    if (change.value) bytes += key_record_overhead_bytes + change.key.size() + change.value->size();
  }
  return bytes;
}

command::Transaction Edit::transaction() const {
  static const std::string guard_key = keys::guard();
  command::Transaction made;
  made.operations.emplace_back(command::Put{.key = guard_key, .expected = guard_, .always = true});
  for (const Change& change : changes_) {
    if (change.value) {
      made.operations.emplace_back(command::Put{.key = change.key, .value = *change.value});
    } else {
      made.operations.emplace_back(command::Delete{.keys = one_key(change.key)});
    }
  }
  return made;
}

Checked<void> check_registry_size(const View& view, const Edit& edit, std::uint64_t store_bytes_max) {
  if (view.size_of(keys::root).bytes + edit.added_bytes() <= registry_bytes_max(store_bytes_max)) return {};
  return reject(Code::full,
                "the registry would exceed " + size_in_words(registry_bytes_max(store_bytes_max)) +
                    ", a quarter of --store-bytes; delete versions permanently, or raise --store-bytes",
                ErrorCode::store_full);
}

}  // namespace bellwether::registry

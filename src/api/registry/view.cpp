#include "api/registry/view.hpp"

#include <algorithm>
#include <string>

#include "api/registry/keys.hpp"

namespace bellwether::registry {
namespace {

Version version_in(const KeyRecord& record) {
  Version version = decode_version(record.value);
  version.number = keys::last_number(record.key);
  version.created = record.created;
  return version;
}

void visit_last_numbers(const state::Store& store, const KeyRange& range, const View::OnId& visit) {
  store.keys().visit_present(
      range, [&](const KeyRecordPtr& record) { return visit(keys::last_number(record->key)); });
}

}  // namespace

Revision View::guard() const {
  const KeyRecord* record = store_.keys().present(keys::guard());
  return record == nullptr ? 0 : record->modified;
}

std::vector<Version> View::versions(std::string_view subject) const {
  std::vector<Version> found;
  store_.keys().visit_present(keys_with_prefix(keys::versions(subject)), [&](const KeyRecordPtr& record) {
    found.push_back(version_in(*record));
    return true;
  });
  return found;
}

std::optional<Version> View::version(std::string_view subject, VersionNumber at) const {
  const KeyRecord* record = store_.keys().present(keys::version(subject, at));
  if (record == nullptr) return std::nullopt;
  return version_in(*record);
}

void View::visit_subjects(std::string_view prefix, const OnSubject& visit) const {
  if (prefix.find('\0') != std::string_view::npos) return;
  const std::string table = keys::versions();
  std::string_view subject;
  std::vector<Version> collected;
  bool goes_on = true;
  store_.keys().visit_present(keys_with_prefix(table + std::string(prefix)), [&](const KeyRecordPtr& record) {
    const std::string_view next = keys::subject_in(record->key, table.size());
    if (next != subject && !collected.empty()) {
      goes_on = visit(subject, collected);
      collected.clear();
    }
    subject = next;
    collected.push_back(version_in(*record));
    return goes_on;
  });
  if (goes_on && !collected.empty()) visit(subject, collected);
}

std::optional<SchemaText> View::schema(SchemaId id) const {
  const KeyRecord* record = store_.keys().present(keys::text(id));
  return record == nullptr ? std::nullopt : decode_schema(record->value);
}

std::string_view View::fingerprint(SchemaId id) const {
  const KeyRecord* record = store_.keys().present(keys::id(id));
  return record == nullptr ? std::string_view() : std::string_view(record->value);
}

std::vector<SchemaId> View::ids_with(const Fingerprint& wanted) const {
  std::vector<SchemaId> found;
  visit_last_numbers(store_, keys_with_prefix(keys::ids_with(wanted)), [&](SchemaId id) {
    found.push_back(id);
    return true;
  });
  return found;
}

void View::visit_ids_from(SchemaId first, const OnId& visit) const {
  visit_last_numbers(store_, {keys::id(first), keys_with_prefix(keys::ids()).end}, visit);
}

void View::visit_uses(SchemaId id, const OnUse& visit) const {
  const std::string prefix = keys::uses(id);
  store_.keys().visit_present(keys_with_prefix(prefix), [&](const KeyRecordPtr& record) {
    const std::string_view subject = keys::subject_in(record->key, prefix.size());
    const auto found = version(subject, keys::last_number(record->key));
    return !found || visit(subject, *found);
  });
}

void View::visit_referrers(std::string_view subject, VersionNumber at, const OnId& visit) const {
  visit_last_numbers(store_, keys_with_prefix(keys::referrers(subject, at)), visit);
}

std::optional<Config> View::own_config(std::string_view subject) const {
  const KeyRecord* record = store_.keys().present(keys::config(subject));
  if (record == nullptr) return std::nullopt;
  return decode_config(record->value);
}

std::optional<Mode> View::own_mode(std::string_view subject) const {
  const KeyRecord* record = store_.keys().present(keys::mode(subject));
  return record == nullptr ? std::nullopt : decode_mode(record->value);
}

Config View::config(std::string_view subject) const {
  const Config own = own_config(subject).value_or(Config());
  const Config global = own_config(global_scope).value_or(Config());
  return {.level = own.level.value_or(global.level.value_or(Level::backward)),
          .normalize = own.normalize ? own.normalize : global.normalize};
}

Mode View::mode(std::string_view subject) const {
  return own_mode(subject).value_or(own_mode(global_scope).value_or(Mode::read_write));
}

Cost View::size_of(std::string_view prefix) const {
  const auto summary = store_.keys().summary_of_range(keys_with_prefix(prefix));
  return {.records = summary.keys, .bytes = summary.bytes};
}

std::uint64_t View::text_bytes(SchemaId id) const {
  const KeyRecord* record = store_.keys().present(keys::text(id));
  return record == nullptr ? 0 : record->value.size();
}

Revision View::text_revision(SchemaId id) const {
  const KeyRecord* record = store_.keys().present(keys::text(id));
  return record == nullptr ? 0 : record->modified;
}

const Version* latest_live(std::span<const Version> versions) {
  const auto found = std::ranges::find(versions.rbegin(), versions.rend(), false, &Version::is_deleted);
  return found == versions.rend() ? nullptr : &*found;
}

}  // namespace bellwether::registry

#include "ctl/schemas/backup_schemas.hpp"

#include <utility>

#include "api/registry/keys.hpp"
#include "ctl/schemas/registry_contents.hpp"

namespace bellwether::ctl {
namespace {

// The registry stores no id or version beyond 31 bits.
std::int32_t api_number(std::uint32_t stored) { return static_cast<std::int32_t>(stored); }

class SchemaSelection {
 public:
  explicit SchemaSelection(const registry::View& view) : view_(view) {}

  void add_subjects_of(std::string_view topic) {
    view_.visit_subjects(std::string(topic) + '-', [&](std::string_view subject, auto versions) {
      if (registry::topic_of_subject(subject) != topic) return true;
      for (const registry::Version& version : versions) add(subject, version, true);
      if (const auto config = view_.own_config(subject)) {
        RegistryConfig& own = selected_.configs[std::string(subject)];
        if (config->level) own.level = registry::name_of(*config->level);
        own.normalize = config->normalize;
      }
      return true;
    });
    add_references();
  }

  // Any version makes the id resolve. A live one also serves the producers that look it up.
  void add_id(registry::SchemaId id) {
    selected_.named_ids.insert(api_number(id));
    if (selected_.schemas.contains(api_number(id))) return;
    std::optional<std::pair<std::string_view, registry::Version>> chosen;
    view_.visit_uses(id, [&](std::string_view subject, const registry::Version& version) {
      if (!chosen || !version.is_deleted) chosen.emplace(subject, version);
      return version.is_deleted;
    });
    if (chosen) add(chosen->first, chosen->second, false);
    add_references();
  }

  TopicSchemas take() {
    std::vector<SubjectVersion> outlines;
    for (const auto& [key, version] : versions_)
      outlines.push_back(
          {.key = key, .schema = {.text = "", .references = selected_.schemas.at(version.id).references}});
    for (const SubjectVersion& outline : with_references_first(std::move(outlines)))
      selected_.versions.push_back(versions_.at(outline.key));
    return std::move(selected_);
  }

 private:
  void add(std::string_view subject, const registry::Version& version, bool is_of_topic) {
    const auto stored = view_.schema(version.id);
    if (!stored) return;
    const VersionKey key{std::string(subject), api_number(version.number)};
    versions_.try_emplace(key, NeededVersion{key, api_number(version.id), version.is_deleted, is_of_topic});
    if (auto& ids = selected_.ids_by_number[key.subject]; ids.empty()) {
      for (const registry::Version& each : view_.versions(subject))
        ids[api_number(each.number)] = api_number(each.id);
    }
    const auto [entry, is_new] = selected_.schemas.try_emplace(api_number(version.id));
    if (!is_new) return;
    entry->second = {std::string(registry::name_of(stored->format)), std::string(stored->text)};
    for (const registry::Reference& reference : stored->references) {
      entry->second.references.push_back(
          {reference.name, {reference.subject, api_number(reference.version)}});
      unvisited_.push_back(reference);
    }
  }

  void add_references() {
    while (!unvisited_.empty()) {
      const registry::Reference reference = std::move(unvisited_.back());
      unvisited_.pop_back();
      if (const auto version = view_.version(reference.subject, reference.version))
        add(reference.subject, *version, false);
    }
  }

  const registry::View& view_;
  TopicSchemas selected_;
  std::map<VersionKey, NeededVersion> versions_;
  std::vector<registry::Reference> unvisited_;
};

}  // namespace

bool BackupSchemas::is_empty() const { return view_.size_of(registry::keys::versions()).records == 0; }

void BackupSchemas::note_message(std::optional<std::string_view> key, std::optional<std::string_view> value) {
  if (key) note_field(*key, eight_byte_keys_);
  if (value) note_field(*value, eight_byte_values_);
}

void BackupSchemas::note_field(std::string_view field, EightByteFields& eight_byte_fields) {
  constexpr std::size_t prefix_bytes = 1 + registry::keys::number_bytes;
  const bool has_eight_bytes = field.size() == sizeof(std::int64_t);
  if (has_eight_bytes && eight_byte_fields.are_plain) return;
  std::set<registry::SchemaId>& ids = has_eight_bytes ? eight_byte_fields.ids : named_ids_;
  if (field.size() >= prefix_bytes && field.front() == '\0') {
    const registry::SchemaId id = registry::keys::last_number(field.substr(0, prefix_bytes));
    if (ids.contains(id)) return;
    if (view_.text_bytes(id) > 0) {
      ids.insert(id);
      return;
    }
  }
  if (has_eight_bytes) eight_byte_fields = {.ids = {}, .are_plain = true};
}

TopicSchemas BackupSchemas::needed_by(std::string_view topic) const {
  SchemaSelection selection(view_);
  selection.add_subjects_of(topic);
  for (const auto* ids : {&named_ids_, &eight_byte_keys_.ids, &eight_byte_values_.ids}) {
    for (const registry::SchemaId id : *ids) selection.add_id(id);
  }
  return selection.take();
}

}  // namespace bellwether::ctl

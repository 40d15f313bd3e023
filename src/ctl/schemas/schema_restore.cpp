#include "ctl/schemas/schema_restore.hpp"

#include <algorithm>
#include <exception>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/printable.hpp"
#include "ctl/schemas/import_mode.hpp"
#include "ctl/schemas/version_import.hpp"

namespace bellwether::ctl {
namespace {

class SchemaRestore {
 public:
  SchemaRestore(const TopicSchemas& needed, const RegistryApi& cluster, const CopyProgress& progress,
                CopyRemarks& remarks)
      : needed_(needed), cluster_(cluster), progress_(progress), remarks_(remarks), mode_(cluster, remarks) {}

  Result<std::size_t> restore() {
    Result<void> end;
    // Not even a lack of memory may leave a subject in the mode IMPORT.
    try {
      end = for_each_step(needed_.versions, 0, &SchemaRestore::compare)
                .and_then([this] { return choose_additions(); })
                .and_then([this] { return check_modes(); })
                .and_then([this] { return remove_leftover_modes(); })
                .and_then([this] { return for_each_step(additions_, 0.5, &SchemaRestore::add); });
    } catch (const std::exception& error) {
      end = failure(std::errc::io_error, error.what());
    }
    const Result<void> left = mode_.leave();
    return (end ? left : end).transform([this] { return additions_.size(); });
  }

 private:
  using Deleted = RegistryApi::Deleted;

  // This is what the cluster has under the number of a needed version.
  enum class Slot { free, same_version, same_schema, other_schema };

  struct Subject {
    std::set<std::int32_t> numbers;
    // This is the highest number in the cluster, in the backup, or among the additions.
    std::int32_t last_number = 0;
    // The cluster has given one of the backup's numbers to another id, as after a producer has registered its schema anew.
    // For a copy, any subject that the cluster has counts as diverged, because its owner may have deleted versions on purpose.
    bool has_diverged = false;
    bool is_config_restored = false;
  };

  // The comparison and the writes each take half of the progress.
  Result<void> for_each_step(const std::vector<NeededVersion>& versions, double begin,
                             Result<void> (SchemaRestore::*work)(const NeededVersion&)) {
    double finished = 0;
    for (const NeededVersion& version : versions) {
      if (!progress_(begin + finished++ / static_cast<double>(versions.size()) / 2))
        return failure(std::errc::interrupted, "interrupted");
      if (auto done = (this->*work)(version); !done) return done;
    }
    return {};
  }

  Result<void> compare(const NeededVersion& version) {
    const auto [entry, is_new] = subjects_.try_emplace(version.key.subject);
    Subject& subject = entry->second;
    if (is_new) {
      if (auto compared = compare_subject(version.key.subject, subject); !compared) return compared;
    }
    const auto slot = subject.numbers.contains(version.key.version) ? slot_of(version) : Slot::free;
    if (!slot) return std::unexpected(slot.error());
    slots_[version.key] = *slot;
    if (*slot == Slot::same_version) resolving_ids_.insert(version.id);
    return resolving_ids_.contains(version.id) ? Result<void>() : compare_id(version);
  }

  Result<void> compare_subject(const std::string& name, Subject& subject) const {
    auto numbers = cluster_.version_numbers(name, Deleted::included);
    if (!numbers) return std::unexpected(numbers.error());
    subject.numbers = *std::move(numbers);
    const auto& ids = needed_.ids_by_number.at(name);
    subject.last_number =
        std::max(ids.rbegin()->first, subject.numbers.empty() ? 0 : *subject.numbers.rbegin());
    subject.has_diverged = needed_.is_for_copy && !subject.numbers.empty();
    for (const auto& [number, id] : ids) {
      if (subject.has_diverged || !subject.numbers.contains(number)) continue;
      const auto present = cluster_.version({name, number}, Deleted::included);
      if (!present) return std::unexpected(present.error());
      subject.has_diverged = *present && (*present)->id != id;
    }
    return {};
  }

  Result<Slot> slot_of(const NeededVersion& version) const {
    const auto present = cluster_.version(version.key, Deleted::included);
    if (!present) return std::unexpected(present.error());
    if (!*present) return Slot::free;
    return has_schema(cluster_, **present, needed_.schemas.at(version.id)).transform([&](bool is_same) {
      if (!is_same) return Slot::other_schema;
      return (*present)->id == version.id ? Slot::same_version : Slot::same_schema;
    });
  }

  Result<void> compare_id(const NeededVersion& version) {
    const RegisteredSchema& schema = needed_.schemas.at(version.id);
    const auto present = cluster_.schema_with(version.id);
    if (!present || !*present) return present.transform([](const auto&) {});
    if (**present != schema) {
      const auto user = cluster_.any_version_with(version.id);
      if (!user) return std::unexpected(user.error());
      const auto is_same = *user ? has_schema(cluster_, **user, schema) : false;
      if (!is_same) return std::unexpected(is_same.error());
      if (!*is_same) {
        return failure(std::errc::file_exists,
                       describe_version(version.key) + " has the id " + std::to_string(version.id) +
                           ", which the cluster uses for " +
                           (*user ? "another schema, in " + describe_version((*user)->key)
                                  : "another text, in a subject that the token may not list"));
      }
    }
    resolving_ids_.insert(version.id);
    return {};
  }

  // A reference names a version by its number, so the cluster must have the same schema under that number.
  Result<void> choose_additions() {
    std::set<VersionKey> referenced;
    for (const auto& [id, schema] : needed_.schemas) {
      for (const SchemaReference& reference : schema.references) referenced.insert(reference.target);
    }
    for (const NeededVersion& version : needed_.versions) {
      const Slot slot = slots_.at(version.key);
      const bool is_referenced = referenced.contains(version.key);
      if (is_referenced && slot == Slot::other_schema) {
        return failure(std::errc::file_exists, "they reference " + describe_version(version.key) +
                                                   ", which is another schema in the cluster");
      }
      const bool is_used = is_referenced || needed_.named_ids.contains(version.id);
      if (!is_used && needed_.is_for_copy && subjects_.at(version.key.subject).has_diverged) continue;
      const bool needs_number =
          is_referenced || (version.is_of_topic && !subjects_.at(version.key.subject).has_diverged);
      if (!resolving_ids_.contains(version.id) || (slot == Slot::free && needs_number))
        plan_addition(version);
    }
    return {};
  }

  // In a subject that has diverged, an addition is soft-deleted. Its id resolves, but it does not become the latest
  // version, and new schemas are not checked against it.
  void plan_addition(NeededVersion version) {
    Subject& subject = subjects_.at(version.key.subject);
    if (subject.has_diverged) {
      if (slots_.at(version.key) != Slot::free) {
        subject.last_number += subject.last_number < INT32_MAX ? 1 : 0;
        version.key.version = subject.last_number;
      }
      version.is_deleted = true;
    }
    additions_.push_back(std::move(version));
  }

  // A copy is a migration, and overrides the mode. A restore must not change a registry that an operator has frozen.
  Result<void> check_modes() const {
    std::set<std::string> written;
    for (const NeededVersion& version : additions_) written.insert(version.key.subject);
    for (const std::string& subject : written) {
      auto mode = cluster_.mode(subject);
      const bool is_global = mode && mode->empty();
      if (is_global) mode = cluster_.mode("");
      if (!mode) return std::unexpected(mode.error());
      if (*mode != "READONLY") continue;
      return failure(std::errc::read_only_file_system,
                     (is_global ? "the registry" : "the subject " + printable(subject)) +
                         " is in the mode READONLY, which PUT /mode" + (is_global ? "" : "/SUBJECT") +
                         " changes");
    }
    return {};
  }

  // A run that was killed may have written all of a subject's versions, so every subject is checked. A refusal is no
  // error, because a restore that adds nothing needs no `operate`.
  Result<void> remove_leftover_modes() {
    for (const auto& [subject, known] : subjects_) {
      const auto mode = cluster_.mode(subject);
      if (!mode) return std::unexpected(mode.error());
      if (*mode != "IMPORT") continue;
      const Result<void> removed =
          finish_deletions(subject).and_then([&] { return cluster_.set_mode(subject, ""); });
      if (!removed && removed.error().code != std::errc::operation_not_permitted) return removed;
      if (removed) remarks_.warnings.push_back(describe_leftover_mode(subject));
    }
    return {};
  }

  // The run that has left the mode may have ended between a version and its deletion.
  Result<void> finish_deletions(const std::string& subject) const {
    for (const NeededVersion& version : needed_.versions) {
      if (version.key.subject != subject || !version.is_deleted ||
          slots_.at(version.key) != Slot::same_version)
        continue;
      const Result<void> deleted = cluster_.soft_delete(version.key);
      if (!deleted && deleted.error().code != item_refused) return deleted;
    }
    return {};
  }

  Result<void> add(const NeededVersion& version) {
    const std::string& subject = version.key.subject;
    if (auto ready = mode_.enter(subject).and_then([&] { return restore_config(subject); }); !ready)
      return ready;
    const auto parse_error = import_and_verify(
        cluster_, {.key = version.key, .id = version.id, .schema = needed_.schemas.at(version.id)});
    if (!parse_error && parse_error.error().code == item_refused)
      return failure(item_refused,
                     describe_version(version.key) + " is refused: " + parse_error.error().what);
    if (parse_error && !parse_error->empty())
      remarks_.warnings.push_back(describe_unparsed(version.key, *parse_error));
    // The deletion cannot wait for the end, because a live referrer would block it.
    const Result<void> added = parse_error.and_then([&](const std::string&) {
      return version.is_deleted ? cluster_.soft_delete(version.key) : Result<void>();
    });
    if (!added && version.is_deleted) {
      remarks_.problems.push_back(describe_version(version.key) + " may be live; if it exists with the id " +
                                  std::to_string(version.id) + ", soft-delete it");
    } else if (added && subjects_.at(subject).has_diverged) {
      remarks_.warnings.push_back("the id " + std::to_string(version.id) +
                                  " is restored as the soft-deleted " + describe_version(version.key) +
                                  ", because the cluster has other versions in that subject than the backup");
    }
    return added;
  }

  // Only a new subject gets its config. That precedes its first version, so that a second run cannot miss it.
  Result<void> restore_config(const std::string& name) {
    Subject& subject = subjects_.at(name);
    const auto config = needed_.configs.find(name);
    if (config == needed_.configs.end() || !subject.numbers.empty() ||
        std::exchange(subject.is_config_restored, true))
      return {};
    return cluster_.config(name).and_then([&](const RegistryConfig& present) {
      return present.level.empty() ? cluster_.set_config(name, config->second) : Result<void>();
    });
  }

  const TopicSchemas& needed_;
  const RegistryApi& cluster_;
  const CopyProgress& progress_;
  CopyRemarks& remarks_;
  ImportMode mode_;
  std::map<std::string, Subject> subjects_;
  std::map<VersionKey, Slot> slots_;
  // The cluster has these ids, with the schemas of the backup.
  std::set<std::int32_t> resolving_ids_;
  std::vector<NeededVersion> additions_;
};

}  // namespace

Result<std::size_t> restore_schemas(const TopicSchemas& needed, const RegistryApi& cluster,
                                    const CopyProgress& progress, CopyRemarks& remarks) {
  return SchemaRestore(needed, cluster, progress, remarks).restore();
}

}  // namespace bellwether::ctl

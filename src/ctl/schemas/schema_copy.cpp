#include "ctl/schemas/schema_copy.hpp"

#include <algorithm>
#include <exception>
#include <set>
#include <string>
#include <utility>

#include "base/printable.hpp"
#include "ctl/schemas/import_mode.hpp"

namespace bellwether::ctl {
namespace {

class SchemaCopy {
 public:
  SchemaCopy(const RegistryContents& contents, const RegistryApi& destination, CopyRun run,
             const CopyProgress& progress, CopyRemarks& remarks)
      : contents_(contents),
        destination_(destination),
        is_dry_(run == CopyRun::dry),
        progress_(progress),
        remarks_(remarks),
        mode_(destination, remarks),
        steps_(2 * contents.configs.size() + contents.versions.size()) {
    for (const SubjectVersion& version : contents.versions) steps_ += version.is_deleted ? 1 : 0;
  }

  CopyOutcome copy() {
    Result<void> end;
    // Not even a lack of memory may leave a subject in the mode IMPORT.
    try {
      end = remove_leftover_modes()
                .and_then([this] { return copy_versions(); })
                .and_then([this] { return copy_deletions(); })
                .and_then([this] { return copy_configs(); });
    } catch (const std::exception& error) {
      end = failure(std::errc::io_error, error.what());
    }
    const Result<void> left = mode_.leave();
    return {counts_, end ? left : end};
  }

 private:
  using Deleted = RegistryApi::Deleted;

  // Does the work on one item, unless the user has interrupted the copy.
  template <typename Work>
  Result<void> step(const std::string& item, const Work& work) {
    if (!progress_(static_cast<double>(steps_done_++) / static_cast<double>(steps_)))
      return failure(std::errc::interrupted, "interrupted");
    return remarks_.absorb_refusal(item, work());
  }

  // Deletions and levels are written in the mode IMPORT too, because the destination may otherwise be READONLY.
  template <typename Write>
  Result<void> write(const std::string& subject, std::size_t& count, const Write& send) {
    Result<void> done;
    if (!is_dry_) done = (subject.empty() ? mode_.leave() : mode_.enter(subject)).and_then(send);
    if (done) ++count;
    return done;
  }

  Result<void> remove_leftover_modes() {
    for (const auto& entry : contents_.configs) {
      const std::string& subject = entry.first;
      Result<void> done = step(printable(subject), [&] {
        return subject.empty() || is_dry_ ? Result<void>() : mode_.remove_leftover(subject);
      });
      if (!done) return done;
    }
    return {};
  }

  Result<void> copy_versions() {
    for (const SubjectVersion& version : contents_.versions) {
      Result<void> done = step(describe_version(version.key), [&] {
        return copy_version(version).map([&] { copied_.insert(version.key); });
      });
      if (!done) return done;
    }
    return {};
  }

  Result<void> copy_version(const SubjectVersion& version) {
    // The destination may have another schema under the referenced version's name, which would change the meaning.
    for (const SchemaReference& reference : version.schema.references) {
      if (!copied_.contains(reference.target))
        return failure(item_refused,
                       "it references " + describe_version(reference.target) + ", which is not copied");
    }
    const auto present = destination_.version(version.key, Deleted::included);
    if (!present) return tl::unexpected(present.error());
    if (*present) return check_equal(version, **present).map([this] { ++counts_.unchanged; });
    // The destination would refuse a conflict too, but only after its mode has been changed.
    const auto same_id = destination_.any_version_with(version.id);
    if (!same_id) return tl::unexpected(same_id.error());
    return (*same_id ? check_equal(version, **same_id) : Result<void>()).and_then([&] {
      return write(version.key.subject, counts_.versions, [&] { return import_and_verify(version); });
    });
  }

  // Registries print the same schema differently, so the destination judges texts that differ.
  Result<void> check_equal(const SubjectVersion& version, const SubjectVersion& present) const {
    const std::string id = std::to_string(version.id);
    if (present.id != version.id) {
      return failure(item_refused, "its id is " + id + ", but the destination has this version with the id " +
                                       std::to_string(present.id));
    }
    if (present.schema == version.schema) return {};
    const auto found = destination_.look_up(present.key.subject, version.schema);
    if (!found && found.error().code != item_refused) return tl::unexpected(found.error());
    // A subject may have one schema under several ids, and the look-up returns only one of them.
    if (found && *found && ((*found)->id == version.id || (*found)->schema == present.schema)) return {};
    return failure(item_refused, "the destination uses its id " + id + " for another schema, in " +
                                     describe_version(present.key));
  }

  // A registry that knows the schema may respond with an earlier version, instead of adding this one.
  Result<void> import_and_verify(const SubjectVersion& version) const {
    return destination_.import_version(version)
        .and_then([&] { return destination_.version(version.key, Deleted::included); })
        .and_then([&](const std::optional<SubjectVersion>& stored) -> Result<void> {
          if (stored && stored->id == version.id) return {};
          return failure(item_refused,
                         "the destination has accepted it, but not as this version with the id " +
                             std::to_string(version.id));
        });
  }

  // A reference from a live version blocks a deletion (SR6), so the order is reversed.
  Result<void> copy_deletions() {
    for (auto version = contents_.versions.rbegin(); version != contents_.versions.rend(); ++version) {
      if (!version->is_deleted || !copied_.contains(version->key)) continue;
      Result<void> done = step("the deletion of " + describe_version(version->key),
                               [&] { return copy_deletion(version->key); });
      if (!done) return done;
    }
    return {};
  }

  Result<void> copy_deletion(const VersionKey& key) {
    auto live = destination_.version(key, Deleted::hidden);
    if (!live) return tl::unexpected(live.error());
    if (!*live) {
      // A dry run has not added the version that it would now delete.
      if (!is_dry_) return {};
      const auto present = destination_.version(key, Deleted::included);
      if (!present || *present) return present.map([](const auto&) {});
    }
    return write(key.subject, counts_.deletions, [&] { return destination_.soft_delete(key); });
  }

  Result<void> copy_configs() {
    for (const auto& entry : contents_.configs) {
      Result<void> done =
          step(entry.first.empty() ? "the global level" : "the level of " + printable(entry.first),
               [&] { return copy_config(entry.first, entry.second); });
      if (!done) return done;
    }
    return {};
  }

  Result<void> copy_config(const std::string& subject, const RegistryConfig& config) {
    if (config.level.empty() && !config.normalize) return {};
    // A subject of which nothing is copied may be somebody else's at the destination.
    const auto first = copied_.lower_bound({subject, 0});
    if (!subject.empty() && (first == copied_.end() || first->subject != subject)) return {};
    const auto present = destination_.config(subject);
    if (!present) return tl::unexpected(present.error());
    const bool has_level = config.level.empty() || config.level == present->level;
    const bool has_normalize = !config.normalize || *config.normalize == present->normalize.value_or(false);
    if (has_level && has_normalize) return {};
    if (subject.empty() && !has_level && has_other_subjects()) {
      remarks_.warnings.push_back("the global level changes from " + printable(present->level) + " to " +
                                  printable(config.level) +
                                  ", also for subjects that the source does not have");
    }
    return write(subject, counts_.levels, [&] { return destination_.set_config(subject, config); });
  }

  // Also returns true if the destination does not list its subjects.
  bool has_other_subjects() const {
    const auto subjects = destination_.subjects();
    return !subjects || std::ranges::any_of(*subjects, [this](const std::string& subject) {
      return !contents_.configs.contains(subject);
    });
  }

  const RegistryContents& contents_;
  const RegistryApi& destination_;
  const bool is_dry_;
  const CopyProgress& progress_;
  CopyRemarks& remarks_;
  ImportMode mode_;
  // The destination has these versions as the source has them, whether this run has added them or not.
  std::set<VersionKey> copied_;
  CopyCounts counts_;
  std::size_t steps_;
  std::size_t steps_done_ = 0;
};

}  // namespace

CopyOutcome copy_schemas(const RegistryContents& contents, const RegistryApi& destination, CopyRun run,
                         const CopyProgress& progress, CopyRemarks& remarks) {
  return SchemaCopy(contents, destination, run, progress, remarks).copy();
}

}  // namespace bellwether::ctl

#include "ctl/schemas/schema_copy.hpp"

#include <exception>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/printable.hpp"
#include "ctl/schemas/import_mode.hpp"
#include "ctl/schemas/version_import.hpp"

namespace bellwether::ctl {
namespace {

std::string describe_settings(const RegistryConfig& config) {
  std::string text = config.level.empty() ? "" : "the level " + printable(config.level);
  if (!config.normalize) return text;
  return text + (text.empty() ? "" : " and ") + (*config.normalize ? "normalize=true" : "normalize=false");
}

class SchemaCopy {
 public:
  SchemaCopy(const RegistryContents& contents, const RegistryApi& destination, CopyRun run,
             const CopyProgress& progress, CopyRemarks& remarks)
      : contents_(contents),
        destination_(destination),
        run_(run),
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
                .and_then([this] { return copy_configs(); })
                .and_then([this] { return mode_.leave(); })
                .and_then([this] { return ask_for_parse_errors(); });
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
        return copy_version(version).transform([&] { copied_.insert(version.key); });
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
    if (!present) return std::unexpected(present.error());
    if (*present) {
      return check_equal(version, **present).transform([&] {
        ++counts_.unchanged;
        unchanged_.push_back(&version);
        steps_ += run_ == CopyRun::into_cluster ? 1 : 0;
      });
    }
    // The destination would refuse a conflict too, but only after its mode has been changed.
    const auto same_id = destination_.any_version_with(version.id);
    if (!same_id) return std::unexpected(same_id.error());
    return (*same_id ? check_equal(version, **same_id) : Result<void>()).and_then([&] {
      return write(version.key.subject, counts_.versions, [&] {
        return import_and_verify(destination_, version).transform([&](const std::string& reason) {
          note_parse_error(version.key, reason);
        });
      });
    });
  }

  Result<void> check_equal(const SubjectVersion& version, const SubjectVersion& present) const {
    const std::string id = std::to_string(version.id);
    if (present.id != version.id) {
      return failure(item_refused, "its id is " + id + ", but the destination has this version with the id " +
                                       std::to_string(present.id));
    }
    const auto is_same = has_schema(destination_, present, version.schema);
    if (!is_same || *is_same) return is_same.transform([](bool) {});
    return failure(item_refused, "the destination uses its id " + id + " for another schema, in " +
                                     describe_version(present.key));
  }

  void note_parse_error(const VersionKey& key, const std::string& reason) {
    if (!reason.empty()) remarks_.problems.push_back(describe_unparsed(key, reason));
  }

  // Registering a version again writes nothing in any mode (SR3), and returns the same parse error. So a second run does
  // not hide what the first has reported. A refusal only leaves the question open.
  Result<void> ask_for_parse_errors() {
    if (run_ != CopyRun::into_cluster) return {};
    for (const SubjectVersion* version : unchanged_) {
      Result<void> done = step(describe_version(version->key), [&]() -> Result<void> {
        const auto reason = destination_.import_version(*version);
        if (reason) note_parse_error(version->key, *reason);
        if (reason || reason.error().code == item_refused ||
            reason.error().code == std::errc::operation_not_permitted)
          return {};
        return std::unexpected(reason.error());
      });
      if (!done) return done;
    }
    return {};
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
    if (!live) return std::unexpected(live.error());
    if (!*live) {
      // A dry run has not added the version that it would now delete.
      if (!is_dry_) return {};
      const auto present = destination_.version(key, Deleted::included);
      if (!present || *present) return present.transform([](const auto&) {});
    }
    return write(key.subject, counts_.deletions, [&] { return destination_.soft_delete(key); });
  }

  // The global config has the empty name, so it comes first.
  Result<void> copy_configs() {
    for (const auto& [subject, config] : contents_.configs) {
      Result<void> done =
          subject.empty()
              ? step("the global level", [&] { return copy_global_config(config); })
              : step("the level of " + printable(subject), [&] { return copy_config(subject, config); });
      if (!done) return done;
    }
    return {};
  }

  Result<void> copy_global_config(const RegistryConfig& config) {
    const auto present = destination_.config("");
    if (!present) return std::unexpected(present.error());
    source_level_ = config.level;
    normalizes_by_default_ = present->normalize.value_or(false);
    RegistryConfig change;
    if (config.level != present->level) change.level = config.level;
    if (config.normalize != normalizes_by_default_) change.normalize = config.normalize;
    if (change.level.empty() && !change.normalize) return {};
    const auto is_shared = has_other_subjects();
    if (!is_shared) return std::unexpected(is_shared.error());
    if (*is_shared) {
      withheld_ = change;
      remarks_.warnings.push_back(
          "the destination has other subjects, so its global config stays as it is. The copied subjects "
          "get " +
          describe_settings(change) + " in their own configs, and new subjects do not");
      return {};
    }
    return write("", counts_.levels, [&] { return destination_.set_config("", change); }).transform([&] {
      normalizes_by_default_ = change.normalize.value_or(normalizes_by_default_);
    });
  }

  Result<void> copy_config(const std::string& subject, RegistryConfig config) {
    if (!is_copied(subject)) return {};
    const auto present = destination_.config(subject);
    if (!present) return std::unexpected(present.error());
    if (config.level.empty()) config.level = level_to_inherit(subject, present->level);
    if (!config.normalize) config.normalize = withheld_.normalize;
    const bool has_level = config.level.empty() || config.level == present->level;
    const bool has_normalize =
        !config.normalize || *config.normalize == present->normalize.value_or(normalizes_by_default_);
    if (has_level && has_normalize) return {};
    return write(subject, counts_.levels, [&] { return destination_.set_config(subject, config); });
  }

  // Returns the level to set for a subject that has none of its own at the source, or an empty string. Its own level at
  // the destination may be an operator's choice, so it stays.
  std::string level_to_inherit(const std::string& subject, const std::string& own_level) {
    if (own_level.empty()) return withheld_.level;
    if (!source_level_.empty() && source_level_ != own_level) {
      remarks_.warnings.push_back(printable(subject) + " keeps its own level " + printable(own_level) +
                                  " at the destination; at the source it has the global level " +
                                  printable(source_level_));
    }
    return {};
  }

  // A subject of which nothing is copied may be somebody else's at the destination, even if the source has that name.
  bool is_copied(const std::string& subject) const {
    const auto first = copied_.lower_bound({subject, 0});
    return first != copied_.end() && first->subject == subject;
  }

  // Soft-deleted subjects count, because their producers may return. So do other contexts, which a list may omit.
  Result<bool> has_other_subjects() const {
    const auto is_refusal = [](const Error& error) {
      return error.code == item_refused || error.code == std::errc::operation_not_permitted;
    };
    const auto subjects = destination_.subjects();
    if (!subjects)
      return is_refusal(subjects.error()) ? Result<bool>(true) : std::unexpected(subjects.error());
    for (const std::string& subject : *subjects) {
      if (!is_copied(without_default_context(subject))) return true;
    }
    const auto contexts = destination_.contexts();
    if (!contexts)
      return is_refusal(contexts.error()) ? Result<bool>(false) : std::unexpected(contexts.error());
    return contexts->size() > contexts->count(".");
  }

  const RegistryContents& contents_;
  const RegistryApi& destination_;
  const CopyRun run_;
  const bool is_dry_;
  const CopyProgress& progress_;
  CopyRemarks& remarks_;
  ImportMode mode_;
  // The destination has these versions as the source has them, whether this run has added them or not.
  std::set<VersionKey> copied_;
  std::vector<const SubjectVersion*> unchanged_;
  std::string source_level_;
  // These settings of the source's global config go to each copied subject instead.
  RegistryConfig withheld_;
  bool normalizes_by_default_ = false;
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

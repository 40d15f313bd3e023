#include "api/registry/deletion_rules.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "api/registry/responses.hpp"
#include "api/registry/setting_rules.hpp"

namespace bellwether::registry {
namespace {

bool has_version(const View& view, SchemaId id, std::string_view ignored, bool counts_deleted) {
  bool found = false;
  view.visit_uses(id, [&](std::string_view subject, const Version& version) {
    found = subject != ignored && (counts_deleted || !version.is_deleted);
    return !found;
  });
  return found;
}

// A live referrer blocks both steps of a deletion, and a soft-deleted one blocks the second. The versions of the subject
// `ignored` are deleted by the same call. The message names an id, because the client may not know other subjects.
Checked<void> check_unreferenced(const View& view, std::string_view subject, const Version& version,
                                 bool permanent, std::string_view ignored = {}) {
  std::optional<SchemaId> referrer;
  view.visit_referrers(subject, version.number, [&](SchemaId id) {
    if (has_version(view, id, ignored, permanent)) referrer = id;
    return !referrer;
  });
  if (!referrer) return {};
  return reject(Code::referenced, "the schema with the id " + std::to_string(*referrer) + " refers to " +
                                      describe_version(subject, version.number) + "; delete its versions" +
                                      (permanent ? " permanently first" : " first"));
}

// A permanent deletion of `latest` means the version that was soft-deleted as `latest` before.
std::optional<Version> version_to_delete(std::span<const Version> versions, VersionNumber wanted,
                                         bool permanent) {
  if (wanted != latest_version) {
    const auto found = std::ranges::find(versions, wanted, &Version::number);
    return found == versions.end() ? std::nullopt : std::optional(*found);
  }
  const Version* latest = latest_live(versions);
  return permanent || latest == nullptr ? versions.back() : *latest;
}

Step removal_of(const View& view, std::string_view subject, const Version& version) {
  Step step{.edit = Edit(view), .audit = "permanently deleted " + describe_version(subject, version.number)};
  step.edit.remove_version(view, subject, version);
  return step;
}

Checked<void> check_removable(const View& view, std::string_view subject, std::span<const Version> versions) {
  if (versions.empty()) return no_such_subject(subject);
  if (latest_live(versions) != nullptr) {
    return reject(Code::subject_is_live, "the subject " + in_quotes(subject) +
                                             " has live versions; delete it without permanent=true first");
  }
  for (const Version& version : versions) {
    if (auto free = check_unreferenced(view, subject, version, true, subject); !free) return free;
  }
  return {};
}

class SubjectRemoval {
 public:
  explicit SubjectRemoval(std::string subject) : subject_(std::move(subject)) {}

  Checked<Step> operator()(const Job& job) {
    std::vector<Version> versions = job.view.versions(subject_);
    if (doomed_.empty()) {
      if (auto removable = check_removable(job.view, subject_, versions); !removable)
        return std::unexpected(removable.error());
      for (const Version& version : versions) doomed_.push_back(version.number);
    }
    // A version that is registered between two transactions stays.
    std::erase_if(versions, [this](const Version& version) {
      return !version.is_deleted || !std::ranges::binary_search(doomed_, version.number);
    });
    if (versions.empty()) return Step{.response = json_of_numbers(doomed_)};
    if (auto writable = check_writable(job.view, subject_); !writable)
      return std::unexpected(writable.error());
    // The versions of one subject can refer to each other, so each goes only after its referrers.
    Checked<void> free;
    for (auto version = versions.rbegin(); version != versions.rend(); ++version) {
      free = check_unreferenced(job.view, subject_, *version, true);
      if (!free) continue;
      Step step = removal_of(job.view, subject_, *version);
      if (versions.size() == 1) step.response = json_of_numbers(doomed_);
      return step;
    }
    return std::unexpected(free.error());
  }

 private:
  std::string subject_;
  std::vector<VersionNumber> doomed_;
};

}  // namespace

bool has_live_version(const View& view, SchemaId id) { return has_version(view, id, {}, false); }

Checked<Step> delete_version(const View& view, std::string_view subject, VersionNumber wanted,
                             bool permanent) {
  const std::vector<Version> versions = view.versions(subject);
  if (versions.empty()) return no_such_subject(subject);
  const auto version = version_to_delete(versions, wanted, permanent);
  if (!version) return no_such_version(subject, wanted);
  const std::string name = describe_version(subject, version->number);
  if (version->is_deleted && !permanent)
    return reject(Code::version_is_deleted, name + " is soft-deleted already; permanent=true removes it");
  if (!version->is_deleted && permanent)
    return reject(Code::version_is_live, name + " is live; delete it without permanent=true first");
  if (auto writable = check_writable(view, subject); !writable) return std::unexpected(writable.error());
  if (auto free = check_unreferenced(view, subject, *version, permanent); !free)
    return std::unexpected(free.error());
  Step step =
      permanent ? removal_of(view, subject, *version) : Step{.edit = Edit(view), .audit = "deleted " + name};
  if (!permanent) step.edit.soft_delete(subject, *version);
  step.response = std::to_string(version->number);
  return step;
}

Checked<Step> soft_delete_subject(const View& view, std::string_view subject) {
  const std::vector<Version> versions = view.versions(subject);
  if (versions.empty()) return no_such_subject(subject);
  if (latest_live(versions) == nullptr) {
    return reject(Code::subject_is_deleted, "the subject " + in_quotes(subject) +
                                                " is soft-deleted already; permanent=true removes it");
  }
  if (auto writable = check_writable(view, subject); !writable) return std::unexpected(writable.error());
  Step step{.edit = Edit(view), .audit = "deleted the subject " + in_quotes(subject)};
  std::vector<VersionNumber> deleted;
  for (const Version& version : versions) {
    if (version.is_deleted) continue;
    if (auto free = check_unreferenced(view, subject, version, false, subject); !free)
      return std::unexpected(free.error());
    step.edit.soft_delete(subject, version);
    deleted.push_back(version.number);
  }
  step.response = json_of_numbers(deleted);
  return step;
}

Task subject_removal(std::string subject) { return SubjectRemoval(std::move(subject)); }

Task removal_of_unused_ids() {
  return [freed = std::make_shared<std::vector<SchemaId>>()](const Job& job) -> Checked<Step> {
    // A transaction of this size is still applied on the I/O thread (CA1).
    constexpr std::size_t ids_per_transaction = 128;
    if (auto writable = check_writable(job.view, global_scope); !writable)
      return std::unexpected(writable.error());
    std::vector<SchemaId> unused;
    job.view.visit_ids_from(freed->empty() ? 0 : freed->back(), [&](SchemaId id) {
      if (job.view.text_bytes(id) == 0) unused.push_back(id);
      return unused.size() < ids_per_transaction;
    });
    if (unused.empty()) return Step{.response = json_of_numbers(*freed)};
    Step step{.edit = Edit(job.view), .audit = "freed the unused schema ids " + json_of_numbers(unused)};
    for (const SchemaId id : unused) step.edit.free_id(job.view, id);
    step.on_written = [freed, unused] { freed->insert(freed->end(), unused.begin(), unused.end()); };
    return step;
  };
}

}  // namespace bellwether::registry

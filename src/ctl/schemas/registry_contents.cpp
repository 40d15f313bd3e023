#include "ctl/schemas/registry_contents.hpp"

#include <set>
#include <utility>

#include "base/join.hpp"
#include "base/printable.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::size_t contents_bytes_max = std::size_t{1} << 30;

// A subject outside of the default context is written :.CONTEXT:SUBJECT. Returns "." for any other subject.
std::string context_of(const std::string& subject) {
  return subject.starts_with(":.") ? subject.substr(1, subject.find(':', 1) - 1) : ".";
}

std::size_t bytes_in_memory(const SubjectVersion& version) {
  std::size_t bytes = sizeof version + version.key.subject.size() + version.schema.text.size();
  for (const SchemaReference& reference : version.schema.references)
    bytes += sizeof reference + reference.name.size() + reference.target.subject.size();
  return bytes;
}

class ContentsReader {
 public:
  ContentsReader(const RegistryApi& source, CopyRemarks& remarks) : source_(source), remarks_(remarks) {}

  Result<RegistryContents> read(const CopyProgress& progress) {
    const auto subjects = source_.subjects();
    if (!subjects) return std::unexpected(subjects.error());
    Result<void> done = name_contexts(*subjects).and_then([this] { return read_config(""); });
    double finished = 0;
    for (auto subject = subjects->begin(); done && subject != subjects->end(); ++subject) {
      if (!progress(finished++ / static_cast<double>(subjects->size())))
        return failure(std::errc::interrupted, "interrupted");
      const std::string name = without_default_context(*subject);
      // A subject that is listed with and without the prefix is read once.
      if (name != *subject && !name.empty() && subjects->contains(name)) continue;
      if (name.empty()) {
        remarks_.problems.emplace_back("the subject with the empty name is not copied");
      } else if (context_of(*subject) == ".") {
        done = remarks_.absorb_refusal(printable(name), read_subject(*subject));
      }
    }
    if (!done) return std::unexpected(done.error());
    resolve_references_to_latest();
    contents_.versions = with_references_first(std::move(contents_.versions));
    return std::move(contents_);
  }

 private:
  // Registries differ in whether their list of subjects includes the other contexts.
  Result<void> name_contexts(const std::set<std::string>& subjects) {
    auto listed = source_.contexts();
    // A registry without contexts, or a gateway before it, may refuse the call.
    if (!listed && listed.error().code != std::errc::operation_not_permitted)
      return std::unexpected(listed.error());
    std::set<std::string> contexts = std::move(listed).value_or(std::set<std::string>());
    for (const std::string& subject : subjects) contexts.insert(context_of(subject));
    contexts.erase(".");
    for (const std::string& context : contexts)
      remarks_.problems.push_back("the context " + printable(context) +
                                  " is not copied, because Bellwether has only the default context");
    return {};
  }

  // These three functions take the name under which the source lists the subject.
  Result<void> read_config(const std::string& listed) {
    const std::string subject = without_default_context(listed);
    return source_.config(listed).transform([&](RegistryConfig config) {
      const std::string owner = subject.empty() ? "the global config" : "the config of " + printable(subject);
      if (config.has_rule_set)
        remarks_.problems.push_back("the rule set in " + owner +
                                    " is not copied, because Bellwether has no rules");
      if (!config.others.empty())
        remarks_.warnings.push_back(owner + " is copied without " + printable(join(config.others)));
      contents_.configs[subject] = std::move(config);
    });
  }

  Result<void> read_subject(const std::string& listed) {
    const std::string subject = without_default_context(listed);
    contents_.configs[subject] = {};
    // A version that is registered between the two calls must not look deleted, so the live ones are listed last.
    const auto all = source_.version_numbers(listed, RegistryApi::Deleted::included);
    if (!all) return std::unexpected(all.error());
    const auto live = source_.version_numbers(listed, RegistryApi::Deleted::hidden);
    if (!live) return std::unexpected(live.error());
    if (all->empty()) return failure(item_refused, "the source lists the subject, but none of its versions");
    if (!live->empty()) latest_[subject] = *live->rbegin();
    for (const std::int32_t number : *all) {
      const VersionKey key{subject, number};
      Result<void> done =
          remarks_.absorb_refusal(describe_version(key), read_version(listed, key, !live->contains(number)));
      if (!done) return done;
    }
    return read_config(listed);
  }

  Result<void> read_version(const std::string& listed, const VersionKey& key, bool is_deleted) {
    auto found = source_.version({listed, key.version}, RegistryApi::Deleted::included);
    if (!found) return std::unexpected(found.error());
    if (!*found) return failure(item_refused, "the source lists it, but does not return it");
    SubjectVersion& version = **found;
    // Without its rules, a producer could send in plain text what it encrypts today (SR1).
    if (version.has_rule_set) return failure(item_refused, "it has a rule set, and Bellwether has no rules");
    // A request with such a number would let the destination choose another one.
    if (version.id < 1 || key.version < 1) return failure(item_refused, "its id or version is below 1");
    if (version.has_metadata)
      remarks_.warnings.push_back("the metadata of " + describe_version(key) + " is dropped");
    if (version.has_lone_surrogate) {
      remarks_.warnings.push_back(
          describe_version(key) +
          " has a lone surrogate, which UTF-8 cannot hold, so the copy has a \\u escape for it");
    }
    version.key = key;
    version.is_deleted = is_deleted;
    bytes_ += bytes_in_memory(version);
    if (bytes_ > contents_bytes_max)
      return failure(std::errc::value_too_large, "the source has more than 1 GiB of schemas");
    contents_.versions.push_back(std::move(version));
    return {};
  }

  void resolve_references_to_latest() {
    for (SubjectVersion& version : contents_.versions) {
      for (SchemaReference& reference : version.schema.references) {
        const auto latest = latest_.find(reference.target.subject);
        if (reference.target.version == -1 && latest != latest_.end())
          reference.target.version = latest->second;
      }
    }
  }

  const RegistryApi& source_;
  CopyRemarks& remarks_;
  RegistryContents contents_;
  std::map<std::string, std::int32_t> latest_;
  std::size_t bytes_ = 0;
};

}  // namespace

Result<void> CopyRemarks::absorb_refusal(const std::string& item, Result<void> outcome) {
  if (outcome || outcome.error().code != item_refused) return outcome;
  problems.push_back(item + " is not copied: " + outcome.error().what);
  return {};
}

Result<RegistryContents> read_registry(const RegistryApi& source, const CopyProgress& progress,
                                       CopyRemarks& remarks) {
  return ContentsReader(source, remarks).read(progress);
}

// This is a depth-first search with a stack of its own, because the source decides how long a chain of references is.
std::vector<SubjectVersion> with_references_first(std::vector<SubjectVersion> versions) {
  struct Visit {
    std::size_t index = 0;
    std::size_t next_reference = 0;
  };
  std::map<VersionKey, std::size_t> unvisited;
  std::vector<VersionKey> roots;
  for (const SubjectVersion& version : versions) {
    unvisited.emplace(version.key, roots.size());
    roots.push_back(version.key);
  }
  std::vector<Visit> stack;
  const auto visit = [&](const VersionKey& key) {
    if (const auto node = unvisited.extract(key)) stack.push_back({node.mapped()});
  };
  std::vector<SubjectVersion> ordered;
  for (const VersionKey& root : roots) {
    for (visit(root); !stack.empty();) {
      SubjectVersion& version = versions[stack.back().index];
      if (const std::size_t next = stack.back().next_reference++; next < version.schema.references.size()) {
        visit(version.schema.references[next].target);
      } else {
        ordered.push_back(std::move(version));
        stack.pop_back();
      }
    }
  }
  return ordered;
}

}  // namespace bellwether::ctl

#include "api/registry/comparer.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "api/registry/limits.hpp"

namespace bellwether::registry {
namespace {

bool is_transitive(Level level) {
  return level == Level::backward_transitive || level == Level::forward_transitive ||
         level == Level::full_transitive;
}

bool checks_backward(Level level) {
  return level != Level::none && level != Level::forward && level != Level::forward_transitive;
}

bool checks_forward(Level level) {
  return level != Level::none && level != Level::backward && level != Level::backward_transitive;
}

// Compares the candidate with one version, in the directions that the level asks for.
class VersionComparison {
 public:
  VersionComparison(const View& view, ParsedSchemas& schemas, Verdicts& verdicts, const Candidate& candidate,
                    Level level, const Version& version)
      : view_(view), schemas_(schemas), verdicts_(verdicts), candidate_(candidate), version_(version) {
    const Fingerprint earlier(view.fingerprint(version.id));
    if (earlier == candidate.fingerprint) return;
    if (checks_backward(level)) directions_.push_back({true, candidate.fingerprint + earlier});
    if (checks_forward(level)) directions_.push_back({false, earlier + candidate.fingerprint});
  }

  bool is_known() const {
    return std::ranges::all_of(directions_,
                               [this](const Direction& one) { return verdicts_.find(one.key) != nullptr; });
  }

  Checked<std::vector<std::string>> reasons() {
    const std::string name = "version " + std::to_string(version_.number);
    std::vector<std::string> reasons;
    for (const Direction& direction : directions_) {
      const auto* verdict = verdicts_.find(direction.key);
      if (verdict == nullptr) {
        const std::string remedy = "; use another subject, delete that version, or set the level NONE";
        const auto earlier = schemas_.of_id(view_, version_.id);
        if (!earlier)
          return std::vector{name + " was imported and cannot be parsed (" + earlier.error().what + ")" +
                             remedy};
        if ((*earlier)->format() != candidate_.schema.format)
          return std::vector{name + " has the type " + std::string(name_of((*earlier)->format())) + remedy};
        verdict = &compare(direction, **earlier);
      }
      const std::string reader = direction.is_backward ? "the new schema" : name;
      const std::string writer = direction.is_backward ? name : "the new schema";
      if (!*verdict)
        return reject(Code::invalid_schema,
                      "cannot compare " + reader + " with " + writer + ": " + verdict->error().what);
      for (const std::string& reason : **verdict)
        reasons.push_back(reader + " cannot read data of " + writer + ": " + reason);
    }
    return reasons;
  }

 private:
  struct Direction {
    bool is_backward = false;
    std::string key;
  };

  const Result<std::vector<std::string>>& compare(const Direction& direction, const schema::Schema& earlier) {
    auto verdict = direction.is_backward ? candidate_.parsed->incompatibilities_with(earlier)
                                         : earlier.incompatibilities_with(*candidate_.parsed);
    std::size_t bytes = verdict ? 0 : verdict.error().what.size();
    for (const std::string& reason : verdict.value_or(std::vector<std::string>()))
      bytes += sizeof reason + reason.capacity();
    const auto& added = verdicts_.add(direction.key, std::move(verdict), bytes);
    verdicts_.trim_to(verdicts_bytes_max);
    return added;
  }

  const View& view_;
  ParsedSchemas& schemas_;
  Verdicts& verdicts_;
  const Candidate& candidate_;
  const Version& version_;
  std::vector<Direction> directions_;
};

}  // namespace

std::vector<Version> versions_to_compare(std::span<const Version> versions, Level level) {
  std::vector<Version> chosen;
  if (level == Level::none) return chosen;
  for (auto version = versions.rbegin(); version != versions.rend(); ++version) {
    if (version->is_deleted) continue;
    chosen.push_back(*version);
    if (!is_transitive(level)) break;
  }
  return chosen;
}

Checked<Comparer::Progress> Comparer::compare_next(const View& view, ParsedSchemas& schemas,
                                                   Verdicts& verdicts, const Candidate& candidate,
                                                   Level level, std::span<const Version> versions) {
  // Between two attempts the level can change, and so can the version behind a reference to -1.
  if (fingerprint_ != candidate.fingerprint || level_ != level) passed_.clear();
  fingerprint_ = candidate.fingerprint;
  level_ = level;
  bool has_compared = false;
  for (const Version& version : versions) {
    const auto place = std::ranges::lower_bound(passed_, version.created);
    if (place != passed_.end() && *place == version.created) continue;
    VersionComparison comparison(view, schemas, verdicts, candidate, level, version);
    if (!comparison.is_known() && std::exchange(has_compared, true)) return Progress{.is_done = false};
    auto reasons = comparison.reasons();
    if (!reasons) return std::unexpected(reasons.error());
    if (!reasons->empty()) return Progress{.incompatibilities = *std::move(reasons)};
    passed_.insert(place, version.created);
  }
  return Progress();
}

}  // namespace bellwether::registry

#include "api/registry/comparer.hpp"

#include <algorithm>
#include <utility>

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

Checked<void> add_reasons(std::vector<std::string>& reasons, const schema::Schema& reader,
                          const schema::Schema& writer, const std::string& reader_name,
                          const std::string& writer_name) {
  const auto found = reader.incompatibilities_with(writer);
  if (!found)
    return reject(Code::invalid_schema,
                  "cannot compare " + reader_name + " with " + writer_name + ": " + found.error().what);
  const std::string front = reader_name + " cannot read data of " + writer_name;
  for (const std::string& reason : *found) reasons.push_back(front + ": " + reason);
  return {};
}

Checked<std::vector<std::string>> compare_with(const View& view, ParsedSchemas& schemas,
                                               const Candidate& candidate, Level level,
                                               const Version& version) {
  std::vector<std::string> reasons;
  if (level == Level::none || view.fingerprint(version.id) == candidate.fingerprint) return reasons;
  const std::string name = "version " + std::to_string(version.number);
  const std::string remedy = "; use another subject, delete that version, or set the level NONE";
  const auto earlier = schemas.of_id(view, version.id);
  if (!earlier)
    return std::vector{name + " was imported and cannot be parsed (" + earlier.error().what + ")" + remedy};
  const schema::Schema& stored = **earlier;
  if (stored.format() != candidate.schema.format)
    return std::vector{name + " has the type " + std::string(name_of(stored.format())) + remedy};
  Checked<void> compared;
  if (checks_backward(level))
    compared = add_reasons(reasons, *candidate.parsed, stored, "the new schema", name);
  if (compared && checks_forward(level))
    compared = add_reasons(reasons, stored, *candidate.parsed, name, "the new schema");
  if (!compared) return tl::unexpected(compared.error());
  return reasons;
}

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
                                                   const Candidate& candidate, Level level,
                                                   std::span<const Version> versions) {
  // Between two attempts the level can change, and so can the version behind a reference to -1.
  if (fingerprint_ != candidate.fingerprint || level_ != level) passed_.clear();
  fingerprint_ = candidate.fingerprint;
  level_ = level;
  const auto has_passed = [this](const Version& version) {
    return std::ranges::binary_search(passed_, version.created);
  };
  const auto next = std::ranges::find_if_not(versions, has_passed);
  if (next == versions.end()) return Progress();
  auto reasons = compare_with(view, schemas, candidate, level, *next);
  if (!reasons) return tl::unexpected(reasons.error());
  if (!reasons->empty()) return Progress{.incompatibilities = *std::move(reasons)};
  passed_.insert(std::ranges::upper_bound(passed_, next->created), next->created);
  return Progress{.is_done = std::all_of(next, versions.end(), has_passed)};
}

}  // namespace bellwether::registry

#include "api/registry/version_finder.hpp"

#include <algorithm>
#include <set>
#include <tuple>

#include "api/registry/fingerprint.hpp"
#include "schema/limits.hpp"

namespace bellwether::registry {
namespace {

using Closeness = VersionFinder::Closeness;

std::vector<Reference> sorted_by_name(std::vector<Reference> references) {
  std::ranges::sort(references, {}, &Reference::name);
  return references;
}

bool have_same_subjects(const std::vector<Reference>& left, const std::vector<Reference>& right) {
  return std::ranges::equal(left, right, [](const Reference& one, const Reference& other) {
    return one.name == other.name && one.subject == other.subject;
  });
}

// Judges versions within one job. After it has had to put off a second parse, its results are meaningless.
class Judge {
 public:
  Judge(const View& view, ParsedSchemas& schemas, const Candidate& candidate, const schema::Outline& request,
        VersionFinder::Purpose purpose)
      : view_(view),
        schemas_(schemas),
        candidate_(candidate),
        request_(request),
        is_lookup_(purpose == VersionFinder::Purpose::lookup),
        references_(sorted_by_name(candidate.schema.references)) {}

  bool has_put_off() const { return has_put_off_; }

  // Returns nullopt if the version is another schema.
  std::optional<Closeness> judge(const Version& version, bool is_exact) {
    const auto stored = view_.schema(version.id);
    if (!stored || stored->format != candidate_.schema.format) return std::nullopt;
    const std::vector<Reference> references = sorted_by_name(stored->references);
    // Java's Avro serializer writes the referenced types out, and some clients upload files that others take for built in.
    const bool needs_references = !references_.empty() || stored->format == schema::Format::json;
    if (needs_references && !have_same_subjects(references_, references)) return std::nullopt;
    // A version that was registered here is valid, and has the text that its client sent.
    const bool is_foreign = is_foreign_id(view_, version.id);
    const bool may_differ = is_exact || is_foreign || (is_lookup_ && !candidate_.violation);
    const bool may_be_written_out =
        stored->format == schema::Format::avro && !needs_references && !references.empty();
    if (!may_differ && (!may_be_written_out || candidate_.violation)) return std::nullopt;
    const schema::Outline outline = outline_of(version.id).value_or(schema::Outline());
    if (!may_differ && outline.content != request_.content) return std::nullopt;
    compared_.clear();
    if (!is_exact &&
        (!is_stored_as(request_, outline) || (needs_references && !are_alike(references_, references))))
      return std::nullopt;
    const bool normalizes = candidate_.normalizes;
    return Closeness{.has_references = references == references_,
                     .has_content = outline.content == request_.content,
                     .is_normalized = normalizes && outline.is_normalized,
                     .has_order_of_references =
                         stored->references == (normalizes ? references_ : candidate_.schema.references),
                     .has_text = stored->text == candidate_.sent_text,
                     .has_spelling = normalizes ? outline.normalized_spelling == request_.normalized_spelling
                                                : outline.spelling == request_.spelling};
  }

 private:
  std::optional<schema::Outline> outline_of(SchemaId id) {
    if (!schemas_.knows_outline(view_, id) && std::exchange(has_parsed_, true)) {
      has_put_off_ = true;
      return std::nullopt;
    }
    return schemas_.outline_of(view_, id);
  }

  // Values name their messages by position, so the version must count the entry types of maps as the client does.
  bool is_stored_as(const schema::Outline& sent, const schema::Outline& stored) const {
    const bool has_content = stored.content == sent.content ||
                             (request_.is_descriptor && stored.content == sent.descriptor_content) ||
                             (candidate_.normalizes && stored.content == sent.normalized_content);
    if (!request_.is_descriptor && stored.unknown_options != sent.unknown_options) return false;
    if (candidate_.normalizes) return has_content && stored.positions == 0;
    return has_content && stored.order == sent.order && stored.positions == sent.positions;
  }

  // A client looks up its references first. If it has got another version here than from the old registry, the request names
  // that version, and must still find its own.
  bool are_alike(const std::vector<Reference>& sent, const std::vector<Reference>& stored) {
    return have_same_subjects(sent, stored) &&
           std::ranges::equal(sent, stored, [this](const Reference& one, const Reference& other) {
             return are_alike(id_behind(one), id_behind(other));
           });
  }

  // The first difference ends the comparison, so a pair that is met again is alike. The limit on schemas bounds the depth.
  bool are_alike(SchemaId sent, SchemaId stored) {
    if (sent == stored || !compared_.emplace(sent, stored).second) return true;
    if (compared_.size() > schema::limits::schemas_max) return false;
    const auto sent_outline = outline_of(sent);
    const auto stored_outline = outline_of(stored);
    return sent_outline && stored_outline && is_stored_as(*sent_outline, *stored_outline) &&
           are_alike(references_of(sent), references_of(stored));
  }

  SchemaId id_behind(const Reference& reference) const {
    return view_.version(reference.subject, reference.version).value_or(Version()).id;
  }
  std::vector<Reference> references_of(SchemaId id) const {
    return sorted_by_name(view_.schema(id).value_or(SchemaText()).references);
  }

  const View& view_;
  ParsedSchemas& schemas_;
  const Candidate& candidate_;
  const schema::Outline& request_;
  const bool is_lookup_;
  const std::vector<Reference> references_;
  std::set<std::pair<SchemaId, SchemaId>> compared_;
  bool has_parsed_ = false;
  bool has_put_off_ = false;
};

}  // namespace

std::vector<Version> exact_versions(const View& view, std::span<const Version> versions,
                                    const Candidate& candidate) {
  std::vector<Version> deleted;
  for (const Fingerprint& fingerprint : candidate.fingerprints) {
    const std::vector<SchemaId> ids = view.ids_with(fingerprint);
    std::vector<Version> live;
    const bool has_deleted = !deleted.empty();
    for (const Version& version : versions) {
      if (!std::ranges::binary_search(ids, version.id) || (version.is_deleted && has_deleted)) continue;
      (version.is_deleted ? deleted : live).push_back(version);
    }
    if (!live.empty()) return live;
  }
  return deleted;
}

VersionFinder::Progress VersionFinder::find_next(const View& view, ParsedSchemas& schemas,
                                                 const Candidate& candidate,
                                                 std::span<const Version> versions) {
  const std::vector<Version> exact = exact_versions(view, versions, candidate);
  const auto has_last_id = [&exact](const Version& version) { return version.id == exact.back().id; };
  if (!exact.empty() && (!candidate.parsed || std::ranges::all_of(exact, has_last_id)))
    return {.version = exact.back()};
  if (!candidate.parsed || versions.empty()) return {};

  // Between two attempts the config can change, and so can the version behind a reference to -1.
  if (fingerprints_ != candidate.fingerprints || normalizes_ != candidate.normalizes) {
    *this = VersionFinder(purpose_);
    fingerprints_ = candidate.fingerprints;
    normalizes_ = candidate.normalizes;
    outline_ = candidate.parsed->outline();
  }
  if (!exact.empty()) versions = exact;
  Judge judge(view, schemas, candidate, outline_, purpose_);
  for (const Version& version : versions) {
    const auto place = std::ranges::lower_bound(judged_, version.created);
    if (place != judged_.end() && *place == version.created) continue;
    const auto closeness = judge.judge(version, !exact.empty());
    if (judge.has_put_off()) return {.is_done = false};
    judged_.insert(place, version.created);
    if (closeness) matches_.emplace_back(version.created, *closeness);
  }
  const auto closest = closest_of(versions);
  return {.version = closest || exact.empty() ? closest : exact.back()};
}

// A live version wins over a soft-deleted one, and the last wins a tie.
std::optional<Version> VersionFinder::closest_of(std::span<const Version> versions) const {
  std::optional<Version> closest;
  std::tuple<bool, Closeness> best;
  for (const Version& version : versions) {
    const auto match = std::ranges::find(matches_, version.created, &std::pair<Revision, Closeness>::first);
    if (match == matches_.end()) continue;
    if (const std::tuple rank(!version.is_deleted, match->second); !closest || rank >= best) {
      closest = version;
      best = rank;
    }
  }
  return closest;
}

}  // namespace bellwether::registry

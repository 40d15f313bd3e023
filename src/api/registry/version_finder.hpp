// api/registry/version_finder.hpp: finds the version of a subject that a client's schema stands for (SR17).
//
// A version with one of the candidate's fingerprints comes first. Only if there is none, a version counts whose outline says that
// Confluent's registry would have stored the request in that way. Of several versions the one that is spelled like the request wins.
// Cost:    each call parses at most one stored schema, and the finder remembers the versions that it has judged.
// Threads: the registry's job.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "api/registry/candidate.hpp"
#include "api/registry/parsed_schemas.hpp"
#include "api/registry/records.hpp"
#include "api/registry/view.hpp"
#include "schema/outline.hpp"

namespace bellwether::registry {

// Returns the versions with the first of the candidate's fingerprints that any has. Soft-deleted ones count only if no live one does.
std::vector<Version> exact_versions(const View& view, std::span<const Version> versions,
                                    const Candidate& candidate);

class VersionFinder {
 public:
  struct Progress {
    bool is_done = true;
    std::optional<Version> version = {};
  };

  // The members are in the order of their weight.
  struct Closeness {
    bool has_references = false;
    bool has_content = false;
    bool is_normalized = false;
    bool has_order_of_references = false;
    bool has_text = false;
    bool has_spelling = false;

    auto operator<=>(const Closeness&) const = default;
  };

  // A registration must not take a changed schema for an earlier one. So it disregards differences only in a version that
  // another registry has rewritten, or in how Avro's references are written.
  enum class Purpose : std::uint8_t { lookup, registration };

  explicit VersionFinder(Purpose purpose) : purpose_(purpose) {}

  Progress find_next(const View& view, ParsedSchemas& schemas, const Candidate& candidate,
                     std::span<const Version> versions);

 private:
  std::optional<Version> closest_of(std::span<const Version> versions) const;

  Purpose purpose_;
  // The remaining members belong to a candidate with these fingerprints.
  std::vector<Fingerprint> fingerprints_;
  bool normalizes_ = false;
  schema::Outline outline_;
  // These are the sorted revisions that created the versions.
  std::vector<Revision> judged_;
  std::vector<std::pair<Revision, Closeness>> matches_;
};

}  // namespace bellwether::registry

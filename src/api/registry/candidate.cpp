#include "api/registry/candidate.hpp"

#include <vector>

#include "api/registry/fingerprint.hpp"
#include "api/registry/imports.hpp"

namespace bellwether::registry {
namespace {

std::optional<Version> version_referred_to(const View& view, const Reference& reference) {
  if (reference.version != latest_version) return view.version(reference.subject, reference.version);
  const std::vector<Version> versions = view.versions(reference.subject);
  const Version* latest = latest_live(versions);
  return latest == nullptr ? std::nullopt : std::optional(*latest);
}

std::string describe_reference(const Reference& reference) {
  const bool is_latest = reference.version == latest_version;
  return "the reference " + in_quotes(reference.name) + " needs " +
         (is_latest ? "a version" : "version " + std::to_string(reference.version)) + " of the subject " +
         in_quotes(reference.subject);
}

}  // namespace

Checked<Candidate> candidate_of(const View& view, ParsedSchemas& schemas, const SchemaRequest& request,
                                bool normalize) {
  Candidate candidate{.schema = {request.format, request.references, request.text}};
  SchemaText& schema = candidate.schema;
  for (Reference& reference : schema.references) {
    const auto version = version_referred_to(view, reference);
    if (!version)
      return reject(Code::invalid_schema, describe_reference(reference) + "; register that first");
    reference.version = version->number;
    if (version->is_deleted) candidate.deleted_reference = reference;
  }
  const auto imports = imports_of(view, schema);
  if (!imports) return tl::unexpected(imports.error());

  const auto parsed = schemas.of_request(view, schema, *imports, normalize);
  if (parsed) {
    candidate.parsed = *parsed;
    schema.text = candidate.parsed->text();
    // The stored text is parsed again later, and may be longer than the one that was sent.
    if (auto fits = check_text_bytes(schema.text.size(), *imports); !fits)
      return reject(Code::invalid_schema, "in the form in which it would be stored, " + fits.error().message);
  } else {
    candidate.parse_error = parsed.error().what;
  }
  const std::string_view canonical =
      parsed ? std::string_view(candidate.parsed->canonical_form()) : schema.text;
  candidate.fingerprint = fingerprint_of(view, schema.format, canonical, schema.references);
  return candidate;
}

Checked<void> check_valid(const Candidate& candidate) {
  if (!candidate.parsed) {
    return reject(Code::invalid_schema, "invalid " + std::string(name_of(candidate.schema.format)) +
                                            " schema: " + candidate.parse_error);
  }
  if (!candidate.deleted_reference) return {};
  return reject(Code::invalid_schema, describe_reference(*candidate.deleted_reference) +
                                          ", which is deleted; refer to a live version");
}

}  // namespace bellwether::registry

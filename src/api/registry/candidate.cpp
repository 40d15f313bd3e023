#include "api/registry/candidate.hpp"

#include <utility>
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
  Candidate candidate{.schema = {request.format, request.references, request.text},
                      .sent_text = request.text,
                      .normalizes = normalize};
  SchemaText& schema = candidate.schema;
  for (Reference& reference : schema.references) {
    const auto version = version_referred_to(view, reference);
    if (!version)
      return reject(Code::invalid_schema, describe_reference(reference) + "; register that first");
    reference.version = version->number;
    if (version->is_deleted) candidate.deleted_reference = reference;
  }
  const auto imports = imports_of(view, schema);
  if (!imports) return std::unexpected(imports.error());

  const auto add_fingerprint = [&](std::string_view form) {
    candidate.fingerprint = fingerprint_of(view, schema.format, form, schema.references);
    candidate.fingerprints.push_back(candidate.fingerprint);
  };
  add_fingerprint(request.text);
  ParsedSchema parsed = schemas.of_request(candidate.fingerprint, schema, *imports, normalize);
  candidate.parsed = parsed.schema.value_or(nullptr);
  if (!parsed.schema) candidate.parse_error = parsed.schema.error().what;
  candidate.violation = std::move(parsed.violation);
  if (candidate.violation) return candidate;

  // An imported text stays as it is, and so keeps its GUID. Only a Protobuf text may have to be printed.
  if (!request.id || schema.format == schema::Format::protobuf) schema.text = candidate.parsed->text();
  // The stored text is parsed again later, and may be longer than the one that was sent.
  if (auto fits = check_text_bytes(schema.text.size(), *imports); !fits)
    return reject(Code::invalid_schema, "in the form in which it would be stored, " + fits.error().message);
  const std::string& canonical = candidate.parsed->canonical_form();
  if (candidate.normalizes && candidate.parsed->normalized_form() != canonical)
    add_fingerprint(candidate.parsed->normalized_form());
  add_fingerprint(canonical);
  return candidate;
}

Checked<void> check_valid(const Candidate& candidate) {
  if (candidate.violation) {
    return reject(Code::invalid_schema, "invalid " + std::string(name_of(candidate.schema.format)) +
                                            " schema: " + *candidate.violation);
  }
  if (!candidate.deleted_reference) return {};
  return reject(Code::invalid_schema, describe_reference(*candidate.deleted_reference) +
                                          ", which is deleted; refer to a live version");
}

}  // namespace bellwether::registry

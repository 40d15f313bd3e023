#include "api/registry/schema_tasks.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/registry/candidate.hpp"
#include "api/registry/comparer.hpp"
#include "api/registry/permissions.hpp"
#include "api/registry/registration_rules.hpp"
#include "api/registry/responses.hpp"
#include "api/registry/schema_formats.hpp"
#include "api/registry/version_finder.hpp"
#include "base/base64.hpp"
#include "base/join.hpp"

namespace bellwether::registry {
namespace {

// An id stands for one fingerprint, so no other schema is close enough.
VersionFinder::Progress find_imported(const View& view, const std::vector<Version>& versions,
                                      const Candidate& candidate) {
  const std::vector<Version> exact = exact_versions(view, versions, candidate);
  return {.version = exact.empty() ? std::nullopt : std::optional(exact.back())};
}

// Each step decides anew from its view. It gets the parsed schemas from the cache, and skips the comparisons that have passed.
class SchemaTask {
 public:
  using Decide = Checked<Step> (SchemaTask::*)(const Job&, const Candidate&);

  SchemaTask(Call call, Decide decide)
      : call_(std::move(call)),
        decide_(decide),
        finder_(decide == &SchemaTask::look_up ? VersionFinder::Purpose::lookup
                                               : VersionFinder::Purpose::registration) {}

  Checked<Step> operator()(const Job& job) {
    if (!request_) {
      auto read = read_schema_request(call_.body.text());
      if (!read) return std::unexpected(read.error());
      request_ = *std::move(read);
    }
    // Old messages name their Protobuf types by position, so the config must not reorder an imported schema.
    const bool by_config = !request_->id && job.view.config(call_.subject).normalize.value_or(false);
    const bool normalize = call_.parameters.normalize || by_config;
    const auto candidate = candidate_of(job.view, job.schemas, *request_, normalize);
    if (!candidate) return std::unexpected(candidate.error());
    return (this->*decide_)(job, *candidate);
  }

  Checked<Step> add_version(const Job& job, const Candidate& candidate) {
    if (request_->id) {
      if (auto allowed = check_permission(call_.grant, Action::operate); !allowed)
        return std::unexpected(allowed.error());
    }
    // This comes before all checks, so that producers keep working in any mode and with an imported text (SR3, SR7).
    const std::vector<Version> meant = versions_meant_by(*request_, job.view.versions(call_.subject));
    const auto search = request_->id ? find_imported(job.view, meant, candidate)
                                     : finder_.find_next(job.view, job.schemas, candidate, meant);
    if (!search.is_done) return Step();
    if (search.version) return respond_with(job, *search.version, candidate);
    auto registration =
        decide_registration(job.view, call_.subject, *request_, candidate, call_.store_bytes_max);
    if (!registration) return std::unexpected(registration.error());
    const Level level = *job.view.config(call_.subject).level;
    const auto progress =
        comparer_.compare_next(job.view, job.schemas, job.verdicts, candidate, level, registration->must_fit);
    if (!progress) return std::unexpected(progress.error());
    if (!progress->is_done) return Step();
    if (!progress->incompatibilities.empty()) {
      return reject(Code::incompatible, "the schema is incompatible with the subject " +
                                            in_quotes(call_.subject) + " at the level " +
                                            std::string(name_of(level)) + ": " +
                                            join(progress->incompatibilities, "; "));
    }
    const Version& version = registration->version;
    Checked<Step> step = respond_with(job, version, candidate);
    if (!step) return step;
    step->edit = std::move(registration->edit);
    step->audit = "registered " + describe_version(call_.subject, version.number) + " with the id " +
                  std::to_string(version.id);
    return step;
  }

  Checked<Step> look_up(const Job& job, const Candidate& candidate) {
    std::vector<Version> versions = job.view.versions(call_.subject);
    if (!call_.parameters.deleted) std::erase_if(versions, [](const Version& one) { return one.is_deleted; });
    if (versions.empty()) return no_such_subject(call_.subject);
    const auto search = finder_.find_next(job.view, job.schemas, candidate, versions);
    if (!search.is_done) return Step();
    if (search.version) return respond_with(job, *search.version, candidate);
    if (candidate.violation) return std::unexpected(check_valid(candidate).error());
    return reject(Code::no_schema, "the schema was not found in the subject " + in_quotes(call_.subject));
  }

  Checked<Step> check_subject_versions(const Job& job, const Candidate& candidate) {
    const Level level = *job.view.config(call_.subject).level;
    return check(job, candidate, versions_to_compare(job.view.versions(call_.subject), level));
  }

  // A new subject has no latest version, and accepts any schema.
  Checked<Step> check_one_version(const Job& job, const Candidate& candidate) {
    if (call_.version == latest_version)
      return check(job, candidate, versions_to_compare(job.view.versions(call_.subject), Level::backward));
    const auto version = job.view.version(call_.subject, call_.version);
    if (!version || version->is_deleted) return no_such_version(call_.subject, call_.version);
    return check(job, candidate, {*version});
  }

 private:
  Checked<Step> check(const Job& job, const Candidate& candidate, const std::vector<Version>& versions) {
    if (auto valid = check_valid(candidate); !valid) return std::unexpected(valid.error());
    const Level level = *job.view.config(call_.subject).level;
    const auto progress =
        comparer_.compare_next(job.view, job.schemas, job.verdicts, candidate, level, versions);
    if (!progress) return std::unexpected(progress.error());
    if (!progress->is_done) return Step();
    const std::vector<std::string>& messages = progress->incompatibilities;
    std::string response = messages.empty() ? R"({"is_compatible":true)" : R"({"is_compatible":false)";
    if (call_.parameters.verbose) response += R"(,"messages":[)" + join(messages, ",", json_of_string) + "]";
    return Step{.response = response + "}"};
  }

  // An id keeps the text that it was first registered with.
  Checked<Step> respond_with(const Job& job, const Version& version, const Candidate& candidate) const {
    const auto stored = job.view.schema(version.id);
    ShownSchema shown{stored.value_or(candidate.schema)};
    // Python's client caches this response for its deserializers, which expect the form that its serializers send.
    const bool is_descriptor =
        candidate.schema.format == schema::Format::protobuf && from_base64(request_->text);
    const TextFormat format = is_descriptor ? TextFormat::serialized : call_.parameters.format;
    if (candidate.parsed && changes_text(format, shown.stored)) {
      auto text = formatted_text(
          format, stored && !is_descriptor ? job.schemas.of_id(job.view, version.id) : candidate.parsed);
      if (!text) return std::unexpected(text.error());
      shown.formatted = *std::move(text);
    }
    if (request_->id) shown.parse_error = candidate.parse_error;
    return Step{.response = json_of_version(call_.subject, version, shown)};
  }

  Call call_;
  Decide decide_;
  std::optional<SchemaRequest> request_;
  VersionFinder finder_;
  Comparer comparer_;
};

}  // namespace

Task registration_task(Call call) { return SchemaTask(std::move(call), &SchemaTask::add_version); }
Task lookup_task(Call call) { return SchemaTask(std::move(call), &SchemaTask::look_up); }
Task subject_check_task(Call call) {
  return SchemaTask(std::move(call), &SchemaTask::check_subject_versions);
}
Task version_check_task(Call call) { return SchemaTask(std::move(call), &SchemaTask::check_one_version); }

}  // namespace bellwether::registry

// bellwetherctl import --registry and export --registry: copy schemas with their ids from or to another registry (SR15).
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "ctl/commands.hpp"
#include "ctl/schemas/connections.hpp"
#include "ctl/schemas/copy_progress.hpp"
#include "ctl/schemas/schema_copy.hpp"
#include "ctl/terminal.hpp"

namespace bellwether::ctl {
namespace {

std::string count_with_noun(std::size_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

std::string describe_changes(const CopyCounts& counts) {
  return count_with_noun(counts.versions, "version") + ", " +
         count_with_noun(counts.deletions, "soft deletion") + " and " +
         count_with_noun(counts.levels, "compatibility level");
}

std::string summary_of_copy(const Options& options, const CopyCounts& counts, const CopyRemarks& remarks) {
  if (options.json) {
    const nlohmann::ordered_json summary = {{"versions", counts.versions},
                                            {"deletions", counts.deletions},
                                            {"levels", counts.levels},
                                            {"unchanged", counts.unchanged},
                                            {"problems", remarks.problems}};
    return summary.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
  }
  return (options.log.dry_run ? "would copy " : "copied ") + describe_changes(counts) + "; " +
         count_with_noun(counts.unchanged, "version") + (counts.unchanged == 1 ? " was" : " were") +
         " there already\n";
}

// Adds the remedy to a refusal of the credentials.
RegistryCall with_hint_at_credentials(RegistryCall call, const std::string& url) {
  return [call = std::move(call), url](const client::HttpCall& request) -> Result<transport::HttpResponse> {
    auto response = call(request);
    if (!response || response->status != 401) return response;
    return failure(std::errc::permission_denied,
                   url + " responds with 401; put a valid USER:PASSWORD into the variable REGISTRY_AUTH");
  };
}

int copy_between(const Options& options, const RegistryApi& source, const RegistryApi& destination) {
  // A destination that cannot be used is reported before the source is read, which may take minutes.
  if (const auto usable = destination.config(""); !usable)
    return not_done(usable.error().what + ". Nothing was copied");
  CopyRemarks remarks;
  const auto contents = read_registry(source, progress_on_terminal("reading schemas"), remarks);
  if (!contents) return not_done(contents.error().what + ". Nothing was copied");
  // From now on a signal must not end the program before a subject has its former mode back.
  catch_interrupts();
  const CopyRun real = options.command == Command::import_keys ? CopyRun::into_cluster : CopyRun::real;
  const CopyOutcome outcome = copy_schemas(*contents, destination, options.log.dry_run ? CopyRun::dry : real,
                                           progress_on_terminal("copying schemas"), remarks);
  for (const std::string& warning : remarks.warnings) warn("warning: " + warning);
  for (const std::string& problem : remarks.problems) warn(problem);
  if (!outcome.end && options.log.dry_run) return not_done(outcome.end.error().what);
  if (!outcome.end) {
    return not_done(outcome.end.error().what + ". Until then, " + describe_changes(outcome.counts) +
                    " were copied; the same command may be run again");
  }
  const int printed = print(summary_of_copy(options, outcome.counts, remarks));
  return remarks.problems.empty() ? printed : 1;
}

}  // namespace

int run_schema_copy(const Options& options) {
  const auto url = parse_registry_url(options.registry.value_or(""));
  if (!url) return not_done(url.error().what);
  const char* variable = std::getenv("REGISTRY_AUTH");
  const std::string credentials = variable == nullptr ? "" : variable;
  if (!credentials.empty() && credentials.find(':') == std::string::npos)
    return not_done("the variable REGISTRY_AUTH has to be USER:PASSWORD");
  const RegistryApi other(
      url->text(),
      with_hint_at_credentials(connect_to_registry(*url, credentials, options.timeout), url->text()));
  const RegistryApi cluster("the cluster", connect_to_cluster(options.members, options.timeout));
  return options.command == Command::import_keys ? copy_between(options, other, cluster)
                                                 : copy_between(options, cluster, other);
}

}  // namespace bellwether::ctl

#include "ctl/keys/revision_skip.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>

#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"

namespace bellwether::ctl {
namespace {

// The source may have gone on after the export, for example when the leases of stopped clients expired.
constexpr Revision revision_margin = 1'000'000;

// An empty transaction of etcd's shows the revision to every token that may write keys.
Result<Revision> revision_of_store(const Options& options) {
  return ask_store(options, {"POST", "/v3/kv/txn", "{}"}, {}, Retry::writes_too)
      .transform([](const client::MemberResponse& response) -> Revision {
        return std::stoull(
            nlohmann::json::parse(response.body).at("header").at("revision").get<std::string>());
      });
}

}  // namespace

Result<void> skip_revisions_of(const KeyFile& file, const Options& options) {
  if (file.revision == 0) return {};
  const Result<Revision> present = revision_of_store(options);
  if (!present) return std::unexpected(present.error());
  if (*present >= file.revision) return {};
  const std::string to = std::to_string(std::max(file.revision, file.revision + revision_margin));
  const std::string move = "move to revision " + to + ", beyond etcd's " + std::to_string(file.revision);
  if (options.log.dry_run) {
    warn("the store would " + move + ", which needs the permission operate");
    return {};
  }
  const auto raised = ask_store(options, {"PUT", "/v1/revision?to=" + to, ""}, {}, Retry::writes_too);
  if (raised) return {};
  return failure(std::errc::operation_not_permitted,
                 "the store has to " + move + ", but " + raised.error().what);
}

}  // namespace bellwether::ctl

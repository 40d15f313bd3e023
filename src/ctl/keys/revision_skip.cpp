#include "ctl/keys/revision_skip.hpp"

#include <algorithm>
#include <asio/io_context.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "base/base64.hpp"
#include "base/wall_clock.hpp"
#include "client/command_sender.hpp"
#include "ctl/commands.hpp"
#include "ctl/complete.hpp"
#include "ctl/http_calls.hpp"
#include "protocol/command.hpp"
#include "state/epochs.hpp"

namespace bellwether::ctl {
namespace {

// The source may have gone on after the export, for example when the leases of stopped clients expired.
constexpr Revision revision_margin = 1'000'000;

// Every response of etcd's API has the revision, and the token of an import may read the keys that it writes.
Result<Revision> revision_of_store(const KeyFile& file, const Options& options) {
  const nlohmann::json range = {{"key", to_base64(file.keys.empty() ? "/" : file.keys.front().key)},
                                {"count_only", true}};
  return ask_store(options, {"POST", "/v3/kv/range", range.dump()}, {}, Retry::writes_too)
      .map([](const client::MemberResponse& response) -> Revision {
        return std::stoull(
            nlohmann::json::parse(response.body).at("header").at("revision").get<std::string>());
      });
}

Result<void> skip_revisions(Revision to, const Options& options) {
  std::string bytes;
  command::write(bytes, command::SkipRevisions{to});
  client::Members members(options.members);
  asio::io_context io(1);
  const auto sender = std::make_shared<client::CommandSender>(io.get_executor(), members);
  const auto outcome = complete(io, sender->run(Bytes::of(std::move(bytes)), {}, options.timeout, {}));
  if (outcome) return {};
  return failure(std::errc::operation_not_permitted, outcome.error().why);
}

// Status 400 says that the history is compacted already.
Result<void> compact_history(Revision upto, const Options& options) {
  const nlohmann::json compaction = {{"revision", std::to_string(upto)}};
  return ask_store(options, {"POST", "/v3/kv/compaction", compaction.dump()}, {400}, Retry::writes_too)
      .map([](const client::MemberResponse& /*response*/) {});
}

}  // namespace

// The compaction has an entry of its own, so that watches that are up to date pass the skipped revisions and go on.
Result<void> skip_revisions_of(const KeyFile& file, const Options& options) {
  if (file.revision == 0) return {};
  const Result<Revision> present = revision_of_store(file, options);
  if (!present) return tl::unexpected(present.error());
  if (*present >= file.revision) return {};
  const std::string named = "revision " + std::to_string(file.revision);
  // A restore continues the revisions by the clock, and would be refused until the clock has caught up.
  if (file.revision > state::revision_rate.first_in(std::max(wall_clock_ms(), state::first_dated_epoch)))
    return failure(std::errc::value_too_large,
                   "the input names " + named + ", which is more than this store can continue from");
  const Revision to = file.revision + revision_margin;
  if (const auto skipped = skip_revisions(to, options); !skipped) {
    return failure(skipped.error().code,
                   "the store's revision has to move beyond etcd's " + named +
                       ", which needs the permission operate, and release 0.4.0 on every member: " +
                       skipped.error().what);
  }
  warn("the store continues at revision " + std::to_string(to) + ", beyond etcd's " + named);
  return compact_history(to, options);
}

}  // namespace bellwether::ctl

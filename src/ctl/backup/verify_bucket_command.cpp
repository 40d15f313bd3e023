// Makes the leader read its backup back from the bucket, and waits for the result (docs/internals/bucket.md, OS14).
#include <chrono>
#include <nlohmann/json.hpp>
#include <thread>

#include "base/printable.hpp"
#include "ctl/cluster/member_status.hpp"
#include "ctl/commands.hpp"
#include "ctl/progress_line.hpp"

namespace bellwether::ctl {
namespace {

// A leader writes up to two series, so a further loss is that of a replacement.
constexpr std::size_t lost_series_max = 2;

Result<VerifyBucketAnswer> poll_verification(const Options& options, const VerifyBucketAnswer& last) {
  const auto response = ask_the_leader(options, VerifyBucketRequest{last.term, last.ticket});
  if (!response) return std::unexpected(response.error());
  if (const auto* answer = std::get_if<VerifyBucketAnswer>(&*response)) return *answer;
  return failure(std::errc::protocol_error, "the member sent an unexpected response");
}

Result<VerifyBucketAnswer> await_verification(const Options& options) {
  ProgressLine line("the leader reads the backup");
  auto advanced_at = std::chrono::steady_clock::now();
  std::size_t losses = 0;
  for (VerifyBucketAnswer last;;) {
    auto answer = poll_verification(options, last);
    if (!answer) return answer;
    const std::size_t known = answer->term == last.term ? last.losses.size() : answer->losses.size();
    for (std::size_t at = known; at < answer->losses.size(); ++at, ++losses)
      warn("the backup has lost an object (" + printable(answer->losses[at]) +
           "), so the leader uploads a new series");
    if (answer->is_done) return answer;
    if (losses > lost_series_max)
      return failure(std::errc::io_error,
                     "the bucket loses new objects, too: check its server and its lifecycle rules");
    const auto now = std::chrono::steady_clock::now();
    if (answer->error.empty() || answer->bytes != last.bytes) advanced_at = now;
    if (now - advanced_at >= options.timeout) return failure(std::errc::io_error, printable(answer->error));
    last = *std::move(answer);
    line.show(static_cast<double>(last.bytes) / static_cast<double>(last.total_bytes + 1),
              size_in_words(last.bytes));
    std::this_thread::sleep_for(std::chrono::milliseconds(200));  // no event reports progress
  }
}

}  // namespace

int run_verify_bucket(const Options& options) {
  const auto done = await_verification(options);
  if (!done) return not_done(done.error().what);
  if (options.json) {
    const nlohmann::json json = {
        {"objects", done->objects}, {"bytes", done->bytes}, {"losses", done->losses}};
    return print(json.dump() + "\n");
  }
  return print(std::string(done->losses.empty() ? "the backup" : "the new series") +
               " in the bucket is whole: the leader has read " + size_in_words(done->bytes) + " in " +
               std::to_string(done->objects) + (done->objects == 1 ? " object\n" : " objects\n"));
}

}  // namespace bellwether::ctl

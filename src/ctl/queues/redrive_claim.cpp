#include "ctl/queues/redrive_claim.hpp"

#include <thread>
#include <tuple>

#include "base/random_name.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::chrono::seconds claim_lasts{15};
// A new leader knows no claims, so the holder renews its claim often.
constexpr std::chrono::seconds claim_renewed_every{1};
constexpr std::chrono::milliseconds claim_retried_every{250};

}  // namespace

RedriveClaim::RedriveClaim(const Options& options, const std::string& path)
    : options_(options), target_(path + "/claim?holder=" + std::to_string((random_number() >> 12U) + 1)) {}

// A claim that cannot be given up expires.
RedriveClaim::~RedriveClaim() {
  if (renewed_at_) std::ignore = ask_for(std::chrono::seconds(0));
}

Result<void> RedriveClaim::take() {
  const auto deadline = std::chrono::steady_clock::now() + claim_lasts + claim_renewed_every;
  for (bool is_first = true;; is_first = false) {
    auto taken = ask_for(claim_lasts);
    if (taken || taken.error().code != std::errc::device_or_resource_busy ||
        std::chrono::steady_clock::now() > deadline)
      return taken;
    if (is_first) warn("another redrive of this group is running or has crashed; waiting for up to 15 s");
    std::this_thread::sleep_for(claim_retried_every);  // claims have no queue
  }
}

Result<void> RedriveClaim::keep() {
  if (!renewed_at_ || std::chrono::steady_clock::now() < *renewed_at_ + claim_renewed_every) return {};
  return ask_for(claim_lasts);
}

Result<void> RedriveClaim::ask_for(std::chrono::seconds duration) {
  const auto began = std::chrono::steady_clock::now();
  const client::HttpCall call{"POST", target_ + "&for=" + std::to_string(duration.count()) + "s"};
  const auto response =
      ask_http(options_.members, options_.timeout, call, terms_about_logs(), Retry::writes_too);
  if (!response) return tl::unexpected(response.error());
  const auto json = json_about_logs(*response);
  if (json) {
    renewed_at_ = began;
    return {};
  }
  if (response->status == 409) return failure(std::errc::device_or_resource_busy, json.error().what);
  return tl::unexpected(json.error());
}

}  // namespace bellwether::ctl

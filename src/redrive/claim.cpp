#include "redrive/claim.hpp"

#include <thread>
#include <tuple>

#include "base/random_name.hpp"

namespace bellwether::redrive {
namespace {

constexpr std::chrono::seconds claim_lasts{15};
// A new leader knows no claims, so the holder renews its claim often.
constexpr std::chrono::seconds claim_renewed_every{1};
constexpr std::chrono::milliseconds claim_retried_every{250};

}  // namespace

Claim::Claim(Cluster& cluster, const std::string& path)
    : cluster_(cluster), target_(path + "/claim?holder=" + std::to_string((random_number() >> 12U) + 1)) {}

// A claim that cannot be given up expires.
Claim::~Claim() {
  if (renewed_at_) std::ignore = ask_for(std::chrono::seconds(0));
}

Result<void> Claim::take(const std::function<void()>& on_waiting) {
  const auto deadline = std::chrono::steady_clock::now() + claim_lasts + claim_renewed_every;
  for (bool is_first = true;; is_first = false) {
    auto taken = ask_for(claim_lasts);
    if (taken || taken.error().code != conflict || !on_waiting || std::chrono::steady_clock::now() > deadline)
      return taken;
    if (is_first) on_waiting();
    std::this_thread::sleep_for(claim_retried_every);  // claims have no queue
  }
}

Result<void> Claim::keep() {
  if (!renewed_at_ || std::chrono::steady_clock::now() < *renewed_at_ + claim_renewed_every) return {};
  return ask_for(claim_lasts);
}

Result<void> Claim::ask_for(std::chrono::seconds duration) {
  const auto began = std::chrono::steady_clock::now();
  return cluster_.call({"POST", target_ + "&for=" + std::to_string(duration.count()) + "s"})
      .transform([&](const std::string& /*json*/) { renewed_at_ = began; });
}

}  // namespace bellwether::redrive

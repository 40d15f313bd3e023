#include "ctl/jobs/held_key.hpp"

#include <algorithm>
#include <utility>

#include "ctl/jobs/interruptible_call.hpp"

namespace bellwether::ctl {
namespace {

using std::chrono::milliseconds;

// A member adds up to a sixteenth to the wait, so that queries that began together end apart, and the answer has to travel. Only one
// member is asked, and for no longer: time that is spent on a watch is lacking when the session is to be renewed.
milliseconds answered_within(milliseconds wait) { return wait + wait / 16 + milliseconds(1'000); }

}  // namespace

bool has_signal(const Error& error) { return error.code == std::errc::interrupted; }

HeldKey::HeldKey(const Options& options, const Signals& signals)
    : options_(options),
      signals_(&signals),
      members_(options.members),
      lock_(options.key, options.ttl, client::KeyLock::Holder::command_line,
            [this](client::HttpCall call, milliseconds held) {
              return held > milliseconds(0) ? ask_first(&members_, std::move(call), answered_within(held))
                                            : ask_any(&members_, std::move(call), patience());
            }) {}

// With a session nobody waits for longer than that is sure to live, whatever --timeout says.
milliseconds HeldKey::patience() const {
  if (session().empty()) return options_.timeout;
  const auto left = std::chrono::ceil<milliseconds>(tenure().ends() - BootClock::now());
  return std::max(std::min(left, options_.timeout), milliseconds(1));
}

Result<client::HttpAnswer> HeldKey::ask(const client::HttpCall& call) const {
  return until_signal(ask_any(&members_, call, patience()), signals_);
}

Result<bool> HeldKey::try_to_take() {
  // A session that may have ended would leave its calls no time.
  if (BootClock::now() >= tenure().ends()) lock_.forget_session();
  return until_signal(lock_.try_to_take(), signals_);
}

std::string HeldKey::other_holder() { return until_signal(lock_.other_holder(), signals_).value_or(""); }

Result<bool> HeldKey::renew() { return until_signal(lock_.renew(), signals_); }

Result<bool> HeldKey::watch(milliseconds how_long) { return until_signal(lock_.watch(how_long), signals_); }

void HeldKey::release() { until_signal(lock_.release(), signals_); }

void HeldKey::remove() { until_signal(lock_.remove(), signals_); }

}  // namespace bellwether::ctl

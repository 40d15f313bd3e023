#include "service/key_shares.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "base/printable.hpp"
#include "base/size_text.hpp"

namespace bellwether::service {
namespace {

// Returns the shortest prefix by which the grant may write the key. It is empty if the grant is for all keys.
std::string_view holder_of_key(const access::Grant& grant, std::string_view key) {
  std::optional<std::string_view> shortest;
  for (const std::string& prefix : grant.writable_keys()) {
    if (key.starts_with(prefix) && (!shortest || prefix.size() < shortest->size())) shortest = prefix;
  }
  return shortest.value_or("");
}

// Adds up by how much a transaction may enlarge each of the grant's prefixes. Both of its branches count.
struct KeyGrowth {
  const access::Grant& grant;
  // Unless this is null, a write counts only with what it adds to the key's present size.
  const state::KeyTree* present = nullptr;
  std::vector<std::pair<std::string_view, std::uint64_t>> by_prefix = {};
  std::uint64_t bytes = 0;

  void add(const command::Transaction& transaction) {
    for (const auto* branch : {&transaction.operations, &transaction.otherwise}) {
      for (const command::Operation& operation : *branch) {
        if (const auto* put = std::get_if<command::Put>(&operation)) add(put->key, put->value);
        if (const auto* lock = std::get_if<command::Acquire>(&operation)) add(lock->key, lock->value);
        if (const auto* nested = std::get_if<command::Nested>(&operation)) add(*nested->transaction);
      }
    }
  }

  void add(std::string_view key, std::string_view value) {
    const std::string_view prefix = holder_of_key(grant, key);
    if (prefix.empty()) return;
    const KeyRecord* before = present == nullptr ? nullptr : present->present(key);
    const std::uint64_t more = left_after(key_record_overhead_bytes + key.size() + value.size(),
                                          before == nullptr ? 0 : counted_bytes(*before));
    if (more == 0) return;
    auto known = std::ranges::find(by_prefix, prefix, [](const auto& growth) { return growth.first; });
    if (known == by_prefix.end()) known = by_prefix.emplace(known, prefix, 0);
    known->second += more;
    bytes += more;
  }
};

}  // namespace

struct KeyShares::InFlight {
  using ByPrefix = std::map<std::string, std::uint64_t, std::less<>>;
  ByPrefix by_prefix;
  std::uint64_t bytes = 0;
};

// A claim counts the growth of one prefix as in flight. A transaction has a chain of claims.
class KeyShares::Claim {
 public:
  Claim(std::shared_ptr<InFlight> in_flight, std::string_view prefix, std::uint64_t bytes, Reservation others)
      : in_flight_(std::move(in_flight)),
        entry_(in_flight_->by_prefix.find(prefix)),
        bytes_(bytes),
        others_(std::move(others)) {
    if (entry_ == in_flight_->by_prefix.end()) entry_ = in_flight_->by_prefix.emplace(prefix, 0).first;
    entry_->second += bytes_;
    in_flight_->bytes += bytes_;
  }
  Claim(const Claim&) = delete;
  Claim& operator=(const Claim&) = delete;
  ~Claim() {
    in_flight_->bytes -= bytes_;
    entry_->second -= bytes_;
    if (entry_->second == 0) in_flight_->by_prefix.erase(entry_);
  }

 private:
  const std::shared_ptr<InFlight> in_flight_;
  InFlight::ByPrefix::iterator entry_;
  const std::uint64_t bytes_;
  const Reservation others_;
};

KeyShares::KeyShares(Cluster cluster)
    : cluster_(std::move(cluster)), in_flight_(std::make_shared<InFlight>()) {}

Reply<Reservation> KeyShares::reserve(const access::Grant* grant, const command::Command& command) {
  const auto* transaction = std::get_if<command::Transaction>(&command);
  if (grant == nullptr || transaction == nullptr) return nullptr;
  const state::Store& store = cluster_.store();
  // The leader refuses the writes to a full store, which also raises etcd's alarm.
  if (store.bytes() >= cluster_.store_bytes_max) return nullptr;
  KeyGrowth growth{*grant};
  growth.add(*transaction);
  if (!is_far_from_limit(growth.bytes)) {
    growth.present = &store.keys();
    growth.by_prefix.clear();
    growth.bytes = 0;
    growth.add(*transaction);
    for (const auto& [prefix, more] : growth.by_prefix) {
      ShareUse use = use_of(prefix);
      use.used += growth.bytes - more;
      if (!use.allows(more)) return std::unexpected(refuse(prefix, use, more));
      if (!use.allows_at_all_members(more, cluster_.members()))
        return std::unexpected(too_much_in_flight(std::string(prefix)));
    }
  }
  Reservation claims;
  for (const auto& [prefix, more] : growth.by_prefix)
    claims = std::make_shared<Claim>(in_flight_, prefix, more, std::move(claims));
  return claims;
}

// Returns true if the request would pass even if its holder had everything.
bool KeyShares::is_far_from_limit(std::uint64_t more) const {
  const std::uint64_t used = cluster_.store().bytes() + in_flight_->bytes;
  return ShareUse{cluster_.store_bytes_max, used, used, in_flight_->bytes}.allows_at_all_members(
      more, cluster_.members());
}

ShareUse KeyShares::use_of(std::string_view prefix) const {
  const state::Store& store = cluster_.store();
  const auto own = in_flight_->by_prefix.find(prefix);
  const std::uint64_t in_flight = own == in_flight_->by_prefix.end() ? 0 : own->second;
  return {.max = cluster_.store_bytes_max,
          .used = store.bytes() + in_flight_->bytes,
          .held = store.keys().summary_of_range(keys_with_prefix(prefix)).bytes + in_flight,
          .in_flight = in_flight};
}

ErrorAnswer KeyShares::refuse(std::string_view prefix, const ShareUse& use, std::uint64_t more) {
  const std::string cause = "the keys with the prefix " + printable(prefix) + " hold " +
                            size_in_words(use.held) + ", and the last " +
                            size_in_words(share_to_leave(use.held + more)) +
                            " of the key-value store are kept for other prefixes";
  refused_.note({UsedUpShare::Of::keys, std::string(prefix), cause}, more, RefusedHolders::Clock::now());
  ErrorAnswer error =
      refusal(ErrorCode::store_full, cause, "nothing was changed; delete keys of this prefix");
  error.cause = ErrorAnswer::Cause::key_share;
  return error;
}

std::vector<UsedUpShare> KeyShares::used_up() const {
  return refused_.list(
      [this](const UsedUpShare& share, std::uint64_t more) { return use_of(share.holder).allows(more); },
      RefusedHolders::Clock::now());
}

}  // namespace bellwether::service

#include "node/report/limit_watch.hpp"

#include <iterator>

#include "base/printable.hpp"
#include "base/size_text.hpp"
#include "node/report/log.hpp"

namespace bellwether::node {

namespace {

std::string limit_warning(const LimitUse& use) {
  const std::string amounts = use.label.ends_with("_bytes")
                                  ? size_in_words(use.used) + " of the " + size_in_words(use.max) + " for"
                                  : std::to_string(use.used) + " of " + std::to_string(use.max);
  return amounts + " " + use.noun + " are in use; " + use.advice;
}

}  // namespace

std::vector<LimitUse> LimitWatch::uses() const {
  constexpr state::GroupLimits group_limits;
  constexpr const char* groups_go = "at the limit, the application with the most groups loses idle ones";
  constexpr const char* producers_wait = "at the limit, producers have to retry";
  const state::Store& store = replica_.store();
  const state::ConsumerGroups& groups = store.readers();
  const state::Topics& topics = replica_.decided_state().logs();
  const state::Transactions& transactions = replica_.decided_state().transactions();
  std::vector<LimitUse> all = {
      {"store_bytes", "keys and values", store.bytes(), replica_.store_bytes_max(),
       "delete keys, or raise --store-bytes on every member"},
      {"topics", "topics", topics.all().size() - 1, limits::logs_max, "delete unused topics"},
      {"partitions", "partitions", topics.named_partitions(), limits::parts_max, "delete unused topics"},
      {"groups", "consumer groups", groups.size(), group_limits.readers_max, groups_go, groups.evictions()},
      {"offsets", "committed offsets", groups.offset_count(), group_limits.places_max, groups_go},
      {"group_bytes", "the metadata of groups", groups.bytes(), group_limits.bytes_max, groups_go},
      {"transactional_ids", "repeatedly used transactional ids", transactions.repeated_id_count(),
       transactions.limits().ids_of_a_kind_max,
       "at the limit, the application with the most ids loses idle ones", transactions.evictions()},
      {"open_transactions", "open transactions", transactions.open_count(), transactions.limits().open_max,
       producers_wait},
      {"transaction_partitions", "partitions of open transactions", transactions.open_partition_count(),
       transactions.limits().open_partitions_max, producers_wait},
      {"revoked_names", "revoked names", store.revoked().size(), state::Revoked::names_max,
       "rotate the secret, or lift revocations of logins by bellwetherctl revoke NAME --undo"}};
  if (others_) std::ranges::move(others_(store), std::back_inserter(all));
  return all;
}

std::vector<std::string> LimitWatch::warnings() const {
  std::vector<std::string> texts;
  for (const auto& warning : warnings_) texts.push_back(warning.text);
  return texts;
}

void LimitWatch::look() {
  warnings_.clear();
  for (const LimitUse& use : uses()) look(use);
}

void LimitWatch::look(const LimitUse& use) {
  const auto now = Clock::now();
  Logged& logged = logged_[use.label];
  if (use.is_nearly_reached()) warnings_.push_back({use.label, limit_warning(use)});
  if (use.is_nearly_reached() && now >= logged.warns_again_at) {
    logged.warns_again_at = now + std::chrono::hours(1);
    log::warn(limit_warning(use) + (use.largest_user.empty() ? "" : ", which is " + use.largest_user));
  }
  if (!use.evictions || now < logged.evicts_again_at) return;
  // The count begins again when a snapshot is installed.
  const std::uint64_t before = std::exchange(logged.evictions, use.evictions->count);
  if (logged.evictions <= before) return;
  logged.evicts_again_at = now + std::chrono::seconds(10);
  log::warn("evicted " + std::to_string(logged.evictions - before) + " of the " + use.noun +
            " to stay within the limit, most recently " + printable(use.evictions->last_name));
}

void LimitWatch::tell_metrics(metrics::Exposition& exposition) const {
  std::vector<metrics::Exposition::Sample> used, most, evicted;
  for (const LimitUse& use : uses()) {
    const metrics::Exposition::Labels labels = {{"limit", use.label}};
    used.push_back({labels, static_cast<double>(use.used)});
    most.push_back({labels, static_cast<double>(use.max)});
    if (use.evictions) evicted.push_back({labels, static_cast<double>(use.evictions->count)});
  }
  exposition.gauges("bellwether_limit_used", "How much of each limit is in use.", used);
  exposition.gauges("bellwether_limit_max", "The value of each limit.", most);
  exposition.counters("bellwether_evictions_total",
                      "Connections, groups and transactional ids that a full table has evicted.", evicted);
}

}  // namespace bellwether::node

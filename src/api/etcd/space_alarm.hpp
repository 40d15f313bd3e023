// api/etcd/space_alarm.hpp: etcd's alarm NOSPACE, which comes and goes by itself. A member raises it when one of its clients' writes is
// refused for want of room. It ends with the next write that needs room and gets it, and when the store has become smaller.
// Threads: the I/O thread.
#pragma once

#include <cstdint>
#include <optional>

#include "service/store_service.hpp"

namespace bellwether::etcd {

class SpaceAlarm {
 public:
  explicit SpaceAlarm(std::uint64_t store_bytes_max) : store_bytes_max_(store_bytes_max) {}

  void on_error(const ErrorAnswer& error, service::StoreService& store) {
    if (error.code != ErrorCode::store_full && error.code != ErrorCode::disk_full) return;
    // The store still takes the keys of all other prefixes.
    if (error.cause == ErrorAnswer::Cause::key_share) return;
    store.ask(
        service::StoreService::Freshness::present, service::own_work, access::Right::token,
        service::StoreService::glance, [](const state::Store& now) { return now.bytes(); },
        [this](const auto& bytes) { refused_at_bytes_ = bytes.value_or(0); });
  }
  void end() { refused_at_bytes_.reset(); }
  bool is_raised(std::uint64_t store_bytes) const {
    return store_bytes >= store_bytes_max_ || (refused_at_bytes_ && store_bytes >= *refused_at_bytes_);
  }

 private:
  const std::uint64_t store_bytes_max_;
  std::optional<std::uint64_t> refused_at_bytes_;
};

}  // namespace bellwether::etcd

// node/tails/member_parts.hpp: the PartService of a member.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "node/engine/engine.hpp"
#include "node/part_service.hpp"
#include "node/tails/part_search.hpp"
#include "node/tails/part_waiters.hpp"

namespace bellwether::node {

class MemberParts : public PartService {
 public:
  MemberParts(asio::io_context& io, Engine& engine);

  void on_decided(const Entry& entry) { waiters_->on_decided(entry); }
  void on_installed() { waiters_->wake_all(); }
  // The member stops: all waiters are woken, and reads fail from now on.
  void end();

 private:
  // The oldest message of a part, as long as the part begins at `first`.
  struct Oldest {
    Offset first = 0;
    Offset offset = 0;
    std::uint64_t time_ms = 0;
  };

  std::optional<std::string_view> log_of(PartId part) const override;
  std::optional<PartSpan> span(PartId part) const override;
  void read(std::vector<PartFrom> parts, const ReadLimits& limits, OnRead done) override;
  void find_times(std::vector<PartSince> parts, OnTimes done) override;
  std::shared_ptr<void> wait(const std::vector<PartFrom>& parts, std::function<void()> woken) override;

  const state::Logs& logs() const { return engine_.replica().decided_state().logs(); }
  void after_step(std::function<void()> again);
  void search(std::vector<storage::PartWant> wants, const storage::GroupPicker::Limits& limits,
              std::function<void(storage::GroupPicker&)> done);
  PartsRead finish_read(std::vector<PartRead> parts, storage::GroupPicker& picker) const;
  std::vector<PartTime> finish_times(std::vector<PartTime> times, storage::GroupPicker& picker);

  asio::io_context& io_;
  Engine& engine_;
  const std::shared_ptr<PartWaiters> waiters_;
  std::list<std::shared_ptr<PartSearch>> searches_;
  std::unordered_map<PartId, Oldest> oldest_;
  bool is_ending_ = false;
};

}  // namespace bellwether::node

#include "node/engine/compactor.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "base/wall_clock.hpp"
#include "node/engine/posted.hpp"
#include "node/report/log.hpp"
#include "state/store_encoding.hpp"
#include "storage/archive/manifest.hpp"

namespace bellwether::node {

template <typename Handler>
auto Compactor::posted(Handler handler) {
  return posted_to(io_.get_executor(), lifetime_.guard(step_name_.bind(handler)));
}

Compactor::Compactor(asio::io_context& io, NodeId self, Engine& engine, EntryAttacher::Send send,
                     std::function<void()> on_readable)
    : io_(io),
      self_(self),
      engine_(engine),
      send_(std::move(send)),
      on_readable_(std::move(on_readable)),
      timer_(io),
      announced_(engine.first_offsets()) {
  engine_.store().start_cleaner(cleaner_events());
  tell_cleaner();
  look_later();
}

storage::CleanerEvents Compactor::cleaner_events() {
  storage::CleanerEvents events;
  events.send = posted(send_);
  events.on_progress = posted([this](Index end) {
    engine_.follow_archive();
    engine_.step()->on_archived(end);
    on_readable_();
  });
  events.on_base_due = posted([this](Index base) { move_base(base); });
  events.on_report = posted([this](auto report) { engine_.on_disk_report(std::move(report)); });
  events.on_purge = posted([this](storage::PurgeProgress progress) { on_purge(std::move(progress)); });
  events.on_segment_end_due = posted([this] {
    if (!engine_.is_stopped()) engine_.store().wake_writer();
  });
  events.on_notice = posted([](const std::string& text) { log::info(text); });
  events.on_warning = posted([](const std::string& text) { log::warn(text); });
  return events;
}

PurgeAnswer Compactor::purge(Index index) {
  const Index settled = std::min(engine_.replica().decided(), engine_.replica().durable());
  if (index > settled)
    return {.index = settled, .problem = "it is " + std::to_string(index - settled) + " entries behind"};
  if (index > std::exchange(purge_, std::max(purge_, index))) {
    checkpoint_failure_.clear();
    tell_cleaner();
  }
  if (purge_progress_.index < index) return {.index = index};
  return {purge_progress_.is_done, index, purge_progress_.left_bytes, purge_progress_.problem};
}

void Compactor::on_purge(storage::PurgeProgress progress) {
  purge_progress_ = std::move(progress);
  if (purge_progress_.is_done)
    log::info("purged what was deleted or replaced up to entry " + std::to_string(purge_progress_.index));
  if (!purge_progress_.needs_checkpoint || writes_checkpoint_) return;
  // A checkpoint that has failed is tried again by the next purge.
  purge_progress_.problem = checkpoint_failure_;
  if (!checkpoint_failure_.empty()) return;
  const auto step = engine_.step();
  writes_checkpoint_ = engine_.ask_for_checkpoint(posted([this](const Result<void>& written) {
    writes_checkpoint_ = false;
    if (!written) checkpoint_failure_ = written.error().what;
  }));
}

// On a full disk commands may be waiting for the cleaner, and during a purge an operator is.
void Compactor::look_later() {
  const bool is_purging = purge_ > 0 && (purge_progress_.index < purge_ || !purge_progress_.is_done);
  timer_.expires_after(is_purging || engine_.replica().room() != replication::Room::enough ? looks_every / 5
                                                                                           : looks_every);
  timer_.async_wait([this](const std::error_code& error) {
    if (error) return;
    look();
    look_later();
  });
}

void Compactor::on_step() {
  if (!std::exchange(may_read_disk_, engine_.may_read_disk()) && may_read_disk_) posted(on_readable_)();
}

void Compactor::look() {
  step_name_.begin();
  storage::LogStore& store = engine_.store();
  const replication::Replica& replica = engine_.replica();
  // Nothing can be dropped without a checkpoint, so the disk has to leave space for the next one.
  store.expect_checkpoint_of(state::estimate_encoded_bytes(replica.store()));
  engine_.follow_archive();
  engine_.follow_capacity();
  tell_cleaner();
  announce_dropped();

  if (const Index due = store.base_due(wall_clock_ms()); due > 0) return move_base(due);
  if (!replica.keeps_archive() && !reading_) store.prepare_base(wall_clock_ms());
}

void Compactor::tell_cleaner() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  auto view = storage::view_for_cleaner(engine_.replica(), self_, static_cast<std::uint64_t>(now));
  view.purge = purge_;
  if (std::exchange(awaited_, view.awaited) != view.awaited && view.awaited > 0) {
    log::info("fetching the messages up to entry " + std::to_string(view.awaited) + " from the archive of " +
              name_of(view.sender));
  }
  engine_.store().tell_cleaner(std::move(view));
}

// A base whose checkpoint is damaged has to move on, and the cleaner then catches up (RT4).
bool Compactor::may_be_base(Index index) const {
  const replication::Replica& replica = engine_.replica();
  if (index <= replica.base() || index > std::min(replica.decided(), replica.durable())) return false;
  if (!replica.keeps_archive()) return true;
  const auto archive = engine_.store().archive();
  return archive && (index <= archive->end || engine_.store().is_base_broken());
}

void Compactor::move_base(Index index) {
  if (reading_ || !may_be_base(index)) return;
  reading_ = true;
  engine_.store().read_snapshot(index, posted([this](auto base) { on_read(std::move(base)); }));
}

void Compactor::on_read(Result<replication::SnapshotPtr> base) {
  reading_ = false;
  if (!base) return log::warn("nothing is dropped from the log for now: " + base.error().what);
  if (may_be_base((*base)->index)) engine_.step()->compact(*std::move(base));
  announce_dropped();
}

void Compactor::announce_dropped() {
  if (announced_ == engine_.first_offsets()) return;
  const state::NextOffsets before = std::exchange(announced_, engine_.first_offsets());
  const auto parts = std::ranges::count_if(announced_, [&](const auto& part) {
    return part.first != messages_part && part.second > storage::offset_in(before, part.first);
  });
  if (parts > 0) {
    log::info("the oldest messages of topics exceed this node's retention and are dropped, in " +
              std::to_string(parts) + (parts == 1 ? " partition" : " partitions"));
  }
  const Offset first = storage::offset_in(before, messages_part);
  if (engine_.first_offset() <= first) return;
  log::info("messages " + std::to_string(first) + " to " + std::to_string(engine_.first_offset() - 1) +
            " exceed this node's retention and are dropped");
}

}  // namespace bellwether::node

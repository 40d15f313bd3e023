#include "storage/cleaner/packing_job.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::storage {

void SenderDamage::on_chunk(const ArchiveChunk& chunk, std::uint64_t now_ms) {
  if (chunk.to > chunk.from) {
    *this = {};
    return;
  }
  // The time begins again while other members fill the gap.
  if (std::exchange(position_, chunk.from) != chunk.from) since_ms_ = now_ms;
  is_lasting_ = is_lasting_ || now_ms >= since_ms_ + repair_ms;
}

PackingJob::PackingJob(const Context& context, Index from, Index to)
    : context_(context),
      before_(context.archive.manifest()),
      to_(to),
      extends_(from == before_->end),
      packer_(context.archive, from, context.options.draw_id(),
              std::min<std::uint64_t>(PackedWriter::usual_block_bytes, context.options.segment_bytes / 64)) {}

Result<PackingJob::State> PackingJob::step(Pace pace) {
  const CleanerView& view = context_.view;
  if (received_) return add(*std::exchange(received_, std::nullopt), pace);
  if (missing_) return view.now_ms < deadline_ms_ ? State::waiting : ask_next();

  constexpr std::size_t gentle_steps_per_chunk = 16;
  const std::size_t bytes =
      context_.source.chunk_bytes() / (pace == Pace::gentle ? gentle_steps_per_chunk : 1);
  const auto chunk = context_.source.read(*before_, view.table, view.settled, position(), to_, bytes);
  if (chunk) return add(*chunk, pace);
  missing_ = chunk.error();
  missing_since_ms_ = view.now_ms;
  unasked_ = view.peers;
  if (is_catching_up()) {
    // The snapshot's sender is asked first, with time for a slow link, and last.
    unasked_.insert(unasked_.begin(), view.sender);
    unasked_.insert(unasked_.end(), 3, view.sender);
  } else if (extends_ && position() >= view.settled) {
    // The snapshot for which this job began has been given up.
    return packer_.commit().transform([] { return State::done; });
  }
  return ask_next();
}

bool PackingJob::is_catching_up() const { return extends_ && context_.view.awaited > position(); }

Result<PackingJob::State> PackingJob::add(const ArchiveChunk& chunk, Pace pace) {
  missing_.reset();
  if (auto added = packer_.add(chunk, context_.view.table, pace); !added)
    return std::unexpected(std::move(added.error()));
  const bool is_full = extends_ && packer_.bytes() >= context_.options.segment_bytes;
  if (position() < to_ && !is_full) return State::working;
  return packer_.commit().transform([] { return State::done; });
}

Result<PackingJob::State> PackingJob::ask_next() {
  if (unasked_.empty()) {
    if (position() > before_->end) (void)packer_.commit();
    return failure(std::errc::resource_unavailable_try_again,
                   missing_->what + ", and no other member has sent the data");
  }
  asked_ = unasked_.back();
  unasked_.pop_back();
  deadline_ms_ = context_.view.now_ms + timeout_ms_;
  context_.events.send(asked_, FetchArchive{position(), to_});
  return State::waiting;
}

void PackingJob::on_chunk(NodeId sender, ArchiveChunk chunk) {
  if (!missing_ || chunk.from != position() || chunk.to > to_) return;
  const CleanerView& view = context_.view;
  if (is_catching_up() && sender == view.sender) context_.sender_damage.on_chunk(chunk, view.now_ms);
  // Only a snapshot replaces this member's history by what its sender has kept. A cut within the member's own log,
  // or the cut of a third member, is the last resort for damage that nobody can repair.
  const bool takes_cut =
      is_catching_up() && (sender == view.sender ? chunk.cut.index > view.settled || unasked_.empty()
                                                 : context_.sender_damage.is_lasting());
  if (packer_.is_of_another_history(chunk)) {
    missing_->what = "the messages of " + name_of(sender) +
                     " are of another history than this node's (if it is the leader, start this node with an "
                     "empty data directory)";
  } else if (chunk.to > chunk.from && (takes_cut || !drops_live_data(chunk.cut))) {
    if (!takes_cut) chunk.cut = {};
    received_ = std::move(chunk);
    // On a slow link, each repeated request would delay the next chunk further.
    timeout_ms_ = std::clamp(2 * (context_.view.now_ms - missing_since_ms_), response_timeout_ms,
                             8 * response_timeout_ms);
  }
  if (sender == asked_) deadline_ms_ = 0;
}

bool PackingJob::drops_live_data(const Cut& cut) const {
  return std::ranges::any_of(cut.dropped, [this](const auto& dropped) {
    return dropped.second > first_live(context_.view.table, before_->cut, dropped.first, to_);
  });
}

}  // namespace bellwether::storage

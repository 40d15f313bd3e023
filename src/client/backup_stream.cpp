#include "client/backup_stream.hpp"

#include <utility>
#include <variant>

#include "client/describe.hpp"
#include "client/verdict.hpp"

namespace bellwether::client {
namespace {

std::errc code_for(ErrorCode code) {
  if (code == ErrorCode::unknown_type) return std::errc::not_supported;
  if (code == ErrorCode::offset_dropped) return std::errc::result_out_of_range;
  return verdict_on(code) == Verdict::final ? std::errc::operation_not_permitted
                                            : std::errc::resource_unavailable_try_again;
}

std::string words_for(const std::string& address, const ErrorAnswer& answer) {
  if (answer.code != ErrorCode::unknown_type) return describe_refusal(address, answer);
  return address + " runs an older release, which does not support backups: upgrade that member";
}

tl::unexpected<Error> unfit(const std::string& address) {
  return failure(std::errc::protocol_error,
                 address + " sent something other than what comes next in its log");
}

}  // namespace

BackupStream::BackupStream(const BackupRequest& request, Events events)
    : last_(request.after), events_(std::move(events)), request_(request) {}

asio::awaitable<Result<void>> BackupStream::run(std::string address, std::chrono::milliseconds silence) {
  Result<MemberConnection::Pointer> member = co_await MemberConnection::open(address, silence);
  if (!member) co_return tl::unexpected(std::move(member.error()));
  (*member)->send(StatusRequest{});
  (*member)->send(request_);
  Result<Step> step = Step::more;
  while (step && *step == Step::more) {
    (*member)->expect_answer(silence);
    Result<void> more = co_await (*member)->receive();
    if (!more) co_return more;
    while (step && *step == Step::more) {
      const std::optional<Result<Tagged>> packet = (*member)->take_received();
      if (!packet) break;
      if (!*packet) co_return tl::unexpected(packet->error());
      step = on_packet(address, (*packet)->packet);
    }
  }
  (*member)->answered();
  (*member)->close();
  if (!step) co_return tl::unexpected(std::move(step.error()));
  co_return Result<void>();
}

Result<BackupStream::Step> BackupStream::on_packet(const std::string& address, const Packet& packet) {
  const auto go_on = [] { return Step::more; };
  if (const auto* status = std::get_if<StatusAnswer>(&packet)) return events_.on_member(*status).map(go_on);
  if (const auto* error = std::get_if<ErrorAnswer>(&packet))
    return failure(code_for(error->code), words_for(address, *error));
  if (const auto* begun = std::get_if<BackupAnswer>(&packet)) {
    upto_ = begun->upto;
    return Step::more;
  }
  if (const auto* message = std::get_if<Message>(&packet)) return on_message(address, *message);
  if (std::holds_alternative<Done>(packet) && last_ == upto_ && !is_in_gap_) return Step::finished;
  return unfit(address);
}

Result<BackupStream::Step> BackupStream::on_message(const std::string& address, const Message& message) {
  if (const auto* chunk = std::get_if<SnapshotChunk>(&message)) return on_chunk(address, *chunk);
  if (const auto* archived = std::get_if<Archived>(&message)) {
    is_in_gap_ = true;
    return events_.on_archived(archived->chunk, upto_).map([this](Index last) {
      last_ = last;
      return Step::more;
    });
  }
  const auto* entries = std::get_if<Entries>(&message);
  if (entries == nullptr || is_in_gap_ || entries->entries.previous != last_ ||
      entries->entries.end > upto_ + 1)
    return unfit(address);
  last_ = entries->entries.end - 1;
  return events_.on_entries(entries->entries, upto_).map([] { return Step::more; });
}

Result<BackupStream::Step> BackupStream::on_chunk(const std::string& address, const SnapshotChunk& chunk) {
  const bool is_due = is_in_gap_ ? chunk.of.index == last_ : last_ == 0;
  if (!base_ && is_due && chunk.position == 0) base_ = chunk.of;
  if (!base_ || !(*base_ == chunk.of) || chunk.position != state_.size()) return unfit(address);
  // A string that grew by doubling would hold the bytes twice for a moment. Room that is only reserved takes no memory.
  if (state_.empty()) state_.reserve(base_->total);
  state_ += chunk.bytes.text();
  if (state_.size() < base_->total) return Step::more;
  last_ = base_->index;
  is_in_gap_ = false;
  const SnapshotName name = *std::exchange(base_, std::nullopt);
  return events_.on_base(name, Bytes::of(std::exchange(state_, {}))).map([] { return Step::more; });
}

}  // namespace bellwether::client

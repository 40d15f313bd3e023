#include "client/backup_stream.hpp"

#include <utility>
#include <variant>

#include "client/describe.hpp"
#include "client/verdict.hpp"

namespace bellwether::client {
namespace {

constexpr const char* interrupted_snapshot =
    " in the middle of a snapshot, whose transfer cannot resume. If you log in with a JWT, use one that "
    "outlasts the transfer, or a token";

std::errc code_for(ErrorCode code) {
  if (code == ErrorCode::offset_dropped) return std::errc::result_out_of_range;
  return verdict_on(code) == Verdict::final ? std::errc::operation_not_permitted
                                            : std::errc::resource_unavailable_try_again;
}

std::unexpected<Error> unfit(const std::string& address) {
  return failure(std::errc::protocol_error,
                 address + " sent something other than what comes next in its log");
}

}  // namespace

BackupStream::BackupStream(const BackupRequest& request, Events events)
    : order_(request.after), events_(std::move(events)), request_(request) {}

asio::awaitable<Result<void>> BackupStream::run(std::string address, std::chrono::milliseconds silence) {
  Result<MemberConnection::Pointer> member = co_await MemberConnection::open(address, silence);
  if (!member) co_return std::unexpected(std::move(member.error()));
  (*member)->send(StatusRequest{});
  (*member)->send(request_);
  Result<Step> step = Step::more;
  while (step && *step == Step::more) {
    (*member)->expect_answer(silence);
    Result<void> more = co_await (*member)->receive();
    if (!more && order_.is_in_snapshot()) more.error().what += interrupted_snapshot;
    if (!more) co_return more;
    while (step && *step == Step::more) {
      const std::optional<Result<Tagged>> packet = (*member)->take_received();
      if (!packet) break;
      if (!*packet) co_return std::unexpected(packet->error());
      step = on_packet(address, (*packet)->packet);
    }
  }
  (*member)->answered();
  (*member)->close();
  if (!step) co_return std::unexpected(std::move(step.error()));
  co_return Result<void>();
}

Result<BackupStream::Step> BackupStream::on_packet(const std::string& address, const Packet& packet) {
  const auto go_on = [] { return Step::more; };
  if (const auto* status = std::get_if<StatusAnswer>(&packet))
    return events_.on_member(*status).transform(go_on);
  if (const auto* error = std::get_if<ErrorAnswer>(&packet))
    return failure(code_for(error->code), describe_refusal(address, *error));
  if (const auto* begun = std::get_if<BackupAnswer>(&packet)) {
    upto_ = begun->upto;
    return Step::more;
  }
  if (const auto* message = std::get_if<Message>(&packet)) return on_message(address, *message);
  if (std::holds_alternative<Done>(packet) && order_.last() == upto_ && order_.is_after_entry())
    return Step::finished;
  return unfit(address);
}

Result<BackupStream::Step> BackupStream::on_message(const std::string& address, const Message& message) {
  if (const auto* chunk = std::get_if<SnapshotChunk>(&message)) return on_chunk(address, *chunk);
  if (const auto* archived = std::get_if<Archived>(&message)) {
    return events_.on_archived(archived->chunk, upto_).and_then([&](Index last) -> Result<Step> {
      if (!order_.add_chunk(order_.last(), last)) return unfit(address);
      return Step::more;
    });
  }
  const auto* entries = std::get_if<Entries>(&message);
  if (entries == nullptr || entries->entries.end > upto_ + 1 || !order_.add_entries(entries->entries))
    return unfit(address);
  return events_.on_entries(entries->entries, upto_).transform([] { return Step::more; });
}

Result<BackupStream::Step> BackupStream::on_chunk(const std::string& address, const SnapshotChunk& chunk) {
  if (!order_.add_snapshot_part(chunk)) return unfit(address);
  // A string that grew by doubling would hold the bytes twice for a moment. Room that is only reserved takes no memory.
  if (state_.empty()) state_.reserve(chunk.of.total);
  state_ += chunk.bytes.text();
  if (order_.is_in_snapshot()) return Step::more;
  return events_.on_base(chunk.of, Bytes::of(std::exchange(state_, {}))).transform([] { return Step::more; });
}

}  // namespace bellwether::client

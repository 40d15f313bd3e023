#include "node/engine/requests.hpp"

#include <utility>
#include <variant>

#include "access/fingerprint.hpp"
#include "base/little_endian.hpp"
#include "node/report/refusals.hpp"
#include "records/digest.hpp"

namespace bellwether::node {
namespace {

constexpr std::size_t queue_worth_thinning = 1024;
constexpr std::size_t places_per_waiting_max = 8;

}  // namespace

using replication::RequestId;

namespace {

// With a name the key is the client's own, and not even two texts that were made to collide stand for one append.
AppendKey key_in(const AppendRequest& request) {
  if (!request.client || request.key.empty()) return key_of(request.key);
  const std::string text = *request.client + '\0' + request.key;
  const auto bytes =
      access::fingerprint_of({reinterpret_cast<const unsigned char*>(text.data()), text.size()});
  const auto* at = reinterpret_cast<const std::byte*>(bytes.data());
  const AppendKey key{load_little_endian<std::uint64_t>(at), load_little_endian<std::uint64_t>(at + 8)};
  return key == no_key ? AppendKey{0, 1} : key;
}

}  // namespace

Group group_of(const AppendRequest& request) {
  Group group;
  group.producer = request.producer;
  group.sequence = request.sequence;
  group.key = key_in(request);
  group.count = request.count;
  group.bytes = static_cast<std::uint32_t>(request.messages.size());
  group.is_record_batch = request.is_record_batch;
  if (group.key != no_key)
    group.checksum = request.is_record_batch ? request.digest : records::digest_of_plain(request.messages);
  return group;
}

replication::AppendTerms terms_of(const AppendRequest& request) {
  return {request.lock, request.client, request.client ? key_of(request.key) : no_key,
          request.to.is_messages() ? nullptr : &request.to};
}

CommandGroup group_of(const RunRequest& request) {
  return {.caller = request.caller,
          .sequence = request.sequence,
          .count = request.count,
          .bytes = static_cast<std::uint32_t>(request.commands.size())};
}

Packet packet_for(const replication::Answer& answer, const replication::Replica& replica) {
  if (const auto* done = std::get_if<replication::AppendDone>(&answer))
    return Appended{done->offset, done->count, done->part};
  if (const auto* done = std::get_if<replication::RunDone>(&answer)) return Ran{done->count, done->outcomes};
  if (const auto* done = std::get_if<replication::RenewDone>(&answer))
    return Renewed{done->are_alive, done->left_ms};
  if (const auto* done = std::get_if<replication::RegisterDone>(&answer)) return Registered{done->producer};
  if (const auto* refused = std::get_if<replication::Refused>(&answer)) return explain(*refused, replica);
  if (const auto* done = std::get_if<replication::TransactionDone>(&answer);
      done && done->status != txn::Status::ok)
    return refusal(ErrorCode::no_log, "the transaction is not open");
  return Done{};
}

RequestId Requests::add(Asker asker) {
  const RequestId request{first_ + queue_.size()};
  queue_.emplace_back(std::move(asker));
  ++waiting_;
  if (queue_.size() > queue_worth_thinning && queue_.size() > places_per_waiting_max * waiting_)
    put_oldest_apart();
  return request;
}

std::optional<Asker> Requests::take(RequestId request) {
  const auto number = static_cast<std::uint64_t>(request);
  if (number < first_) {
    auto node = apart_.extract(request);
    if (node.empty()) return std::nullopt;
    return std::move(node.mapped());
  }
  if (number >= first_ + queue_.size()) return std::nullopt;
  auto asker = std::exchange(queue_[number - first_], std::nullopt);
  if (asker) --waiting_;
  pop_answered();
  return asker;
}

std::vector<RequestId> Requests::take_all_of(const transport::Connection& connection) {
  std::vector<RequestId> taken;
  for (const auto& [request, asker] : apart_) {
    if (asker.connection.get() == &connection) taken.push_back(request);
  }
  for (std::size_t i = 0; i < queue_.size(); ++i) {
    if (queue_[i] && queue_[i]->connection.get() == &connection) taken.push_back(RequestId{first_ + i});
  }
  for (const auto request : taken) take(request);
  return taken;
}

void Requests::pop_answered() {
  while (!queue_.empty() && !queue_.front()) {
    queue_.pop_front();
    ++first_;
  }
}

void Requests::put_oldest_apart() {
  apart_.emplace(RequestId{first_}, *std::exchange(queue_.front(), std::nullopt));
  --waiting_;
  pop_answered();
}

}  // namespace bellwether::node

#include "node/append_check.hpp"

#include <utility>

#include "node/engine/credible_time.hpp"
#include "node/report/refusals.hpp"
#include "protocol/timer_topics.hpp"
#include "records/digest.hpp"
#include "records/unpacked.hpp"

namespace bellwether::node {
namespace {

// Kafka's consumers would stop for ever at a malformed batch, or skip messages (KA4).
std::expected<TopicRules::Batch, ErrorAnswer> validate_record_batch(const Bytes& batch, std::uint32_t count,
                                                                    records::TimerCheck& timers) {
  const auto malformed = [](std::string message, std::string hint) {
    return std::unexpected(refusal(ErrorCode::bad_packet, std::move(message), std::move(hint)));
  };
  const auto header = records::check_batch(batch.span());
  if (!header) return malformed(header.error().what, "send one record batch of format 2");
  if (header->count != count || header->is_transactional || header->is_control) {
    return malformed("the record batch does not have \"count\" messages, or belongs to a transaction",
                     "send a batch of plain messages, and its own count");
  }
  bool lacks_key = false;
  const auto checked = records::check_messages(batch.span(), *header, &lacks_key, nullptr, &timers);
  if (checked) return TopicRules::Batch{batch.size(), lacks_key, header->base_time_ms, header->max_time_ms};
  return malformed("the record batch is refused because " + checked.error().what,
                   "fix the program that has made the batch");
}

std::unexpected<ErrorAnswer> invalid_timer(const AppendRequest& request, std::string_view problem) {
  return std::unexpected(refusal(
      ErrorCode::bad_packet, "the topic " + request.to.log + " takes only timers: " + std::string(problem),
      "append to " + std::string(target_of_timers(request.to.log)) +
          " instead, with --delay or --at, or at its path /timers"));
}

}  // namespace

AppendCheck::AppendCheck(const replication::Replica& replica, const AppendRequest& request) {
  const state::Topic* topic = replica.decided_state().logs().find(request.to.name());
  has_topic_ = topic != nullptr;
  if (has_topic_) rules_ = topic->policy.rules;
  has_timers_ = has_topic_ && is_timer_topic(topic->name, topic->configs);
  if (!request.is_record_batch) return;
  now_ms_ = static_cast<std::int64_t>(credible_now_ms(replica));
  cost_ = records::cost_to_check(request.messages.span());
  if (!request.key.empty() || has_timers_) cost_ += records::cost_to_unpack(request.messages.span());
  if (rules_.is_log_append_time) cost_.bytes += request.messages.size();
}

// Plain messages have no key, and their timestamp is always that of their append.
AppendCheck::Checked AppendCheck::apply(AppendRequest request) const {
  TopicRules::Batch batch{.bytes = request.messages.size()};
  if (has_timers_ && !request.is_record_batch) return invalid_timer(request, records::timer_id_rule);
  if (request.is_record_batch) {
    records::TimerCheck timers{.expects_timers = has_timers_};
    const auto valid = validate_record_batch(request.messages, request.count, timers);
    if (!valid) return std::unexpected(valid.error());
    if (!timers.problem.empty()) return invalid_timer(request, timers.problem);
    batch = *valid;
    if (!request.key.empty()) request.digest = records::digest_of_batch(request.messages, request.count);
    if (rules_.is_log_append_time) request.messages = records::with_append_time(request.messages, now_ms_);
  }
  return Accepted{std::move(request), rules_.judge(batch, now_ms_)};
}

}  // namespace bellwether::node

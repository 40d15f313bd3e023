#include "node/member_topics.hpp"

#include <asio/post.hpp>
#include <limits>
#include <variant>

#include "node/append_check.hpp"
#include "node/reading/empty_ranges.hpp"
#include "node/reading/reading.hpp"
#include "node/report/refusals.hpp"
#include "protocol/limits.hpp"
#include "protocol/timer_topics.hpp"
#include "replication/topic_changes.hpp"

namespace bellwether::node {
namespace {

// The leader's response was lost, and now the topic exists. If it has the requested settings, it counts as
// the result of this request. Otherwise another client was first (LG5).
service::Reply<Done> outcome_of_making(const ChangeTopicRequest& request, const state::Topic& topic,
                                       const TopicDefaults& defaults) {
  const SetLog wanted = replication::settings_after(nullptr, request, defaults);
  if (topic.partitions.size() == wanted.parts && topic.retain_ms == wanted.retain_ms &&
      topic.configs == wanted.configs)
    return Done{};
  return std::unexpected(refusal(ErrorCode::log_exists, "there is a topic " + topic.name + " already"));
}

std::optional<ErrorAnswer> refuse_batch(const service::TopicService::RecordBatch& batch) {
  if (batch.bytes.size() > limits::client_body_bytes_max || batch.count > limits::record_batch_messages_max)
    return refusal(ErrorCode::too_large, "the batch is too large", "send smaller batches");
  if (batch.count == 0 || batch.number.first >= state::batch_numbers_end)
    return refusal(ErrorCode::bad_packet, "the batch has no messages, or a negative number");
  if (!is_log_name(batch.topic)) return refusal(ErrorCode::no_log, std::string(log_name_rule));
  return std::nullopt;
}

}  // namespace

service::TopicUsage MemberTopics::usage_of(const state::Topic& topic) const {
  const auto& reported = engine_.disk_report().partitions;
  service::TopicUsage usage;
  for (const PartitionId partition : topic.partitions) {
    const auto found = reported.find(partition);
    if (found == reported.end()) continue;
    usage.live_bytes += found->second.live_bytes;
    usage.disk_bytes += found->second.disk_bytes;
  }
  return usage;
}

service::NodeRetention MemberTopics::node_retention() const {
  const storage::Retention flags = engine_.store().retention();
  return {.age_ms = flags.age_ms, .bytes = flags.bytes};
}

service::TopicService::Leadership MemberTopics::leadership() const {
  const replication::Replica& replica = engine_.replica();
  const state::Tables& decided = replica.decided_state();
  Leadership known{.self = self_, .cut_off_since = members_.cut_off_since()};
  const auto leader = replica.leader();
  if (leader && replica.ballot_at(replica.decided()) == replica.leader_ballot()) known.leader = *leader;
  if (decided.has_logs())
    known.epoch = static_cast<std::int32_t>(decided.leaderships() & std::numeric_limits<std::int32_t>::max());
  return known;
}

Subscription MemberTopics::watch_leadership(std::function<void()> changed) {
  // Expired watchers are removed only when the list would grow, so each costs constant time on average.
  if (watchers_.size() == watchers_.capacity())
    std::erase_if(watchers_, [](const auto& watcher) { return watcher.expired(); });
  auto watcher = std::make_shared<std::function<void()>>(std::move(changed));
  watchers_.push_back(watcher);
  return watcher;
}

void MemberTopics::on_step() {
  relay_.on_step();
  timers_.on_step();
  if (const Leadership now = leadership(); std::exchange(told_, now) != now) tell_watchers();
}

// The list is copied, because a watcher may add another.
void MemberTopics::tell_watchers() {
  for (const auto& weak : std::vector(watchers_)) {
    if (const auto changed = weak.lock()) (*changed)();
  }
}

void MemberTopics::confirm(OnDone done) {
  const auto read_index = std::make_shared<ReadIndex>(io_, engine_, "try again soon");
  const auto kept = confirmations_.insert(confirmations_.end(), read_index);
  read_index->ask([this, kept, done = std::move(done)](const std::expected<Index, ErrorAnswer>& decided) {
    // The ReadIndex is still running while it calls this function.
    asio::post(io_, lifetime_.guard([this, kept] { confirmations_.erase(kept); }));
    done(decided.transform([](Index) { return Done{}; }));
  });
}

void MemberTopics::change(ChangeTopicRequest request, OnDone done) {
  const state::Topic* topic = logs().find(request.id);
  if (request.action != ChangeTopicRequest::Action::trim || topic == nullptr ||
      !request.empty_ranges.empty() || !transactions().was_ever_used() || !leadership().is_here())
    return submit(request, std::move(done));
  auto on_found = [this, retain_ms = topic->retain_ms, configs = topic->configs, epoch = leadership().epoch,
                   done = std::move(done)](const ChangeTopicRequest& trim) {
    // The trim must not follow a change of the settings by which it was decided.
    const state::Topic* now = engine_.replica().tail_state().logs().find(trim.id);
    const bool is_outdated = now != nullptr && (now->retain_ms != retain_ms || now->configs != configs);
    if (is_outdated || !leadership().is_here() || leadership().epoch != epoch)
      return done(std::unexpected(
          refusal(ErrorCode::retry, "the topic's settings or the leader have just changed", "try again")));
    submit(trim, done);
  };
  find_empty_ranges(io_, *this, lifetime_.watch(), std::move(request), std::move(on_found));
}

void MemberTopics::submit(const ChangeTopicRequest& request, OnDone done) {
  OnDone on_changed = [this, request, done = std::move(done)](const service::Reply<Done>& answer) {
    if (!answer && answer.error().code == ErrorCode::unknown &&
        request.action == ChangeTopicRequest::Action::make) {
      return confirm([this, request, done, answer](const auto& seen) {
        const state::Topic* topic = seen ? logs().find(request.log) : nullptr;
        done(topic == nullptr ? answer
                              : outcome_of_making(request, *topic, engine_.replica().topic_defaults()));
      });
    }
    if (!answer) return done(answer);
    confirm([done](const auto& seen) {
      if (seen) return done(seen);
      done(std::unexpected(
          refusal(ErrorCode::unknown,
                  "the topic was changed, but this member has lost its leader and may not show that yet",
                  "look at the topic again in a moment")));
    });
  };
  relay_.change_log(request, service::from_packet(std::move(on_changed)));
}

// The leader checks a forwarded request again, since this member may not know the topic's newest rules.
void MemberTopics::append(AppendRequest request, OnAppended done) {
  const AppendCheck check(engine_.replica(), request);
  const bool needs_digest = request.is_record_batch && !request.key.empty();
  if (!check.has_rules() && !needs_digest)
    return relay_.append(std::move(request), service::from_packet(std::move(done)));
  auto forward = lifetime_.guard([this, done = std::move(done)](AppendCheck::Checked checked) {
    if (!checked) return done(std::unexpected(checked.error()));
    relay_.append(std::move(checked->request), [done, violations = checked->violations](Packet response) {
      if (auto* appended = std::get_if<Appended>(&response)) appended->violations |= violations;
      service::from_packet(done)(response);
    });
  });
  if (!request.is_record_batch) return forward(check.apply(std::move(request)));
  engine_.workers().run(
      check.cost(), [check, request = std::move(request)] { return check.apply(request); },
      std::move(forward));
}

void MemberTopics::append(RecordBatch batch, OnBatchAppended done) {
  if (auto refused = refuse_batch(batch)) return done(std::unexpected(*std::move(refused)), txn::Status::ok);
  Asker asker;
  asker.callback = [this, done = std::move(done)](const replication::Answer& answer) {
    const auto* judged = std::get_if<replication::TransactionDone>(&answer);
    Packet packet = packet_for(answer, engine_.replica());
    if (const auto* appended = std::get_if<Appended>(&packet)) return done(*appended, txn::Status::ok);
    done(std::unexpected(std::get<ErrorAnswer>(std::move(packet))),
         judged == nullptr ? txn::Status::ok : judged->status);
  };
  const Group group{.count = batch.count,
                    .bytes = static_cast<std::uint32_t>(batch.bytes.size()),
                    .is_record_batch = true,
                    .number = batch.number,
                    .checksum = batch.number.producer == 0 ? 0 : batch.checksum};
  const Destination to{.log = std::move(batch.topic), .part = batch.partition};
  engine_.append(std::move(asker), group, std::move(batch.bytes),
                 {.to = &to,
                  .may_make_topic = false,
                  .adds_partition = batch.adds_partition,
                  .transactional_id = batch.transactional_id,
                  .bearer = batch.bearer,
                  .is_dead_letter = batch.is_dead_letter,
                  .exceeds_timer_limit = engine_.refuses_new_timers() && !batch.only_cancels});
}

void MemberTopics::transact(const txn::Request& request, OnTransacted done) {
  Asker asker;
  asker.callback = [this, done = std::move(done)](const replication::Answer& answer) {
    if (const auto* judged = std::get_if<replication::TransactionDone>(&answer))
      return done(service::TransactionResult{judged->status, judged->producer});
    if (const auto* refused = std::get_if<replication::Refused>(&answer))
      return done(std::unexpected(explain(*refused, engine_.replica())));
    const auto outcomes = read_outcomes(std::get<replication::RunDone>(answer).outcomes.span(), 1);
    if (!outcomes || outcomes->front().verdict == Outcome::Verdict::forgotten)
      return done(std::unexpected(unknown_fate(client::Attempts::Kind::commands)));
    done(service::TransactionResult{.staging = outcomes->front()});
  };
  engine_.transact(std::move(asker), request);
}

std::unique_ptr<service::MessageStream> MemberTopics::begin_stream(const service::StreamRequest& request,
                                                                   const service::GrantPtr& grant,
                                                                   std::function<void()> on_more) {
  return std::make_unique<TailReading>(tails_, request, grant, std::move(on_more));
}

}  // namespace bellwether::node

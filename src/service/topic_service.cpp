#include "service/topic_service.hpp"

#include <span>
#include <utility>

#include "access/fingerprint.hpp"
#include "base/assert.hpp"
#include "base/little_endian.hpp"
#include "protocol/error_answer.hpp"
#include "service/topic_shares.hpp"
#include "settings/suggestion.hpp"
#include "state/tables.hpp"

namespace bellwether::service {
namespace {

// Comparing two names costs the product of their lengths, so a suggestion compares at most this many pairs of
// letters (CA1).
constexpr std::size_t letters_compared_max = 400'000;

// Binds a producer id to a token's name, so that no client can use up the sequence numbers of another name's
// producer, not even with an id that was chosen to collide (P9).
std::uint64_t producer_of_name(std::uint64_t producer, const std::string& name) {
  const std::string text = name + '\0' + std::to_string(producer);
  const auto bytes =
      access::fingerprint_of({reinterpret_cast<const unsigned char*>(text.data()), text.size()});
  return load_little_endian<std::uint64_t>(reinterpret_cast<const std::byte*>(bytes.data())) | 1;
}

class RefusedStream : public MessageStream {
 public:
  explicit RefusedStream(ErrorAnswer error) : error_(std::move(error)) {}
  std::optional<Packet> take() override { return error_; }

 private:
  const Packet error_;
};

}  // namespace

void TopicService::prepare(OnDone done) {
  if (is_prepared()) return done(Done{});
  change(ChangeTopicRequest{}, std::move(done));
}

void TopicService::change(ChangeTopicRequest request, const GrantPtr& grant, OnDone done) {
  if (auto refusal = refuse_change(grant, request)) return done(std::unexpected(*std::move(refusal)));
  if (request.action != ChangeTopicRequest::Action::prepare && !is_log_name(request.log))
    return done(std::unexpected(
        refusal(ErrorCode::bad_packet, "that is not a valid topic name", std::string(log_name_rule))));
  auto reserved = shares() == nullptr ? nullptr : shares()->reserve(grant.get(), request);
  if (!reserved) return done(std::unexpected(std::move(reserved.error())));
  change(std::move(request), holding(*std::move(reserved), std::move(done)));
}

void TopicService::append(AppendRequest request, const GrantPtr& grant, OnAppended done) {
  if (auto refusal = refuse_append(grant, request)) return done(std::unexpected(*std::move(refusal)));
  if (grant) request.client = grant->name();
  auto reserved = shares() == nullptr ? nullptr : shares()->reserve(grant.get(), request.to);
  if (!reserved) return done(std::unexpected(std::move(reserved.error())));
  append(std::move(request), holding(*std::move(reserved), std::move(done)));
}

void TopicService::new_producer(const GrantPtr& grant, OnRegistered done) {
  if (auto refusal = refuse(grant, access::Right::append)) return done(std::unexpected(*std::move(refusal)));
  register_producer(grant ? ClientName(grant->name()) : std::nullopt, std::move(done));
}

void TopicService::append(RecordBatch batch, const GrantPtr& grant, OnBatchAppended done) {
  auto refusal = refuse(grant, OfTopic{access::Right::append, batch.topic});
  if (!refusal && batch.number.is_transactional)
    refusal = refuse_transactional_id(grant, batch.transactional_id);
  if (refusal) return done(std::unexpected(*std::move(refusal)), txn::Status::ok);
  if (grant && batch.number.producer != 0 && !batch.number.is_transactional)
    batch.number.producer = producer_of_name(batch.number.producer, grant->name());
  if (grant && batch.number.is_transactional) batch.bearer = grant->bearer();
  append(std::move(batch), std::move(done));
}

// An added partition is neither held back nor marked until it has a batch, and append() checks its topic.
void TopicService::transact(txn::Request request, const GrantPtr& grant, OnTransacted done) {
  BELLWETHER_ASSERT(request.action != txn::Request::Action::stage);
  if (auto refusal = refuse_transactional_id(grant, request.id))
    return done(std::unexpected(*std::move(refusal)));
  if (grant) request.bearer = grant->bearer();
  transact(request, std::move(done));
}

void TopicService::stage(txn::Request request, const command::CommitOffsets& offsets, const GrantPtr& grant,
                         OnTransacted done) {
  auto refusal = refuse_transactional_id(grant, request.id);
  if (!refusal) refusal = refuse(grant, OfGroup{offsets.reader});
  if (!refusal) refusal = refuse_read(grant, offsets.places);
  if (refusal) return done(std::unexpected(*std::move(refusal)));
  command::write(request.offsets, offsets);
  if (grant) request.bearer = grant->bearer();
  transact(request, std::move(done));
}

void TopicService::abort_transaction(const state::OpenTransaction& open, const GrantPtr& grant, OnDone done) {
  if (auto refusal = refuse_transactional_id(grant, open.id))
    return done(std::unexpected(*std::move(refusal)));
  abort_transaction({open.producer.id, open.opened_at}, std::move(done));
}

ErrorAnswer TopicService::no_such_topic(std::string_view name, const GrantPtr& grant) const {
  name = name.substr(0, limits::log_name_bytes_max);
  std::vector<std::string> names;
  std::size_t letters = 0;
  for (const auto& [known, topic] : logs().all()) {
    if (letters > letters_compared_max) break;
    if (!may_use_log(grant, known)) continue;
    names.push_back(known);
    letters += known.size() * name.size();
  }
  const std::string meant = settings::nearest(name, names);
  return refusal(ErrorCode::no_log, "there is no topic " + std::string(name),
                 meant.empty()
                     ? "a topic is created by its first message; bellwetherctl topics lists the topics"
                     : "did you mean " + meant + "?");
}

const state::Topic* TopicService::topic_of(PartitionId partition) const {
  const state::Partition* const found = logs().find(partition);
  return found == nullptr ? nullptr : logs().find(found->topic_id);
}

// The partitions of one topic usually follow one another, and then the topic is checked only once.
template <typename Partitions>
std::optional<ErrorAnswer> TopicService::refuse_read(const GrantPtr& grant,
                                                     const Partitions& partitions) const {
  if (!grant) return std::nullopt;
  const state::Topic* allowed = nullptr;
  for (const auto& named : partitions) {
    const state::Topic* const topic = topic_of(named.partition);
    if (topic == nullptr || topic == allowed) continue;
    if (auto refusal = refuse(grant, OfTopic{access::Right::view, topic->name})) return refusal;
    allowed = topic;
  }
  return std::nullopt;
}

std::optional<PartitionBounds> TopicService::span(PartitionId partition, const GrantPtr& grant) const {
  if (grant) {
    const state::Topic* const topic = topic_of(partition);
    if (topic == nullptr || !may_use_log(grant, topic->name)) return std::nullopt;
  }
  return span(partition);
}

void TopicService::read(std::vector<ReadPosition> partitions, const ReadLimits& limits, const GrantPtr& grant,
                        OnRead done) {
  if (auto refusal = refuse_read(grant, partitions)) return done(std::unexpected(*std::move(refusal)));
  read(std::move(partitions), limits, std::move(done));
}

void TopicService::find_times(std::vector<TimeLookup> partitions, const GrantPtr& grant, OnTimes done) {
  if (auto refusal = refuse_read(grant, partitions)) return done(std::unexpected(*std::move(refusal)));
  find_times(std::move(partitions), std::move(done));
}

Subscription TopicService::wait(const std::vector<ReadPosition>& partitions, const GrantPtr& grant,
                                std::function<void()> woken) {
  return refuse_read(grant, partitions) ? nullptr : wait(partitions, std::move(woken));
}

std::unique_ptr<MessageStream> TopicService::open_stream(const StreamRequest& request, const GrantPtr& grant,
                                                         std::function<void()> on_more) {
  const auto* named = std::get_if<ReadRequest>(&request);
  const std::string_view topic = named != nullptr ? std::string_view(named->log) : messages_log_name;
  if (auto refusal = refuse(grant, OfTopic{access::Right::view, topic}))
    return std::make_unique<RefusedStream>(*std::move(refusal));
  return begin_stream(request, grant, std::move(on_more));
}

}  // namespace bellwether::service

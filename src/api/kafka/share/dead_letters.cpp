#include "api/kafka/share/dead_letters.hpp"

#include <algorithm>
#include <asio/post.hpp>

#include "base/step_name.hpp"
#include "records/builder.hpp"
#include "records/unpacked.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {
namespace {

constexpr std::string_view reason_header = "__dlq.errors.reason";

struct LetterBatch {
  LetterResult result;
  Bytes bytes = {};
};

// This object has copies of all that it needs, so any thread may run it.
class LetterWriter {
 public:
  LetterWriter(LetterOrder order, std::string topic, std::uint32_t partition, const TopicRules& rules,
               std::uint64_t now_ms, std::vector<StoredBatch> originals)
      : order_(std::move(order)),
        topic_(std::move(topic)),
        partition_(std::to_string(partition)),
        rules_(rules),
        now_ms_(static_cast<std::int64_t>(now_ms)),
        originals_(std::move(originals)) {}

  // The result covers only letters that the topic takes, or only letters that it refuses.
  LetterBatch operator()() {
    const auto bytes_max =
        std::min(static_cast<std::size_t>(rules_.max_message_bytes), limits::batch_bytes_max);
    records::BatchBuilder batch;
    std::size_t refused = 0;
    for (const FailedRecord& failed : order_.records) {
      const std::string offset = std::to_string(failed.offset);
      const std::string attempts = std::to_string(failed.attempts);
      records::Message letter = original_at(failed.offset);
      letter.time_ms = now_ms_;
      const std::vector<records::Header> errors = {
          {"__dlq.errors.topic", topic_},
          {"__dlq.errors.partition", partition_},
          {"__dlq.errors.offset", offset},
          {"__dlq.errors.group", order_.group_id},
          {"__dlq.errors.delivery.count", attempts},
          {"__dlq.errors.message", failed.state == FailedRecord::State::rejected
                                       ? "Offset rejected by client."
                                       : "Offset delivery count exceeded the threshold."}};
      std::erase_if(letter.headers, [&errors](const records::Header& header) {
        return header.name == reason_header ||
               std::ranges::count(errors, header.name, &records::Header::name) > 0;
      });
      letter.headers.insert(letter.headers.end(), errors.begin(), errors.end());
      const auto fits = [&] {
        return letter.headers.size() <= records::headers_max && size_alone(letter) <= bytes_max;
      };
      if (!fits()) letter = {.headers = errors, .time_ms = now_ms_};
      // The reason never displaces the copy, which a redrive may need.
      if (!failed.reason.empty()) {
        letter.headers.push_back({reason_header, failed.reason});
        if (!fits()) letter.headers.pop_back();
      }
      const std::size_t size = size_alone(letter);
      if (rules_.judge({size, !letter.key, now_ms_, now_ms_}, now_ms_) != 0) {
        if (batch.count() > 0) break;
        ++refused;
      } else if (refused > 0 || (batch.count() > 0 &&
                                 batch.bytes() + size > std::min(bytes_max, limits::share_fetch_bytes_max))) {
        break;
      } else {
        batch.add(letter);
      }
    }
    unpacked_.reset();
    if (refused > 0)
      return {{refused, "the dead-letter topic " + order_.settings.dead_letter_topic +
                            " is compacted and needs keys, or its max.message.bytes is too small"}};
    const LetterResult result{batch.count()};
    return {result, std::move(batch).finish(0, {.has_one_time = rules_.is_log_append_time})};
  }

 private:
  static std::size_t size_alone(const records::Message& letter) {
    records::BatchBuilder alone;
    alone.add(letter);
    return alone.bytes();
  }

  // Returns an empty message if the record is gone. The views are valid until the next call.
  records::Message original_at(Offset offset) {
    const auto batch = std::ranges::upper_bound(originals_, offset, {}, &StoredBatch::next);
    if (batch == originals_.end() || offset < batch->offset) return {};
    if (!unpacked_ || unpacked_offset_ != batch->offset) {
      unpacked_offset_ = batch->offset;
      unpacked_.emplace(records::as_record_batch(*batch), batch->count);
    }
    const auto position = unpacked_->find(static_cast<std::uint32_t>(offset - batch->offset));
    return position && unpacked_->is_readable() ? unpacked_->message(*position) : records::Message();
  }

  LetterOrder order_;
  std::string topic_;
  std::string partition_;
  TopicRules rules_;
  std::int64_t now_ms_;
  std::vector<StoredBatch> originals_;
  std::optional<records::Unpacked> unpacked_;
  Offset unpacked_offset_ = 0;
};

class DeadLetters : public std::enable_shared_from_this<DeadLetters> {
 public:
  DeadLetters(service::Service& service, LetterOrder order, std::function<void(LetterResult)> done)
      : service_(service), order_(std::move(order)), done_(std::move(done)) {}

  // Returns a callback that takes the step unless the order was cancelled.
  template <typename... Arguments>
  auto then(void (DeadLetters::*step)(Arguments...)) {
    return [weak = weak_from_this(), step](Arguments... arguments) {
      static const StepName name{"Kafka/dead letters"};
      name.begin();
      if (const auto self = weak.lock()) (*self.*step)(std::forward<Arguments>(arguments)...);
    };
  }

  void read() {
    const state::Partition* source = topics_.logs().find(order_.partition);
    if (source == nullptr || !order_.settings.copies_records_of(topics_.logs().find(source->topic_id)->name))
      return build({});
    const service::ReadPosition from{.partition = order_.partition,
                                     .offset = order_.records.front().offset,
                                     .isolation = service::Isolation::uncommitted};
    const service::ReadLimits bounds{.batches_max = order_.records.back().offset - from.offset + 1};
    topics_.read({from}, bounds, service::own_work, then(&DeadLetters::on_read));
  }

 private:
  // The records that the read has neither returned nor shown to be gone are left to the next order.
  void on_read(service::Reply<service::ReadResult> read) {
    if (!read) return done_({});
    const service::PartitionResult& result = read->partitions.front();
    const Offset end = result.error == service::ReadError::dropped ? result.bounds.first : result.next;
    if (result.error != service::ReadError::unknown)
      std::erase_if(order_.records, [end](const FailedRecord& record) { return record.offset >= end; });
    if (order_.records.empty()) return done_({});
    lease_ = std::move(read->lease);
    build(std::move(read->batches));
  }

  void build(std::vector<StoredBatch> originals) {
    const std::string& name = order_.settings.dead_letter_topic;
    const auto skip = [this](std::string why) { done_({order_.records.size(), std::move(why)}); };
    const state::Partition* source = topics_.logs().find(order_.partition);
    const state::Topic* target = topics_.logs().find(name);
    if (source == nullptr) return skip("the record's topic was deleted");
    if (name.empty()) return skip("the group has no dead-letter topic");
    if (target == nullptr) return skip("the dead-letter topic " + name + " does not exist");
    if (target->id == source->topic_id)
      return skip("the dead-letter topic " + name + " is the record's own topic");
    if (!takes_dead_letters(target->configs))
      return skip("the dead-letter topic " + name + " lacks errors.deadletterqueue.group.enable=true");
    target_ = target->id;
    target_partition_ = source->number % static_cast<std::uint32_t>(target->partitions.size());
    LetterWriter writer(order_, topics_.logs().find(source->topic_id)->name, source->number,
                        target->policy.rules, topics_.now_ms(), std::move(originals));
    service_.workers().put_aside(std::move(writer), then(&DeadLetters::on_built));
  }

  void on_built(LetterBatch batch) {
    batch_ = std::move(batch);
    batch_.result.why_skipped.empty() ? append() : done_(batch_.result);
  }

  void append() {
    // A topic that was created again may not take dead letters.
    if (topics_.logs().find(target_) == nullptr) return done_({});
    if (!topics_.has_capacity_for(batch_.bytes.size()))
      return topics_.wait_for_capacity(batch_.bytes.size(), then(&DeadLetters::append),
                                       [weak = weak_from_this()] { return weak.expired(); });
    topics_.append(
        service::TopicService::RecordBatch{.topic = order_.settings.dead_letter_topic,
                                           .partition = target_partition_,
                                           .count = static_cast<std::uint32_t>(batch_.result.count),
                                           .bytes = batch_.bytes,
                                           .is_dead_letter = true},
        service::own_work, then(&DeadLetters::on_appended));
  }

  void on_appended(const service::Reply<Appended>& reply, txn::Status /*status*/) {
    done_(reply ? batch_.result : LetterResult());
  }

  service::Service& service_;
  service::TopicService& topics_ = *service_.logs();
  LetterOrder order_;
  const std::function<void(LetterResult)> done_;
  Reservation lease_;
  TopicId target_ = no_log_id;
  std::uint32_t target_partition_ = 0;
  LetterBatch batch_;
};

}  // namespace

Subscription send_dead_letters(service::Service& service, const asio::any_io_executor& executor,
                               LetterOrder order, std::function<void(LetterResult)> done) {
  auto letters = std::make_shared<DeadLetters>(service, std::move(order), std::move(done));
  asio::post(executor, letters->then(&DeadLetters::read));
  return letters;
}

}  // namespace bellwether::kafka

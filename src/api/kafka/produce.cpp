// Produce, which hands record batches to the leader in the order in which they came (KA3, KA4, KA6), and InitProducerId.
#include <asio/post.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "api/kafka/cluster_view.hpp"
#include "api/kafka/log_calls.hpp"
#include "base/random_name.hpp"
#include "base/wall_clock.hpp"
#include "protocol/limits.hpp"
#include "records/batch.hpp"
#include "records/message_set.hpp"
#include "records/unpacked.hpp"
#include "service/log_service.hpp"
#include "service/part_service.hpp"

namespace bellwether::kafka {
namespace {

// When so many batches or bytes of one request were appended in a step, the rest waits for the next one (CA2).
constexpr Cost appended_at_once{.records = 255, .bytes = 2 * 1024 * 1024};
constexpr std::string_view no_transactions =
    "this cluster has no transactions: leave transactional.id out, and use enable.idempotence=true";

// The answer has the shape of the request, so one struct holds both.
struct ProducedPart {
  std::int32_t number = 0;
  Bytes batch;
  records::BatchHeader header;
  bool is_copy = false;

  Code error = Code::none;
  std::optional<std::string> message;
  std::int64_t offset = -1;
  std::int64_t first_offset = -1;

  void fields(Wire& io) {
    io.field(number);
    if (io.reads()) return io.field(batch);
    io.field(error);
    io.field(offset);
    // The append has no time to tell, since messages keep their own.
    if (io.from(2)) io.constant(std::int64_t{-1});
    if (io.from(5)) io.field(first_offset);
    if (io.from(8)) io.empty_array();  // errors of single messages
    if (io.from(8)) io.field(message);
  }

  void refuse(Code code, std::string_view why) {
    error = code;
    message = why;
  }

  void check_header() {
    const auto checked = records::check_batch(batch.span());
    if (!checked) return refuse(Code::corrupt_message, checked.error().what);
    header = *checked;
    if (batch.size() > limits::batch_bytes_max ||
        header.count > bellwether::limits::record_batch_messages_max)
      return refuse(Code::message_too_large, "a batch may have 8 MiB, and 8,388,608 messages");
    if (header.is_transactional) return refuse(Code::transactional_id_authorization_failed, no_transactions);
    if (header.producer_id >= 0 && header.base_sequence < 0)
      return refuse(Code::invalid_record, "a batch with a producer id needs a sequence number");
    if (header.is_control) refuse(Code::invalid_record, "a client may not send the marker of a transaction");
  }

  // Returns how many bytes were unpacked. What is refused may have been unpacked as far as the limit lets it.
  std::size_t check_messages() {
    const auto bytes = records::check_messages(batch.span(), header);
    if (bytes) return *bytes;
    // Clients send a batch again after CORRUPT_MESSAGE, which does not help if its producer has made it so.
    const bool is_too_large = bytes.error().code == std::errc::message_size;
    refuse(is_too_large ? Code::message_too_large : Code::invalid_record,
           "the batch is refused because " + bytes.error().what);
    return records::unpacked_bytes_max;
  }

  // Turns the older formats 0 and 1 into a batch (KA5).
  void convert(std::int64_t now_ms) {
    const auto made = records::batch_of_message_set(batch.span(), now_ms, limits::batch_bytes_max);
    if (!made) {
      const bool is_too_large = made.error().code == std::errc::message_size;
      return refuse(is_too_large ? Code::message_too_large : Code::corrupt_message, made.error().what);
    }
    batch = *made;
    check_header();
  }

  BatchNumber batch_number() const {
    if (header.producer_id < 0 || header.producer_epoch < 0 || header.base_sequence < 0) return {};
    return {static_cast<std::uint64_t>(header.producer_id) + 1,
            static_cast<std::uint32_t>(header.base_sequence),
            static_cast<std::uint16_t>(header.producer_epoch)};
  }
};

struct ProducedLog {
  std::string_view name;
  std::vector<ProducedPart> parts;
  void fields(Wire& io) {
    io.field(name);
    io.field(parts);
  }
};

struct ProduceRequest {
  std::string_view transaction;
  std::int16_t acks = -1;
  std::vector<ProducedLog> logs;
  // It costs so much to convert the parts that have an older format, and to check those that are compressed.
  std::optional<Cost> unpacking;

  void fields(Wire& io) {
    if (io.from(3)) io.field(transaction);
    io.field(acks);
    // The timeout is of no use, since a leader that loses its majority answers by itself.
    io.constant(std::int32_t{0});
    io.field(logs);
    io.limit_logs(logs.size());
  }

  void prepare(std::int16_t) {
    for (ProducedLog& log : logs) {
      for (ProducedPart& part : log.parts) {
        if (acks < -1 || acks > 1) {
          part.refuse(Code::invalid_required_acks, "acks has to be 0, 1 or all");
        } else if (!transaction.empty()) {
          part.refuse(Code::transactional_id_authorization_failed, no_transactions);
        } else if (records::is_message_set(part.batch.span())) {
          unpacking = unpacking.value_or(Cost()) + records::cost_to_convert(part.batch.span());
        } else {
          check(part);
        }
      }
    }
  }

  // The size of the request has decided which thread this is. It says nothing about what compressed bytes become, so these wait.
  void check(ProducedPart& part) {
    part.check_header();
    if (part.error != Code::none) return;
    if (part.header.compression == records::Compression::none) {
      part.check_messages();
    } else {
      unpacking = unpacking.value_or(Cost()) + records::cost_to_check(part.batch.span());
    }
  }

  // A few bytes can keep a worker unpacking for long, and a client that may not append must not cause that.
  void refuse_without_right(const service::GrantPtr& grant) {
    for (ProducedLog& log : logs) {
      if (!service::refuse(grant, service::OfLog{access::Right::append, log.name})) continue;
      for (ProducedPart& part : log.parts) part.error = Code::topic_authorization_failed;
    }
  }

  void check_compressed() {
    std::size_t bytes = 0;
    for (ProducedLog& log : logs) {
      for (ProducedPart& part : log.parts) {
        if (part.error != Code::none || part.header.compression == records::Compression::none) continue;
        if (bytes >= limits::request_unpacked_bytes_max) {
          part.refuse(Code::message_too_large, "the batches of one request may unpack to 256 MiB");
        } else {
          bytes += part.check_messages();
        }
      }
    }
  }

  // A few compressed bytes may become 8 MiB, so all batches together may have only as much as a request.
  void convert(std::int64_t now_ms) {
    std::size_t bytes = 0;
    for (ProducedLog& log : logs) {
      for (ProducedPart& part : log.parts) {
        if (part.error != Code::none || !records::is_message_set(part.batch.span())) continue;
        if (bytes > limits::request_bytes_max) {
          part.refuse(Code::message_too_large, "the messages of one request may unpack to 16 MiB");
          continue;
        }
        part.convert(now_ms);
        // What is refused may have been unpacked as far as the limit lets it.
        bytes += part.error != Code::none ? limits::batch_bytes_max : part.batch.size();
      }
    }
  }
};

struct ProduceAnswer {
  std::vector<ProducedLog> logs;
  void fields(Wire& io) {
    io.field(logs);
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle time
  }
};

// Clients send a batch again after 6, 19 and 56 and take it for not stored, so a code that leaves its fate open becomes 7 (KA3).
Code code_of_append(ErrorCode code, Version version) {
  switch (code) {
    case ErrorCode::not_leader:
    case ErrorCode::no_leader:
    case ErrorCode::retry:
    case ErrorCode::leaving:
    case ErrorCode::removed:
    case ErrorCode::not_a_member:
      return Code::not_leader_or_follower;
    case ErrorCode::no_majority:
    case ErrorCode::busy:
    case ErrorCode::version:
      return Code::not_enough_replicas;
    case ErrorCode::disk_full:
      // Clients know error 56 from version 4 on.
      return version.number >= 4 ? Code::kafka_storage_error : Code::not_leader_or_follower;
    case ErrorCode::no_log:
      return Code::unknown_topic_or_partition;
    case ErrorCode::sequence_gap:
      return Code::out_of_order_sequence_number;
    case ErrorCode::stale_epoch:
      return Code::invalid_producer_epoch;
    case ErrorCode::refused:
      return Code::topic_authorization_failed;
    case ErrorCode::too_large:
      return Code::message_too_large;
    default:
      return Code::request_timed_out;
  }
}

class Produce : public std::enable_shared_from_this<Produce> {
 public:
  Produce(CallPtr call, ProduceRequest request, asio::any_io_executor executor)
      : call_(std::move(call)),
        request_(std::move(request)),
        logs_(*call_->service().logs()),
        executor_(std::move(executor)) {}

  void start() {
    is_unchecked_ = request_.unpacking && !logs_.leadership().is_here();
    if (!request_.unpacking || is_unchecked_) return append_some();
    hold_ = call_->hold_back_next();
    const Cost cost = *request_.unpacking;
    auto unpack = [request = std::move(request_), grant = call_->grant(),
                   now_ms = wall_clock_ms()]() mutable {
      request.refuse_without_right(grant);
      request.check_compressed();
      request.convert(static_cast<std::int64_t>(now_ms));
      return std::move(request);
    };
    auto go_on = [self = shared_from_this()](ProduceRequest unpacked) {
      self->request_ = std::move(unpacked);
      self->append_some();
    };
    call_->service().workers().run(cost, std::move(unpack), std::move(go_on), call_->requester());
  }

 private:
  struct Place {
    std::string_view log;
    ProducedPart* part = nullptr;
  };

  void append_some() {
    for (Cost done; next_log_ < request_.logs.size(); ++next_log_, next_part_ = 0) {
      ProducedLog& log = request_.logs[next_log_];
      for (; next_part_ < log.parts.size(); ++next_part_) {
        ProducedPart& part = log.parts[next_part_];
        if (!done.is_within(appended_at_once)) return append_rest_later();
        if (needs_copy(part) && part.batch.size() > appended_at_once.bytes) return copy_aside(part);
        if (!logs_.has_capacity_for(part.batch.size())) return wait_for_capacity(part.batch.size());
        done += {1, part.batch.size()};
        append({log.name, &part});
      }
    }
    hold_.reset();
    if (missing_.empty()) return on_one_less();
    logs_.confirm([self = shared_from_this()](const Packet& answer) { self->on_confirmed(answer); });
  }

  // Holds the connection's next request back, and returns the function that goes on with this one.
  std::function<void()> pause() {
    if (!hold_) hold_ = call_->hold_back_next();
    return [self = shared_from_this()] {
      self->step_.begin();
      if (!self->call_->is_gone()) self->append_some();
    };
  }

  void append_rest_later() { asio::post(executor_, pause()); }

  void wait_for_capacity(std::size_t bytes) {
    logs_.wait_for_capacity(bytes, pause(), call_->requester().is_gone);
  }

  // The log would keep the whole request in memory for as long as it has a slice of it, and count only the slice.
  bool needs_copy(const ProducedPart& part) const {
    return part.error == Code::none && !part.is_copy && part.batch.size() < call_->request_bytes() / 4;
  }

  void copy_aside(ProducedPart& part) {
    auto on_copied = [&part, go_on = pause()](Bytes copy) {
      part.batch = std::move(copy);
      part.is_copy = true;
      go_on();
    };
    call_->service().workers().put_aside([slice = part.batch] { return Bytes::copy_of(slice.text()); },
                                         std::move(on_copied), call_->requester());
  }

  // Returns true if the batch is refused without asking the leader's core.
  bool refuse_here(const Place& place) {
    ProducedPart& part = *place.part;
    const Client& client = call_->client();
    const auto earlier = call_->client().refused_batches.judge(numbered(place));
    const auto leadership = logs_.leadership();
    // A batch of an earlier leadership may have been lost, and its client does not know that yet.
    const bool may_overtake = client.batches_in_flight > 0 && client.epoch_in_flight >= 0 &&
                              client.epoch_in_flight != leadership.epoch;
    if (part.error == Code::corrupt_message) {
      // Java's client retries a corrupt batch.
      note(place, Code::not_leader_or_follower);
    } else if (part.error != Code::none) {
      // The client gives such a batch up or splits it, so those after it follow a gap.
      note(place, Code::out_of_order_sequence_number);
    } else if (is_unchecked_ || !leadership.is_here() || may_overtake) {
      refuse(place, Code::not_leader_or_follower, "this member does not lead");
    } else if (const bool is_there = find_part(place).has_value(); !is_there || earlier) {
      // The cause of the earlier refusal is over, and only a new connection shows where the client's retries begin (KA14).
      if (is_there && !numbered(place).is_numbered() && !logs_.is_out_of_space())
        call_->close_after_answers();
      if (is_there && earlier != Code::unknown_topic_or_partition) {
        refuse(place, *earlier, "an earlier batch of this producer was refused");
      } else {
        missing_.push_back(place);
        note(place, Code::unknown_topic_or_partition);
      }
    } else {
      call_->client().epoch_in_flight = leadership.epoch;
      return false;
    }
    return true;
  }

  void append(const Place& place) {
    ProducedPart& part = *place.part;
    if (const auto refusal =
            service::refuse(call_->grant(), service::OfLog{access::Right::append, place.log}))
      return part.refuse(Code::topic_authorization_failed, refusal->message);
    if (refuse_here(place)) return;
    if (needs_copy(part)) part.batch = Bytes::copy_of(part.batch.text());
    ++awaited_;
    ++call_->client().batches_in_flight;
    service::LogService::RecordBatch batch{std::string(place.log), static_cast<std::uint32_t>(part.number),
                                           part.header.count, std::move(part.batch), part.batch_number()};
    logs_.append(std::move(batch), call_->grant(), [self = shared_from_this(), place](const Packet& answer) {
      self->on_appended(place, answer);
    });
  }

  void on_appended(const Place& place, const Packet& answer) {
    ProducedPart& part = *place.part;
    --call_->client().batches_in_flight;
    if (const auto* error = std::get_if<ErrorAnswer>(&answer)) {
      if (error->code == ErrorCode::version) call_->complain("cannot write yet: " + error->message);
      refuse(place, code_of_append(error->code, call_->version()), error->message);
    } else if (const auto offset = std::get<Appended>(answer).offset) {
      part.offset = static_cast<std::int64_t>(*offset);
      const auto id = find_part(place);
      const auto span = id ? call_->service().parts()->span(*id, call_->grant()) : std::nullopt;
      if (span) part.first_offset = static_cast<std::int64_t>(span->first);
    } else {
      part.error = Code::duplicate_sequence_number;
    }
    on_one_less();
  }

  // That a log is not there is said only after a confirmation (KA11). If it has come meanwhile, the client sends the batch again.
  void on_confirmed(const Packet& answer) {
    step_.begin();
    const bool is_confirmed = std::holds_alternative<Done>(answer);
    for (const Place& place : missing_) {
      const bool is_missing = is_confirmed && !find_part(place);
      place.part->error = is_missing ? Code::unknown_topic_or_partition : Code::not_leader_or_follower;
    }
    on_one_less();
  }

  std::optional<PartId> find_part(const Place& place) const {
    return part_of(logs_.logs().find(place.log), place.part->number);
  }

  static RefusedBatches::Batch numbered(const Place& place) {
    return {place.log, place.part->number, place.part->batch_number(), place.part->header.count};
  }

  void refuse(const Place& place, Code code, std::string_view why) {
    place.part->refuse(code, why);
    note(place, code);
  }

  void note(const Place& place, Code for_those_behind) {
    if (!call_->client().refused_batches.note(numbered(place), for_those_behind))
      call_->close_after_answers();
  }

  void on_one_less() {
    if (--awaited_ > 0) return;
    Cost cost;
    Code failure = Code::none;
    for (const ProducedLog& log : request_.logs) {
      cost.records += 1 + log.parts.size();
      for (const ProducedPart& part : log.parts)
        if (failure == Code::none) failure = part.error;
    }
    if (request_.acks != 0) return call_->answer(ProduceAnswer{std::move(request_.logs)}, cost);
    // A closed connection is the only way to tell a client that wants no answer (KA3).
    call_->answer_nothing(failure);
    if (failure != Code::none) call_->hang_up();
  }

  const CallPtr call_;
  ProduceRequest request_;
  service::LogService& logs_;
  const asio::any_io_executor executor_;
  const StepName step_ = StepName::current();
  // The connection's next request must not overtake batches that are not appended yet.
  std::shared_ptr<void> hold_;
  // A member that does not lead unpacks nothing. So it must store nothing of the request, even if it leads a moment later.
  bool is_unchecked_ = false;
  std::size_t next_log_ = 0;
  std::size_t next_part_ = 0;
  // The batches for parts that this member does not know.
  std::vector<Place> missing_;
  // The request as a whole, and each batch that the leader has.
  std::size_t awaited_ = 1;
};

struct InitProducerIdRequest {
  std::string_view transaction;
  void fields(Wire& io) {
    io.field(transaction);
    io.constant(std::int32_t{0});  // the transaction's timeout
    if (!io.from(3)) return;
    // The producer's former id and epoch. It gets a new id, as from Kafka.
    io.constant(std::int64_t{0});
    io.constant(std::int16_t{0});
  }
};

struct InitProducerIdAnswer {
  Code error = Code::none;
  std::int64_t producer = -1;
  std::int16_t epoch = -1;
  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // throttle time
    io.field(error);
    io.field(producer);
    io.field(epoch);
  }
};

// The id is random, so any member gives one and nothing is stored (KA6).
InitProducerIdAnswer new_producer_id(const Call& call, const InitProducerIdRequest& request) {
  // After most other errors librdkafka would ask again for ever.
  if (!request.transaction.empty()) return {Code::transactional_id_authorization_failed};
  if (service::refuse(call.grant(), access::Right::append)) return {Code::cluster_authorization_failed};
  return {Code::none, static_cast<std::int64_t>(random_number() >> 1), 0};
}

}  // namespace

void add_produce(Calls& calls, const asio::any_io_executor& executor) {
  calls.add<ProduceRequest>(
      {.key = produce_key, .name = "Produce", .last = 9, .flexible_from = 9, .overlaps = true},
      [executor](const CallPtr& call, ProduceRequest request) {
        std::make_shared<Produce>(call, std::move(request), executor)->start();
      });
  calls.add<InitProducerIdRequest>(
      {.key = 22, .name = "InitProducerId", .last = 4, .flexible_from = 2},
      [](const CallPtr& call, InitProducerIdRequest request) {
        if (!request.transaction.empty())
          call->complain("wants a transaction, but " + std::string(no_transactions));
        call->answer(new_producer_id(*call, request));
      });
}

}  // namespace bellwether::kafka

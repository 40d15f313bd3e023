// api/kafka/produce_messages.hpp: the request and response of Produce, and the validation of its batches (KA4).
// Threads: values. A worker validates a request that is large or compressed.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/kafka/limits.hpp"
#include "api/kafka/shared_messages.hpp"
#include "protocol/entry.hpp"
#include "protocol/limits.hpp"
#include "protocol/timer_topics.hpp"
#include "protocol/topic_rules.hpp"
#include "records/batch.hpp"
#include "records/message_set.hpp"
#include "records/unpacked.hpp"
#include "service/rights.hpp"

namespace bellwether::kafka {

struct RecordError {
  std::int32_t batch_index = 0;
  bool lacks_key = false;

  void fields(Wire& io) {
    io.field(batch_index);
    io.constant(
        std::string_view(lacks_key ? "a compacted topic needs a key" : "the timestamp is out of range"));
  }
};

// The response has the shape of the request, so one struct serves both.
struct ProducePartition {
  std::int32_t index = 0;
  Bytes records;
  // The conversion of a compressed message set makes `records` larger than this.
  std::size_t sent_bytes = 0;
  records::BatchHeader header;
  // Only a batch with a producer id gets a checksum of its records (KA6).
  std::uint32_t checksum = 0;
  bool lacks_key = false;
  bool is_copy = false;
  records::TimerCheck timers;

  Code error_code = Code::none;
  std::optional<std::string> error_message;
  std::int64_t base_offset = -1;
  std::int64_t log_append_time_ms = records::no_time;
  std::int64_t log_start_offset = -1;
  // These rules have refused some records, at this time.
  std::shared_ptr<const std::pair<TopicRules, std::int64_t>> refused_by;
  std::vector<RecordError> record_errors;

  void fields(Wire& io) {
    io.field(index);
    if (io.reads()) {
      io.field(records);
      sent_bytes = records.size();
      return;
    }
    io.field(error_code);
    io.field(base_offset);
    if (io.from(2)) io.constant(error_code == Code::none ? log_append_time_ms : records::no_time);
    if (io.from(5)) io.field(log_start_offset);
    if (io.from(8)) io.field(record_errors);
    if (io.from(8)) io.field(error_message);
  }

  void refuse(Code code, std::string_view message) {
    error_code = code;
    error_message = message;
  }

  void check_header() {
    const auto checked = records::check_batch(records.span());
    if (!checked) return refuse(Code::corrupt_message, checked.error().what);
    header = *checked;
    if (records.size() > limits::batch_bytes_max ||
        header.count > bellwether::limits::record_batch_messages_max)
      return refuse(Code::message_too_large, "a batch may have 8 MiB, and 8,388,608 messages");
    if (header.is_transactional && (header.producer_id <= 0 || header.producer_epoch < 0))
      return refuse(Code::invalid_record,
                    "a transactional batch needs the producer id and epoch from InitProducerId");
    if (header.producer_id >= 0 && header.base_sequence < 0)
      return refuse(Code::invalid_record, "a batch with a producer id needs a sequence number");
    if (header.is_control) refuse(Code::invalid_record, "a client may not send the marker of a transaction");
  }

  // Returns the decompressed size. A refused batch counts as the limit, which it may have reached.
  std::size_t check_records() {
    const auto bytes = records::check_messages(records.span(), header, &lacks_key,
                                               header.producer_id >= 0 ? &checksum : nullptr, &timers);
    if (bytes) return *bytes;
    // Clients retry after CORRUPT_MESSAGE, which is useless if the producer itself built the batch wrongly.
    const bool is_too_large = bytes.error().code == std::errc::message_size;
    refuse(is_too_large ? Code::message_too_large : Code::invalid_record,
           "the batch is refused because " + bytes.error().what);
    return records::unpacked_bytes_max;
  }

  // Converts a message set of format 0 or 1 into a record batch (KA5).
  void convert(std::int64_t now_ms) {
    const auto batch = records::batch_of_message_set(records.span(), now_ms, limits::batch_bytes_max);
    if (!batch) {
      const bool is_too_large = batch.error().code == std::errc::message_size;
      return refuse(is_too_large ? Code::message_too_large : Code::corrupt_message, batch.error().what);
    }
    records = *batch;
    check_header();
    if (error_code == Code::none) check_records();
  }

  void apply(const TopicRules& rules, std::int64_t now_ms) {
    log_append_time_ms = rules.is_log_append_time ? now_ms : records::no_time;
    const Violations violations =
        rules.judge({sent_bytes, lacks_key, header.base_time_ms, header.max_time_ms}, now_ms);
    if ((violations & violation::too_large) != 0)
      return refuse(Code::message_too_large,
                    "the topic's max.message.bytes is " + std::to_string(rules.max_message_bytes));
    if (violations != 0) refused_by = std::make_shared<std::pair<TopicRules, std::int64_t>>(rules, now_ms);
    if ((violations & violation::timestamp) != 0)
      return refuse(Code::invalid_timestamp,
                    "a timestamp is further from the leader's clock than the topic allows");
    if ((violations & violation::missing_key) != 0)
      refuse(Code::invalid_record, "the topic is compacted, so each record needs a key");
  }

  // In any other topic than an enabled one, a timer would run at once or never.
  void check_timers(std::string_view topic, std::string_view configs) {
    if (is_timer_topic(topic, configs)) {
      if (!timers.problem.empty()) refuse(Code::invalid_record, timers.problem);
    } else if (timers.has_due_header) {
      refuse(Code::invalid_record,
             timers.expects_timers
                 ? timers_are_off(target_of_timers(topic))
                 : "a record with the header bellwether-at is a timer, and belongs in the topic " +
                       timer_topic_of(topic));
    }
  }

  // Clients take the records that are not named for valid (KIP-467), so the list is complete or empty.
  void find_record_errors(std::size_t count_max) {
    const auto& [rules, now_ms] = *refused_by;
    const records::Unpacked batch(records, header.count);
    for (std::uint32_t at = 0; at < batch.count() && record_errors.size() <= count_max; ++at) {
      const records::Message record = batch.message(at);
      const Violations violations = rules.judge({0, !record.key, record.time_ms, record.time_ms}, now_ms);
      if (violations != 0)
        record_errors.push_back({static_cast<std::int32_t>(at), (violations & violation::missing_key) != 0});
    }
    if (record_errors.size() > count_max) record_errors = std::vector<RecordError>();
  }

  Bytes copy_to_store() const {
    return log_append_time_ms == records::no_time ? Bytes::copy_of(records.text())
                                                  : records::with_append_time(records, log_append_time_ms);
  }

  BatchNumber batch_number() const {
    if (header.producer_id < 0 || header.producer_epoch < 0 || header.base_sequence < 0) return {};
    return {static_cast<std::uint64_t>(header.producer_id) + (header.is_transactional ? 0 : 1),
            static_cast<std::uint32_t>(header.base_sequence),
            static_cast<std::uint16_t>(header.producer_epoch), header.is_transactional};
  }
};

// Kafka calls the partitions `partition_data` in the request and `partition_responses` in the response.
using ProduceTopic = TopicPartitions<ProducePartition>;

struct ProduceRequest {
  std::string_view transactional_id;
  std::int16_t acks = -1;
  std::vector<ProduceTopic> topic_data;
  // The cost of converting the message sets and checking the compressed batches, if there are any.
  std::optional<Cost> decompression_cost;
  bool has_message_sets = false;

  void fields(Wire& io) {
    if (io.from(3)) io.field(transactional_id);
    io.field(acks);
    // The timeout is not needed, because a leader that loses its majority responds on its own.
    io.constant(std::int32_t{0});  // timeout_ms
    io.field(topic_data);
    io.limit_topics(topic_data.size());
  }

  void prepare(std::int16_t) {
    for (ProduceTopic& topic : topic_data) {
      for (ProducePartition& partition : topic.partitions) {
        partition.timers.expects_timers = !target_of_timers(topic.name).empty();
        if (acks < -1 || acks > 1) {
          partition.refuse(Code::invalid_required_acks, "acks has to be 0, 1 or all");
        } else if (records::is_message_set(partition.records.span())) {
          has_message_sets = true;
          decompression_cost =
              decompression_cost.value_or(Cost()) + records::cost_to_convert(partition.records.span());
        } else {
          check(partition);
        }
      }
    }
  }

  // The request's size has chosen this thread. It does not bound the decompressed size, so that work waits.
  void check(ProducePartition& partition) {
    partition.check_header();
    if (partition.error_code != Code::none) return;
    if (partition.header.compression == records::Compression::none) {
      partition.check_records();
    } else {
      decompression_cost =
          decompression_cost.value_or(Cost()) + records::cost_to_check(partition.records.span());
    }
  }

  // A few compressed bytes can keep a worker busy for long, which an unauthorized client must not cause.
  void refuse_unauthorized(const service::GrantPtr& grant) {
    for (ProduceTopic& topic : topic_data) {
      if (!service::refuse(grant, service::OfTopic{access::Right::append, topic.name})) continue;
      for (ProducePartition& partition : topic.partitions)
        partition.error_code = Code::topic_authorization_failed;
    }
  }

  void check_compressed() {
    std::size_t bytes = 0;
    for (ProduceTopic& topic : topic_data) {
      for (ProducePartition& partition : topic.partitions) {
        if (partition.error_code != Code::none || partition.header.compression == records::Compression::none)
          continue;
        if (bytes >= limits::request_decompressed_bytes_max) {
          partition.refuse(Code::message_too_large, "the batches of one request may decompress to 256 MiB");
        } else {
          bytes += partition.check_records();
        }
      }
    }
  }

  // A few compressed bytes may expand to 8 MiB, so all converted batches together get the limit of a request.
  void convert(std::int64_t now_ms) {
    std::size_t bytes = 0;
    for (ProduceTopic& topic : topic_data) {
      for (ProducePartition& partition : topic.partitions) {
        if (partition.error_code != Code::none || !records::is_message_set(partition.records.span()))
          continue;
        if (bytes > limits::request_bytes_max) {
          partition.refuse(Code::message_too_large, "the messages of one request may decompress to 16 MiB");
          continue;
        }
        partition.convert(now_ms);
        // A refused message set counts as the limit, which it may have reached.
        bytes += partition.error_code != Code::none ? limits::batch_bytes_max : partition.records.size();
      }
    }
  }
};

struct ProduceResponse {
  std::vector<ProduceTopic> responses;
  void fields(Wire& io) {
    std::size_t errors_left = io.from(8) ? limits::record_errors_max : 0;
    for (ProduceTopic& topic : responses) {
      for (ProducePartition& partition : topic.partitions) {
        if (partition.refused_by && errors_left > 0) partition.find_record_errors(errors_left);
        errors_left -= partition.record_errors.size();
      }
    }
    io.field(responses);
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle_time_ms
  }
};

}  // namespace bellwether::kafka

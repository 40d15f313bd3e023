#include "kafka_requests.hpp"

#include <map>
#include <span>
#include <utility>

#include "base/wall_clock.hpp"
#include "records/builder.hpp"
#include "records/fields.hpp"

namespace bellwether::bench {
namespace {

using records::append_big_endian;
using records::FieldReader;
using records::store_big_endian;

enum class KafkaCall : std::int16_t { produce = 0, metadata = 3, init_producer_id = 22 };
constexpr std::int16_t null_text = -1;
constexpr std::int32_t kafka_timeout_ms = 30'000;

void append_text(std::string& request, std::string_view text) {
  append_big_endian<std::int16_t>(request, static_cast<std::int16_t>(text.size()));
  request += text;
}

// Answers come in the order of the requests, so all of them have the correlation id 0.
std::string head_of(KafkaCall call, std::int16_t version) {
  std::string request(sizeof(std::int32_t), '\0');
  append_big_endian<std::int16_t>(request, static_cast<std::int16_t>(call));
  append_big_endian<std::int16_t>(request, version);
  append_big_endian<std::int32_t>(request, 0);
  append_text(request, "bellwether-bench");
  return request;
}

std::string with_length(std::string request) {
  store_big_endian<std::uint32_t>(request.data(),
                                  static_cast<std::uint32_t>(request.size() - sizeof(std::int32_t)));
  return request;
}

std::string_view take_text(FieldReader& fields) {
  return fields.optional_bytes(fields.fixed<std::int16_t>()).value_or("");
}

void skip_numbers(FieldReader& fields, std::int64_t count) {
  fields.bytes(count * std::int64_t{sizeof(std::int32_t)});
}

Result<void> check_answer(const FieldReader& fields, const std::string& call, std::int16_t error) {
  if (error != 0)
    return failure(std::errc::protocol_error, call + " gets Kafka's error " + std::to_string(error));
  if (!fields.is_good()) return failure(std::errc::protocol_error, "the answer to " + call + " is cut short");
  return {};
}

}  // namespace

std::string metadata_request(std::string_view topic) {
  std::string request = head_of(KafkaCall::metadata, 4);
  append_big_endian<std::int32_t>(request, 1);  // topics
  append_text(request, topic);
  append_big_endian<std::int8_t>(request, 1);  // may make it
  return with_length(std::move(request));
}

Result<std::string> leader_in_metadata(std::string_view answer) {
  FieldReader fields(answer);
  skip_numbers(fields, 2);  // correlation id, throttle
  std::map<std::int32_t, std::string> addresses;
  for (auto brokers = fields.fixed<std::int32_t>(); brokers > 0 && fields.is_good(); --brokers) {
    std::string& address = addresses[fields.fixed<std::int32_t>()];
    address = take_text(fields);
    if (address.find(':') != std::string::npos) address = "[" + address + "]";
    address += ":" + std::to_string(fields.fixed<std::int32_t>());
    take_text(fields);  // rack
  }
  take_text(fields);        // cluster
  skip_numbers(fields, 2);  // controller, topics
  auto error = fields.fixed<std::int16_t>();
  take_text(fields);            // name
  fields.fixed<std::int8_t>();  // is internal
  skip_numbers(fields, 1);      // parts
  if (error == 0) error = fields.fixed<std::int16_t>();
  skip_numbers(fields, 1);  // part
  const auto leader = addresses.find(fields.fixed<std::int32_t>());
  if (const auto good = check_answer(fields, "Metadata", error); !good) return std::unexpected(good.error());
  if (leader == addresses.end()) return failure(std::errc::protocol_error, "Metadata names no leader");
  return leader->second;
}

std::string producer_id_request() {
  std::string request = head_of(KafkaCall::init_producer_id, 0);
  append_big_endian<std::int16_t>(request, null_text);  // transactional id
  append_big_endian<std::int32_t>(request, kafka_timeout_ms);
  return with_length(std::move(request));
}

Result<KafkaProducer> producer_in(std::string_view answer) {
  FieldReader fields(answer);
  skip_numbers(fields, 2);  // correlation id, throttle
  const auto error = fields.fixed<std::int16_t>();
  const KafkaProducer producer{fields.fixed<std::int64_t>(), fields.fixed<std::int16_t>()};
  return check_answer(fields, "InitProducerId", error).transform([&] { return producer; });
}

ProduceRequests::ProduceRequests(std::string_view topic, const KafkaProducer& producer,
                                 const LoadOptions& load)
    : count_(load.batch) {
  const std::string value(load.message_bytes, 'x');
  const records::Message message{.value = value, .time_ms = static_cast<std::int64_t>(wall_clock_ms())};
  records::BatchBuilder builder;
  while (builder.count() < count_) builder.add(message);
  const Bytes batch = std::move(builder).finish();

  std::string request = head_of(KafkaCall::produce, 3);
  append_big_endian<std::int16_t>(request, null_text);  // transactional id
  append_big_endian<std::int16_t>(request, -1);         // acks
  append_big_endian<std::int32_t>(request, kafka_timeout_ms);
  append_big_endian<std::int32_t>(request, 1);  // topics
  append_text(request, topic);
  append_big_endian<std::int32_t>(request, 1);  // parts
  append_big_endian<std::int32_t>(request, 0);  // part
  append_big_endian<std::uint32_t>(request, static_cast<std::uint32_t>(batch.size()));
  batch_at_ = request.size();
  request += batch.text();
  request_ = with_length(std::move(request));
  store_big_endian<std::int64_t>(&request_[batch_at_ + records::at::producer], producer.id);
  store_big_endian<std::int16_t>(&request_[batch_at_ + records::at::producer_epoch], producer.epoch);
}

std::string_view ProduceRequests::next() {
  store_big_endian<std::uint32_t>(&request_[batch_at_ + records::at::sequence], sequence_);
  const auto summed = std::as_bytes(std::span(request_)).subspan(batch_at_ + records::at::attributes);
  store_big_endian<std::uint32_t>(&request_[batch_at_ + records::at::crc], records::crc32c(summed));
  // Kafka's numbers begin with 0 again behind 2^31 - 1.
  sequence_ = (sequence_ + count_) & 0x7fff'ffff;
  return request_;
}

Result<void> check_produced(std::string_view answer) {
  FieldReader fields(answer);
  skip_numbers(fields, 2);  // correlation id, topics
  take_text(fields);        // name
  skip_numbers(fields, 2);  // parts, part
  const auto error = fields.fixed<std::int16_t>();
  return check_answer(fields, "Produce", error);
}

}  // namespace bellwether::bench

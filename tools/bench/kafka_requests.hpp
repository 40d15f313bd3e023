// bench/kafka_requests.hpp: the three calls that an idempotent producer of Kafka's makes, as bytes. A request begins with its length,
// and an answer is given without that.
// Source:  Apache Kafka's protocol guide: Metadata 4, InitProducerId 0 and Produce 3.
// Errors:  an answer that is cut short, or that has one of Kafka's error codes.
// Threads: values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "options.hpp"

namespace bellwether::bench {

// Asks for the parts of the log, and lets the cluster make the log.
std::string metadata_request(std::string_view topic);
// Returns HOST:PORT of the member that leads part 0.
Result<std::string> leader_in_metadata(std::string_view answer);

struct KafkaProducer {
  std::int64_t id = -1;
  std::int16_t epoch = -1;
};
std::string producer_id_request();
Result<KafkaProducer> producer_in(std::string_view answer);

// Makes the requests of one producer to part 0, with `acks=all`. They differ only in their numbers.
class ProduceRequests {
 public:
  ProduceRequests(std::string_view topic, const KafkaProducer& producer, const LoadOptions& load);
  // The bytes are good until the next call.
  std::string_view next();

 private:
  std::string request_;
  std::size_t batch_at_ = 0;
  std::uint32_t count_;
  std::uint32_t sequence_ = 0;
};
Result<void> check_produced(std::string_view answer);

}  // namespace bellwether::bench

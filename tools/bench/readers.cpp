#include "readers.hpp"

#include <algorithm>
#include <asio/co_spawn.hpp>
#include <chrono>
#include <utility>

#include "base/random_name.hpp"

namespace bellwether::bench {
namespace {

constexpr std::chrono::seconds patience{30};

client::TailOptions all_that_comes(const std::string& log) {
  client::TailOptions options;
  if (!log.empty()) options.log = {log};
  options.follow = true;
  return options;
}

}  // namespace

struct Readers::Reader {
  Reader(std::vector<std::string> members, const std::string& log)
      : tail(client::Members(std::move(members)), all_that_comes(log), random_number(), events()) {}

  client::Tail::Events events() {
    client::Tail::Events all;
    all.on_messages = [this](const Messages& messages) {
      received += messages.count;
      return !stopped;
    };
    all.on_log_messages = [this](const LogMessages& messages) {
      for (const MessageRun& run : messages.runs) received += run.count;
      return !stopped;
    };
    return all;
  }

  std::uint64_t received = 0;
  std::uint64_t received_before = 0;  // the measured time
  bool stopped = false;
  client::Tail tail;
};

Readers::Readers(asio::io_context& io, const std::vector<std::string>& members, const LoadOptions& load,
                 std::function<void(const std::string& what)> on_failed)
    : io_(io), on_failed_(std::move(on_failed)) {
  counts_.readers = load.tails;
  std::vector<std::string> order = members;
  for (std::uint32_t i = 0; i < load.tails; ++i) {
    readers_.push_back(std::make_shared<Reader>(order, load.log));
    std::ranges::rotate(order, order.begin() + 1);  // not all at one member
  }
}

void Readers::start() {
  for (const auto& reader : readers_) {
    asio::co_spawn(
        io_, [reader] { return reader->tail.run(patience); },
        [this, reader](std::exception_ptr, const Result<Offset>& end) {
          if (reader->stopped) return;  // nobody may be there any more
          on_failed_("a tail ended: " + (end ? "nothing follows" : end.error().what));
        });
  }
}

void Readers::stop() {
  for (const auto& reader : readers_) reader->stopped = true;
}

void Readers::begin_measured_time() {
  for (const auto& reader : readers_) reader->received_before = reader->received;
}

void Readers::end_measured_time() {
  if (readers_.empty()) return;
  std::vector<std::uint64_t> each;
  for (const auto& reader : readers_) each.push_back(reader->received - reader->received_before);
  for (const std::uint64_t count : each) counts_.received += count;
  counts_.received_least = *std::ranges::min_element(each);
}

}  // namespace bellwether::bench

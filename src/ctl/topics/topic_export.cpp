// bellwetherctl export --topic: prints a topic for `import` (docs/topics.md).
#include <algorithm>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <random>
#include <string>

#include "client/tail.hpp"
#include "ctl/commands.hpp"
#include "ctl/complete.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/output.hpp"
#include "ctl/progress_line.hpp"
#include "ctl/terminal.hpp"
#include "ctl/topics/topic_file.hpp"
#include "records/placeholder.hpp"

namespace bellwether::ctl {
namespace {

// Kafka's clients give a transaction one minute by default, so that of a crashed producer is aborted within this time.
constexpr std::chrono::minutes transactions_wait{1};
constexpr std::chrono::milliseconds held_back_poll_interval{500};

class TopicExport {
 public:
  TopicExport(const Options& options, const TopicFacts& topic)
      : options_(options), topic_(topic), text_(settings_line(topic.json)) {}

  Result<void> run() {
    client::TailOptions terms;
    terms.log = client::LogToRead{log_name_in(options_)};
    client::Tail::Events events;
    events.on_log_messages = [this](const LogMessages& messages) { return add(messages); };
    asio::io_context io(1);
    client::Tail tail(client::Members(options_.members), terms, std::random_device{}(), events);
    std::optional<std::chrono::steady_clock::time_point> deadline;
    for (;;) {
      // A slow reader of stdout prolongs a pass, so only a pass that has begun after the deadline is the last one.
      const bool is_last_pass = deadline && std::chrono::steady_clock::now() >= *deadline;
      const Result<Offset> end = complete(io, tail.run(options_.timeout));
      if (!end) return std::unexpected(end.error());
      if (!outcome_ || !is_read_ || !write()) return outcome_;
      const std::string obstacle = open_transaction_at(tail.reading().next());
      if (obstacle.empty()) return {};
      if (is_last_pass)
        return failure(std::errc::timed_out, obstacle +
                                                 " is still open. Export again when it has ended; "
                                                 "bellwetherctl transactions lists and aborts transactions");
      if (!deadline) {
        warn("waiting up to a minute for " + obstacle);
        deadline = std::chrono::steady_clock::now() + transactions_wait;
      }
      asio::steady_timer(io, held_back_poll_interval).wait();
      io.restart();
    }
  }

  int print_last_line() {
    text_.insert(text_.size() - 1, export_end_mark);
    return is_read_ ? print(for_reader(text_)) : 0;
  }

 private:
  // A committed read ends at an open transaction (TX9). Returns an empty text once each partition has been read up
  // to the end that it had at the export's start, so transactions that began later delay nothing.
  std::string open_transaction_at(const std::vector<Offset>& reached) const {
    const nlohmann::json partitions = nlohmann::json::parse(topic_.json).at("offsets");
    for (std::size_t at = 0; at < std::min(reached.size(), partitions.size()); ++at) {
      if (reached[at] < partitions[at].at("next").get<Offset>())
        return "the transaction at offset " + std::to_string(reached[at]) + " of partition " +
               std::to_string(at);
    }
    return {};
  }

  bool add(const LogMessages& messages) {
    auto run = messages.runs.begin();
    std::uint32_t taken = 0;
    for_each_log_message(messages, [&](const Stamp& stamp, const TopicMessage& message) {
      for (; taken == run->count; ++run) taken = 0;
      ++taken;
      ++exported_;
      add_exported_line(text_, lines_, stamp, message, run->is_detailed);
      if (outcome_ && run->is_detailed && records::is_placeholder(message)) {
        outcome_ =
            failure(std::errc::message_size,
                    "offset " + std::to_string(stamp.offset) + " of partition " + std::to_string(stamp.part) +
                        " is too large or unreadable; copy the topic with backup and restore --topic");
      }
    });
    if (!Terminal::is_there()) progress_.show_messages(exported_, topic_.messages);
    return outcome_ && write();
  }

  // The last line stays behind, because it may need the mark of the export's end.
  bool write() {
    const std::size_t last_line = text_.rfind('\n', text_.size() - 2) + 1;
    const std::string_view lines(text_.data(), last_line);
    const Written written =
        Terminal::is_there() ? write_to_stdout(for_reader(std::string(lines))) : write_to_stdout(lines);
    // The buffer is reused, because a new one would have its pages faulted in again.
    text_.erase(0, last_line);
    if (written == Written::failed) outcome_ = failure(std::errc::io_error, "stdout cannot be written");
    is_read_ = written == Written::all;
    return is_read_;
  }

  const Options& options_;
  const TopicFacts& topic_;
  std::uint64_t exported_ = 0;
  // This becomes false when the reader of stdout exits, as `head` does.
  bool is_read_ = true;
  std::string text_;
  MessageLines lines_;
  ProgressLine progress_{"exporting"};
  Result<void> outcome_;
};

}  // namespace

int run_topic_export(const Options& options) {
  const auto topic = ask_about_topic(options, log_name_in(options));
  if (!topic) return not_done(topic.error().what);
  TopicExport exported(options, *topic);
  const Result<void> done = exported.run();
  return done ? exported.print_last_line() : not_done("the export is incomplete: " + done.error().what);
}

}  // namespace bellwether::ctl

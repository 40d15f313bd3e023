// bellwetherctl export --topic: prints a topic for `import` (docs/topics.md).
#include <algorithm>
#include <nlohmann/json.hpp>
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

namespace bellwether::ctl {
namespace {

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
    const Result<Offset> end = complete(io, tail.run(options_.timeout));
    if (!end) return tl::unexpected(end.error());
    if (outcome_ && is_read_ && write()) warn_if_held_back(tail.reading().next());
    return outcome_;
  }

  int print_last_line() {
    text_.insert(text_.size() - 1, export_end_mark);
    return is_read_ ? print(for_reader(text_)) : 0;
  }

 private:
  // The export reads committed, so an open transaction hides all later messages of its partitions.
  void warn_if_held_back(const std::vector<Offset>& reached) const {
    const nlohmann::json partitions = nlohmann::json::parse(topic_.json).at("offsets");
    for (std::size_t at = 0; at < std::min(reached.size(), partitions.size()); ++at) {
      if (reached[at] >= partitions[at].at("next").get<Offset>()) continue;
      warn("the export of partition " + std::to_string(at) + " ends before offset " +
           std::to_string(reached[at]) + ", where a transaction is open; see bellwetherctl transactions");
    }
  }

  bool add(const LogMessages& messages) {
    auto run = messages.runs.begin();
    std::uint32_t taken = 0;
    for_each_log_message(messages, [&](const Stamp& stamp, const TopicMessage& message) {
      for (; taken == run->count; ++run) taken = 0;
      ++taken;
      ++exported_;
      add_exported_line(text_, lines_, stamp, message, run->is_detailed);
      if (outcome_ && run->is_detailed && is_placeholder(message)) {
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
    std::string lines = std::exchange(text_, text_.substr(last_line));
    lines.resize(last_line);
    const Written written = write_to_stdout(for_reader(std::move(lines)));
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

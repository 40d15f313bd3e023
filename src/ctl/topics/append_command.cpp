#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <cerrno>
#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <random>
#include <string>
#include <system_error>

#include "base/base64.hpp"
#include "client/appender.hpp"
#include "client/text_source.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/output.hpp"
#include "ctl/terminal.hpp"
#include "ctl/topics/timer_commands.hpp"

namespace bellwether::ctl {
namespace {

// If no member can be reached, that error says more than a timeout, and so gets a head start.
constexpr std::chrono::milliseconds head_start{50};

// Only a file can be examined without consuming it.
bool begins_like_exported_messages(int input) {
  std::string head(512, '\0');
  if (::pread(input, head.data(), head.size(), 0) <= 0 || !head.starts_with('{')) return false;
  const auto offset = head.find(R"("offset":)");
  return offset != std::string::npos && head.find(R"(,"time":")", offset) != std::string::npos;
}

void warn_of_likely_mistakes(const Options& options) {
  if (!options.message) return;
  if (options.message->empty() && options.log.message_key)
    warn("an empty value does not delete the key from a compacted topic; use --tombstone for that");
  int unread = 0;
  if (!options.log.is_named && is_log_name(*options.message) &&
      ::ioctl(STDIN_FILENO, FIONREAD, &unread) == 0 && unread > 0)
    warn("the word " + *options.message +
         " was stored in the topic messages; to append the standard input to a topic, use --topic " +
         *options.message);
}

// The request is not retried, because a second tombstone could delete a newer value.
int append_tombstone(const Options& options) {
  nlohmann::json record = {{"key_base64", to_base64(options.log.message_key.value_or(""))},
                           {"message", nullptr}};
  if (options.log.part) record["partition"] = *options.log.part;
  const client::HttpCall call{"POST", "/v1/topics/" + log_name_in(options) + "/records", record.dump()};
  const auto response = ask_http(options.members, options.timeout, call).and_then(json_about_logs);
  if (!response) return not_done(response.error().what);
  auto stored = nlohmann::json::parse(*response);
  return print(options.json ? *response
                            : "stored a tombstone at offset " + stored["offset"].dump() + " of partition " +
                                  std::to_string(stored.value("partition", 0)) + "\n");
}

class Append {
 public:
  Append(const Options& options, int input)
      : options_(options), input_(input), work_(asio::make_work_guard(io_)) {}

  int run() {
    client::AppenderOptions appender_options;
    appender_options.log = options_.log.name;
    appender_options.part = options_.log.part;
    appender_options.key = options_.log.message_key;
    appender_options.reach_within = options_.timeout;
    appender_options.give_up_after = options_.timeout + head_start;
    appender_options.ends_when_refused = true;
    appender_options.seed = std::random_device{}();
    appender_ = std::make_shared<client::Appender>(io_.get_executor(), client::Members(options_.members),
                                                   appender_options, events());
    appender_->start();
    feed();
    io_.run();
    return status_;
  }

 private:
  client::Appender::Events events() {
    client::Appender::Events events;
    events.on_acknowledged = [this](const client::Acknowledgement& each) { on_acknowledged(each); };
    events.on_warning = warn;
    events.on_room = [this] { lines_->on_room(); };
    events.on_finished = [this] { on_finished(); };
    events.on_failed = [this](const client::AppendFailure& failure) { on_failed(failure); };
    return events;
  }

  void feed() {
    if (options_.message) {
      appender_->append(*options_.message);
      appender_->finish();
    } else {
      if (begins_like_exported_messages(input_))
        warn(
            "each JSON line becomes the value of a message; to copy messages with their keys and headers, "
            "use import --topic");
      lines_.emplace(io_, input_, std::nullopt, *appender_);
      lines_->start();
    }
  }

  void on_acknowledged(const client::Acknowledgement& each) {
    if (stored_ == 0) first_ = each;
    stored_ += each.count;
    if (!options_.json) return;
    const std::string offset = each.offset ? std::to_string(*each.offset) : "null";
    std::string line = "{\"offset\":" + offset + ",\"count\":" + std::to_string(each.count);
    if (!options_.log.name.empty())
      line += ",\"partition\":" + (each.offset ? std::to_string(each.part) : "null");
    write_to_stdout(line + "}\n");
  }

  void on_finished() {
    if (lines_ && !lines_->problem().empty()) return end(not_done(lines_->problem()));
    if (!options_.json) write_to_stdout(in_words());
    warn_of_likely_mistakes(options_);
    end(0);
  }

  void on_failed(const client::AppendFailure& failure) {
    const bool is_nothing_stored = stored_ == 0 && failure.in_doubt == 0;
    if (failure.kind == client::AppendFailure::Kind::timed_out) {
      return end(not_done("no acknowledgement in time" + (failure.what.empty() ? "" : ": " + failure.what) +
                          (is_nothing_stored ? ". Nothing was stored"
                                             : ". What was not acknowledged may or may not be stored")));
    }
    end(not_done(failure.what + (is_nothing_stored ? ". Nothing was stored" : "")));
  }

  std::string in_words() const {
    std::string place = first_.offset ? " at offset " + std::to_string(*first_.offset) : "";
    if (first_.offset && !options_.log.name.empty()) place += " of partition " + std::to_string(first_.part);
    if (Terminal::is_there()) place += " in the topic " + log_name_in(options_);
    if (stored_ == 1) return "stored" + place + "\n";
    return std::to_string(stored_) + " messages are stored" + (stored_ == 0 ? "" : ", the first" + place) +
           "\n";
  }

  void end(int status) {
    status_ = status;
    appender_->stop();
    io_.stop();
  }

  const Options& options_;
  int input_;
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  std::shared_ptr<client::Appender> appender_;
  std::optional<client::TextSource> lines_;
  std::uint64_t stored_ = 0;
  client::Acknowledgement first_;
  int status_ = 1;
};

}  // namespace

int run_append(const Options& options) {
  if (options.log.is_tombstone) return append_tombstone(options);
  const auto append = [&options](int input) {
    const TimerOptions& timer = options.timer;
    return timer.delay || timer.due_ms || timer.id ? append_timers(options, input)
                                                   : Append(options, input).run();
  };
  if (options.file.empty()) return append(STDIN_FILENO);
  const int file = ::open(options.file.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return not_done(options.file + " cannot be read: " + std::generic_category().message(errno));
  const int status = append(file);
  ::close(file);
  return status;
}

}  // namespace bellwether::ctl

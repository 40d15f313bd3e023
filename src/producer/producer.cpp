#include "producer/producer.hpp"

#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <random>
#include <utility>

#include "client/text_source.hpp"
#include "producer/numbered_source.hpp"
#include "producer/partition_hash.hpp"
#include "settings/credentials.hpp"

namespace bellwether::producer {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds grace_after_signal{3};  // longer than an election takes
constexpr std::chrono::milliseconds progress_period{200};
constexpr std::chrono::milliseconds stall_check_period{500};

std::string range_in_words(const char* noun, std::uint64_t first, std::uint64_t count) {
  if (count == 1) return std::string(noun) + " " + std::to_string(first + 1);
  return std::string(noun) + "s " + std::to_string(first + 1) + " to " + std::to_string(first + count);
}

}  // namespace

Producer::Producer(Options options, std::unique_ptr<files::FileSource> files)
    : options_(std::move(options)),
      work_(asio::make_work_guard(io_)),
      signals_(io_, SIGINT, SIGTERM),
      grace_(io_),
      progress_(io_),
      console_(options_.quiet),
      statistics_(steady_clock::now()),
      files_(files.get()),
      appender_(make_appender()),
      source_(make_source(std::move(files))) {}

ExitStatus Producer::run() {
  wait_for_signal();
  if (console_.shows_progress()) show_progress();
  if (files_ != nullptr) console_.say(files_->describe_start());
  appender_->start();
  source_->start();
  watch_for_stalls();
  io_.run();
  return status_;
}

std::shared_ptr<client::Appender> Producer::make_appender() {
  client::AppenderOptions options;
  options.log = options_.log;
  options.part = options_.partition;
  // The batches of files bring their own keys and hashes.
  if (files_ == nullptr) options.key = options_.key;
  if (options_.from_stdin && !options_.log.empty())
    options.hash = partition_hash(settings::name_of_machine());
  options.at_least_once = options_.at_least_once;
  options.reach_within = options_.reach_within;
  options.seed = std::random_device{}();
  if (files_ != nullptr) options.former = files_->former();
  return std::make_shared<client::Appender>(io_.get_executor(), client::Members(options_.members), options,
                                            events());
}

std::unique_ptr<client::Source> Producer::make_source(std::unique_ptr<files::FileSource> files) {
  if (files) {
    files->attach(io_, *appender_, [this](const std::string& text) { console_.error(text); });
    if (options_.debug) files->debug_to([this](const std::string& text) { console_.debug(text); });
    return files;
  }
  if (options_.from_stdin)
    return std::make_unique<client::TextSource>(io_, STDIN_FILENO, options_.count, *appender_);
  return std::make_unique<NumberedSource>(io_, options_, *appender_);
}

client::Appender::Events Producer::events() {
  client::Appender::Events events;
  events.on_acknowledged = [this](const client::Acknowledgement& each) { on_acknowledged(each); };
  if (files_ != nullptr) {
    events.on_registered = [this](const client::Registration& each) { files_->on_registered(each); };
  }
  events.on_room = [this] { source_->on_room(); };
  events.on_leader = [this](const std::string& address) {
    statistics_.on_leader();
    console_.say("the leader is " + address);
  };
  events.on_warning = [this](const std::string& warning) { console_.warn("warning: " + warning); };
  events.on_waiting = [this](const std::string& reason) { on_waiting(reason); };
  events.on_finished = [this] { end(ExitStatus::all_acknowledged); };
  events.on_failed = [this](const client::AppendFailure& failure) { on_failed(failure); };
  return events;
}

void Producer::on_waiting(const std::string& reason) {
  console_.warn("waiting: " + reason);
  if (const auto line = stalls_.on_waiting(reason, steady_clock::now())) console_.error(*line);
}

void Producer::watch_for_stalls() {
  settings::check_login_files();
  const bool has_work =
      appender_->unacknowledged() > 0 || (files_ != nullptr && files_->has_lines_awaiting_registration());
  if (const auto line = stalls_.on_tick(has_work, steady_clock::now())) console_.error(*line);
  stall_timer_.expires_after(stall_check_period);
  stall_timer_.async_wait([this](asio::error_code error) {
    if (!error) watch_for_stalls();
  });
}

void Producer::on_acknowledged(const client::Acknowledgement& acknowledgement) {
  const auto now = steady_clock::now();
  statistics_.on_acknowledged(acknowledgement, now);
  if (const auto line = stalls_.on_acknowledged(now)) console_.recovered(*line);
  if (files_ != nullptr) return files_->on_acknowledged(acknowledgement);
  const bool one_by_one = !options_.from_stdin && options_.interval.count() > 0;
  if (!one_by_one) return;
  std::string line = range_in_words("message", acknowledgement.first_message, acknowledgement.count);
  line += acknowledgement.count == 1 ? " is stored" : " are stored";
  if (acknowledgement.offset) line += " at offset " + std::to_string(*acknowledgement.offset);
  console_.say(line + " (" + in_words(acknowledgement.latency) + ")");
}

void Producer::on_failed(const client::AppendFailure& failure) {
  using Kind = client::AppendFailure::Kind;
  if (failure.kind == Kind::unreachable) {
    console_.error(failure.what);
    console_.error("gave up after " + in_words(options_.reach_within) +
                   " (--reach-timeout); --clusterip HOST:PORT names another member");
    return end(ExitStatus::nobody_reached);
  }
  console_.error(failure.what);
  if (failure.kind == Kind::fate_unknown) on_fate_unknown(failure);
  if (failure.kind == Kind::other_cluster) {
    console_.error("the state file " + files_->state_path() +
                   " belongs to that cluster: --clusterip names a member of it, and --state another file, "
                   "with which this "
                   "cluster gets the files from their beginning");
  }
  end(ExitStatus::not_all_acknowledged);
}

void Producer::on_fate_unknown(const client::AppendFailure& failure) {
  if (files_ == nullptr) {
    return console_.error(
        range_in_words(noun(), failure.first_message, failure.count) +
        " may or may not be stored; what comes after is not. --at-least-once would send them again, and may "
        "so store them twice");
  }
  console_.error("these lines may or may not be stored:" + files_->describe_doubt() +
                 "\n--at-least-once sends them again, and may so store them twice. To leave them out, remove "
                 "the lines that "
                 "begin with \"group\" from " +
                 files_->state_path());
}

// The first signal asks to come to an end, the second one to do it at once.
void Producer::wait_for_signal() {
  signals_.async_wait([this](asio::error_code error, int) {
    if (!error) on_signal();
  });
}

void Producer::on_signal() {
  if (stopping_) return end(ExitStatus::not_all_acknowledged);
  stopping_ = true;
  wait_for_signal();
  // The program that writes to the pipe is usually being stopped too, and would die of SIGPIPE at its next line.
  const bool has_input = files_ != nullptr || (options_.from_stdin && ::isatty(STDIN_FILENO) == 0);
  if (!has_input || options_.stop_timeout.count() == 0) return stop_reading();
  console_.say("stopping at the end of the input; a second signal stops at once");
  if (files_ != nullptr) files_->drain();
  grace_.expires_after(options_.stop_timeout);
  grace_.async_wait([this](asio::error_code error) {
    if (error) return;
    if (!appender_->is_finishing()) {
      console_.error("the end of the input was not reached within " + in_words(options_.stop_timeout) +
                     " (--stop-timeout); " +
                     (files_ != nullptr ? "the next start ships the rest" : "further lines are not shipped"));
    }
    stop_reading();
  });
}

void Producer::stop_reading() {
  grace_.expires_after(grace_after_signal);
  grace_.async_wait([this](asio::error_code error) {
    if (!error) end(ExitStatus::not_all_acknowledged);
  });
  source_->stop();
}

void Producer::show_progress() {
  console_.progress(statistics_.progress_line(appender_->appended(), steady_clock::now()));
  progress_.expires_after(progress_period);
  progress_.async_wait([this](asio::error_code error) {
    if (!error) show_progress();
  });
}

void Producer::end(ExitStatus status) {
  if (io_.stopped()) return;
  status_ = status;
  if (!source_->problem().empty()) {
    console_.error(source_->problem());
    if (status == ExitStatus::all_acknowledged) status_ = ExitStatus::not_all_acknowledged;
  }
  const std::uint64_t unacknowledged = appender_->unacknowledged();
  if (status_ != ExitStatus::nobody_reached && unacknowledged > 0) {
    const std::uint64_t first = appender_->appended() - unacknowledged;
    console_.error(range_in_words(noun(), first, unacknowledged) + " got no acknowledgement" +
                   (files_ != nullptr ? "; the next start with the same state goes on with that" : ""));
  }
  summarise();
  appender_->stop();
  io_.stop();
}

void Producer::summarise() {
  const auto now = steady_clock::now();
  const std::uint64_t sent = appender_->appended();
  if (console_.shows_progress()) console_.progress(statistics_.progress_line(sent, now));
  std::string text = statistics_.summary(sent, now);
  text.pop_back();
  console_.say(text);
  if (options_.json) std::fputs(statistics_.summary_json(sent, now).c_str(), stdout);
}

}  // namespace bellwether::producer

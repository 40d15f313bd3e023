#include "node/report/log.hpp"

#include <fcntl.h>
#include <spdlog/async.h>
#include <spdlog/sinks/ansicolor_sink.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include "base/journal.hpp"
#include "base/json_text.hpp"
#include "base/printable.hpp"
#include "base/utc_text.hpp"

namespace bellwether::node::log {
namespace {

constexpr std::size_t lines_waiting_max = 8192;
constexpr std::chrono::milliseconds fatal_line_within{500};

// A file that is opened anew before the next line when that is asked for. While it cannot be opened, the old one goes on.
class File : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit File(std::string path) : path_(std::move(path)) { open(); }
  ~File() override {
    if (file_ >= 0) ::close(file_);
  }
  bool is_open() const { return file_ >= 0; }
  void reopen() { is_old_ = true; }
  void write_now(std::string_view text) {  // past the queue
    const std::lock_guard lock(mutex_);
    write(text);
  }

 protected:
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    write({line.data(), line.size()});
  }
  void flush_() override {}

 private:
  void open() {
    const int file = ::open(path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
    if (file < 0) return;
    if (file_ >= 0) ::close(file_);
    file_ = file;
  }
  void write(std::string_view text) {
    if (is_old_.exchange(false)) open();
    while (!text.empty()) {
      const auto written = ::write(file_, text.data(), text.size());
      if (written < 0 && errno == EINTR) continue;
      if (written <= 0) return;  // a full disk costs diagnostics, not the node
      text.remove_prefix(static_cast<std::size_t>(written));
    }
  }

  std::string path_;
  int file_ = -1;
  std::atomic<bool> is_old_{false};
};

class Journal : public spdlog::sinks::base_sink<std::mutex> {
 protected:
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    journal::print(priority_of(message.level), {line.data(), line.size()});
  }
  void flush_() override {}

 private:
  static journal::Priority priority_of(spdlog::level::level_enum level) {
    if (level >= spdlog::level::err) return journal::Priority::error;
    if (level == spdlog::level::warn) return journal::Priority::warning;
    return level == spdlog::level::info ? journal::Priority::info : journal::Priority::debug;
  }
};

std::shared_ptr<spdlog::async_logger> logger;
std::shared_ptr<File> log_file;  // none: stderr
std::atomic<std::uint64_t> node_id{0};
bool json = false;

std::string timestamp() {  // RFC 3339, UTC, microseconds
  const auto now = std::chrono::system_clock::now();
  const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(now.time_since_epoch()).count();
  const auto ms = static_cast<std::uint64_t>(micros / 1000);
  return fmt::format("{}.{:06}Z", utc_text(ms, "%Y-%m-%dT%H:%M:%S"), micros % 1'000'000);
}

std::string json_line(spdlog::level::level_enum level, std::string_view text) {
  const auto name = spdlog::level::to_string_view(level);
  return fmt::format(R"({{"ts":"{}","level":"{}","node":{},"msg":"{}"}})", timestamp(),
                     std::string_view(name.data(), name.size()), node_id.load(), json_escaped(text));
}

void write(spdlog::level::level_enum level, std::string_view text) {
  if (!logger || !logger->should_log(level)) return;
  if (json) return logger->log(level, "{}", json_line(level, text));
  const auto id = node_id.load();
  logger->log(level, "{}{}", id == 0 ? std::string() : fmt::format("node {}: ", id), printable(text));
}

spdlog::sink_ptr sink() {
  if (log_file) return log_file;
  if (journal::is_stderr()) return std::make_shared<Journal>();
  return std::make_shared<spdlog::sinks::ansicolor_stderr_sink_mt>();
}

}  // namespace

Result<void> start(const Settings& settings) {
  json = settings.json;
  if (!settings.file.empty()) {
    log_file = std::make_shared<File>(settings.file);
    if (!log_file->is_open()) {
      const std::error_code why(errno, std::generic_category());
      const char* remedy = why == std::errc::permission_denied
                               ? ". Give the file and its folder to the node's user with chown"
                               : "";
      return failure(why, "--log-file " + settings.file + " cannot be opened: " + why.message() + remedy);
    }
  }
  spdlog::init_thread_pool(lines_waiting_max, 1);
  logger = std::make_shared<spdlog::async_logger>("node", sink(), spdlog::thread_pool(),
                                                  spdlog::async_overflow_policy::overrun_oldest);
  logger->set_pattern(json ? "%v" : "%Y-%m-%d %H:%M:%S.%e %^%l%$ %v");
  logger->set_level(spdlog::level::from_str(std::string(settings.level)));
  logger->flush_on(spdlog::level::trace);
  return {};
}

void reopen() {
  if (!log_file) return;
  log_file->reopen();
  info("the log file was reopened");
}

void set_node(NodeId id) { node_id = number(id); }

void stop() {
  spdlog::shutdown();  // first: it waits for the thread that still writes through the logger
  logger.reset();
}

void debug(std::string_view text) { write(spdlog::level::debug, text); }
void info(std::string_view text) { write(spdlog::level::info, text); }
void warn(std::string_view text) { write(spdlog::level::warn, text); }
void error(std::string_view text) { write(spdlog::level::err, text); }

// A disk that hangs holds up the file, and perhaps the thread that writes to it: that must not keep the process from its end.
void fatal(std::string_view text) {
  const auto line =
      (json ? json_line(spdlog::level::critical, text) : "bellwether-node: " + printable(text)) + "\n";
  const std::string shown = journal::with_priority(journal::Priority::critical, line);
  const auto told = ::write(STDERR_FILENO, shown.data(), shown.size());
  static_cast<void>(told);  // there is nobody left to tell
  if (!log_file) return;
  std::packaged_task<void()> write_file([file = log_file, line] { file->write_now(line); });
  const auto written = write_file.get_future();
  std::thread(std::move(write_file)).detach();
  written.wait_for(fatal_line_within);
}

}  // namespace bellwether::node::log

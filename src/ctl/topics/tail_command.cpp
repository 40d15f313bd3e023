#include <unistd.h>

#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdio>
#include <functional>
#include <random>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "client/offset_commits.hpp"
#include "client/tail.hpp"
#include "ctl/commands.hpp"
#include "ctl/complete.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/schemas/connections.hpp"
#include "ctl/topics/group_view.hpp"
#include "ctl/topics/message_printer.hpp"
#include "protocol/topic_message.hpp"

namespace bellwether::ctl {
namespace {

bool is_final(const Error& error) { return error.code == std::errc::operation_not_permitted; }

class TailCommand {
 public:
  explicit TailCommand(const Options& options)
      : options_(options),
        printer_(options, [this](const client::HttpCall& call) { return call_registry(call); }),
        commits_(options.log.reader, log_name_in(options), client::OffsetCommits::IfPassed::fails),
        tail_(client::Members(options.members), tail_options(), std::random_device{}(), events()) {}

  int run() {
    if (options_.follow) explain_silence_after(std::chrono::seconds(1));
    const Result<Offset> end = complete(io_, tail_.run(options_.timeout));
    const Result<void> saved = save_at_the_end();
    if (!saved) not_done(saved.error().what);
    if (printer_.reader_gone()) return saved ? 0 : 1;
    if (!printer_.problem().empty()) return not_done(printer_.problem());
    if (!end) return not_done(end.error().what);
    if (!printer_.is_at_limit()) tell_open_transactions();
    return saved ? 0 : 1;
  }

 private:
  // Each move is an entry of the cluster's log, so a fast stream does not make one for each packet.
  static constexpr std::chrono::milliseconds save_after{200};

  client::TailOptions tail_options() const {
    client::TailOptions tail;
    tail.from = options_.from.value_or(ReadFrom());
    // The limit of a search counts the matches, which only the printer knows.
    if (!printer_.searches()) tail.limit = options_.limit;
    tail.follow = options_.follow;
    tail.local = options_.local;
    tail.details = options_.json || printer_.searches();
    if (options_.log.is_by_name())
      tail.log = {log_name_in(options_), options_.log.part, options_.from, options_.log.reader,
                  options_.uncommitted};
    return tail;
  }

  client::Tail::Events events() {
    client::Tail::Events events;
    events.on_messages = [this](const Messages& messages) {
      return printer_.print(messages, messages.count) && !printer_.is_at_limit();
    };
    events.on_log_messages = [this](const LogMessages& messages) { return on_log_messages(messages); };
    events.on_place = [this](const client::LogReading::Passed& passed) {
      if (!passed.empty() && !is_refused_) note_position();
    };
    if (options_.follow) {
      events.on_waiting = [](const std::string& reason) {
        std::fprintf(stderr, "bellwetherctl: %s; continuing at another member\n", reason.c_str());
      };
    }
    return events;
  }

  // The connection is made for the first value with a schema. By then the tail has learned of all members.
  Result<transport::HttpResponse> call_registry(const client::HttpCall& call) {
    if (!registry_) registry_ = connect_to_cluster(tail_.members(), options_.timeout);
    return registry_(call);
  }

  bool on_log_messages(const LogMessages& messages) {
    std::uint64_t count = 0;
    for (const MessageRun& run : messages.runs) count += run.count;
    if (is_refused_ || !printer_.print(messages, count)) return false;
    note_position();
    return !printer_.is_at_limit();
  }

  void tell_open_transactions() {
    if (options_.uncommitted || told_at_ == printer_.printed()) return;
    std::istringstream lines(transactions_holding_topic(tail_.members(), options_));
    for (std::string line; std::getline(lines, line); told_at_ = printer_.printed()) warn(line);
  }

  // A tail without a terminal asks only at its first silence, so that idle pipelines do not poll the cluster.
  void explain_silence_after(std::chrono::seconds silence) {
    silence_timer_.expires_after(silence);
    silence_timer_.async_wait([this, before = printer_.printed()](asio::error_code error) {
      if (error) return;
      if (printer_.printed() != before) return explain_silence_after(std::chrono::seconds(1));
      tell_open_transactions();
      if (::isatty(STDERR_FILENO) == 1) explain_silence_after(std::chrono::seconds(3));
    });
  }

  void note_position() {
    if (options_.log.reader.empty()) return;
    // Offsets are committed only after their messages are printed. So a tail that is killed repeats its last
    // messages at the next start, and leaves none out (LG10).
    const std::vector<Offset>& next = tail_.reading().next();
    unsaved_.assign(options_.log.part.value_or(0), std::nullopt);
    unsaved_.insert(unsaved_.end(), next.begin(), next.end());
    save_soon();
  }

  Result<void> save() {
    if (unsaved_.empty()) return {};
    const auto outcome = ask_members(tail_.members(), options_.timeout, [this](client::HttpClient& http) {
      return commits_.commit(http, terms_about_logs(), *tail_.reading().request().log_id, unsaved_);
    });
    if (outcome && outcome->status == 200) {
      unsaved_.clear();
      return {};
    }
    const Error error =
        (outcome ? json_about_logs(*outcome) : outcome.error().last.and_then(json_about_logs)).error();
    return failure(error.code, "the group's last offsets were not committed: " + error.what);
  }

  void save_soon() {
    if (std::exchange(is_save_due_, true)) return;
    save_timer_.expires_after(save_after);
    save_timer_.async_wait([this](asio::error_code error) {
      if (error) return;
      is_save_due_ = false;
      const Result<void> saved = save();
      is_refused_ = !saved && is_final(saved.error());
      if (!saved && !is_refused_) save_soon();
    });
  }

  // An election may be under way, so the last move is tried for as long as any other command would wait.
  Result<void> save_at_the_end() {
    const auto until = std::chrono::steady_clock::now() + options_.timeout;
    for (;;) {
      Result<void> saved = save();
      if (saved || is_final(saved.error()) || std::chrono::steady_clock::now() >= until) return saved;
      asio::steady_timer(io_, save_after).wait();
    }
  }

  const Options& options_;
  asio::io_context io_{1};
  asio::steady_timer save_timer_{io_};
  asio::steady_timer silence_timer_{io_};
  RegistryCall registry_;
  MessagePrinter printer_;
  client::OffsetCommits commits_;
  client::OffsetCommits::Offsets unsaved_;
  client::Tail tail_;
  // So many messages had been printed when an open transaction was last reported.
  std::optional<std::uint64_t> told_at_;
  bool is_save_due_ = false;
  // The cluster does not let this program move the reader. The tail ends with the next messages, and prints none of them.
  bool is_refused_ = false;
};

}  // namespace

int run_tail(const Options& options) { return options.limit == 0u ? 0 : TailCommand(options).run(); }

}  // namespace bellwether::ctl

// bellwetherctl redrive (docs/queue-reference.md). The rules are in src/redrive, because the dashboard follows them, too.
#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "base/printable.hpp"
#include "base/random_name.hpp"
#include "client/tail.hpp"
#include "ctl/commands.hpp"
#include "ctl/complete.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/progress_line.hpp"
#include "ctl/topics/topic_writer.hpp"
#include "protocol/group_configs.hpp"
#include "redrive/redrive.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

class RemoteCluster final : public redrive::Cluster {
 public:
  explicit RemoteCluster(const Options& options) : options_(options) {}

  Result<std::string> call(const redrive::Call& call) override {
    const auto response = ask_http(options_.members, options_.timeout, {call.method, call.target, call.body},
                                   terms_about_logs(), Retry::writes_too);
    auto json = response.and_then(json_about_logs);
    if (!response || (response->status != 404 && response->status != 409)) return json;
    return failure(response->status == 404 ? redrive::not_found : redrive::conflict, json.error().what);
  }

  Result<LogMessages> read(const std::string& topic, std::uint32_t partition, Offset offset,
                           std::uint64_t limit) override {
    client::TailOptions terms;
    terms.log = {topic, partition, ReadFrom{ReadFrom::Kind::offset, offset}, {}, true};
    terms.limit = limit;
    LogMessages page;
    client::Tail::Events events;
    events.on_log_messages = [&page](const LogMessages& messages) { return page = messages, false; };
    asio::io_context io(1);
    client::Tail tail(client::Members(options_.members), terms, random_number(), events);
    return complete(io, tail.run(options_.timeout)).transform([&page](Offset /*next*/) { return page; });
  }

  Result<void> append(const redrive::Target& target, std::uint32_t partition,
                      const records::Message& message) override {
    const auto writer = writers_.try_emplace(target.topic, options_, target.topic, target.partitions).first;
    return writer->second.add(partition, message);
  }

  Result<void> flush() override {
    for (auto& [topic, writer] : writers_) {
      if (auto flushed = writer.flush(); !flushed) return flushed;
    }
    return {};
  }

 private:
  const Options& options_;
  std::map<std::string, TopicWriter> writers_;
};

void warn_of_refusal(const Options& options, const redrive::Report& report) {
  warn((options.log.dry_run ? "a real run would be refused, because " : "nothing was changed, because ") +
       report.doubt + ". Name a topic that only " + printable(options.log.reader) +
       " reads with --to TOPIC, or add --yes to append the jobs anyway");
}

void warn_of_lost_letters(const redrive::Report& report, const std::string& group) {
  if (report.lost == 0) return;
  warn((report.is_lost_a_bound ? "up to " : "") + std::to_string(report.lost) +
       (report.lost == 1 ? " dead letter of " + group + " was" : " dead letters of " + group + " were") +
       " deleted before a redrive. To protect later ones from expiring: bellwetherctl topic " +
       report.dead_letter_topic + " --config " + std::string(keep_unfinished_config) + "=true");
}

std::string summary_of(const Options& options, const redrive::Report& report) {
  const std::uint64_t jobs = report.jobs;
  const bool discards = options.discards_letters;
  const bool is_dry = options.log.dry_run;
  if (options.json) {
    Json summary = {{"redriven", discards ? 0 : jobs}, {"left_out", report.left_out}, {"dry_run", is_dry}};
    if (discards) summary["discarded"] = jobs;
    if (report.lost > 0) summary["lost"] = report.lost;
    return summary.dump();
  }
  const char* const redrove = is_dry ? "would redrive " : "redrove ";
  const char* const discarded = is_dry ? "would discard " : "discarded ";
  return (discards ? discarded : redrove) + std::to_string(jobs) + (jobs == 1 ? " job" : " jobs") + " of " +
         printable(options.log.reader) +
         (report.left_out > 0 ? "; left out: " + std::to_string(report.left_out) : "") +
         (report.lost > 0 ? "; lost: " + std::to_string(report.lost) : "");
}

// The line of progress goes when this function returns, which is before the result is printed.
redrive::Report redrive_with_progress(const Options& options) {
  const std::string name = printable(options.log.reader);
  ProgressLine progress("reading dead letters");
  redrive::Events events;
  events.confirm = [&] {
    return !options.discards_letters || options.log.dry_run ||
           is_meant(options, "Discard dead letters of " + name + " without running them?");
  };
  events.on_waiting = [] {
    warn("another redrive of this group is running or has crashed; waiting for up to 15 s");
  };
  events.on_prepared = [&](const redrive::Report& report) {
    if (!report.doubt.empty()) options.yes ? warn(report.doubt) : warn_of_refusal(options, report);
    warn_of_lost_letters(report, name);
  };
  events.on_left_out = [](const std::string& sentence) { warn(sentence); };
  events.on_progress = [&progress](std::uint64_t done, std::uint64_t expected) {
    progress.show_messages(done, expected);
  };
  const redrive::Terms terms{.group = options.log.reader,
                             .to = options.redrive_to,
                             .limit = options.limit,
                             .is_dry_run = options.log.dry_run,
                             .discards = options.discards_letters,
                             .accepts_other_readers = options.yes};
  RemoteCluster cluster(options);
  return redrive::run(cluster, terms, events);
}

}  // namespace

int run_redrive(const Options& options) {
  const redrive::Report report = redrive_with_progress(options);
  switch (report.end) {
    case redrive::Report::End::no_queue:
      return not_done(report.error);
    case redrive::Report::End::cancelled:
      return 1;
    case redrive::Report::End::unprepared:
      return not_done("nothing was changed: " + report.error);
    case redrive::Report::End::refused:
      warn_of_refusal(options, report);
      return 1;
    case redrive::Report::End::incomplete:
      return not_done("the redrive is incomplete, and another run goes on with it: " + report.error);
    case redrive::Report::End::done:
      break;
  }
  const bool would_be_refused = !report.doubt.empty() && !options.yes;
  return std::max(print(summary_of(options, report) + "\n"),
                  would_be_refused || report.left_out + report.lost > 0 ? 1 : 0);
}

}  // namespace bellwether::ctl

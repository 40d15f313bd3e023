#include "ctl/queues/queue_options.hpp"

#include <algorithm>
#include <utility>

#include "ctl/common_flags.hpp"
#include "ctl/topics/timer_commands.hpp"
#include "ctl/topics/topic_options.hpp"
#include "protocol/job_calls.hpp"
#include "protocol/limits.hpp"
#include "settings/readers.hpp"

namespace bellwether::ctl {
namespace {

settings::Reader into_job_topics(std::vector<std::string>& topics) {
  return {[&topics](std::string_view text) -> Result<void> {
    std::string checked;
    if (auto valid = settings::into_log(checked).take(text); !valid) return valid;
    if (std::ranges::contains(topics, text))
      return failure(std::errc::invalid_argument, std::string(text) + " is listed twice");
    if (topics.size() == topics_per_take_max)
      return failure(std::errc::invalid_argument, "a worker has at most 8 topics");
    topics.emplace_back(text);
    return {};
  }};
}

}  // namespace

settings::Command define_queue(Options& options) {
  auto queue =
      talking(Command::queue, "create a work queue with retries and dead letters, or show it", options);
  queue.flags.push_back({.names = "NAME",
                         .help = "the name of its topic and of its share group",
                         .reader = settings::into_log(options.log.name),
                         .is_required = true});
  queue.flags.push_back({.names = "--partitions",
                         .value = "N",
                         .usual = "1",
                         .help = "create the topic with N partitions, or increase their number to N",
                         .reader = settings::into_whole_number(options.log.parts, 1, limits::log_parts_max)});
  queue.flags.push_back(timers_flag(options));
  queue.flags.push_back(group_config_flag(options));
  queue.flags.push_back({.names = "--pause",
                         .help = "deliver no more jobs; running ones go on, and new ones wait",
                         .reader = settings::into_switch(options.pauses),
                         .excludes = {"--resume", "--partitions", "--config"}});
  queue.flags.push_back({.names = "--resume",
                         .help = "deliver jobs again after --pause",
                         .reader = settings::into_switch(options.resumes),
                         .excludes = {"--partitions", "--config"}});
  queue.footer =
      "The command adds only what is missing: the topics NAME and NAME.dead, the group and its configs.\n"
      "  bellwetherctl queue emails --config share.delivery.count.limit=10";
  return queue;
}

settings::Command define_work(Options& options) {
  constexpr std::uint32_t parallel_max = 256;
  auto work = talking(Command::work, "run a command for each job of a queue: work TOPIC -- COMMAND", options);
  work.flags.push_back(
      {.names = "TOPIC",
       .help = "the topic that has the jobs; of up to 8 topics, the first one with a job is served",
       .reader = into_job_topics(options.job_topics),
       .may_repeat = true,
       .is_required = true});
  work.flags.push_back({.names = "--group",
                        .value = "NAME",
                        .help = "the share group (default: the topic's name, if there is only one)",
                        .reader = into_reader(options)});
  work.flags.push_back({.names = "--parallel",
                        .value = "N",
                        .usual = "1",
                        .help = "run up to N jobs at once",
                        .reader = settings::into_whole_number(options.parallel, 1, parallel_max)});
  work.flags.push_back(
      {.names = "--time-limit",
       .value = "DURATION",
       .help = "end a job's command after this time, and retry the job (default: no limit)",
       .reader = settings::into_duration(options.time_limit, std::chrono::seconds(1),
                                         std::chrono::milliseconds(1), std::chrono::days(365))});
  work.footer =
      "The command gets the job on its standard input. Status 0 accepts the job, 65 rejects it, and any\n"
      "other status has it retried. After SIGTERM the running jobs are finished.\n"
      "  bellwetherctl work emails --parallel 4 -- ./send-mail";
  return work;
}

settings::Command define_redrive(Options& options) {
  auto redrive =
      talking(Command::redrive, "run a queue's failed jobs again, from their dead letters", options);
  redrive.flags.push_back(
      {.names = "GROUP", .help = "the share group", .reader = into_reader(options), .is_required = true});
  redrive.flags.push_back({.names = "--limit",
                           .value = "N",
                           .help = "stop after N dead letters",
                           .reader = settings::into_whole_number(options.limit)});
  redrive.flags.push_back({.names = "--dry-run",
                           .help = "count the jobs, but change nothing",
                           .reader = settings::into_switch(options.log.dry_run)});
  redrive.flags.push_back({.names = "--to",
                           .value = "TOPIC",
                           .help = "append the jobs to this topic instead of their own",
                           .reader = settings::into_text(options.redrive_to),
                           .is_never_empty = true});
  redrive.flags.push_back({.names = "--discard",
                           .help = "pass the dead letters without running them, so that they can expire",
                           .reader = settings::into_switch(options.discards_letters),
                           .excludes = {"--to"}});
  redrive.flags.push_back(
      yes_flag(options, "do not ask; append the jobs even if other groups get them, too"));
  return redrive;
}

}  // namespace bellwether::ctl

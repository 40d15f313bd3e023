// bellwetherctl redrive: appends the jobs of a group's dead letters to their partitions again (docs/queue-reference.md).
// It commits after the appends, so a crash may duplicate jobs, and never loses one.
#include <algorithm>
#include <cstdlib>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/join.hpp"
#include "base/parse_integer.hpp"
#include "base/printable.hpp"
#include "base/random_name.hpp"
#include "base/wall_clock.hpp"
#include "client/offset_commits.hpp"
#include "client/tail.hpp"
#include "ctl/commands.hpp"
#include "ctl/complete.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/progress_line.hpp"
#include "ctl/queues/redrive_claim.hpp"
#include "ctl/topics/queue_view.hpp"
#include "ctl/topics/topic_commands.hpp"
#include "ctl/topics/topic_file.hpp"
#include "ctl/topics/topic_writer.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/topic_name.hpp"
#include "records/key_hash.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

constexpr std::string_view letter_header_prefix = "__dlq.errors.";

std::string_view error_header(const TopicMessage& letter, std::string_view name) {
  const std::string full = std::string(letter_header_prefix).append(name);
  const auto found = std::ranges::find(letter.headers, full, &TopicMessage::Header::name);
  return found == letter.headers.end() ? std::string_view() : found->value.value_or("");
}

// Returns the group's entry for the topic, or null.
Json topic_in(const Json& group, const std::string& topic) {
  for (const Json& each : group.at("topics")) {
    if (each.at("topic") == topic) return each;
  }
  return {};
}

// Returns the messages that one packet brings from this offset on, which are none at the partition's end.
Result<LogMessages> read_page(const Options& options, const std::string& topic, std::uint32_t partition,
                              Offset offset, std::uint64_t limit) {
  client::TailOptions terms;
  // A group that reads uncommitted records may have failed such a job.
  terms.log = {topic, partition, ReadFrom{ReadFrom::Kind::offset, offset}, {}, true};
  terms.limit = limit;
  LogMessages page;
  client::Tail::Events events;
  events.on_log_messages = [&page](const LogMessages& messages) { return page = messages, false; };
  asio::io_context io(1);
  client::Tail tail(client::Members(options.members), terms, random_number(), events);
  return complete(io, tail.run(options.timeout)).map([&page](Offset /*next*/) { return page; });
}

// Returns the names of the listed groups besides `own` that have offsets or assignments in the topic.
std::string other_readers(const Json& listing, const std::string& own, const std::string& topic) {
  constexpr std::size_t named_max = 5;
  std::string names;
  std::size_t count = 0;
  for (const Json& group : listing.at("groups")) {
    if (group.at("name") != own && topic_in(group, topic).is_object() && ++count <= named_max)
      add_to_list(names, cell(group, "name"));
  }
  return count > named_max ? names + " and " + std::to_string(count - named_max) + " more" : names;
}

struct Counts {
  std::uint64_t jobs = 0;
  // The jobs of these letters are left out.
  std::uint64_t gone = 0;
  // These letters were deleted before a run had passed them.
  std::uint64_t lost = 0;
  // The deleted letters include those of other groups, so `lost` is an upper bound.
  bool is_lost_a_bound = false;
};

class Redrive {
 public:
  Redrive(const Options& options, Json group, std::string letters)
      : options_(options),
        name_(options.log.reader),
        group_(std::move(group)),
        letters_(std::move(letters)),
        commits_path_(client::path_of_group(name_ + std::string(redrive_group_suffix))),
        claim_(options, commits_path_ + "/" + letters_) {}

  // Finds the letters to pass, and changes nothing.
  Result<void> prepare() {
    // The offsets are read after the claim, so they include all that an earlier run has done.
    if (auto claimed = options_.log.dry_run ? Result<void>() : claim_.take(); !claimed) return claimed;
    const auto topic = ask_about_topic(options_, letters_);
    if (!topic) return tl::unexpected(topic.error());
    letters_id_ = topic->id;
    const auto progress = ask_for_progress();
    if (!progress) return tl::unexpected(progress.error());
    // The ends are taken now, so a job that fails again at once is left to the next run.
    const Json facts = Json::parse(topic->json);
    for (const Json& row : facts.at("offsets"))
      ranges_.push_back({row.at("partition"), row.at("first"), row.at("next")});
    for (const Json& row : progress->at("offsets")) {
      if (const auto partition = row.at("partition").get<std::size_t>(); partition < ranges_.size())
        ranges_[partition].committed = row.at("offset").get<Offset>();
    }
    const auto deleted = deleted_unpassed(facts, *progress);
    if (!deleted) return tl::unexpected(deleted.error());
    if (auto counted = count_lost(*deleted); !counted) return counted;
    if (options_.discards_letters) return {};
    return check_chosen_topic().and_then([this] { return find_other_readers(); });
  }

  Result<void> run() {
    for (const Range& range : ranges_) {
      if (auto done = redrive(range); !done) return done;
    }
    return {};
  }

  // Returns why the jobs may reach another group, or an empty text.
  const std::string& doubt() const { return doubt_; }
  const Counts& counts() const { return counts_; }

 private:
  // This is a partition of the dead-letter topic.
  struct Range {
    std::uint32_t partition = 0;
    Offset first = 0;
    Offset end = 0;
    std::optional<Offset> committed = {};

    Offset unpassed() const { return std::max(first, committed.value_or(0)); }
  };

  struct Target {
    // The list has the bounds of each partition, and is empty if the group does not have the topic any more.
    Json partitions = Json::array();
    std::unique_ptr<TopicWriter> writer = {};
  };

  // Returns the entry for the dead-letter topic in the group under which the runs commit.
  Result<Json> ask_for_progress() const {
    const Json none = {{"offsets", Json::array()}};
    const auto response =
        ask_http(options_.members, options_.timeout, {.target = commits_path_}, terms_about_logs());
    if (response && response->status == 404) return Result<Json>(tl::in_place, none);
    return response.and_then(json_about_logs).map([&](const std::string& json) {
      const Json topic = topic_in(Json::parse(json), letters_);
      return topic.is_object() ? topic : none;
    });
  }

  bool is_own(const TopicMessage& letter) const { return error_header(letter, "group") == name_; }

  // Visits the group's letters from `next` to the end of the range, for as long as `wants_more` returns true.
  Result<void> scan(const Range& range, Offset next, const std::function<bool()>& wants_more,
                    const std::function<void(const TopicMessage&)>& visit) {
    while (next < range.end && wants_more()) {
      const auto page = claim_.keep().and_then(
          [&] { return read_page(options_, letters_, range.partition, next, range.end - next); });
      if (!page) return tl::unexpected(page.error());
      if (page->runs.empty()) break;
      for_each_log_message(*page, [&](const Stamp& stamp, const TopicMessage& letter) {
        next = stamp.offset + 1;
        if (stamp.offset < range.end && is_own(letter) && wants_more()) visit(letter);
      });
    }
    return {};
  }

  // Returns how many messages lie between the committed offset and the given one, which is negative before it.
  Result<std::int64_t> distance_to(std::uint32_t partition, Offset offset) const {
    const Json body = {{"partition", partition}, {"offset", offset}, {"back", true}, {"dry_run", true}};
    return ask_for_json(options_, {"PUT", commits_path_ + "/" + letters_, body.dump()})
        .map([&](const Json& move) {
          const Json& row = move.at("offsets").at(0);
          const auto offsets =
              static_cast<std::int64_t>(offset - number_at(row, "previous").value_or(offset));
          const std::int64_t messages = row.value("messages", std::abs(offsets));
          return offsets < 0 ? -messages : messages;
        });
  }

  // Returns how many messages were deleted before a run had passed them. Offsets that a restore has skipped are none.
  Result<std::uint64_t> deleted_unpassed(const Json& topic, const Json& progress) const {
    // The member counts only in the partitions that have a committed offset.
    const std::uint64_t counted = number_at(progress, "lost").value_or(0);
    std::uint64_t offsets = 0;
    for (const Range& range : ranges_) offsets += range.committed ? 0 : range.first;
    if (offsets == 0 || !topic.contains("appended")) return counted + offsets;
    // The topic has gaps, so the other partitions' share is what remains of all its deleted messages.
    auto rest = topic.at("appended").get<std::int64_t>() - topic.at("messages").get<std::int64_t>();
    for (const Range& range : ranges_) {
      if (!range.committed || range.first == 0) continue;
      const auto to_zero = distance_to(range.partition, 0);
      const auto to_first = to_zero ? distance_to(range.partition, range.first) : to_zero;
      if (!to_first) return tl::unexpected(to_first.error());
      rest -= *to_first - *to_zero;
    }
    return counted + static_cast<std::uint64_t>(std::max<std::int64_t>(rest, 0));
  }

  // Deleted letters no longer name their group, and the topic may be shared, or older than the group. So no more count
  // than the group has written and the topic lacks.
  Result<void> count_lost(std::uint64_t deleted) {
    if (deleted == 0) return {};
    // The total is read after the ends, so that it includes the letters before them.
    const auto group = ask_for_json(options_, {.target = client::path_of_group(name_)});
    if (!group) return tl::unexpected(group.error());
    std::uint64_t missing = group->value("jobs", Json::object()).value("dead_letters", std::uint64_t{0});
    const auto wants_more = [&missing] { return missing > 0; };
    const auto visit = [&missing](const TopicMessage& /*letter*/) { --missing; };
    for (const Range& range : ranges_) {
      if (auto scanned = scan(range, range.first, wants_more, visit); !scanned) return scanned;
    }
    counts_.lost = std::min(deleted, missing);
    counts_.is_lost_a_bound = missing < deleted;
    return {};
  }

  // A mistyped name must not create a topic, in which no worker would find the jobs.
  Result<void> check_chosen_topic() {
    const std::string& topic = options_.redrive_to;
    if (topic.empty()) return {};
    if (!is_log_name(topic)) return failure(std::errc::invalid_argument, std::string(log_name_rule));
    if (topic == letters_)
      return failure(std::errc::invalid_argument, topic + " is the dead-letter topic; give --to another one");
    return target_of(topic).map([](Target* /*target*/) {});
  }

  // Returns the reason for doubt about each topic that may get jobs. A token that may append to a topic sees all
  // groups of that topic, whatever else they read (LG8).
  std::map<std::string, std::string> doubts_by_topic() const {
    std::vector<std::string> topics;
    for (const Json& each : group_.at("topics")) topics.push_back(each.at("topic"));
    if (!options_.redrive_to.empty()) topics = {options_.redrive_to};
    const auto listing = ask_for_json(options_, {.target = "/v1/groups"});
    std::map<std::string, std::string> doubts;
    for (const std::string& topic : topics) {
      if (!listing) {
        doubts[topic] = "it is unknown whether other groups read " + topic + ": " + listing.error().what;
      } else if (const std::string names = other_readers(*listing, name_, topic); !names.empty()) {
        doubts[topic] = "other groups read " + topic + ", and get these jobs too: ";
        doubts[topic] += names;
      }
    }
    return doubts;
  }

  // Only the topics of this run's letters count, so a run without letters has no doubt.
  Result<void> find_other_readers() {
    auto doubts = doubts_by_topic();
    std::uint64_t left = options_.limit.value_or(UINT64_MAX);
    const auto wants_more = [&] { return left > 0 && !doubts.empty(); };
    const auto visit = [&](const TopicMessage& letter) {
      --left;
      if (const auto found = doubts.extract(destination_of(letter)))
        add_to_list(doubt_, found.mapped(), "; ");
    };
    for (const Range& range : ranges_) {
      if (auto scanned = scan(range, range.unpassed(), wants_more, visit); !scanned) return scanned;
    }
    return {};
  }

  std::string destination_of(const TopicMessage& letter) const {
    return options_.redrive_to.empty() ? std::string(error_header(letter, "topic")) : options_.redrive_to;
  }

  Result<void> commit(std::uint32_t partition, Offset next) const {
    if (options_.log.dry_run) return {};
    const Json body = {{"partition", partition}, {"offset", next}, {"topic_id", number(letters_id_)}};
    return ask_http(options_.members, options_.timeout, {"PUT", commits_path_ + "/" + letters_, body.dump()},
                    terms_about_logs(), Retry::writes_too)
        .and_then(json_about_logs)
        .map([](const std::string& /*json*/) {});
  }

  bool is_at_limit() const { return options_.limit && counts_.jobs + counts_.gone >= *options_.limit; }

  // The committed offset holds back the topic's retention, so it passes the letters of other groups even at the limit.
  Result<void> redrive(const Range& range) {
    Offset next = range.unpassed();
    Offset end = range.end;
    // The commit also passes deleted letters, so that only one run reports them.
    if (next >= end && next == range.committed.value_or(0)) return {};
    // A commit that is refused has to show before any job is appended, or each run would duplicate the jobs.
    Result<void> outcome = commit(range.partition, next);
    for (const Offset first = next; outcome && next < end;) {
      const auto page = read_page(options_, letters_, range.partition, next, end - next);
      if (!page) return tl::unexpected(page.error());
      if (page->runs.empty()) next = end;
      for_each_log_message(*page, [&](const Stamp& stamp, const TopicMessage& letter) {
        if (!outcome) return;
        if (is_own(letter) && is_at_limit()) end = std::min(end, stamp.offset);
        outcome = claim_.keep();
        if (outcome && stamp.offset < end && is_own(letter)) outcome = take(stamp, letter);
        if (outcome) next = std::min(stamp.offset + 1, end);
      });
      const Result<void> saved = flush().and_then([&] { return commit(range.partition, next); });
      if (outcome) outcome = saved;
      progress_.show_messages(next - first, range.end - first);
    }
    return outcome;
  }

  Result<void> flush() {
    for (auto& [topic, target] : targets_) {
      if (auto flushed = target.writer ? target.writer->flush() : Result<void>(); !flushed) return flushed;
    }
    return {};
  }

  // Anybody who may append to the dead-letter topic can write such headers, so a letter can only name one of the
  // group's own topics.
  Result<Target*> target_of(const std::string& topic) {
    if (const auto known = targets_.find(topic); known != targets_.end()) return &known->second;
    if (topic != options_.redrive_to && topic_in(group_, topic).is_null()) return &targets_[topic];
    return ask_about_topic(options_, topic).map([&](const TopicFacts& facts) {
      Target& target = targets_[topic];
      target.partitions = Json::parse(facts.json).at("offsets");
      if (!options_.log.dry_run)
        target.writer = std::make_unique<TopicWriter>(options_, topic, facts.partitions);
      return &target;
    });
  }

  Result<void> take(const Stamp& stamp, const TopicMessage& letter) {
    if (options_.discards_letters) {
      ++counts_.jobs;
      return {};
    }
    const std::string topic(error_header(letter, "topic"));
    const auto partition = parse_integer<std::uint32_t>(error_header(letter, "partition"));
    const auto offset = parse_integer<Offset>(error_header(letter, "offset"));
    const auto target = target_of(topic);
    if (!target) return tl::unexpected(target.error());
    const auto skip = [&](const char* why) {
      ++counts_.gone;
      warn("the job at offset " + printable(error_header(letter, "offset")) + " of partition " +
           printable(error_header(letter, "partition")) + " of " + printable(topic) + " is left out: " + why);
      return Result<void>();
    };
    constexpr const char* is_foreign = "the group does not have that partition";
    if (!partition || !offset) return skip(is_foreign);
    const bool has_source = *partition < (*target)->partitions.size();
    if ((letter.key || letter.value) && (has_source || !options_.redrive_to.empty()))
      return append(topic, *partition, letter);
    if (!has_source) return skip(is_foreign);

    constexpr const char* is_deleted = "its dead letter has no copy, and the original was deleted";
    const Json& bounds = (*target)->partitions[*partition];
    if (*offset < bounds.at("first") || *offset >= bounds.at("next")) return skip(is_deleted);
    const auto page = read_page(options_, topic, *partition, *offset, 1);
    if (!page) return tl::unexpected(page.error());
    std::optional<Result<void>> outcome;
    for_each_log_message(*page, [&](const Stamp& found, const TopicMessage& original) {
      // A message that is younger than the letter belongs to a later topic of the same name.
      if (found.offset != *offset || found.time_ms > stamp.time_ms) return;
      outcome = page->runs.front().is_detailed && is_placeholder(original)
                    ? skip("it is too large or unreadable")
                    : append(topic, *partition, original);
    });
    return outcome ? *outcome : skip(is_deleted);
  }

  // In another topic, a job with a key goes to the partition to which producers send that key.
  Result<void> append(const std::string& source, std::uint32_t partition, const TopicMessage& job) {
    const std::string& topic = options_.redrive_to.empty() ? source : options_.redrive_to;
    const Target& target = targets_.at(topic);
    if (topic != source && job.key) partition = records::hash_of_key(*job.key);
    partition %= static_cast<std::uint32_t>(target.partitions.size());
    records::Message message{job.key, job.value, {}, static_cast<std::int64_t>(wall_clock_ms())};
    for (const auto& [name, value] : job.headers) {
      if (!name.starts_with(letter_header_prefix)) message.headers.push_back({name, value});
    }
    return (target.writer ? target.writer->add(partition, message) : Result<void>()).map([this] {
      ++counts_.jobs;
    });
  }

  const Options& options_;
  const std::string name_;
  const Json group_;
  const std::string letters_;
  const std::string commits_path_;
  RedriveClaim claim_;
  TopicId letters_id_ = no_log_id;
  std::vector<Range> ranges_;
  std::string doubt_;
  std::map<std::string, Target> targets_;
  Counts counts_;
  ProgressLine progress_{"reading dead letters"};
};

void warn_of_lost_letters(const Counts& counts, const std::string& group, const std::string& letters) {
  if (counts.lost == 0) return;
  warn((counts.is_lost_a_bound ? "up to " : "") + std::to_string(counts.lost) +
       (counts.lost == 1 ? " dead letter of " + group + " was" : " dead letters of " + group + " were") +
       " deleted before a redrive. To protect later ones from expiring: bellwetherctl topic " + letters +
       " --config " + std::string(keep_unfinished_config) + "=true");
}

std::string summary_of(const Options& options, const Counts& counts) {
  const std::uint64_t jobs = counts.jobs;
  const bool discards = options.discards_letters;
  const bool is_dry = options.log.dry_run;
  if (options.json) {
    Json summary = {{"redriven", discards ? 0 : jobs}, {"left_out", counts.gone}, {"dry_run", is_dry}};
    if (discards) summary["discarded"] = jobs;
    if (counts.lost > 0) summary["lost"] = counts.lost;
    return summary.dump();
  }
  const char* const redrove = is_dry ? "would redrive " : "redrove ";
  const char* const discarded = is_dry ? "would discard " : "discarded ";
  return (discards ? discarded : redrove) + std::to_string(jobs) + (jobs == 1 ? " job" : " jobs") + " of " +
         printable(options.log.reader) +
         (counts.gone > 0 ? "; left out: " + std::to_string(counts.gone) : "") +
         (counts.lost > 0 ? "; lost: " + std::to_string(counts.lost) : "");
}

}  // namespace

int run_redrive(const Options& options) {
  const std::string name = printable(options.log.reader);
  const std::string path = client::path_of_group(options.log.reader);
  const auto group = ask_for_json(options, {.target = path});
  if (!group) return not_done(group.error().what);
  if (!is_share_group(*group)) return not_done(name + " is a consumer group, which has no dead letters");
  // A token that may not read all topics of the group sees no configs, and only a change without edits tells it so.
  const auto configured =
      group->contains("configs") ? group : ask_for_json(options, {"PUT", path, R"({"configs":{}})"});
  if (!configured) return not_done(configured.error().what);
  const std::string letters =
      configured->value("configs", Json::object()).value(std::string(dead_letter_topic_config), "");
  if (letters.empty()) return not_done("the group " + name + " has no dead-letter topic");
  if (options.discards_letters && !options.log.dry_run &&
      !is_meant(options, "Discard dead letters of " + name + " without running them?"))
    return 1;
  std::optional<Redrive> redrive(std::in_place, options, *group, letters);
  if (const auto prepared = redrive->prepare(); !prepared)
    return not_done("nothing was changed: " + prepared.error().what);
  const std::string doubt = redrive->doubt();
  const bool refuses = !doubt.empty() && !options.yes;
  if (refuses) {
    warn((options.log.dry_run ? "a real run would be refused, because " : "nothing was changed, because ") +
         doubt + ". Name a topic that only " + name +
         " reads with --to TOPIC, or add --yes to append the jobs anyway");
    if (!options.log.dry_run) return 1;
  } else if (!doubt.empty()) {
    warn(doubt);
  }
  warn_of_lost_letters(redrive->counts(), name, letters);
  const Result<void> done = redrive->run();
  const Counts counts = redrive->counts();
  // The line of progress has to go before the result is printed.
  redrive.reset();
  if (!done)
    return not_done("the redrive is incomplete, and another run goes on with it: " + done.error().what);
  return std::max(print(summary_of(options, counts) + "\n"),
                  refuses || counts.gone + counts.lost > 0 ? 1 : 0);
}

}  // namespace bellwether::ctl

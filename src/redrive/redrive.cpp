#include "redrive/redrive.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "base/join.hpp"
#include "base/parse_integer.hpp"
#include "base/printable.hpp"
#include "base/wall_clock.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/topic_message.hpp"
#include "protocol/topic_name.hpp"
#include "records/key_hash.hpp"
#include "records/placeholder.hpp"
#include "redrive/claim.hpp"
#include "transport/url.hpp"

namespace bellwether::redrive {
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

std::string group_path(std::string_view group) {
  return "/v1/groups/" + transport::percent_encoded(group, "-_.~");
}

Result<Json> call_for_json(Cluster& cluster, const Call& call) {
  return cluster.call(call).transform([](const std::string& text) { return Json::parse(text); });
}

// Returns the names of the listed groups besides `own` that have offsets or assignments in the topic.
std::string other_readers(const Json& listing, const std::string& own, const std::string& topic) {
  constexpr std::size_t named_max = 5;
  std::string names;
  std::size_t count = 0;
  for (const Json& group : listing.at("groups")) {
    if (group.at("name") != own && topic_in(group, topic).is_object() && ++count <= named_max)
      add_to_list(names, printable(group.at("name").get<std::string>()));
  }
  return count > named_max ? names + " and " + std::to_string(count - named_max) + " more" : names;
}

class Redrive {
 public:
  Redrive(Cluster& cluster, const Terms& terms, const Events& events, Json group, Report& report)
      : cluster_(cluster),
        terms_(terms),
        events_(events),
        report_(report),
        name_(terms.group),
        group_(std::move(group)),
        letters_(report.dead_letter_topic),
        commits_path_(group_path(name_ + std::string(redrive_group_suffix))),
        claim_(cluster, commits_path_ + "/" + letters_) {}

  // Finds the letters to pass, and changes nothing.
  Result<void> prepare() {
    // The offsets are read after the claim, so they include all that an earlier run has done.
    if (auto claimed = terms_.is_dry_run ? Result<void>() : claim_.take(events_.on_waiting); !claimed)
      return claimed;
    const auto topic = describe(letters_);
    if (!topic) return std::unexpected(topic.error());
    letters_id_ = topic->at("id");
    const auto progress = ask_for_progress();
    if (!progress) return std::unexpected(progress.error());
    // The ends are taken now, so a job that fails again at once is left to the next run.
    for (const Json& row : topic->at("offsets"))
      ranges_.push_back({row.at("partition"), row.at("first"), row.at("next")});
    for (const Json& row : progress->at("offsets")) {
      if (const auto partition = row.at("partition").get<std::size_t>(); partition < ranges_.size())
        ranges_[partition].committed = row.at("offset").get<Offset>();
    }
    const auto deleted = deleted_unpassed(*topic, *progress);
    if (!deleted) return std::unexpected(deleted.error());
    if (auto counted = count_lost(*deleted); !counted) return counted;
    if (terms_.discards) return {};
    return check_chosen_topic().and_then([this] { return find_other_readers(); });
  }

  Result<void> run() {
    for (const Range& range : ranges_) {
      if (auto done = redrive(range); !done) return done;
    }
    return {};
  }

 private:
  // This is a partition of the dead-letter topic.
  struct Range {
    std::uint32_t partition = 0;
    Offset first = 0;
    Offset end = 0;
    std::optional<Offset> committed = {};

    Offset unpassed() const { return std::max(first, committed.value_or(0)); }
  };

  Result<Json> describe(const std::string& topic) const {
    return call_for_json(cluster_, {.target = "/v1/topics/" + transport::percent_encoded(topic, "-_.~")});
  }

  // Returns the entry for the dead-letter topic in the group under which the runs commit.
  Result<Json> ask_for_progress() const {
    const Json none = {{"offsets", Json::array()}};
    const auto group = call_for_json(cluster_, {.target = commits_path_});
    if (!group && group.error().code == not_found) return Result<Json>(std::in_place, none);
    return group.transform([&](const Json& found) {
      const Json topic = topic_in(found, letters_);
      return topic.is_object() ? topic : none;
    });
  }

  bool is_own(const TopicMessage& letter) const { return error_header(letter, "group") == name_; }

  // Visits the group's letters from `next` to the end of the range, for as long as `wants_more` returns true.
  Result<void> scan(const Range& range, Offset next, const std::function<bool()>& wants_more,
                    const std::function<void(const TopicMessage&)>& visit) {
    while (next < range.end && wants_more()) {
      const auto page = claim_.keep().and_then(
          [&] { return cluster_.read(letters_, range.partition, next, range.end - next); });
      if (!page) return std::unexpected(page.error());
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
    return call_for_json(cluster_, {"PUT", commits_path_ + "/" + letters_, body.dump()})
        .transform([&](const Json& move) {
          const Json& row = move.at("offsets").at(0);
          const Json previous = row.value("previous", Json());
          const auto offsets =
              previous.is_null() ? 0 : static_cast<std::int64_t>(offset - previous.get<Offset>());
          const std::int64_t messages = row.value("messages", std::abs(offsets));
          return offsets < 0 ? -messages : messages;
        });
  }

  // Returns how many messages were deleted before a run had passed them. Offsets that a restore has skipped are none.
  Result<std::uint64_t> deleted_unpassed(const Json& topic, const Json& progress) const {
    // The member counts only in the partitions that have a committed offset.
    const std::uint64_t counted = progress.value("lost", std::uint64_t{0});
    std::uint64_t offsets = 0;
    for (const Range& range : ranges_) offsets += range.committed ? 0 : range.first;
    if (offsets == 0 || !topic.contains("appended")) return counted + offsets;
    // The topic has gaps, so the other partitions' share is what remains of all its deleted messages.
    auto rest = topic.at("appended").get<std::int64_t>() - topic.at("messages").get<std::int64_t>();
    for (const Range& range : ranges_) {
      if (!range.committed || range.first == 0) continue;
      const auto to_zero = distance_to(range.partition, 0);
      const auto to_first = to_zero ? distance_to(range.partition, range.first) : to_zero;
      if (!to_first) return std::unexpected(to_first.error());
      rest -= *to_first - *to_zero;
    }
    return counted + static_cast<std::uint64_t>(std::max<std::int64_t>(rest, 0));
  }

  // Deleted letters no longer name their group, and the topic may be shared, or older than the group. So no more count
  // than the group has written and the topic lacks.
  Result<void> count_lost(std::uint64_t deleted) {
    if (deleted == 0) return {};
    // The total is read after the ends, so that it includes the letters before them.
    const auto group = call_for_json(cluster_, {.target = group_path(name_)});
    if (!group) return std::unexpected(group.error());
    std::uint64_t missing = group->value("jobs", Json::object()).value("dead_letters", std::uint64_t{0});
    const auto wants_more = [&missing] { return missing > 0; };
    const auto visit = [&missing](const TopicMessage& /*letter*/) { --missing; };
    for (const Range& range : ranges_) {
      if (auto scanned = scan(range, range.first, wants_more, visit); !scanned) return scanned;
    }
    report_.lost = std::min(deleted, missing);
    report_.is_lost_a_bound = missing < deleted;
    return {};
  }

  // A mistyped name must not create a topic, in which no worker would find the jobs.
  Result<void> check_chosen_topic() {
    const std::string& topic = terms_.to;
    if (topic.empty()) return {};
    if (!is_log_name(topic)) return failure(std::errc::invalid_argument, std::string(log_name_rule));
    if (topic == letters_)
      return failure(std::errc::invalid_argument, topic + " is the dead-letter topic; give --to another one");
    return partitions_of(topic).transform([](const Json* /*partitions*/) {});
  }

  // Returns the reason for doubt about each topic that may get jobs. A token that may append to a topic sees all
  // groups of that topic, whatever else they read (LG8).
  std::map<std::string, std::string> doubts_by_topic() const {
    std::vector<std::string> topics;
    for (const Json& each : group_.at("topics")) topics.push_back(each.at("topic"));
    if (!terms_.to.empty()) topics = {terms_.to};
    const auto listing = call_for_json(cluster_, {.target = "/v1/groups"});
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
    std::uint64_t left = terms_.limit.value_or(UINT64_MAX);
    const auto wants_more = [&] { return left > 0 && !doubts.empty(); };
    const auto visit = [&](const TopicMessage& letter) {
      --left;
      if (const auto found = doubts.extract(destination_of(letter)))
        add_to_list(report_.doubt, found.mapped(), "; ");
    };
    for (const Range& range : ranges_) {
      if (auto scanned = scan(range, range.unpassed(), wants_more, visit); !scanned) return scanned;
    }
    return {};
  }

  std::string destination_of(const TopicMessage& letter) const {
    return terms_.to.empty() ? std::string(error_header(letter, "topic")) : terms_.to;
  }

  Result<void> commit(std::uint32_t partition, Offset next) const {
    if (terms_.is_dry_run) return {};
    const Json body = {{"partition", partition}, {"offset", next}, {"topic_id", letters_id_}};
    return cluster_.call({"PUT", commits_path_ + "/" + letters_, body.dump()})
        .transform([](const std::string& /*json*/) {});
  }

  bool is_at_limit() const { return terms_.limit && report_.jobs + report_.left_out >= *terms_.limit; }

  // The committed offset holds back the topic's retention, so it passes the letters of other groups even at the limit.
  Result<void> redrive(const Range& range) {
    Offset next = range.unpassed();
    Offset end = range.end;
    // The commit also passes deleted letters, so that only one run reports them.
    if (next >= end && next == range.committed.value_or(0)) return {};
    // A commit that is refused has to show before any job is appended, or each run would duplicate the jobs.
    Result<void> outcome = commit(range.partition, next);
    for (const Offset first = next; outcome && next < end;) {
      const auto page = cluster_.read(letters_, range.partition, next, end - next);
      if (!page) return std::unexpected(page.error());
      if (page->runs.empty()) next = end;
      for_each_log_message(*page, [&](const Stamp& stamp, const TopicMessage& letter) {
        if (!outcome) return;
        if (is_own(letter) && is_at_limit()) end = std::min(end, stamp.offset);
        outcome = claim_.keep();
        if (outcome && stamp.offset < end && is_own(letter)) outcome = take(stamp, letter);
        if (outcome) next = std::min(stamp.offset + 1, end);
      });
      const Result<void> saved = cluster_.flush().and_then([&] { return commit(range.partition, next); });
      if (outcome) outcome = saved;
      if (events_.on_progress) events_.on_progress(next - first, range.end - first);
    }
    return outcome;
  }

  // Returns the bounds of each partition. Anybody who may append to the dead-letter topic can write a letter's headers, so
  // the list is empty for a topic that the group does not have.
  Result<const Json*> partitions_of(const std::string& topic) {
    if (const auto known = partitions_.find(topic); known != partitions_.end()) return &known->second;
    if (topic != terms_.to && topic_in(group_, topic).is_null()) return &(partitions_[topic] = Json::array());
    return describe(topic).transform(
        [&](const Json& facts) -> const Json* { return &(partitions_[topic] = facts.at("offsets")); });
  }

  Result<void> take(const Stamp& stamp, const TopicMessage& letter) {
    if (terms_.discards) {
      ++report_.jobs;
      return {};
    }
    const std::string topic(error_header(letter, "topic"));
    const auto partition = parse_integer<std::uint32_t>(error_header(letter, "partition"));
    const auto offset = parse_integer<Offset>(error_header(letter, "offset"));
    const auto partitions = partitions_of(topic);
    if (!partitions) return std::unexpected(partitions.error());
    const auto skip = [&](const char* why) {
      ++report_.left_out;
      if (events_.on_left_out)
        events_.on_left_out("the job at offset " + printable(error_header(letter, "offset")) +
                            " of partition " + printable(error_header(letter, "partition")) + " of " +
                            printable(topic) + " is left out: " + why);
      return Result<void>();
    };
    constexpr const char* is_foreign = "the group does not have that partition";
    if (!partition || !offset) return skip(is_foreign);
    const bool has_source = *partition < (*partitions)->size();
    if ((letter.key || letter.value) && (has_source || !terms_.to.empty()))
      return append(topic, *partition, letter);
    if (!has_source) return skip(is_foreign);

    constexpr const char* is_deleted = "its dead letter has no copy, and the original was deleted";
    const Json& bounds = (*partitions)->at(*partition);
    if (*offset < bounds.at("first") || *offset >= bounds.at("next")) return skip(is_deleted);
    const auto page = cluster_.read(topic, *partition, *offset, 1);
    if (!page) return std::unexpected(page.error());
    std::optional<Result<void>> outcome;
    for_each_log_message(*page, [&](const Stamp& found, const TopicMessage& original) {
      // A message that is younger than the letter belongs to a later topic of the same name.
      if (found.offset != *offset || found.time_ms > stamp.time_ms) return;
      outcome = page->runs.front().is_detailed && records::is_placeholder(original)
                    ? skip("it is too large or unreadable")
                    : append(topic, *partition, original);
    });
    return outcome ? *outcome : skip(is_deleted);
  }

  // In another topic, a job with a key goes to the partition to which producers send that key.
  Result<void> append(const std::string& source, std::uint32_t partition, const TopicMessage& job) {
    const std::string& topic = terms_.to.empty() ? source : terms_.to;
    const Target target{topic, static_cast<std::uint32_t>(partitions_.at(topic).size())};
    if (topic != source && job.key) partition = records::hash_of_key(*job.key);
    partition %= target.partitions;
    records::Message message{job.key, job.value, {}, static_cast<std::int64_t>(wall_clock_ms())};
    for (const auto& [name, value] : job.headers) {
      if (!name.starts_with(letter_header_prefix)) message.headers.push_back({name, value});
    }
    return (terms_.is_dry_run ? Result<void>() : cluster_.append(target, partition, message))
        .transform([this] { ++report_.jobs; });
  }

  Cluster& cluster_;
  const Terms& terms_;
  const Events& events_;
  Report& report_;
  const std::string name_;
  const Json group_;
  const std::string letters_;
  const std::string commits_path_;
  Claim claim_;
  std::uint64_t letters_id_ = 0;
  std::vector<Range> ranges_;
  std::map<std::string, Json> partitions_;
};

Result<std::string> dead_letter_topic_of(Cluster& cluster, const Json& group, const std::string& name) {
  if (group.value("type", "") != "share")
    return failure(std::errc::invalid_argument,
                   printable(name) + " is a consumer group, which has no dead letters");
  // A token that may not read all topics of the group sees no configs, and only a change without edits tells it so.
  const auto configured = group.contains("configs")
                              ? Result<Json>(std::in_place, group)
                              : call_for_json(cluster, {"PUT", group_path(name), R"({"configs":{}})"});
  if (!configured) return std::unexpected(configured.error());
  std::string topic =
      configured->value("configs", Json::object()).value(std::string(dead_letter_topic_config), "");
  if (topic.empty())
    return failure(std::errc::invalid_argument, "the group " + printable(name) + " has no dead-letter topic");
  return topic;
}

}  // namespace

Report run(Cluster& cluster, const Terms& terms, const Events& events) {
  Report report;
  const auto end_as = [&report](Report::End end, std::string error = {}) {
    report.end = end;
    report.error = std::move(error);
    return report;
  };
  const auto group = call_for_json(cluster, {.target = group_path(terms.group)});
  if (!group) return end_as(Report::End::no_queue, group.error().what);
  const auto letters = dead_letter_topic_of(cluster, *group, terms.group);
  if (!letters) return end_as(Report::End::no_queue, letters.error().what);
  report.dead_letter_topic = *letters;
  if (events.confirm && !events.confirm()) return end_as(Report::End::cancelled);
  Redrive redrive(cluster, terms, events, *group, report);
  if (const auto prepared = redrive.prepare(); !prepared)
    return end_as(Report::End::unprepared, prepared.error().what);
  if (!report.doubt.empty() && !terms.accepts_other_readers && !terms.is_dry_run)
    return end_as(Report::End::refused);
  if (events.on_prepared) events.on_prepared(report);
  const auto done = redrive.run();
  return done ? end_as(Report::End::done) : end_as(Report::End::incomplete, done.error().what);
}

}  // namespace bellwether::redrive

// The problem of a topic or a prefix that has used up its share (docs/internals/shares.md, SH8).
#include <array>
#include <string>
#include <vector>

#include "api/problems/rules.hpp"
#include "base/join.hpp"

namespace bellwether::problems {
namespace {

using ShareOf = UsedUpShare::Of;

struct ShareWords {
  ShareOf of;
  // The subject is a label of a metric, which every token may read. So it names no holder.
  const char* subject;
  const char* refused;
  const char* advice;
  const char* command;
};

constexpr auto share_words = std::to_array<ShareWords>({
    {ShareOf::disk, "disk", "appends",
     "Smaller topics go on. Stop the producer if it is at fault. Enlarge the disks, or give the topic a "
     "retention, which deletes its oldest messages for good. These are the sizes:",
     "bellwetherctl topics"},
    {ShareOf::prefix_limit, "prefix-limit", "appends",
     "Other topics go on. Stop the producer if it is at fault. Raise --prefix-limit on every member, or give "
     "the topics a retention, which deletes their oldest messages for good. These are the sizes:",
     "bellwetherctl topics"},
    {ShareOf::topics, "topics", "new topics",
     "Other prefixes go on. Delete the topics that are not needed. These are the topics:",
     "bellwetherctl topics"},
    {ShareOf::partitions, "partitions", "new partitions",
     "Other prefixes go on. Delete the topics that are not needed. These are their partitions:",
     "bellwetherctl topics"},
    {ShareOf::keys, "keys", "new keys and larger values",
     "Other prefixes go on. Delete the keys that are not needed, or raise --store-bytes on every member.",
     ""},
});

bool may_know_holder(const service::GrantPtr& grant, const UsedUpShare& share) {
  if (!service::refuse(grant, access::Right::operate)) return true;
  return share.of == ShareOf::keys ? service::may_see_key(grant, share.holder)
                                   : service::may_use_log(grant, share.holder);
}

// A query for one topic selects the shares that keep messages or partitions from that topic.
bool affects_topic(const UsedUpShare& share, const std::string& topic) {
  return share.of == ShareOf::disk ? topic == share.holder
                                   : share.of != ShareOf::keys && topic.starts_with(share.holder);
}

void check_share(const MemberFacts& facts, const ShareWords& words, Report& report) {
  constexpr std::size_t causes_max = 5;
  const service::ProblemQuery& query = report.query();
  std::vector<std::string> causes;
  std::size_t unnamed = 0;
  for (const UsedUpShare& share : facts.vitals.used_up_shares) {
    if (share.of != words.of || (!query.topic.empty() && !affects_topic(share, query.topic))) continue;
    if (causes.size() < causes_max && may_know_holder(query.grant, share)) {
      causes.push_back(share.cause);
    } else {
      ++unnamed;
    }
  }
  if (causes.empty() && unnamed == 0) return;
  std::string summary = "member " + id_of(facts.status.id) + " refuses " + words.refused;
  if (!causes.empty()) summary += ": " + join(causes, "; ");
  if (!causes.empty() && unnamed > 0) summary += "; the same goes for " + std::to_string(unnamed) + " more";
  report.add({.kind = Kind::share_used_up,
              .is_critical = true,
              .summary = summary,
              .advice = words.advice,
              .command = words.command,
              .member = facts.status.id,
              .topic = query.topic,
              .subject = words.subject,
              // A client that asks about one of its topics is told that the topic is refused.
              .is_hidden = causes.empty() && query.topic.empty()});
}

}  // namespace

void check_shares(const MemberFacts& facts, Report& report) {
  for (const ShareWords& words : share_words) check_share(facts, words, report);
}

}  // namespace bellwether::problems

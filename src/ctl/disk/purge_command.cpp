// Erases deleted and replaced data from every member's files (docs/internals/retention.md, RT26).
#include <algorithm>
#include <nlohmann/json.hpp>
#include <thread>

#include "base/printable.hpp"
#include "ctl/cluster/member_status.hpp"
#include "ctl/cluster/reachable_members.hpp"
#include "ctl/commands.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/progress_line.hpp"

namespace bellwether::ctl {

namespace {

using PurgeClock = std::chrono::steady_clock;

void wait_for_next_poll() {
  std::this_thread::sleep_for(std::chrono::milliseconds(200));  // no event reports progress
}

struct PurgedMember {
  MemberStatus member;
  PurgeAnswer last = {};
  PurgeClock::time_point advanced_at = PurgeClock::now();
  bool has_failed = false;

  bool is_over() const { return last.is_done || has_failed; }
};

Result<PurgeAnswer> purge_answer_in(const Result<Packet>& response) {
  if (!response) return std::unexpected(response.error());
  if (const auto* answer = std::get_if<PurgeAnswer>(&*response)) return *answer;
  return failure(std::errc::protocol_error, "the member sent an unexpected response");
}

// Shows how much of the most that was ever left is done.
void show_purge_progress(ProgressLine& line, std::uint64_t& most, std::uint64_t left,
                         const std::string& text) {
  most = std::max({most, left, std::uint64_t{1}});
  line.show(left == 0 && most == 1 ? 0 : 1 - static_cast<double>(left) / static_cast<double>(most), text);
}

Result<PurgeAnswer> purge_topics(const Options& options, Index index) {
  ProgressLine line("compacting topics");
  for (std::uint64_t most = 0;; wait_for_next_poll()) {
    auto answer = purge_answer_in(ask_the_leader(options, PurgeRequest{.topics = index}));
    if (!answer || answer->is_done) return answer;
    show_purge_progress(line, most, answer->left, "partitions left: " + std::to_string(answer->left));
  }
}

// A member fails when it has had the same problem for the whole timeout. A restart in between does no harm.
void poll_purge(const Options& options, Index index, PurgedMember& purged) {
  const auto answer =
      purge_answer_in(ask_one(purged.member.address, PurgeRequest{.files = index}, options.timeout));
  if (answer &&
      (answer->problem.empty() || answer->left != purged.last.left || answer->index > purged.last.index))
    purged.advanced_at = PurgeClock::now();
  if (answer) purged.last = *answer;
  if (!answer) purged.last.problem = answer.error().what;
  purged.has_failed = !purged.last.is_done && PurgeClock::now() - purged.advanced_at >= options.timeout;
}

void purge_files(const Options& options, Index index, std::vector<PurgedMember>& members) {
  ProgressLine line("rewriting files");
  for (std::uint64_t most = 0;; wait_for_next_poll()) {
    std::uint64_t left = 0;
    for (PurgedMember& purged : members) {
      if (!purged.is_over()) poll_purge(options, index, purged);
      if (!purged.is_over()) left += purged.last.left;
    }
    if (std::ranges::all_of(members, &PurgedMember::is_over)) return;
    show_purge_progress(line, most, left, size_in_words(left) + " left");
  }
}

int report_purge(const Options& options, const std::vector<PurgedMember>& members,
                 const std::string& topics) {
  const bool is_complete = topics.empty() && std::ranges::none_of(members, &PurgedMember::has_failed);
  nlohmann::ordered_json json = {{"done", is_complete}};
  std::string text;
  for (const PurgedMember& purged : members) {
    nlohmann::ordered_json item = {
        {"id", number(purged.member.id)}, {"address", purged.member.address}, {"purged", !purged.has_failed}};
    if (purged.has_failed) item["problem"] = printable(purged.last.problem);
    json["members"].push_back(item);
    text += "member " + std::to_string(number(purged.member.id)) + " at " + purged.member.address +
            (purged.has_failed ? " is not purged: " + printable(purged.last.problem) : " is purged") + "\n";
  }
  if (!topics.empty()) {
    json["uncompacted"] = topics;
    text += "replaced messages may remain in the topic " + printable(topics) +
            ", because of --compact-after, an open transaction, or a failure that the leader's log names\n";
  }
  const int status = print(
      options.json
          ? json.dump() + "\n"
          : text +
                "existing backups still have the data: back up to a new folder, and delete the old ones\n");
  return is_complete ? status : not_done("the purge is incomplete; run it again when the cause is gone");
}

}  // namespace

int run_purge(const Options& options) {
  if (!is_meant(options,
                "Erase deleted and replaced data for good? This includes all earlier revisions of the keys."))
    return 1;
  const auto compacted =
      purge_answer_in(ask_the_leader(options, PurgeRequest())).and_then([&](const PurgeAnswer& history) {
        return purge_topics(options, history.index);
      });
  if (!compacted) return not_done("no file was purged: " + compacted.error().what);
  // A member that lags might not know all the others.
  const auto response = ask_the_leader(options, MembersRequest());
  const auto* known = response ? std::get_if<MembersAnswer>(&*response) : nullptr;
  if (known == nullptr)
    return not_done("no file was purged: the leader has not listed the members; try again");
  const auto reachable = with_reachable_addresses(options, known->members);
  if (!reachable) return not_done("no file was purged: " + reachable.error().what);
  std::vector<PurgedMember> members;
  members.reserve(known->members.size());
  for (const MemberStatus& member : *reachable) members.push_back({member});
  purge_files(options, compacted->index, members);
  return report_purge(options, members, compacted->problem);
}

}  // namespace bellwether::ctl

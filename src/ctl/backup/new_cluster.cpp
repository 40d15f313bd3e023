#include "ctl/backup/new_cluster.hpp"

#include <algorithm>

#include "ctl/confirmation.hpp"
#include "ctl/output.hpp"
#include "settings/readers.hpp"

namespace bellwether::ctl {
namespace {

// Faust takes about a gigabyte of memory for a gap of this size, and Spark 200 batches of 100,000.
constexpr Offset large_skip = 20'000'000;

}  // namespace

settings::Flag skip_offsets_flag(Options& options) {
  const auto take = [&rule = options.skip_rule](std::string_view text) -> Result<void> {
    using Kind = backup::SkipRule::Kind;
    rule.kind = text == "clock" ? Kind::by_clock : Kind::fixed;
    if (rule.kind == Kind::by_clock || settings::into_whole_number(rule.fixed).take(text)) return {};
    return failure(std::errc::invalid_argument,
                   "give a whole number such as 0 or 5000000, or the word clock");
  };
  return {.names = "--skip-offsets",
          .value = "N|clock",
          .help =
              "leave N offsets unused after each partition's known end; clock: jump to 15 digits, above any "
              "earlier restore (default: a million, plus an estimate of the lost messages)",
          .reader = {take},
          .is_never_empty = true,
          .needs = "--data-dir"};
}

settings::Flag accept_clock_flag(Options& options) {
  return {.names = "--accept-clock",
          .help = "proceed although this machine's clock contradicts the times in the data",
          .reader = settings::into_switch(options.accept_clock),
          .needs = "--data-dir"};
}

std::string why_no_recovery(const Options& options, const std::string& plan, const std::string& cluster) {
  constexpr std::size_t confirmed_digits = 8;
  if (write_to_stdout(plan) == Written::failed) return "stdout cannot be written; nothing was changed";
  if (!options.accept_loss) return "nothing was changed: --accept-loss is needed to do it";
  return why_unconfirmed(options, cluster.substr(0, confirmed_digits),
                         "the beginning of the old cluster's name");
}

std::string line_about_skips(const state::Topics& topics, const std::vector<Offset>& skips) {
  if (skips.empty()) return "";
  const auto [least, most] = std::ranges::minmax_element(skips);
  const std::string text = "each partition skips " + std::to_string(*least);
  if (*least == *most) return text + " offsets\n";
  const PartitionId busiest = topics.ends_of_all().at(static_cast<std::size_t>(most - skips.begin())).first;
  return text + " to " + std::to_string(*most) + " offsets, the most in " +
         topics.find(topics.find(busiest)->topic_id)->name + "\n";
}

std::string advice_for_applications(const state::Topics& topics, const std::vector<Offset>& skips) {
  std::string text =
      "\nwhat applications must do before the node starts:\n"
      "  - stop every client that uses locks or elections, or a lock may get two holders\n"
      "  - stop those that cache keys or schemas, and start them again afterwards\n";
  if (topics.named_partitions() > 0)
    text +=
        "  - stop those that use transactions or write their results to topics, so that they repeat what was "
        "lost\n"
        "  - stop Kafka Streams applications, and delete their state directories, or they count twice\n";
  text +=
      "  - check other state that is newer than this data, such as Flink's checkpoints or a sink's database\n"
      "  - reset a consumer that stores its own offsets if it has read beyond the skipped ones "
      "(--skip-offsets), or it\n"
      "    misses messages; that includes offsets from an earlier restore or recovery\n"
      "  - start producers only after the consumers have reconnected, or a consumer may miss messages\n"
      "    if it uses assign(), or if its group has no offset in this data\n";
  if (std::ranges::any_of(skips, [](Offset skip) { return skip >= large_skip; }))
    text +=
        "  - the gap is large: run Spark once without maxOffsetsPerTrigger, and give Faust 65 MB for each "
        "million\n";
  return text;
}

}  // namespace bellwether::ctl

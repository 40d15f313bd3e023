#include "node/setup_watch.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <fstream>
#include <span>
#include <utility>

#include "base/checksum.hpp"
#include "base/hex.hpp"
#include "base/join.hpp"
#include "base/wall_clock.hpp"

namespace bellwether::node {
namespace {

using FlagUnit = std::pair<std::uint64_t, const char*>;

// Nothing is rounded, or two different values could look the same.
std::string in_largest_unit(std::uint64_t amount, std::span<const FlagUnit> units) {
  for (const auto& [size, name] : units) {
    if (amount > 0 && amount % size == 0) return std::to_string(amount / size) + name;
  }
  return amount == 0 ? "none" : std::to_string(amount);
}

std::string exact_duration(std::chrono::milliseconds length) {
  static constexpr auto units =
      std::to_array<FlagUnit>({{86'400'000, "d"}, {3'600'000, "h"}, {60'000, "m"}, {1'000, "s"}, {1, "ms"}});
  return in_largest_unit(static_cast<std::uint64_t>(length.count()), units);
}

std::string exact_size(std::uint64_t bytes) {
  static constexpr auto units = std::to_array<FlagUnit>({{1U << 30, "G"}, {1U << 20, "M"}, {1U << 10, "K"}});
  return in_largest_unit(bytes, units);
}

// The result is never 0, which stands for no value.
std::uint64_t short_checksum(std::span<const std::byte> bytes, std::uint64_t seed = 0) {
  return 1 + Checksum::of(bytes, seed) % 999'999'999;
}

std::string checksum_in_words(std::uint64_t checksum) {
  return checksum == 0 ? "none" : "the checksum " + std::to_string(checksum);
}

// A long list would not fit into a hello.
std::string prefix_limits_in_words(const std::vector<PrefixLimit>& limits) {
  constexpr std::size_t shown_bytes_max = 256;
  std::string list;
  for (const PrefixLimit& limit : limits) add_to_list(list, limit.prefix + "=" + exact_size(limit.bytes));
  if (list.empty()) return "none";
  return list.size() <= shown_bytes_max ? list
                                        : checksum_in_words(short_checksum(std::as_bytes(std::span(list))));
}

// The checksum of --logins is the beginning of the fingerprint that `status` and the log show.
constexpr std::size_t logins_checksum_bytes = 6;

std::string logins_in_words(std::uint64_t checksum) {
  return checksum == 0 ? "none" : "the fingerprint " + hex_of(checksum, 2 * logins_checksum_bytes) + "...";
}

}  // namespace

std::vector<std::string> shared_flags(const Options& options) {
  // A collector's URL may contain a key.
  const std::string traces = options.traces ? options.traces->text() : "";
  std::vector<std::string> flags = {
      "default-partitions=" + std::to_string(options.default_partitions),
      "default-retention=" + exact_duration(options.default_retention),
      "default-retention-bytes=" + exact_size(options.default_retention_bytes),
      options.no_new_logs ? "no-new-topics=true" : "no-new-topics=false",
      "rebalance-delay=" + exact_duration(options.initial_rebalance_delay),
      "consumer-session-timeout=" + exact_duration(options.consumer_session_timeout),
      "store-bytes=" + exact_size(options.store_bytes),
      "prefix-limit=" + prefix_limits_in_words(options.prefix_limits),
      "dns-domain=" + options.dns_domain,
      "datacenter=" + options.datacenter,
      "traces=" + checksum_in_words(traces.empty() ? 0 : short_checksum(std::as_bytes(std::span(traces)))),
      "bucket=" + (options.bucket ? options.bucket->url + options.bucket->prefix : "none")};
  if (options.bucket) {
    flags.push_back("bucket-key=" + options.bucket->cipher.mark());
    flags.push_back("bucket-history=" + exact_duration(options.bucket_history));
  }
  return flags;
}

SetupWatch::SetupWatch(NodeId self, const Options& options)
    : self_(self),
      keyring_(options.keyring),
      restore_note_(options.data_directory / "restored-from-bucket"),
      start_files_(options) {
  members_[self] = {.flags = shared_flags(options), .clock_ahead_ms = 0};
  if (!options.bucket) std::getline(std::ifstream(restore_note_), unused_bucket_);
}

std::uint64_t SetupWatch::checksum_of_secrets() const {
  if (!keyring_) return 0;
  std::uint64_t checksum = 0;
  for (const access::Keys& keys : keyring_->all())
    checksum = short_checksum(std::as_bytes(std::span(keys.mark())), checksum);
  return checksum;
}

std::uint64_t SetupWatch::checksum_of_logins() const {
  const auto logins = keyring_ ? keyring_->logins() : nullptr;
  if (!logins) return 0;
  const access::Fingerprint fingerprint = logins->file_fingerprint();
  std::uint64_t checksum = 0;
  for (const unsigned char byte : std::span(fingerprint).first<logins_checksum_bytes>())
    checksum = checksum << 8U | byte;
  return std::max<std::uint64_t>(checksum, 1);
}

void SetupWatch::on_heartbeat(NodeId from, const MemberReport& report) {
  if (report.clock_ms == 0) return;
  Member& member = members_[from];
  member.clock_ahead_ms = static_cast<std::int64_t>(report.clock_ms - wall_clock_ms());
  member.secrets = report.secrets;
  member.logins = report.logins;
}

void SetupWatch::add_to(MemberReport& report) const {
  report.clock_ms = wall_clock_ms();
  report.secrets = checksum_of_secrets();
  report.logins = checksum_of_logins();
}

void SetupWatch::add_to(service::Vitals& vitals) {
  members_[self_].secrets = checksum_of_secrets();
  members_[self_].logins = checksum_of_logins();
  for (auto& [id, shown] : vitals.members) {
    const Member& member = members_[id];
    shown.shared_flags = member.flags;
    shown.clock_ahead_ms = member.clock_ahead_ms;
    if (!member.clock_ahead_ms) continue;
    shown.shared_flags.push_back("secret=" + checksum_in_words(member.secrets));
    shown.shared_flags.push_back("logins=" + logins_in_words(member.logins));
  }
  if (const auto logins = keyring_ ? keyring_->logins() : nullptr) {
    for (auto& [label, text, refuses_logins] : logins->failures())
      vitals.login_failures.push_back(
          {.subject = std::move(label), .text = std::move(text), .is_immediate = refuses_logins});
  }
  // The files may be on the stalled disk, where a read would block this thread.
  if (!vitals.is_disk_stalled)
    vitals.unusable_files = start_files_.problems(std::chrono::steady_clock::now());
  std::error_code ignored;
  if (!unused_bucket_.empty() && !vitals.is_disk_stalled && !std::filesystem::exists(restore_note_, ignored))
    unused_bucket_.clear();
  vitals.unused_bucket = unused_bucket_;
}

}  // namespace bellwether::node

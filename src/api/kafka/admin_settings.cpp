#include "api/kafka/admin_settings.hpp"

#include <algorithm>
#include <charconv>

namespace bellwether::kafka {
namespace {

tl::unexpected<Verdict> bad_setting(std::string why) {
  return tl::unexpected(Verdict{Code::invalid_config, std::move(why)});
}

tl::expected<std::uint64_t, Verdict> retention_in(std::string_view text) {
  std::int64_t ms = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), ms);
  if (error != std::errc() || end != text.data() + text.size() || ms < -1)
    return bad_setting(
        "retention.ms is a number of milliseconds, or -1 for as long as the nodes keep messages");
  // Kafka's 0 keeps nothing, while a log's 0 keeps everything.
  return ms < 0 ? 0 : std::max<std::uint64_t>(static_cast<std::uint64_t>(ms), 1);
}

}  // namespace

tl::expected<std::uint64_t, Verdict> retention_after(const WantedSetting& wanted, std::uint64_t retain_ms) {
  if (wanted.operation < WantedSetting::set || wanted.operation > WantedSetting::subtract)
    return tl::unexpected(Verdict{Code::invalid_request, "a setting has an operation that is not known"});
  if (wanted.name != "cleanup.policy" && wanted.name != "retention.ms") return retain_ms;
  if (wanted.value.value_or("").size() > limits::setting_bytes_max)
    return bad_setting("the value of " + std::string(wanted.name) + " is longer than any that it can have");
  const bool adds =
      wanted.value && (wanted.operation == WantedSetting::set || wanted.operation == WantedSetting::append);
  if (wanted.name == "cleanup.policy" && adds && wanted.value->find("compact") != std::string_view::npos) {
    return bad_setting(
        "Bellwether does not compact logs: leave cleanup.policy at delete, and keep the latest value of each "
        "key in its store of keys and values");
  }
  if (wanted.name != "retention.ms") return retain_ms;
  if (wanted.operation > WantedSetting::reset) return bad_setting("retention.ms is no list: set it instead");
  return adds ? retention_in(*wanted.value) : 0;
}

ClusterSize size_of_cluster(service::Service& service) {
  const Packet answer = service.members();
  const auto* known = std::get_if<MembersAnswer>(&answer);
  if (known == nullptr) return {};
  const auto voters = static_cast<std::size_t>(std::ranges::count(known->members, true, &MemberStatus::vote));
  return {known->members.size(), voters / 2 + 1};
}

std::vector<ShownSetting> settings_of_log(std::uint64_t retain_ms, const ClusterSize& size) {
  using enum ShownSetting::Type;
  return {{"cleanup.policy", list, "delete"},
          {"compression.type", text, "producer"},
          {"flush.messages", int64, "1"},
          {"max.message.bytes", int32, std::to_string(limits::batch_bytes_max)},
          {"message.timestamp.type", text, "CreateTime"},
          {"min.insync.replicas", int32, std::to_string(size.majority)},
          {"retention.bytes", int64, "-1"},
          {"retention.ms", int64, retain_ms == 0 ? "-1" : std::to_string(retain_ms), retain_ms == 0},
          {"unclean.leader.election.enable", boolean, "false"}};
}

std::vector<ShownSetting> settings_of_member(const ClusterSize& size, std::uint32_t default_parts) {
  using enum ShownSetting::Type;
  return {{"compression.type", text, "producer"},
          {"connections.max.idle.ms", int64, std::to_string(limits::idle_within.count())},
          {"default.replication.factor", int32, std::to_string(size.members)},
          {"delete.topic.enable", boolean, "true"},
          {"log.cleanup.policy", list, "delete"},
          {"log.message.timestamp.type", text, "CreateTime"},
          {"message.max.bytes", int32, std::to_string(limits::batch_bytes_max)},
          {"min.insync.replicas", int32, std::to_string(size.majority)},
          {"num.partitions", int32, std::to_string(default_parts)},
          {"socket.request.max.bytes", int32, std::to_string(limits::produce_bytes_max)},
          {"unclean.leader.election.enable", boolean, "false"}};
}

}  // namespace bellwether::kafka

#include "api/kafka/client_software.hpp"

#include <array>
#include <charconv>

namespace bellwether::kafka {
namespace {

using Release = std::array<int, 3>;

constexpr Release unknown_release{};
// tests/measure/follower_faults.py has run with these releases and with the newest ones.
constexpr Release first_returning_librdkafka{2, 3, 0};
constexpr Release first_returning_java{3, 4, 0};
constexpr Release first_java_keeping_racks{4, 4, 0};
constexpr Release first_librdkafka_listing_offsets_at_leader{2, 6, 1};
// This range ends with the release that includes librdkafka's pull request 5512.
constexpr Release first_librdkafka_discarding_brokers{2, 10, 0};

constexpr std::string_view librdkafka_prefix = "rdkafka-";

// Bindings of librdkafka put their own versions first, as in 1.4.0-librdkafka-2.11.0.
Release release_in(std::string_view version) {
  if (const std::size_t at = version.rfind(librdkafka_prefix); at != std::string_view::npos)
    version.remove_prefix(at + librdkafka_prefix.size());
  if (version.starts_with('v')) version.remove_prefix(1);
  Release release{};
  const char* const end = version.data() + version.size();
  const char* dot = std::from_chars(version.data(), end, release[0]).ptr;
  if (dot == end || *dot != '.') return unknown_release;
  dot = std::from_chars(dot + 1, end, release[1]).ptr;
  if (dot != end && *dot == '.') std::from_chars(dot + 1, end, release[2]);
  return release;
}

}  // namespace

ClientSoftware ClientSoftware::named(std::string_view name, std::string_view version) {
  const Release release = release_in(version);
  if (name == "apache-kafka-java")
    return {.returns_from_follower = release >= first_returning_java,
            .needs_listed_replica = true,
            .keeps_connection_to_moved_broker = true,
            .waits_for_listed_brokers = true,
            .rebalances_without_rack = release < first_java_keeping_racks};
  // Bindings replace the library's name with their own.
  if (!name.ends_with("rdkafka") && !name.starts_with("confluent-kafka") &&
      version.find(librdkafka_prefix) == std::string_view::npos)
    return {};
  // An unknown release gets both workarounds, since a client that lacks one hangs.
  return {.waits_for_discarded_coordinator =
              release == unknown_release || release >= first_librdkafka_discarding_brokers,
          .lists_offsets_at_follower = release < first_librdkafka_listing_offsets_at_leader,
          .accepts_omitted_partitions = true,
          .returns_from_follower = release >= first_returning_librdkafka};
}

// kafkajs sends each FindCoordinator to a random broker, and keeps its list for five minutes. It does not send its name,
// so the rule covers its version of Metadata, which kafka-go's Conn.ReadPartitions sends, too.
bool keeps_dialling_listed_brokers(std::int16_t metadata_version) { return metadata_version == 6; }

}  // namespace bellwether::kafka

#include "api/kafka/client_software.hpp"

#include <charconv>
#include <utility>

namespace bellwether::kafka {
namespace {

using Release = std::pair<int, int>;

// tests/measure/follower_faults.py has run with these releases and with the newest ones.
constexpr Release first_returning_librdkafka{2, 3};
constexpr Release first_returning_java{3, 4};

// Bindings of librdkafka put their own version first, as in 1.4.0-librdkafka-2.11.0.
Release release_in(std::string_view version) {
  constexpr std::string_view library = "rdkafka-";
  if (const std::size_t at = version.find(library); at != std::string_view::npos)
    version.remove_prefix(at + library.size());
  if (version.starts_with('v')) version.remove_prefix(1);
  Release release;
  const char* const end = version.data() + version.size();
  const char* const dot = std::from_chars(version.data(), end, release.first).ptr;
  if (dot == end || *dot != '.') return {};
  std::from_chars(dot + 1, end, release.second);
  return release;
}

}  // namespace

ClientSoftware ClientSoftware::named(std::string_view name, std::string_view version) {
  // Confluent's bindings replace the library's name with their own.
  if (name.ends_with("rdkafka") || name.starts_with("confluent-kafka"))
    return {.is_librdkafka = true,
            .returns_from_follower = release_in(version) >= first_returning_librdkafka};
  if (name != "apache-kafka-java") return {};
  return {.returns_from_follower = release_in(version) >= first_returning_java, .needs_listed_replica = true};
}

}  // namespace bellwether::kafka

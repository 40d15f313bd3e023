// settings/readers.hpp: puts a value that was typed into a variable of the program: the `reader` of a Flag.
// Threads: the variable has to outlive the reading.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "settings/flag.hpp"

namespace bellwether::settings {

using std::chrono::nanoseconds;

Reader into_switch(bool& to);
Reader into_text(std::string& to);  // as it stands
Reader into_text(std::optional<std::string>& to);
Reader into_path(std::string& to);  // ~/log is in the home directory
Reader into_choice(std::string& to, const std::vector<std::string>& choices);
Reader into_number(double& to, double least, double most);

// One address, which is checked and kept as it stands: what it may lack, only the program knows (read_address).
Reader into_address(std::string& to);

// Reads a topic name. `messages` becomes an empty text, which stands for that topic wherever none is named.
Reader into_log(std::string& to);

// These add to what is there: one text, one path, each word of a list, HOST:PORT of each member.
Reader into_texts(std::vector<std::string>& to);
Reader into_paths(std::vector<std::string>& to);
Reader into_choices(std::vector<std::string>& to, const std::vector<std::string>& choices);
Reader into_members(std::vector<std::string>& to);

// --clusterip, as every program has it that talks to a cluster.
Flag members_flag(std::vector<std::string>& to, const std::string& help);

// Both bounds are taken. Errors: also a number outside of them.
Result<std::uint64_t> whole_number_within(std::string_view text, std::uint64_t least, std::uint64_t most);
Result<std::uint64_t> size_within(std::string_view text, std::uint64_t least, std::uint64_t most);
Result<nanoseconds> duration_within(std::string_view text, std::optional<nanoseconds> bare_unit,
                                    nanoseconds least, nanoseconds most);

template <typename T>
struct Held {  // by a variable that may be empty
  using Type = T;
};
template <typename T>
struct Held<std::optional<T>> {
  using Type = T;
};

template <typename Number>
Reader into_whole_number(Number& to, std::uint64_t least = 0,
                         std::uint64_t most = std::numeric_limits<typename Held<Number>::Type>::max()) {
  return {[&to, least, most](std::string_view text) -> Result<void> {
    return whole_number_within(text, least, most).transform([&to](std::uint64_t number) {
      to = static_cast<typename Held<Number>::Type>(number);
    });
  }};
}

template <typename Number>
Reader into_size(Number& to, std::uint64_t least = 0,
                 std::uint64_t most = std::numeric_limits<std::uint64_t>::max()) {
  return {[&to, least, most](std::string_view text) -> Result<void> {
    return size_within(text, least, most).transform([&to](std::uint64_t bytes) {
      to = static_cast<typename Held<Number>::Type>(bytes);
    });
  }};
}

// A bare number counts in `bare_unit`; without one it is refused.
template <typename Duration>
Reader into_duration(Duration& to, std::optional<nanoseconds> bare_unit, nanoseconds least,
                     nanoseconds most) {
  return {[&to, bare_unit, least, most](std::string_view text) -> Result<void> {
    return duration_within(text, bare_unit, least, most).transform([&to](nanoseconds length) {
      to = std::chrono::duration_cast<typename Held<Duration>::Type>(length);
    });
  }};
}

}  // namespace bellwether::settings

// producer/files/rotated_names.hpp: which names a log gets when it is rotated away: app.log.1, app.log-20261221,
// app.log.2026-12-21_10, app.log.old, app.1.log, app-20261221.log.
// Threads: pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace bellwether::producer::files {

// The names that a log may have had before it was rotated to `name`; a name can be read in several ways.
std::vector<std::string> names_before_rotation(std::string_view name);

// Returns true for app-20261221.log and app.log. Such a name may also be that of another log.
bool has_same_extension(std::string_view path, std::string_view other);

// Returns true if the name has at least as many more digits than that of its log as a date has.
bool is_dated(std::string_view name, std::string_view log);

// Returns true for app.log.1 and app.log, but not for a date or a word after the log's name.
bool is_counted(std::string_view name, std::string_view log);

// Returns true if the first digits that the name has beyond those of its log are a year of this century.
bool begins_with_year(std::string_view name, std::string_view log);

// Returns true if the names are of one series, as app.log.2 and app.log.10 are.
bool differ_in_digits(std::string left, std::string right);
// Orders names that differ in a number: app.log.9 is lower than app.log.10.
inline bool is_lower(std::string_view left, std::string_view right) {
  return left.size() != right.size() ? left.size() < right.size() : left < right;
}

std::string folder_of(std::string_view path);
std::string name_of(std::string_view path);
std::string in_folder(const std::string& folder, const std::string& name);
// Returns the logs of which a file at this path may be a rotation.
std::vector<std::string> paths_before_rotation(const std::string& path);

bool is_compressed(std::string_view name);  // app.log.2.gz
bool has_wildcard(std::string_view pattern);

}  // namespace bellwether::producer::files

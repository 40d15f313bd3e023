#include "producer/files/rotated_names.hpp"

#include <algorithm>
#include <array>
#include <filesystem>

namespace bellwether::producer::files {
namespace {

constexpr std::string_view digits = "0123456789";
constexpr std::string_view separators = ".-_";
constexpr std::string_view in_numbers_and_dates = "0123456789.-_:TZ";
constexpr std::ptrdiff_t digits_of_a_date = 6;

std::ptrdiff_t count_digits(std::string_view text) {
  return std::ranges::count_if(text, [](char each) { return digits.find(each) != std::string_view::npos; });
}

// "app.log-2026.1" without "-2026.1", and without ".1".
std::vector<std::string> without_numbers_at_end(std::string_view name, std::ptrdiff_t digits_min) {
  std::vector<std::string> found;
  const auto before = name.find_last_not_of(in_numbers_and_dates);
  if (before == std::string_view::npos) return found;
  for (auto at = name.find_first_of(separators, before + 1); at != std::string_view::npos;
       at = name.find_first_of(separators, at + 1)) {
    if (count_digits(name.substr(at)) >= digits_min) found.emplace_back(name.substr(0, at));
  }
  return found;
}

}  // namespace

// A short number in front of the extension counts only behind a dot: app-2.log is rather the log of a second instance.
std::vector<std::string> names_before_rotation(std::string_view name) {
  std::vector<std::string> found = without_numbers_at_end(name, 1);
  if (name.ends_with(".old")) found.emplace_back(name.substr(0, name.size() - 4));
  const auto dot = name.rfind('.');
  if (dot == std::string_view::npos || count_digits(name.substr(dot)) > 0) return found;
  const std::string_view front = name.substr(0, dot);
  for (const std::string& before : without_numbers_at_end(front, 1)) {
    const std::string_view number = front.substr(before.size());
    if (number.front() == '.' || count_digits(number) >= digits_of_a_date)
      found.push_back(before + std::string(name.substr(dot)));
  }
  return found;
}

bool has_same_extension(std::string_view path, std::string_view other) {
  return std::filesystem::path(path).extension() == std::filesystem::path(other).extension();
}

bool is_dated(std::string_view name, std::string_view log) {
  return count_digits(name) - count_digits(log) >= digits_of_a_date;
}

bool is_counted(std::string_view name, std::string_view log) {
  const std::string_view number = name.substr(std::min(name.size(), log.size() + 1));
  return name.starts_with(log) && !number.empty() && number.find_first_not_of("0123456789") == number.npos &&
         !is_dated(name, log);
}

bool begins_with_year(std::string_view name, std::string_view log) {
  name.remove_prefix(static_cast<std::size_t>(std::ranges::mismatch(name, log).in1 - name.begin()));
  name.remove_prefix(std::min(name.size(), name.find_first_of(digits)));
  return name.starts_with("20") && count_digits(name.substr(0, 4)) == 4;
}

bool differ_in_digits(std::string left, std::string right) {
  const bool is_same = left == right;
  const auto is_digit = [](char each) { return each >= '0' && each <= '9'; };
  std::erase_if(left, is_digit);
  std::erase_if(right, is_digit);
  return left == right && !is_same;
}

std::string folder_of(std::string_view path) {
  const auto slash = path.rfind('/');
  if (slash == std::string_view::npos) return ".";
  return std::string(path.substr(0, std::max<std::size_t>(slash, 1)));
}

std::string name_of(std::string_view path) { return std::string(path.substr(path.rfind('/') + 1)); }

std::string in_folder(const std::string& folder, const std::string& name) {
  return folder == "/" ? folder + name : folder + "/" + name;
}

std::vector<std::string> paths_before_rotation(const std::string& path) {
  std::vector<std::string> paths = names_before_rotation(name_of(path));
  for (std::string& each : paths) each = in_folder(folder_of(path), each);
  return paths;
}

bool is_compressed(std::string_view name) {
  constexpr std::array endings = {".gz", ".xz", ".bz2", ".zst", ".lz4", ".zip", ".Z"};
  return std::ranges::any_of(endings, [&](const char* each) { return name.ends_with(each); });
}

bool has_wildcard(std::string_view pattern) { return pattern.find_first_of("*?[") != std::string_view::npos; }

}  // namespace bellwether::producer::files

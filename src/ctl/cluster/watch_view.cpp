#include "ctl/cluster/watch_view.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <ctime>
#include <utility>

#include "client/describe.hpp"
#include "ctl/cluster/status_view.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::size_t rates_max = 60;
constexpr std::size_t changes_max = 8;
constexpr std::array<const char*, 8> bars = {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};

std::string clock_of(std::uint64_t now_ms) {  // of the person who looks
  const auto seconds = static_cast<std::time_t>(now_ms / 1000);
  std::tm parts{};
  localtime_r(&seconds, &parts);
  std::array<char, 16> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%H:%M:%S", &parts)};
}

std::string leader_in_words(const StatusAnswer& status) {
  if (!status.leader) return "there is no leader: " + client::describe_no_leader(status);
  return "member " + std::to_string(number(status.leader->id)) + " leads, election round " +
         std::to_string(status.ballot.round);
}

std::string in_words(const std::optional<double>& rate) {
  return rate ? std::to_string(std::llround(*rate)) + " messages/s" : "";
}

std::string bars_of(const std::deque<double>& rates) {
  const double highest = rates.empty() ? 0 : *std::ranges::max_element(rates);
  std::string text;
  for (const double rate : rates) {
    const double share = highest > 0 ? rate / highest : 0;
    text += bars[std::min(static_cast<std::size_t>(share * bars.size()), bars.size() - 1)];
  }
  return text;
}

std::size_t escape_bytes(std::string_view text) {  // of a colour at its beginning
  if (!text.starts_with("\x1b[")) return 0;
  const auto end = text.find('m');
  return end == std::string_view::npos ? 0 : end + 1;
}

std::string clipped_line(std::string_view line, std::size_t columns) {
  std::string text;
  std::size_t width = 0;
  while (!line.empty()) {
    std::size_t bytes = escape_bytes(line);
    if (bytes == 0) {
      if (++width > columns) return text + "\x1b[0m";
      bytes = 1;
      while (bytes < line.size() && (static_cast<unsigned char>(line[bytes]) & 0xc0u) == 0x80u) ++bytes;
    }
    text += line.substr(0, bytes);
    line.remove_prefix(bytes);
  }
  return text;
}

}  // namespace

void WatchView::see(StatusAnswer status, std::optional<TopicTotals> topics, std::uint64_t now_ms) {
  if (topics_ && topics && now_ms > last_ms_) {
    const auto grown = topics->appended - std::min(topics_->appended, topics->appended);
    rates_.push_back(static_cast<double>(grown) * 1000 / static_cast<double>(now_ms - last_ms_));
    if (rates_.size() > rates_max) rates_.pop_front();
  }
  last_ = std::move(status);
  topics_ = std::move(topics);
  if (!topics_) rates_.clear();
  last_ms_ = now_ms;
  missed_.clear();
  note_leader(now_ms);
}

void WatchView::note_leader(std::uint64_t now_ms) {
  const std::string leader = last_->leader ? leader_in_words(*last_) : "nobody leads";
  if (leader == leader_) return;
  leader_ = leader;
  changes_.push_front({now_ms, leader});
  if (changes_.size() > changes_max) changes_.pop_back();
}

std::optional<double> WatchView::rate() const {
  return rates_.empty() ? std::nullopt : std::optional(rates_.back());
}

std::string WatchView::screen(std::uint64_t now_ms, const Viewer& viewer) const {
  std::string text = clock_of(now_ms) + "  q or Ctrl-C quits\n";
  if (!missed_.empty()) {
    const std::string age =
        last_ ? "; what is below is " + std::to_string((now_ms - last_ms_) / 1000) + " s old" : "";
    text += (viewer.has_colour ? "\x1b[31m" : "") + missed_ + age + (viewer.has_colour ? "\x1b[0m\n" : "\n");
  }
  if (!last_) return text;
  text += "\n" + show_status(*last_, viewer, topics_ ? topics_->summary : "");
  if (!rates_.empty()) text += "\n" + bars_of(rates_) + "  " + in_words(rate()) + "\n";
  text += "\n";
  for (const Change& change : changes_) text += clock_of(change.at_ms) + "  " + change.what + "\n";
  return text;
}

std::string WatchView::line(std::uint64_t now_ms) const {
  std::string text = clock_of(now_ms) + "  ";
  if (!missed_.empty() || !last_) return text + missed_ + "\n";
  const auto answering = std::ranges::count_if(last_->members, &MemberStatus::reachable);
  text += leader_in_words(*last_) + "; " + std::to_string(answering) + " of " +
          std::to_string(last_->members.size()) + " members answer";
  if (topics_) text += "; " + std::to_string(topics_->kept) + " messages";
  if (rate()) text += ", " + in_words(rate());
  return text + "\n";
}

std::string clipped(const std::string& text, std::size_t columns, std::size_t rows) {
  std::string result;
  std::size_t at = 0;
  for (std::size_t row = 0; row < rows && at < text.size(); ++row) {
    const auto end = std::min(text.find('\n', at), text.size());
    if (row > 0) result += '\n';
    result += clipped_line(std::string_view(text).substr(at, end - at), columns);
    at = end + 1;
  }
  return result;
}

}  // namespace bellwether::ctl

#include "api/syslog/framer.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "api/syslog/limits.hpp"

namespace bellwether::syslog {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

// What stands at the beginning of a record: a count, none, or something that may still become one.
struct Count {
  enum class Kind { none, unfinished, whole };
  Kind kind = Kind::none;
  std::size_t head_bytes = 0;    // the digits and the blank
  std::size_t record_bytes = 0;  // what they say
};

constexpr std::size_t count_head_bytes_max = limits::count_digits_max + 2;  // with the blank and the `<`

Count read_count(std::string_view text) {
  const auto begin = text.substr(0, count_head_bytes_max);
  const auto behind = std::ranges::find_if_not(begin, is_digit);
  const auto digits = static_cast<std::size_t>(behind - begin.begin());
  if (digits == 0 || digits > limits::count_digits_max || begin.front() == '0') return {};
  constexpr std::string_view end = " <";
  const auto rest = begin.substr(digits, end.size());
  if (!end.starts_with(rest)) return {};
  if (rest.size() < end.size()) return {Count::Kind::unfinished};
  Count count{Count::Kind::whole, digits + 1};
  std::from_chars(begin.data(), begin.data() + digits, count.record_bytes);
  return count;
}

// Where lines end. Each of the two characters is looked for once in the whole of what was read: a stream that uses only
// one of them would otherwise be searched for the other one to its end, again and again for each line.
class LineEnds {
 public:
  explicit LineEnds(std::string_view bytes) : bytes_(bytes), lf_(bytes.find('\n')), nul_(bytes.find('\0')) {}

  // Returns the place of the first end at or behind `from`, or npos.
  std::size_t next(std::size_t from) {
    if (lf_ < from) lf_ = bytes_.find('\n', from);
    if (nul_ < from) nul_ = bytes_.find('\0', from);
    return std::min(lf_, nul_);
  }

 private:
  std::string_view bytes_;
  std::size_t lf_;
  std::size_t nul_;
};

}  // namespace

void Framer::feed(std::string_view bytes, Records& out) {
  LineEnds ends(bytes);
  for (std::size_t at = 0; at < bytes.size();) {
    const auto rest = bytes.substr(at);
    if (place_ == Place::between) {
      at += begin_record(rest);
    } else if (place_ == Place::in_counted) {
      at += read_counted(rest, out);
    } else {
      const auto end = ends.next(at);
      at += read_line(rest, end == std::string_view::npos ? end : end - at, out);
    }
  }
}

void Framer::finish(Records& out) {
  if (is_within_record()) end_record({}, out);
}

// Assigning an empty string would keep the buffer.
void Framer::release() { std::string().swap(partial_); }

std::uint64_t Framer::take_cut() { return std::exchange(cut_, 0); }

std::size_t Framer::begin_record(std::string_view bytes) {
  const bool is_continued = !partial_.empty();  // with the digits that an earlier read ended in
  const std::string joined =
      is_continued ? partial_ + std::string(bytes.substr(0, count_head_bytes_max)) : std::string();
  const Count count = read_count(is_continued ? std::string_view(joined) : bytes);
  if (count.kind == Count::Kind::unfinished) {
    hold(bytes);
    return bytes.size();
  }
  if (count.kind == Count::Kind::none) {
    place_ = Place::in_line;
    return 0;
  }
  const auto head_bytes = count.head_bytes - partial_.size();
  partial_.clear();
  counted_left_ = count.record_bytes;
  place_ = Place::in_counted;
  return head_bytes;
}

std::size_t Framer::read_counted(std::string_view bytes, Records& out) {
  const auto piece = bytes.substr(0, counted_left_);
  counted_left_ -= piece.size();
  if (counted_left_ > 0) {
    hold(piece);
  } else {
    end_record(piece, out);
  }
  return piece.size();
}

std::size_t Framer::read_line(std::string_view bytes, std::size_t end, Records& out) {
  if (end == std::string_view::npos) {
    hold(bytes);
    return bytes.size();
  }
  end_record(bytes.substr(0, end), out);
  return end + 1;
}

void Framer::hold(std::string_view piece) {
  const auto room = limits::record_bytes_max - partial_.size();
  is_cut_ = is_cut_ || piece.size() > room;
  partial_ += piece.substr(0, room);
}

// A record that came in one read goes from there to the others without another copy.
void Framer::end_record(std::string_view last_piece, Records& out) {
  const bool is_in_one_piece = partial_.empty() && last_piece.size() <= limits::record_bytes_max;
  if (!is_in_one_piece) hold(last_piece);
  std::string_view record = is_in_one_piece ? last_piece : partial_;
  if (is_cut_) {
    ++cut_;
  } else {
    record = without_line_break(record);
  }
  if (!record.empty()) out.add(record);
  if (!is_in_one_piece) release();
  is_cut_ = false;
  counted_left_ = 0;
  place_ = Place::between;
}

}  // namespace bellwether::syslog

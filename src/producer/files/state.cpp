#include "producer/files/state.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <list>
#include <optional>
#include <utility>

#include "base/join.hpp"

namespace bellwether::producer::files {
namespace {

constexpr std::string_view first_words = "bellwether-producer state ";
constexpr std::string_view first_line = "bellwether-producer state 1";
constexpr std::string_view first_line_with_updates = "bellwether-producer state 2";

// These are in the order of SkipReason.
constexpr std::array<std::string_view, 5> skip_reasons = {"unknown", "older", "copy", "replacement", "stray"};

std::string hexadecimal(std::uint64_t number) {
  std::array<char, 17> text{};
  std::snprintf(text.data(), text.size(), "%016llx", static_cast<unsigned long long>(number));
  return text.data();
}

// A path may have any byte but NUL in it.
std::string escaped(std::string_view path) {
  std::string text;
  for (const char each : path) {
    if (each == '\\') {
      text += "\\\\";
    } else if (each == '\n') {
      text += "\\n";
    } else {
      text += each;
    }
  }
  return text;
}

std::string unescaped(std::string_view text) {
  std::string path;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool is_escape = text[at] == '\\' && at + 1 < text.size();
    if (is_escape) at += 1;
    path += is_escape && text[at] == 'n' ? '\n' : text[at];
  }
  return path;
}

std::string words(std::initializer_list<std::pair<std::string_view, std::uint64_t>> values) {
  std::string text;
  for (const auto& [name, value] : values) {
    add_to_list(text, std::string(name) + " " + std::to_string(value), " ");
  }
  return text;
}

std::string text_of(const Fingerprint& fingerprint) {
  return std::to_string(fingerprint.bytes) + " " + hexadecimal(fingerprint.sum);
}

// Each line begins with the prefix.
std::string text_of(const FileRecord& file, const std::string& prefix) {
  std::string text = prefix + words({{"file", file.key},
                                     {"place", file.content.place},
                                     {"device", file.id.device},
                                     {"inode", file.id.inode}});
  text += " head " + text_of(file.content.head) + " tail " + text_of(file.content.tail);
  if (file.is_inside_line) text += " inside-line";
  if (file.is_ignored) text += " ignored-copy-of " + std::to_string(file.copy_of);
  text += "\n" + prefix + "log " + escaped(file.log) + "\n" + prefix + "path " + escaped(file.path) + "\n";
  if (!file.target.empty()) text += prefix + "#target " + escaped(file.target) + "\n";
  if (!file.origin.empty()) text += prefix + "#named " + escaped(file.origin) + "\n";
  if (file.own_path != file.origin) text += prefix + "#own " + escaped(file.own_path) + "\n";
  if (file.born_ns != 0) text += prefix + words({{"#born", file.born_ns}}) + "\n";
  if (file.size != 0) text += prefix + words({{"#size", file.size}}) + " " + text_of(file.end) + "\n";
  if (file.modified_ns != 0) text += prefix + "#modified " + std::to_string(file.modified_ns) + "\n";
  if (file.followed_ns != 0) text += prefix + "#followed " + std::to_string(file.followed_ns) + "\n";
  if (file.was_vacated) text += prefix + "#vacated\n";
  if (file.is_live) text += prefix + "#live\n";
  if (file.skip_reason != SkipReason::unknown)
    text += prefix + "#skipped " + std::string(skip_reasons.at(static_cast<std::size_t>(file.skip_reason))) +
            "\n";
  return text;
}

std::string note_line(std::string_view kind, std::uint64_t number, const std::string& text) {
  return text.empty() ? "" : words({{kind, number}}) + " " + escaped(text) + "\n";
}

std::string text_of(const GroupRecord& group) {
  return words({{"group", group.sequence},
                {"file", group.file},
                {"from", group.from},
                {"to", group.to},
                {"lines", group.lines}}) +
         " sum " + hexadecimal(group.sum) + "\n" + note_line("#origin", group.sequence, group.origin) +
         note_line("#key", group.sequence, group.message_key);
}

// One line, word by word. After the first word that does not fit, nothing fits any more.
class Line {
 public:
  explicit Line(std::string_view text) : rest_(text) {}

  std::string_view word() {
    const auto end = rest_.find(' ');
    const std::string_view found = rest_.substr(0, end);
    rest_ = end == std::string_view::npos ? std::string_view() : rest_.substr(end + 1);
    return found;
  }
  Line& name(std::string_view wanted) {
    fits_ = word() == wanted && fits_;
    return *this;
  }
  template <typename Number>
  Line& number(Number& number, int base = 10) {
    const std::string_view text = word();
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
    fits_ = fits_ && error == std::errc() && end == text.data() + text.size() && !text.empty();
    return *this;
  }
  Line& fingerprint(Fingerprint& fingerprint) {
    return number(fingerprint.bytes).number(fingerprint.sum, 16);
  }
  bool has_more() const { return !rest_.empty(); }
  bool fits() const { return fits_ && rest_.empty(); }
  std::string_view rest() const { return rest_; }

 private:
  std::string_view rest_;
  bool fits_ = true;
};

bool read_file(Line line, std::vector<FileRecord>& files) {
  FileRecord file;
  line.number(file.key).name("place").number(file.content.place);
  line.name("device").number(file.id.device).name("inode").number(file.id.inode);
  line.name("head").fingerprint(file.content.head).name("tail").fingerprint(file.content.tail);
  while (line.has_more()) {
    const std::string_view mark = line.word();
    if (mark != "inside-line" && mark != "ignored-copy-of") return false;
    (mark == "inside-line" ? file.is_inside_line : file.is_ignored) = true;
    if (file.is_ignored) line.number(file.copy_of);
  }
  const bool is_possible = file.content.tail.bytes <= file.content.place &&
                           file.content.tail.bytes <= tail_bytes_max &&
                           file.content.head.bytes <= head_bytes_max;
  files.push_back(std::move(file));
  return line.fits() && is_possible;
}

bool read_group(Line line, State& state) {
  GroupRecord group;
  line.number(group.sequence).name("file").number(group.file).name("from").number(group.from);
  line.name("to").number(group.to).name("lines").number(group.lines).name("sum").number(group.sum, 16);
  state.groups.push_back(group);
  return line.fits() && group.from < group.to;
}

// A user may have removed the line of the batch, so an origin or a key without its batch is no error.
void read_note(Line line, State& state, std::string GroupRecord::*field) {
  Sequence sequence = 0;
  line.number(sequence);
  if (!state.groups.empty() && state.groups.back().sequence == sequence)
    state.groups.back().*field = unescaped(line.rest());
}

void read_partition(Line line, State& state) {
  std::uint16_t partition = 0;
  if (Line(line.word()).number(partition).fits()) state.partitions[unescaped(line.rest())] = partition;
}

bool read_producer(Line line, State& state) {
  std::uint64_t producer = 0;
  line.number(producer).name("next").number(state.next);
  state.producer = ProducerId(producer);
  return line.fits() && state.next > 0;
}

void read_size(Line line, FileRecord& file) {
  std::uint64_t size = 0;
  Fingerprint end;
  if (!line.number(size).fingerprint(end).fits() || end.bytes > std::min<std::uint64_t>(size, tail_bytes_max))
    return;
  file.size = size;
  file.end = end;
}

bool read_line_of_file(std::string_view text, std::vector<FileRecord>& files) {
  Line line(text);
  const std::string_view kind = line.word();
  if (kind == "file") return read_file(line, files);
  if (files.empty()) return kind.starts_with('#');
  if (kind == "log") return files.back().log = unescaped(line.rest()), true;
  if (kind == "path") return files.back().path = unescaped(line.rest()), true;
  if (kind == "#target") files.back().target = unescaped(line.rest());
  if (kind == "#named") files.back().own_path = files.back().origin = unescaped(line.rest());
  if (kind == "#own") files.back().own_path = unescaped(line.rest());
  if (kind == "#born") line.number(files.back().born_ns);
  if (kind == "#size") read_size(line, files.back());
  if (kind == "#modified") line.number(files.back().modified_ns);
  if (kind == "#followed") line.number(files.back().followed_ns);
  if (kind == "#vacated") files.back().was_vacated = true;
  if (kind == "#live") files.back().is_live = true;
  if (const auto reason = std::ranges::find(skip_reasons, line.rest());
      kind == "#skipped" && reason != skip_reasons.end())
    files.back().skip_reason = static_cast<SkipReason>(reason - skip_reasons.begin());
  return kind.starts_with('#');
}

bool read_line(std::string_view text, State& state) {
  Line line(text);
  const std::string_view kind = line.word();
  if (text.empty()) return true;
  if (kind == "#former") return read_line_of_file(line.rest(), state.former);
  if (kind == "#origin") read_note(line, state, &GroupRecord::origin);
  if (kind == "#key") read_note(line, state, &GroupRecord::message_key);
  if (kind == "#partition") read_partition(line, state);
  if (kind == "#archive") state.archives.insert(unescaped(line.rest()));
  if (kind == "group") return read_group(line, state);
  if (kind == "producer") return read_producer(line, state);
  if (kind == "destination") return state.destination = line.rest(), true;
  if (kind == "cluster") return state.cluster = line.rest(), true;
  if (kind == "pattern") return state.patterns.push_back(unescaped(line.rest())), true;
  return read_line_of_file(text, state.files);
}

bool read_line(std::string_view text, StateUpdate& update) {
  Line line(text);
  const std::string_view kind = line.word();
  if (kind == "drop-file") return line.number(update.dropped_files.emplace_back()).fits();
  if (kind == "drop-former") return line.number(update.dropped_former.emplace_back()).fits();
  if (kind == "drop-partition") return update.dropped_partitions.push_back(unescaped(line.rest())), true;
  if (kind == "#drop-archive") return update.dropped_archives.push_back(unescaped(line.rest())), true;
  if (kind != "order") return read_line(text, update.changed);
  while (line.has_more()) line.number(update.order.emplace_back());
  return line.fits();
}

// Removes the first line from the text. Returns nullopt if the text has no whole line.
std::optional<std::string_view> take_line(std::string_view& text) {
  const auto end = text.find('\n');
  if (end == std::string_view::npos) return std::nullopt;
  return std::exchange(text, text.substr(end + 1)).substr(0, end);
}

std::unexpected<Error> unreadable(std::string what) {
  return failure(std::errc::invalid_argument, std::move(what));
}

// Removes the first update from the text, and returns its lines. Returns nullopt if the update is not intact.
std::optional<std::string_view> take_update(std::string_view& text) {
  std::string_view rest = text;
  Fingerprint wanted;
  if (!Line(take_line(rest).value_or("")).name("update").fingerprint(wanted).fits()) return std::nullopt;
  const std::string_view lines = rest.substr(0, wanted.bytes);
  if (fingerprint_of(lines) != wanted) return std::nullopt;
  text = rest.substr(lines.size());
  return lines;
}

// Keeps records in order while updates replace, move and drop them by key.
class OrderedRecords {
 public:
  explicit OrderedRecords(const std::vector<FileRecord>& records) { apply(records, {}); }

  void apply(const std::vector<FileRecord>& changed, const std::vector<std::uint32_t>& dropped) {
    for (const std::uint32_t key : dropped) {
      if (const auto found = by_key_.extract(key)) records_.erase(found.mapped());
    }
    for (const FileRecord& record : changed) {
      const auto [found, is_new] = by_key_.try_emplace(record.key);
      if (is_new) found->second = records_.emplace(records_.end());
      *found->second = record;
    }
  }
  void move_to_end(std::uint32_t key) {
    const auto found = by_key_.find(key);
    if (found != by_key_.end()) records_.splice(records_.end(), records_, found->second);
  }
  std::vector<FileRecord> all() const { return {records_.begin(), records_.end()}; }

 private:
  std::list<FileRecord> records_;
  std::map<std::uint32_t, std::list<FileRecord>::iterator> by_key_;
};

Result<State> with_updates(State state, std::string_view text) {
  OrderedRecords files(state.files);
  OrderedRecords former(state.former);
  while (std::optional<std::string_view> lines = take_update(text)) {
    StateUpdate update;
    while (const auto line = take_line(*lines)) {
      if (!read_line(*line, update))
        return unreadable("an update cannot be understood: " + std::string(*line));
    }
    state.cluster = update.changed.cluster;
    state.producer = update.changed.producer;
    state.next = update.changed.next;
    state.groups = update.changed.groups;
    for (const std::string& log : update.dropped_partitions) state.partitions.erase(log);
    for (const auto& [log, partition] : update.changed.partitions) state.partitions[log] = partition;
    for (const std::string& path : update.dropped_archives) state.archives.erase(path);
    state.archives.merge(update.changed.archives);
    files.apply(update.changed.files, update.dropped_files);
    former.apply(update.changed.former, update.dropped_former);
    for (const std::uint32_t key : update.order) files.move_to_end(key);
  }
  if (text.find("\nupdate ") != std::string_view::npos)
    return unreadable("an update before the last one is damaged");
  state.files = files.all();
  state.former = former.all();
  return state;
}

std::string lines_of(const State& state) {
  std::string text;
  // This line has no #, so that an older release refuses the state instead of shipping to `messages` with it.
  if (!state.destination.empty()) text += "destination " + state.destination + "\n";
  if (!state.cluster.empty()) text += "cluster " + state.cluster + "\n";
  if (state.producer != no_producer)
    text += words({{"producer", number(state.producer)}, {"next", state.next}}) + "\n";
  for (const std::string& pattern : state.patterns) text += "pattern " + escaped(pattern) + "\n";
  for (const auto& [log, partition] : state.partitions) text += note_line("#partition", partition, log);
  for (const FileRecord& file : state.files) text += text_of(file, "");
  for (const FileRecord& file : state.former) text += text_of(file, "#former ");
  for (const std::string& path : state.archives) text += "#archive " + escaped(path) + "\n";
  for (const GroupRecord& group : state.groups) text += text_of(group);
  return text;
}

}  // namespace

std::string to_text(const State& state) {
  return std::string(first_line) +
         "\n# How far each file was shipped, and the groups of lines without an answer.\n" + lines_of(state) +
         "end\n";
}

// An older release stops reading at "end". The number makes it refuse the state instead of missing the updates.
std::string open_for_updates(std::string_view text) {
  return std::string(first_line_with_updates).append(text.substr(first_line.size()));
}

bool is_open_for_updates(std::string_view text) { return take_line(text) == first_line_with_updates; }

std::string to_text(const StateUpdate& update) {
  std::string text = lines_of(update.changed);
  for (const std::uint32_t key : update.dropped_files) text += words({{"drop-file", key}}) + "\n";
  for (const std::uint32_t key : update.dropped_former) text += words({{"drop-former", key}}) + "\n";
  for (const std::string& log : update.dropped_partitions) text += "drop-partition " + escaped(log) + "\n";
  for (const std::string& path : update.dropped_archives) text += "#drop-archive " + escaped(path) + "\n";
  if (!update.order.empty()) {
    text += "order";
    for (const std::uint32_t key : update.order) text.append(" ").append(std::to_string(key));
    text += "\n";
  }
  return "update " + text_of(fingerprint_of(text)) + "\n" + text;
}

Result<State> parse_state(std::string_view text) {
  State state;
  const bool has_updates = is_open_for_updates(text);
  for (std::size_t number = 1; const auto taken = take_line(text); ++number) {
    const std::string_view line = *taken;
    if (number == 1 && line != first_line && !has_updates) {
      const bool is_newer = line.starts_with(first_words);
      return unreadable(is_newer ? "it is of another release (\"" + std::string(line) + "\")"
                                 : std::string("it is not a state file of bellwether-producer"));
    }
    if (line == "end") return has_updates ? with_updates(std::move(state), text) : std::move(state);
    if (number > 1 && !read_line(line, state))
      return unreadable("line " + std::to_string(number) + " cannot be understood: " + std::string(line));
  }
  return unreadable("its end is missing");
}

}  // namespace bellwether::producer::files

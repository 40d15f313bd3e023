// A logger and the tools that look after its files: logrotate, gzip and sed. Each tool works in steps of one
// system call, so that a test can put any call of the shipper between two of them.
#pragma once

#include <deque>
#include <functional>
#include <list>
#include <map>
#include <random>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include "gzipped.hpp"
#include "memory_files.hpp"
#include "producer/files/content.hpp"
#include "producer/files/lister.hpp"
#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {

// The loggers of one history share this.
struct World {
  MemoryFiles& files;
  std::mt19937_64 random;
  // Counts the changes of the files.
  int clock = 0;
  // The shipper has seen and saved all changes up to this one.
  int seen_until = -1;
  int started_at = 0;
  // If this is false, each line stays in some file.
  bool may_destroy = true;
  // If this is false, `compress` always comes with `create`.
  bool may_omit_create = true;
  std::vector<std::string> patterns{};
  std::string told{};

  int pick(int below) { return static_cast<int>(random() % static_cast<std::uint64_t>(below)); }
  bool one_in(int cases) { return pick(cases) == 0; }
  void tell(const std::string& what) { told += std::to_string(++clock) + " " + what + "\n"; }
};

// What a logger has written into one file, between two rotations.
struct Generation {
  struct Line {
    std::string text;
    int written_at = 0;
    // The line was destroyed, and the shipper had not seen it or may have seen it.
    enum class Fate { kept, destroyed_unseen, destroyed } fate = Fate::kept;
  };
  std::vector<Line> lines;
  std::set<std::string> names;
  std::string path;
  int number = 0;
  int opened_at = 0;
  bool is_destroyed = false;
  // The shipper has stored everything that the file had at some moment.
  bool was_shipped = false;
  bool was_rewritten = false;
  // The file has the name of an archive, and has not grown since the shipper saw it, or its log is new.
  bool may_be_skipped = false;
  std::optional<std::string> archive;
};

class Logger {
 public:
  // A logger that counts upward goes on in app.log.1 when app.log is full, and renames nothing.
  enum class Style { create, copytruncate, renamecopy, recreate, daily, upward };
  // app.log.1, app.log-20270101, app.1.log and app-20270101.log.
  enum class Names { number_last, date_last, number_inside, date_inside };

  Logger(World& world, std::string log_path, Style log_style, Names log_names, std::string log_header)
      : path(std::move(log_path)),
        style(log_style),
        names(log_names),
        header(std::move(log_header)),
        world_(world) {}

  const std::string path;
  const Style style;
  const Names names;
  const std::string header;
  // The oldest comes first, and the logger writes into the last one.
  std::list<Generation> generations;
  // These are logrotate's `compress` without `delaycompress`, and `olddir`. Neither may cost a line.
  bool compresses = false;
  bool has_olddir = false;

  bool renames_nothing() const { return style == Style::daily || style == Style::upward; }

  // The log of such a job may have only its short header, which is the beginning of the next log.
  bool is_nightly_job() const {
    return style == Style::recreate && path == "/log/app.log" && !header.empty() &&
           header.size() < head_bytes_max;
  }
  bool is_busy() const { return !steps_.empty(); }
  void step() {
    const std::function<void()> next = std::move(steps_.front());
    steps_.pop_front();
    next();
    worked_at_ = world_.clock;
  }
  void finish() {
    while (is_busy()) step();
  }

  void write() {
    if (is_paused_ || (is_edit_unseen() && is_blank())) return;
    // A rotated file that gets its first lines late looks like another log.
    if (is_open_ && is_blank() && !renames_nothing() && generations.back().path != path) return;
    Generation& current = open();
    const std::string name = current_name();
    world_.tell("write " + current.path + " from line " + std::to_string(written_) + " of " + name);
    const bool grows = !current.lines.empty() && current.lines.front().written_at <= world_.seen_until;
    if (grows && renames_nothing()) current.may_be_skipped = false;
    // A file that is named like a rotation keeps an unfinished line only once the shipper knows it to be a log.
    const bool may_stop_inside_line =
        (grows && current.opened_at < world_.started_at) || !is_named_like_rotation(name);
    for (int lines = world_.pick(world_.one_in(4) ? 40 : 6); lines >= 0; --lines) {
      end_line();
      const std::string line = name + " " + std::to_string(written_++) + std::string(world_.pick(30), '.');
      current.lines.push_back({line, world_.clock});
      files().append(current.path, line);
      is_inside_line_ = true;
      if (lines > 0 || (current.lines.size() == 1 && !header.empty()) || !may_stop_inside_line ||
          !world_.one_in(3))
        end_line();
    }
  }
  void end_line() {
    if (std::exchange(is_inside_line_, false)) files().append(generations.back().path, "\n");
  }

  // A file that has come and gone while its log was missing is searched for when the log returns.
  void return_if_missing() {
    if (compresses && style == Style::create && !files().exists(path)) open();
  }

  // ---- These begin a piece of work, unless the shipper could not tell it from another one (docs/internals/producer.md).

  void rotate() {
    if (is_busy() || !is_open_ || (is_edit_unseen() && !renames_nothing())) return;
    if (renames_nothing()) return later("next file", [this] { close(), day_ += 1; });
    if (style == Style::recreate) return recreate();
    if (!has_seen_lines() && (style == Style::renamecopy || !is_known_by_name())) return;
    if (has_olddir && !can_find_olddir()) return;
    make_way();
    rotated_at_[&generations.back()] = world_.clock + 1;
    const std::string name = rotated_name(is_dated() ? ++day_ : 1);
    style == Style::copytruncate ? copy_and_truncate(name) : rename_and_create(name);
    if (compresses) gzip(&generations.back(), name);
  }

  void compress() {
    Generation* file =
        style == Style::daily && is_open_ && world_.one_in(2) ? &generations.back() : any(false);
    if (is_busy() || file == nullptr || !world_.may_destroy || is_edit_unseen()) return;
    if (files().exists(file->path + ".gz")) return;
    if (is_current(*file)) close();
    // The logger would otherwise open the file that gzip is about to remove.
    is_paused_ = style == Style::daily;
    gzip(file, file->path);
  }

  void decompress() {
    Generation* file = any(true);
    if (is_busy() || file == nullptr || !may_edit() || files().exists(file->path) || has_olddir) return;
    if (renames_nothing() && file->path == current_name()) return;
    if (style == Style::upward && file != &generations.front() && generations.front().is_destroyed) return;
    const std::string name = file->path;
    file->was_rewritten = is_editing_ = true;
    later("create " + name, [=, this] { files().create(name); });
    for (std::size_t at = 0; at < file->archive->size(); at += 1100)
      later("decompress " + name, [=, this] { files().append(name, file->archive->substr(at, 1100)); });
    later("remove " + name + ".gz", [=, this] {
      files().modified_ns(name) = files().modified_ns(name + ".gz");
      files().remove(name + ".gz");
      file->archive.reset();
      destroy(*file);
    });
  }

  void edit() {
    Generation* file = any(false);
    if (is_busy() || file == nullptr || !world_.may_destroy || !may_edit() || renames_nothing()) return;
    if (file->lines.empty() || !is_anchored() || has_olddir) return;
    if ((compresses || style == Style::renamecopy) && !header.empty()) return;
    const std::string line = file->lines[world_.pick(static_cast<int>(file->lines.size()))].text + "\n";
    std::string text = files().text(file->path);
    if (const auto at = text.find(line); at != std::string::npos) text.erase(at, line.size());
    file->was_rewritten = is_editing_ = true;
    needs_anchor_ = true;
    later("write the edited " + file->path, [=, this] { files().append(file->path + "~sed", text); });
    later("replace " + file->path,
          [=, this] { files().rename(file->path + "~sed", file->path), destroy(*file); });
  }

  void remove_oldest() {
    const auto oldest =
        std::ranges::find_if(generations, [](const auto& each) { return !each.path.empty(); });
    if (is_busy() || oldest == generations.end() || is_current(*oldest) || !world_.may_destroy) return;
    if (is_edit_unseen() || (renames_nothing() && oldest->path == current_name())) return;
    if (has_olddir && !is_seen()) return;
    later("remove " + oldest->path, [=, this] {
      files().remove(oldest->archive ? oldest->path + ".gz" : oldest->path);
      destroy(*oldest);
      // A file whose archive goes while it grows looks as if it was being decompressed.
      for (Generation& each : generations)
        each.may_be_skipped = each.may_be_skipped || each.path == oldest->path;
      oldest->path.clear();
    });
  }

 private:
  MemoryFiles& files() { return world_.files; }
  static bool is_named_like_rotation(const std::string& name) {
    return !names_before_rotation(name_of(name)).empty();
  }
  bool is_dated() const { return names == Names::date_last || names == Names::date_inside; }
  bool is_current(const Generation& file) const { return is_open_ && &file == &generations.back(); }
  bool is_blank() const { return !is_open_ || generations.back().lines.empty(); }
  bool is_seen() const { return !is_busy() && worked_at_ <= world_.seen_until; }

  // A new file with the number of a former one is either an edit or a rotation that the shipper has missed. It
  // can tell only if the log has not changed its file meanwhile.
  bool may_edit() const {
    const auto had_only_header = [](const Generation& each) {
      return each.is_destroyed && each.lines.empty();
    };
    if (!header.empty() && std::ranges::any_of(generations, had_only_header)) return false;
    return is_seen() && (has_unique_names() || is_anchored());
  }
  bool has_unique_names() const { return is_dated() && header.empty() && world_.files.has_birth_times; }
  bool is_opening_seen() const { return generations.back().opened_at <= world_.seen_until; }
  bool has_seen_lines() const {
    return !is_blank() && generations.back().lines.front().written_at <= world_.seen_until;
  }
  // Returns true if the shipper can tell this log's files even if it has seen none of their lines.
  bool is_known_by_name() const {
    const auto is_kept = [&](const Generation& file) {
      if (file.is_destroyed || file.may_be_skipped || file.opened_at > world_.seen_until) return false;
      return !is_named_like_rotation(path) || (file.opened_at > world_.started_at && !file.lines.empty() &&
                                               file.lines.front().written_at <= world_.seen_until);
    };
    return world_.started_at == 0 ||
           (world_.files.has_birth_times && std::ranges::any_of(generations, is_kept));
  }
  // The shipper takes rotations from a subfolder only if it finds there the lines of the last file that it has seen.
  bool can_find_olddir() const {
    if (world_.started_at == 0) return true;
    const auto seen = std::ranges::find_if(generations | std::views::reverse, [this](const Generation& file) {
      return !file.lines.empty() && file.lines.front().written_at <= world_.seen_until;
    });
    if (seen == generations.rend() || seen->is_destroyed) return false;
    return &*seen == &generations.back() || world_.seen_until < rotated_at_.at(&*seen);
  }
  bool is_anchored() const {
    return has_seen_lines() || (is_open_ && is_blank() && world_.files.has_birth_times &&
                                !is_named_like_rotation(path) && is_opening_seen());
  }
  bool is_edit_unseen() {
    is_editing_ = is_editing_ && !is_seen();
    needs_anchor_ = needs_anchor_ && is_editing_;
    return is_editing_ && (needs_anchor_ || !has_unique_names());
  }

  std::string rotated_name(int number) const {
    const std::string mark =
        is_dated() ? "-" + std::to_string(20270100 + number) : "." + std::to_string(number);
    const bool is_last = names == Names::number_last || names == Names::date_last;
    const std::string base = has_olddir ? folder_of(path) + "/old/" + name_of(path) : path;
    return is_last ? base + mark : std::string(base).insert(base.rfind('.'), mark);
  }
  std::string current_name() const {
    return style == Style::daily || (style == Style::upward && day_ > 0) ? rotated_name(day_) : path;
  }

  void later(const std::string& what, std::function<void()> work) {
    steps_.emplace_back([=, this] { world_.tell(what), work(); });
  }

  Generation* any(bool is_compressed) {
    std::vector<Generation*> found;
    for (Generation& each : generations) {
      if (!each.path.empty() && !is_current(each) && each.archive.has_value() == is_compressed)
        found.push_back(&each);
    }
    return found.empty() ? nullptr : found[world_.pick(static_cast<int>(found.size()))];
  }

  Generation& open() {
    if (std::exchange(is_open_, true)) return generations.back();
    const bool follows_skipped = is_named_like_rotation(path) && !generations.empty() &&
                                 (generations.back().may_be_skipped || generations.back().is_destroyed);
    Generation& current = generations.emplace_back();
    place(current, current_name());
    current.may_be_skipped = style == Style::daily ? files().exists(current.path + ".gz") : follows_skipped;
    world_.tell("open " + current.path);
    current.opened_at = world_.clock;
    files().append(current.path, header);
    return current;
  }
  void close() {
    end_line();
    is_open_ = false;
  }

  static void place(Generation& file, const std::string& name) { file.names.insert(file.path = name); }
  void move(Generation& file, const std::string& name) {
    const std::string ending = file.archive ? ".gz" : "";
    files().rename(file.path + ending, name + ending);
    place(file, name);
  }
  void destroy(Generation& file, std::size_t from = 0) {
    using Fate = Generation::Line::Fate;
    file.is_destroyed = file.is_destroyed || from == 0;
    for (Generation::Line& line : std::span(file.lines).subspan(from)) {
      if (line.fate == Fate::kept)
        line.fate = line.written_at <= world_.seen_until ? Fate::destroyed : Fate::destroyed_unseen;
    }
  }

  void make_way() {
    for (Generation& each : generations) {
      each.number += 1;
      if (is_dated() || each.path.empty() || is_current(each)) continue;
      later("rename " + each.path, [this, &each] { move(each, rotated_name(each.number)); });
    }
  }

  void gzip(Generation* file, const std::string& name) {
    later("create " + name + ".gz", [=, this] { files().append(name + ".gz", "\x1f\x8b"); });
    later("remove " + name, [=, this] {
      file->archive = files().text(name);
      files().append(name + ".gz", gzipped(*file->archive).substr(2));
      files().modified_ns(name + ".gz") = files().modified_ns(name);
      files().remove(name);
      file->names.insert(name + ".gz");
      if (!compresses) destroy(*file);
      // Only the loss of another file makes the shipper search for a file that it has never seen.
      if (!compresses && !file->lines.empty() && file->lines.front().written_at > world_.seen_until)
        file->was_rewritten = true;
      is_paused_ = false;
    });
  }

  void rename_and_create(const std::string& name) {
    Generation* old = &generations.back();
    later("rename " + path, [=, this] { move(*old, style == Style::create ? name : path + ".tmp"); });
    // A matching name is taken for a log of its own while its log has no file in sight.
    const bool must_create =
        has_olddir || (compresses && (!world_.may_omit_create || is_named_by(world_.patterns, name)));
    if (style == Style::renamecopy || must_create || world_.one_in(2))
      later("create " + path, [this] { files().create(path); });
    later("reopen " + path, [this] { close(), world_.one_in(2) ? (void)open() : void(); });
    if (style == Style::create) return;
    later("create " + name, [=, this] { files().create(name); });
    later("copy to " + name, [=, this] { files().append(name, files().text(old->path)); });
    later("remove " + path + ".tmp", [=, this] { files().remove(old->path), place(*old, name); });
  }

  void copy_and_truncate(const std::string& name) {
    Generation* old = &generations.back();
    const auto copy = [=, this](std::size_t bytes) {
      files().append(name, files().text(path).substr(files().text(name).size(), bytes));
    };
    const auto copied = std::make_shared<std::size_t>();
    later("create " + name, [=, this] { files().create(name); });
    if (world_.one_in(2)) later("copy a part to " + name, [=] { copy(1100); });
    later("copy to " + name, [=, this] {
      end_line();
      copy(std::string::npos);
      *copied = old->lines.size();
      is_paused_ = !world_.may_destroy;
    });
    later("truncate " + path, [=, this] {
      close();
      files().truncate(path);
      // A copy that lacks the last lines may not be recognized out of sight.
      const bool is_doubtful = (compresses || has_olddir) && *copied < old->lines.size();
      destroy(*old, is_doubtful ? 0 : *copied);
      place(*old, name);
      is_paused_ = false;
    });
  }

  void recreate() {
    if (!world_.may_destroy) return;
    Generation* old = &generations.back();
    later("remove " + path, [=, this] {
      close();
      files().remove(path);
      destroy(*old);
      old->path.clear();
    });
    if (is_nightly_job()) later("reopen " + path, [this] { open(); });
  }

  World& world_;
  std::deque<std::function<void()>> steps_;
  std::map<const Generation*, int> rotated_at_;
  int written_ = 0;
  int day_ = 0;
  int worked_at_ = 0;
  bool is_open_ = false;
  bool is_inside_line_ = false;
  bool is_paused_ = false;
  bool is_editing_ = false;
  bool needs_anchor_ = false;
};

}  // namespace bellwether::producer::files

// Seeded histories of loggers, rotations, edits, packets and kills. The files change between any two calls of the
// shipper. The invariant: each line is stored once and in order, or it was destroyed or skipped in time for the
// shipper to know, and the shipper has named its file.
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <unordered_map>

#include "logger.hpp"
#include "shipping.hpp"

namespace bellwether::producer::files::kills_test {
namespace {

using std::chrono::milliseconds;
using Style = Logger::Style;
using Names = Logger::Names;
using Fate = Generation::Line::Fate;

class History {
 public:
  History(std::uint64_t seed, bool may_omit_create) : world_{shipping_.files, std::mt19937_64(seed)} {
    world_.may_omit_create = may_omit_create;
    set_up_shipper();
    add_loggers();
    make_old_files();
    shipping_.files.on_access = [this, kill = shipping_.files.on_access] {
      kill();
      if (interruptions_left_ == 0 || !world_.one_in(calls_per_interruption_)) return;
      interruptions_left_ -= 1;
      world_.tell("  within the shipper's turn:");
      for (int changes = world_.pick(4); changes >= 0; --changes) change_files();
    };
  }

  void run(int steps) {
    for (int step = 0; step < steps && !shipping_.error; ++step) one_step();
    for (Logger& logger : loggers_) logger.finish(), logger.end_line(), logger.return_if_missing();
    shipping_.calls_until_kill.reset();
    shipping_.is_disk_full = false;
    for (int idle = 0, turns = 0; idle < 6 && !shipping_.error; ++turns) {
      ASSERT_LT(turns, 200) << "the shipper does not finish\n" << report();
      turn(milliseconds(3000), 0);
      idle = shipping_.shipper().has_shipped_all() ? idle + 1 : 0;
      exchange_packets();
    }
  }

  void check() {
    ASSERT_FALSE(shipping_.error) << "the shipper does not finish: " << shipping_.error->what << "\n"
                                  << report();
    for (std::string& line : shipping_.log) {
      if (line.starts_with("machine-")) line.erase(0, line.find(": ") + 2);
      if (line.starts_with('#')) continue;
      const bool is_first = positions_.emplace(line, &line - shipping_.log.data()).second;
      ASSERT_TRUE(is_first) << line << " is stored twice\n" << report();
    }
    for (const Logger& logger : loggers_) {
      check_headers(logger);
      check_lines(logger);
      if (testing::Test::HasFatalFailure()) return;
    }
    for (const auto& [line, position] : positions_)
      FAIL() << line << " is stored, but nobody has written it\n" << report();
  }

 private:
  // ---- the beginning

  void set_up_shipper() {
    auto& options = shipping_.options;
    options.limits.group_bytes = world_.one_in(3) ? 64 : 200;
    options.files.patterns = {"/log/app.log", "/log/w*.log", "/log/job-*.log", "/log/up*"};
    if (world_.one_in(4)) options.files.patterns.push_back("/log/web.log.*[0-9]");
    world_.patterns = options.files.patterns;
    options.files.from_end = world_.one_in(6);
    options.files.debug = [this](const std::string& text) { world_.told += "     " + text + "\n"; };
    options.has_name = world_.one_in(3);
    // Lines that are gone from every file cannot be sent again. What follows them goes out under a new producer,
    // and must not meet packets of the former one.
    world_.may_destroy = !world_.one_in(4);
    shipping_.packets_outlive_a_start = !world_.may_destroy;
    shipping_.files.has_birth_times = !world_.one_in(4);
    calls_per_interruption_ = 5 + world_.pick(60);
    // Idle files make the state so large that it gets updates appended.
    for (int idle = world_.one_in(8) ? 30 : 0; idle > 0; --idle)
      shipping_.files.create("/log/w" + std::to_string(idle) + ".log");
    if (world_.one_in(4)) {
      options.files.open_files_max = world_.pick(2);
      shipping_.files.descriptors_left = options.files.open_files_max + 2;
    }
  }

  std::string any_header(const std::string& name) {
    std::string header;
    // Without birth times, a file that has only its header cannot be told from the next one with that inode.
    if (!shipping_.files.has_birth_times) return header;
    for (int line = std::array{0, 0, 2, 12}[world_.pick(4)]; line > 0; --line)
      header += "# " + name + std::to_string(line) + std::string(90, '-') + "\n";
    return header;
  }

  // A header that fills the head makes every file of the log pass for the copy of a lost one.
  void choose_storage(Logger& logger) {
    if (logger.header.size() >= head_bytes_max) return;
    if (logger.style == Style::renamecopy && !logger.header.empty()) return;
    logger.compresses = world_.one_in(3);
    logger.has_olddir = world_.one_in(3);
  }

  void add_loggers() {
    const auto any_style = [&] {
      return std::array{Style::create,       Style::create,     Style::copytruncate,
                        Style::copytruncate, Style::renamecopy, Style::recreate}[world_.pick(6)];
    };
    const Style style = any_style();
    const auto names = static_cast<Names>(world_.pick(4));
    const std::string header = any_header("web");
    if (world_.one_in(2)) {
      const Style own_style = any_style();
      const auto own_names = static_cast<Names>(world_.pick(4));
      loggers_.emplace_back(world_, "/log/app.log", own_style, own_names, any_header("app"));
      choose_storage(loggers_.back());
    }
    loggers_.emplace_back(world_, "/log/web.log", style, names, header);
    Logger& web = loggers_.back();
    if (names != Names::number_inside && world_.one_in(3)) {
      const Style own_style = world_.one_in(2) ? Style::create : Style::copytruncate;
      loggers_.emplace_back(world_, "/log/web.1.log", own_style, Names::number_last, header);
    }
    if (names != Names::date_inside && world_.one_in(3))
      loggers_.emplace_back(world_, "/log/web.log", Style::daily, Names::date_inside, header);
    // Another log's file with the same header can pass for the copy of web.log, if the true copy is out of sight.
    if (header.empty() || &web == &loggers_.back()) choose_storage(web);
    if (world_.one_in(6))
      loggers_.emplace_back(world_, "/log/job.log", Style::daily, Names::date_inside, any_header("job"));
    if (world_.one_in(4))
      loggers_.emplace_back(world_, "/log/up.log", Style::upward, Names::number_last, any_header("up"));
  }

  void make_old_files() {
    for (Logger& logger : loggers_) {
      const bool is_main = !logger.renames_nothing() && logger.path != "/log/web.1.log";
      if (!is_main && world_.one_in(2)) continue;
      for (int rotations = world_.pick(3); rotations > 0; --rotations) {
        logger.write();
        logger.rotate(), logger.finish();
        if (world_.one_in(4)) logger.compress(), logger.finish();
      }
      logger.write();
      logger.end_line();
      for (Generation& file : logger.generations) {
        if (!shipping_.options.files.from_end && !file.archive &&
            is_named_by(shipping_.options.files.patterns, file.path))
          continue;
        for (const Generation::Line& line : file.lines) unwanted_.insert(line.text);
      }
    }
    world_.started_at = world_.clock;
    turn(milliseconds(100), 0);
  }

  // ---- the steps

  void one_step() {
    switch (world_.pick(16)) {
      case 0:
        return kill();
      case 1:
        return (void)(shipping_.calls_until_kill = 1 + world_.pick(100));
      case 2:
        return world_.one_in(4) ? shipping_.lose_packets() : shipping_.deliver_one();
      case 3:
        return shipping_.answer();
      case 4:
        return exchange_packets();
      case 5:
        return (void)(shipping_.is_disk_full = world_.one_in(6));
      case 6:
      case 7:
      case 8:
        return world_.one_in(5) ? let_time_pass() : turn(milliseconds(50), 3);
      default:
        return change_files();
    }
  }

  void change_files() {
    Logger& logger = *std::next(loggers_.begin(), world_.pick(static_cast<int>(loggers_.size())));
    if (logger.is_busy() && !world_.one_in(5)) return logger.step();
    switch (world_.pick(12)) {
      case 0:
      case 1:
      case 2:
        logger.rotate();
        break;
      case 3:
        logger.compress();
        break;
      case 4:
        logger.decompress();
        break;
      case 5:
        logger.edit();
        break;
      case 6:
        if (world_.one_in(3)) logger.remove_oldest();
        break;
      default:
        return logger.write();
    }
    if (world_.one_in(3)) logger.finish();
  }

  void turn(milliseconds passed, int interruptions) {
    world_.tell("turn after " + std::to_string(passed.count()) + " ms, stored " +
                std::to_string(shipping_.log.size()));
    const int began_at = world_.clock;
    const std::size_t said_before = shipping_.said.size();
    interruptions_left_ = interruptions;
    const bool has_survived = shipping_.step(passed);
    const bool was_interrupted = std::exchange(interruptions_left_, 0) < interruptions;
    for (const std::string& text : std::span(shipping_.said).subspan(said_before)) {
      world_.tell("  says: " + text);
      said_.emplace_back(world_.clock, text);
    }
    if (!has_survived) return world_.tell("  killed");
    Catalogue& catalogue = shipping_.shipper().catalogue();
    if (!was_interrupted && !catalogue.has_changed() && !catalogue.has_undecided())
      world_.seen_until = began_at;
    if (was_interrupted || !shipping_.shipper().has_shipped_all()) return;
    for (Logger& logger : loggers_) {
      if (!logger.generations.empty() && !logger.generations.back().is_destroyed)
        logger.generations.back().was_shipped = true;
    }
  }

  // No tool needs seconds for files of this size.
  void let_time_pass() {
    for (Logger& logger : loggers_) logger.finish();
    if (loggers_.front().is_nightly_job()) return run_nightly(loggers_.front());
    turn(milliseconds(50), 0);
    turn(milliseconds(world_.one_in(2) ? 11'000 : 1500), 0);
  }

  // The shipper runs to the end, as with --until-end, and the job then replaces its log.
  void run_nightly(Logger& job) {
    for (int turns = 0; turns < 4; ++turns) turn(milliseconds(3000), 0), exchange_packets();
    kill();
    job.rotate();
    job.finish();
  }

  void exchange_packets() {
    shipping_.answer();
    while (shipping_.has_packets()) shipping_.deliver_one();
    shipping_.answer();
  }

  void kill() {
    world_.tell("kill");
    shipping_.kill();
    shipping_.options.machine = "machine-" + std::to_string(++kills_);
    if (kills_ % 3 == 0) shipping_.options.machine.reset();
    if (world_.one_in(10)) world_.tell("the device gets another number"), shipping_.files.device += 1;
  }

  // ---- the invariant

  bool was_named(const Generation& file, int since) const {
    return std::ranges::any_of(said_, [&](const auto& said) {
      const auto has = [&](const std::string& part) { return said.second.find(part) != std::string::npos; };
      return said.first > since && (has("lost") || has("skipped") || has("only if the file returns")) &&
             std::ranges::any_of(file.names, [&](const std::string& name) { return has(name + " "); });
    });
  }

  void check_lines(const Logger& logger) {
    std::ptrdiff_t previous = -1;
    // A file with a long header can be taken for the successor of one that is gone.
    bool follows_lost_file = false;
    bool follows_false_rotation = false;
    for (const Generation& file : logger.generations) {
      // Each daily file may be a log of its own, and so may each counted one once the first is gone.
      if (logger.style == Style::daily ||
          (logger.style == Style::upward && logger.generations.front().is_destroyed))
        previous = -1;
      for (const Generation::Line& line : file.lines) {
        const auto stored = positions_.find(line.text);
        if (stored == positions_.end()) {
          const bool may_be_missing = line.fate == Fate::destroyed || file.may_be_skipped ||
                                      follows_lost_file || follows_false_rotation;
          ASSERT_TRUE(
              unwanted_.contains(line.text) || line.fate == Fate::destroyed_unseen ||
              (may_be_missing && was_named(file, file.may_be_skipped ? file.opened_at : line.written_at)))
              << line.text << (may_be_missing ? " is lost in silence\n" : " is not stored\n") << report();
          continue;
        }
        const std::ptrdiff_t position = positions_.extract(stored).mapped();
        // Lines that come back from an archive or an editor are late.
        if (file.was_rewritten) continue;
        ASSERT_FALSE(unwanted_.contains(line.text)) << line.text << " is older than the first start\n"
                                                    << report();
        if (follows_lost_file) continue;
        ASSERT_LT(std::exchange(previous, position), position) << line.text << " is stored too early\n"
                                                               << report();
      }
      // Once it is gone, a file of a log such as web.1.log may pass for a rotation of web.log.
      follows_false_rotation = file.is_destroyed && logger.path == "/log/web.1.log";
      if (follows_false_rotation && &file == &logger.generations.front() &&
          file.opened_at > world_.started_at)
        previous = -1;
      follows_lost_file = follows_lost_file || ((file.is_destroyed || logger.style == Style::renamecopy) &&
                                                logger.header.size() >= head_bytes_max);
    }
  }

  // A new log with a short header is no former one, whatever its inode number.
  void check_headers(const Logger& logger) {
    if (logger.path != "/log/app.log" || logger.header.empty()) return;
    const std::string first_line = logger.header.substr(0, logger.header.find('\n'));
    const auto stored = static_cast<std::size_t>(std::ranges::count(shipping_.log, first_line));
    ASSERT_LE(stored, logger.generations.size()) << "a header is stored twice\n" << report();
    if (logger.style != Style::recreate || logger.header.size() >= head_bytes_max) return;
    if (!shipping_.files.has_birth_times || shipping_.options.files.from_end) return;
    const auto is_whole = [&](const Generation& file) {
      return file.lines.empty() ? file.was_shipped : positions_.contains(file.lines.front().text);
    };
    ASSERT_GE(stored, std::ranges::count_if(logger.generations, is_whole)) << "a header is skipped\n"
                                                                           << report();
  }

  std::string report() const {
    std::string loggers;
    for (const Logger& each : loggers_)
      loggers += each.path + " has a header of " + std::to_string(each.header.size()) + " bytes\n";
    return world_.told + loggers + "birth times: " + std::to_string(shipping_.files.has_birth_times) +
           ", open files: " + std::to_string(shipping_.options.files.open_files_max) + "\n" + shipping_.state;
  }

  Shipping shipping_;
  World world_;
  std::list<Logger> loggers_;
  int kills_ = 0;
  int calls_per_interruption_ = 1;
  int interruptions_left_ = 0;
  // These lines were there at the first start, in a file that no pattern matches or with --from-end.
  std::set<std::string> unwanted_;
  std::vector<std::pair<int, std::string>> said_;
  std::unordered_map<std::string, std::ptrdiff_t> positions_;
};

std::optional<std::uint64_t> number_from(const char* variable) {
  const char* text = std::getenv(variable);
  if (text == nullptr) return std::nullopt;
  return std::strtoull(text, nullptr, 10);
}

// Each landing runs other histories, and all of its commits run the same ones.
std::uint64_t first_seed_of_landing() {
  std::uint64_t landing = 0;
  std::ifstream(".ci/landing") >> landing;
  return landing * 100'000 + 1;
}

void play(std::uint64_t seed, bool may_omit_create = true) {
  SCOPED_TRACE("BELLWETHER_SEED=" + std::to_string(seed));
  History history(seed, may_omit_create);
  history.run(150);
  if (!testing::Test::HasFatalFailure()) history.check();
}

// Each of these histories has a race that fewer than one in 10,000 have. A change of the generator gives them others.
TEST(ShippingOfFiles, SurvivesRareRaces) {
  for (const std::uint64_t seed :
       {9002313U,  9100585U,  10019110U, 10020292U, 10024485U, 10024673U, 10028181U, 10037292U, 10047830U,
        10064016U, 10071998U, 10089923U, 10090540U, 10098013U, 10106515U, 10110028U, 10214624U, 10225984U,
        10226884U, 10237716U, 10246802U, 10249533U, 10263181U, 10319995U, 10330853U, 10332851U, 10341414U,
        10342166U, 10411585U, 10424836U, 10437534U, 10443483U, 10533702U, 10635354U})
    ASSERT_NO_FATAL_FAILURE(play(seed, /*may_omit_create=*/false));
  for (const std::uint64_t seed :
       {11426608U, 11433496U, 11442837U, 11466932U, 12153118U, 12256833U, 12360400U,
        12405685U, 12519381U, 12522692U, 12576615U, 12649476U, 12763286U, 12816570U,
        12822692U, 12868220U, 12991780U, 12999333U, 13105475U, 13154740U, 13155293U,
        13201342U, 13221386U, 13306658U, 13322099U, 13555449U, 14006062U, 14057101U})
    ASSERT_NO_FATAL_FAILURE(play(seed));
}

TEST(ShippingOfFiles, StoresEachLineOnceOrNamesItsFile) {
  // BELLWETHER_SEED is the first seed, and BELLWETHER_SEEDS is the number of histories.
  const std::optional<std::uint64_t> first = number_from("BELLWETHER_SEED");
  const std::uint64_t count = number_from("BELLWETHER_SEEDS").value_or(first ? 1 : 100);
  const std::uint64_t begin = first.value_or(first_seed_of_landing());
  for (std::uint64_t seed = begin; seed < begin + count; ++seed) ASSERT_NO_FATAL_FAILURE(play(seed));
}

}  // namespace
}  // namespace bellwether::producer::files::kills_test

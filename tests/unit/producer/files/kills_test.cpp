// Writers, rotations, packets and kills in any order, from a seed: each line is stored once and in order.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "shipping.hpp"

namespace bellwether::producer::files::kills_test {
namespace {

const std::string app = "/log/app.log";
const std::string web = "/log/web.log";

class Story {
 public:
  explicit Story(std::uint64_t seed) : random_(seed) {
    shipping_.options.files.patterns = {app, "/log/w*.log"};
    // Lines that are gone from every file cannot be sent again. What follows them goes out under a new producer, and must not
    // meet packets of the former one.
    shipping_.packets_outlive_a_start = seed % 2 == 0;
    shipping_.options.has_name = seed % 3 == 0;
    // Idle files make the state so large that it gets updates appended.
    for (int idle = 0; idle < 30 && seed % 7 < 3; ++idle)
      shipping_.files.create("/log/w" + std::to_string(idle) + ".log");
    // With these names, only the content tells a copy from another log.
    keeps_extension_ = seed % 11 < 4;
    if (seed % 5 < 2) {
      shipping_.options.files.open_files_max = seed % 5;
      shipping_.files.descriptors_left = seed % 5 + 2;
    }
  }

  void run(int steps) {
    shipping_.files.create(web);
    shipping_.step();  // what is rotated away before the first start is not shipped
    for (int step = 0; step < steps && !shipping_.error; ++step) one_step();
    end_lines();
    shipping_.settle();
  }

  void check() {
    ASSERT_FALSE(shipping_.error) << shipping_.error->what;
    for (const std::string& path : {app, web}) {
      std::vector<std::string> stored;
      for (std::string line : shipping_.log) {
        const std::string origin = " " + path + ": ";
        if (const auto at = line.find(origin); at != std::string::npos) line.erase(0, at + origin.size());
        if (line.starts_with(path)) stored.push_back(line);
      }
      std::vector<std::string> written;
      for (const std::string& line : written_[path]) {
        const bool is_lost = may_be_lost_.contains(line) && std::ranges::find(stored, line) == stored.end();
        if (!is_lost) written.push_back(line);
      }
      const auto [one, other] = std::ranges::mismatch(stored, written);
      ASSERT_TRUE(one == stored.end() && other == written.end())
          << "stored " << stored.size() << " of " << written.size()
          << " lines; stored: " << (one == stored.end() ? "no more" : *one)
          << "; written: " << (other == written.end() ? "no more" : *other) << "\n"
          << told_ << shipping_.state;
    }
  }

 private:
  int pick(int below) { return std::uniform_int_distribution(0, below - 1)(random_); }

  void tell(const std::string& what) { told_ += what + "\n"; }

  void one_step() {
    const std::string& path = pick(2) == 0 ? app : web;
    const int kind = pick(12);
    tell(std::to_string(kind) + " " + path + " line " + std::to_string(written_[path].size()) + ", stored " +
         std::to_string(shipping_.log.size()));
    switch (kind) {
      case 0:
      case 1:
      case 2:
        return write(path);
      case 3:
        return rotate(path);
      case 4:
        return pick(3) == 0 ? copy_and_truncate(path) : write(path);
      case 5:
        change_origin();
        return shipping_.kill();
      case 6:
        return (void)(shipping_.calls_until_kill = 1 + pick(60));
      case 7:
        return shipping_.deliver_one();
      case 8:
        return shipping_.answer();
      case 9:
        return pick(4) == 0 ? shipping_.lose_packets() : shipping_.deliver_one();
      case 10:
        return (void)(shipping_.is_disk_full = pick(4) == 0);
      default:
        return (void)shipping_.step(std::chrono::milliseconds(pick(20) == 0 ? 11'000 : 100));
    }
  }

  void change_origin() {
    kills_ += 1;
    shipping_.options.machine = "machine-" + std::to_string(kills_);
    if (kills_ % 3 == 0) shipping_.options.machine.reset();
  }

  void write(const std::string& path) {
    for (int lines = pick(12); lines >= 0; --lines) {
      end_line(path);
      const std::string line =
          path + " " + std::to_string(written_[path].size()) + std::string(pick(30), '.');
      written_[path].push_back(line);
      shipping_.files.append(path, line);
      is_open_[path] = true;
      if (lines > 0 || pick(3) > 0) end_line(path);
    }
  }
  void end_line(const std::string& path) {
    if (std::exchange(is_open_[path], false)) shipping_.files.append(path, "\n");
  }
  void end_lines() {
    end_line(app);
    end_line(web);
  }

  std::string rotated(const std::string& path, int number) const {
    const std::string suffix = "." + std::to_string(number);
    return keeps_extension_ ? std::string(path).insert(path.rfind('.'), suffix) : path + suffix;
  }
  void make_way(const std::string& path) {
    end_line(path);
    int last = 1;
    while (shipping_.files.exists(rotated(path, last))) ++last;
    for (; last > 1; --last) shipping_.files.rename(rotated(path, last - 1), rotated(path, last));
  }
  void rotate(const std::string& path) {
    if (!shipping_.files.exists(path)) return;
    make_way(path);
    shipping_.files.rename(path, rotated(path, 1));
    if (pick(2) == 0) shipping_.step();
    if (pick(2) == 0) shipping_.files.create(path);
  }
  void copy_and_truncate(const std::string& path) {
    if (!shipping_.files.exists(path)) return;
    make_way(path);
    shipping_.files.copy(path, rotated(path, 1));
    if (pick(2) == 0) shipping_.step();
    // What comes between the copy and the truncation is lost, unless it was read in time.
    const std::size_t before = written_[path].size();
    if (!shipping_.packets_outlive_a_start && pick(3) == 0) write(path);
    end_line(path);
    for (std::size_t line = before; line < written_[path].size(); ++line)
      may_be_lost_.insert(written_[path][line]);
    if (pick(2) == 0) shipping_.step();
    shipping_.files.truncate(path);
  }

  std::mt19937_64 random_;
  int kills_ = 0;
  bool keeps_extension_ = false;
  std::string told_;
  std::set<std::string> may_be_lost_;
  Shipping shipping_;
  std::map<std::string, std::vector<std::string>> written_;
  std::map<std::string, bool> is_open_;
};

std::optional<std::uint64_t> number_from(const char* variable) {
  const char* text = std::getenv(variable);
  if (text == nullptr) return std::nullopt;
  return std::strtoull(text, nullptr, 10);
}

TEST(ShippingOfFiles, StoresEachLineOnceWhateverIsKilled) {
  // BELLWETHER_SEED=N plays one story again, BELLWETHER_SEEDS=N plays so many.
  const std::optional<std::uint64_t> wanted = number_from("BELLWETHER_SEED");
  const std::uint64_t first = wanted.value_or(1);
  const std::uint64_t last = wanted ? first : number_from("BELLWETHER_SEEDS").value_or(100);
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    SCOPED_TRACE("BELLWETHER_SEED=" + std::to_string(seed));
    Story story(seed);
    story.run(150);
    story.check();
    if (testing::Test::HasFatalFailure()) return;
  }
}

}  // namespace
}  // namespace bellwether::producer::files::kills_test

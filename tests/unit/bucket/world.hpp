// A bucket in memory, and members that run the real uploader and checker on a model of the backup session.
#pragma once

#include <gmock/gmock.h>

#include <atomic>
#include <random>

#include "../backup/log_of_owls.hpp"
#include "bucket/checker.hpp"
#include "bucket/retrieval.hpp"
#include "bucket/uploader.hpp"
#include "storage/cleaner/batch_source.hpp"

namespace bellwether::bucket::test {

using backup::test::ballot;
using Log = std::vector<EntryPtr>;

constexpr std::uint64_t minute = 60'000;
constexpr std::uint64_t hour = 60 * minute;
constexpr std::uint64_t day = 24 * hour;

struct Traffic {
  std::uint64_t puts = 0;
  // A restore reads on several threads.
  std::atomic<std::uint64_t> gets = 0;
  std::atomic<std::uint64_t> read_bytes = 0;
  std::uint64_t pages = 0;
  std::uint64_t listed_keys = 0;
};

struct World {
  std::mt19937_64 random{1};
  std::uint64_t now_ms = 1000 * day;
  std::map<std::string, std::string> objects;
  // Listings omit the first of these keys, and show the second in an archive storage class.
  std::set<std::string> unlisted;
  std::set<std::string> archived;
  bool is_down = false;
  bool refuses_deletes = false;
  bool refuses_reads = false;
  // A locked bucket refuses to overwrite an object, with this error.
  std::optional<std::errc> lock;
  // The next write is carried out, but its response is lost.
  bool loses_next_response = false;
  // The server knows neither `start-after` nor `delimiter`.
  bool refuses_pages = false;
  std::size_t page_keys = 100;
  Traffic traffic;
  // So many of a hundred writes lose their response, and as many arrive only later.
  std::size_t fault_percent = 0;
  std::vector<std::function<void()>> delayed;
  std::function<void(const std::string& key)> on_put = [](const std::string&) {};
  Cipher cipher{access::new_secret()};

  bool happens(std::size_t percent) { return random() % 100 < percent; }
  Folder folder() const { return {"prod/owls/", cipher}; }
};

class MemoryStore final : public ObjectStore {
 public:
  explicit MemoryStore(World& world) : world_(world) {}

  Result<void> put(const std::string& key, const Bytes& body) override {
    world_.on_put(key);
    ++world_.traffic.puts;
    if (world_.lock && world_.objects.contains(key)) return failure(*world_.lock, "locked; allow it");
    return write([&world = world_, key, body] {
      const auto [stored, is_new] = world.objects.emplace(key, body.text());
      EXPECT_EQ(stored->second, body.text()) << "OS1";
      if (is_new && world.happens(world.fault_percent)) world.unlisted.insert(key);
    });
  }
  Result<std::string> get(const std::string& key) override {
    if (const auto found = probe(key); !found) return std::unexpected(found.error());
    world_.traffic.read_bytes += world_.objects.at(key).size();
    return world_.objects.at(key);
  }
  Result<void> remove(const std::string& key) override {
    if (world_.refuses_deletes) return failure(std::errc::permission_denied, "cannot delete; allow it");
    return write([&world = world_, key] { world.objects.erase(key); });
  }
  Result<void> list(const std::string& prefix, const Visit& visit) override {
    if (world_.is_down) return failure(unavailable, "down; wait");
    for (PageRequest request{prefix};;) {
      const ListingPage page = page_for(request);
      std::ranges::for_each(page.keys, visit);
      if (page.next_token.empty()) return {};
      request.after = page.next_token;
    }
  }
  Result<ListingPage> list_page(const PageRequest& request) override {
    if (world_.is_down) return failure(unavailable, "down; wait");
    if (world_.refuses_pages) return failure(std::errc::permission_denied, "501");
    return page_for(request);
  }
  Result<void> probe(const std::string& key) override {
    ++world_.traffic.gets;
    if (world_.refuses_reads) return failure(std::errc::permission_denied, "cannot read; allow it");
    if (!world_.objects.contains(key)) return failure(missing, "404");
    return {};
  }

 private:
  ListingPage page_for(const PageRequest& request) {
    ListingPage page;
    std::string last = std::max(request.prefix, request.after);
    for (auto at = request.after < request.prefix ? world_.objects.lower_bound(last)
                                                  : world_.objects.upper_bound(last);
         at != world_.objects.end() && at->first.starts_with(request.prefix);) {
      if (page.keys.size() + page.folders.size() == request.keys_max) {
        page.next_token = last;
        break;
      }
      const auto& [key, body] = *at++;
      if (world_.unlisted.contains(key)) continue;
      last = key;
      const std::size_t slash = key.find('/', request.prefix.size());
      if (request.lists_folders && slash != std::string::npos) {
        page.folders.push_back(key.substr(0, slash + 1));
        at = world_.objects.upper_bound(page.folders.back() + "~");
      } else {
        page.keys.push_back({key, body.size(), world_.archived.contains(key)});
      }
    }
    ++world_.traffic.pages;
    world_.traffic.listed_keys += page.keys.size() + page.folders.size();
    return page;
  }

  Result<void> write(const std::function<void()>& change) {
    if (world_.is_down) return failure(unavailable, "down; wait");
    const bool is_delayed = world_.happens(world_.fault_percent);
    is_delayed ? world_.delayed.push_back(change) : change();
    if (std::exchange(world_.loses_next_response, false) || is_delayed ||
        world_.happens(world_.fault_percent))
      return failure(unavailable, "no response; wait");
    return {};
  }

  World& world_;
};

inline Listing listing_of(World& world) {
  MemoryStore store(world);
  return world.folder().list(store).value();
}

inline Log first_of(const Log& log, Index count) { return {log.data(), log.data() + count}; }
inline std::string state_after(const Log& log) { return state::encode(backup::test::state_behind(log)); }

inline void append(World& world, Log& log, EntryContent content, std::vector<Bytes> messages = {}) {
  log.push_back(make_entry(log.size() + 1, ballot, world.now_ms++, std::move(content), std::move(messages)));
}

// All entries have the same ballot, as they may after a rollback.
inline void append_messages(World& world, Log& log, std::size_t count) {
  if (log.empty()) {
    append(world, log, InitCluster{"owls", "token", "127.0.0.1:8001", 0});
    append(world, log, RaiseLevel{state::retention_level});
  }
  for (; count > 0; --count) {
    const EntryPtr entry = node::test::batch(1, {{"in clear " + std::to_string(world.random())}});
    append(world, log, entry->content, {messages_of(*entry)});
  }
}

// One run of a node's program.
struct Process final : Member {
  Process(World& its_world, const Log& its_log, std::uint64_t its_term = 0, Index its_base = 0)
      : world(its_world), log(its_log), term(its_term), base(its_base) {}

  LogState state() override {
    return {term, log.size(), base, world.now_ms + clock_ahead_ms, world.now_ms, state::retention_level,
            true};
  }
  std::optional<std::uint64_t> sum_of(Index index) override {
    return index > base ? std::optional(log.at(index - 1)->sum) : std::nullopt;
  }
  ObjectId new_id() override { return {world.random(), world.random()}; }
  void warn(const std::string& text) override { warnings += text + "\n"; }

  struct Session {
    Index sent = 0;
    Index upto = 0;
    bool is_in_gap = false;
    // The snapshot comes in two parts, of which this is the second.
    std::optional<SnapshotChunk> rest = {};
  };
  Stream open(Index after, Ballot) override {
    return [this, session = Session{after}]() mutable { return next(session); };
  }

  Packet next(Session& session) {
    if (world.happens(world.fault_percent / 2)) return ErrorAnswer();
    if (session.upto == 0 || session.upto < base) return BackupAnswer{session.upto = log.size()};
    if (session.rest) return Message(*std::exchange(session.rest, std::nullopt));
    if (session.sent < base) return Message(next_chunk(session));
    if (std::exchange(session.is_in_gap, false)) {
      const Bytes bytes = Bytes::of(state_after(first_of(log, base)));
      const SnapshotName name{base, ballot, bytes.size()};
      session.rest = {ballot, name, bytes.size() - 9, bytes.slice(bytes.size() - 9, 9)};
      return Message(SnapshotChunk{ballot, name, 0, bytes.slice(0, bytes.size() - 9)});
    }
    if (session.sent >= session.upto) return Done();
    const Index from = std::exchange(session.sent, std::min(session.sent + 4, session.upto));
    return Message(Entries{{from, ballot, session.sent + 1, {log.data() + from, log.data() + session.sent}}});
  }

  Archived next_chunk(Session& session) const {
    storage::ArchiveChunk chunk{session.sent, std::min(session.sent + 8, base), 0, {cut}, {{1, ballot}}};
    Offset offset = 0;
    for (Index index = 0; index < chunk.from; ++index) offset += log[index]->message_count();
    for (; session.sent < chunk.to; ++session.sent)
      storage::append_batches_of(session.sent + 1, *log[session.sent], offset, chunk.batches);
    session.is_in_gap = true;
    return {storage::encode_chunk(chunk)};
  }

  void work() {
    for (int steps = 0; uploader.step() || checker.step(); ++steps) ASSERT_LT(steps, 5000);
  }
  std::string problems() {
    return findings.with([](const Findings& found) {
      std::string text =
          found.failed_check().value_or(Error()).what + found.upload_error.value_or(Error()).what;
      for (const std::string& problem : found.problems()) text += problem;
      return text;
    });
  }

  World& world;
  const Log& log;
  std::uint64_t term;
  Index base;
  Index cut = 0;
  std::uint64_t clock_ahead_ms = 0;
  std::string warnings;
  MemoryStore store{world};
  SharedFindings findings;
  const Surroundings around{*this, store, findings, world.folder(), {7 * day}, 400, world.page_keys};
  Uploader uploader{around};
  Checker checker{around};
};

class BucketTest : public testing::Test {
 protected:
  BucketTest() { append_messages(world_, log_, 10); }

  // Lets the time pass after some writes, and the leader do all that is due.
  void pass(std::uint64_t time_ms, std::size_t messages = 1) {
    append_messages(world_, log_, messages);
    world_.now_ms += time_ms;
    leader_->work();
  }
  void elect(Index base = 0) { leader_ = std::make_unique<Process>(world_, log_, 1, base); }
  std::string best_key() { return world_.folder().key_of(listing_of(world_).best(is_restore_point)->name); }

  World world_;
  Log log_;
  std::unique_ptr<Process> leader_ = std::make_unique<Process>(world_, log_, 1);
};

}  // namespace bellwether::bucket::test

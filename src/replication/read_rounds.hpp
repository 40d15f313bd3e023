// replication/read_rounds.hpp: what only a leader may answer that a majority has confirmed since it was asked:
// linearizable reads (consensus.md Q2), which get what was decided when they were asked, and appends that look
// impossible.
// Source:  Ongaro, "Consensus: Bridging Theory and Practice" (2014), section 6.4 (read index).
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "protocol/ids.hpp"
#include "protocol/session.hpp"
#include "replication/options.hpp"
#include "replication/output.hpp"

namespace bellwether::replication {

struct RemoteReader {  // a follower that asks for one of its clients
  NodeId id = nobody;
  std::uint64_t request = 0;
};
using Reader = std::variant<RequestId, RemoteReader>;

// An answer that the leader has read from the end of its log, which was the entry `rests_on` then.
struct Verdict {
  Answer answer;
  Index rests_on = 0;
};

// An append that can't be stored as things look to this leader. That is final for its client, so a leader that
// was deposed without knowing must not say it.
struct DoubtfulAppend {
  RequestId request{};
  ProducerId producer = no_producer;
  Sequence sequence = 0;
  std::uint32_t count = 0;  // messages
  Ticks since = 0;
  ClientName client = {};
  // Without a verdict the leader looks at the producer again once it is confirmed.
  std::optional<Verdict> verdict = {};
};
// A leader that was deposed without knowing must not tell a client that its session lives on (SE4), nor that its lock is lost
// (LO5).
struct Renewal {
  std::vector<SessionId> sessions;
  bool only_asks = false;  // how much time they have left
};
struct DoubtfulLock {
  HeldLock lock;
  Ticks since = 0;
  // The leader could not look at the lock, because a large command stood in the way (CA12).
  bool was_unseen = false;
};
struct SessionQuestion {
  RequestId request{};
  std::variant<Renewal, DoubtfulLock> what;
};
// More at once are answered `busy`: they are small, but nothing else limits them.
constexpr std::size_t doubtful_appends_max = 4'096;

class ReadRounds {
 public:
  struct Round {
    std::uint64_t number = 0;
    Index index = 0;
    std::vector<Reader> readers;
    std::vector<DoubtfulAppend> appends;
    std::vector<SessionQuestion> questions;
  };

  void ask(Reader reader) { waiting_.push_back(reader); }
  void doubt(const DoubtfulAppend& append) {
    doubted_.push_back(append);
    ++doubtful_;
  }
  std::size_t doubtful() const { return doubtful_; }
  void ask(SessionQuestion question) { questions_.push_back(std::move(question)); }
  // The sessions whose renewal waits for its confirmation.
  std::set<SessionId> renewing() const {
    std::set<SessionId> sessions;
    const auto add = [&](const std::vector<SessionQuestion>& questions) {
      for (const SessionQuestion& question : questions) {
        const auto* renewal = std::get_if<Renewal>(&question.what);
        if (renewal != nullptr && !renewal->only_asks)
          sessions.insert(renewal->sessions.begin(), renewal->sessions.end());
      }
    };
    add(questions_);
    for (const Round& round : rounds_) add(round.questions);
    return sessions;
  }
  // Doubtful appends alone start no round while another is under way: they are for broken clients, and a round
  // costs a message to each member.
  bool wants_round() const {
    return !waiting_.empty() || !questions_.empty() || (!doubted_.empty() && rounds_.empty());
  }

  // All that wait share one round, which starts now: its number was sent to everybody in this step.
  void start(std::uint64_t number, Index decided) {
    rounds_.push_back({.number = number,
                       .index = decided,
                       .readers = std::exchange(waiting_, {}),
                       .appends = std::exchange(doubted_, {}),
                       .questions = std::exchange(questions_, {})});
  }

  bool has_rounds() const { return !rounds_.empty(); }  // started and not confirmed yet

  // The next round that is confirmed, if any, given the greatest number that a majority has echoed.
  std::optional<Round> take_confirmed(std::uint64_t echoed) {
    if (rounds_.empty() || rounds_.front().number > echoed) return std::nullopt;
    Round confirmed = std::move(rounds_.front());
    rounds_.pop_front();
    doubtful_ -= confirmed.appends.size();
    return confirmed;
  }

  std::vector<Reader> take_readers() {  // the role is lost: none of them can be answered
    std::vector<Reader> all = std::exchange(waiting_, {});
    for (const Round& round : rounds_) all.insert(all.end(), round.readers.begin(), round.readers.end());
    for (Round& round : rounds_) round.readers.clear();
    return all;
  }

  std::vector<SessionQuestion> take_questions() {  // likewise
    std::vector<SessionQuestion> all = std::exchange(questions_, {});
    for (Round& round : rounds_) {
      std::ranges::move(round.questions, std::back_inserter(all));
      round.questions.clear();
    }
    return all;
  }

  std::vector<DoubtfulAppend> take_doubted(Ticks since_before) {  // nobody confirms these
    std::vector<DoubtfulAppend> taken;
    const auto take_from = [&](std::vector<DoubtfulAppend>& appends) {
      const auto rest = std::stable_partition(
          appends.begin(), appends.end(),
          [since_before](const DoubtfulAppend& append) { return append.since < since_before; });
      taken.insert(taken.end(), appends.begin(), rest);
      appends.erase(appends.begin(), rest);
    };
    for (Round& round : rounds_) take_from(round.appends);
    take_from(doubted_);
    doubtful_ -= taken.size();
    return taken;
  }

  std::vector<RequestId> take_doubted_locks(Ticks since_before) {  // likewise
    std::vector<RequestId> taken;
    const auto take_from = [&](std::vector<SessionQuestion>& questions) {
      std::erase_if(questions, [&](const SessionQuestion& question) {
        const auto* doubt = std::get_if<DoubtfulLock>(&question.what);
        if (doubt == nullptr || doubt->since >= since_before) return false;
        taken.push_back(question.request);
        return true;
      });
    };
    for (Round& round : rounds_) take_from(round.questions);
    take_from(questions_);
    return taken;
  }

  void forget(RequestId request) {
    const auto is_question = [request](const SessionQuestion& question) {
      return question.request == request;
    };
    std::erase_if(questions_, is_question);
    for (Round& round : rounds_) std::erase_if(round.questions, is_question);
    const auto is_it = [request](const Reader& reader) {
      const auto* local = std::get_if<RequestId>(&reader);
      return local != nullptr && *local == request;
    };
    const auto is_its = [request](const DoubtfulAppend& append) { return append.request == request; };
    std::erase_if(waiting_, is_it);
    doubtful_ -= std::erase_if(doubted_, is_its);
    for (Round& round : rounds_) {
      std::erase_if(round.readers, is_it);
      doubtful_ -= std::erase_if(round.appends, is_its);
    }
  }

 private:
  std::vector<Reader> waiting_;
  std::vector<DoubtfulAppend> doubted_;
  std::vector<SessionQuestion> questions_;
  std::size_t doubtful_ = 0;  // there and in the rounds
  std::deque<Round> rounds_;
};

}  // namespace bellwether::replication

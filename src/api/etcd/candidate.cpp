#include "api/etcd/candidate.hpp"

#include <array>
#include <asio/post.hpp>
#include <charconv>
#include <utility>

#include "api/etcd/answers.hpp"
#include "api/etcd/errors.hpp"
#include "api/etcd/keys.hpp"
#include "base/random_name.hpp"

namespace bellwether::etcd {
namespace {

bool is_still_there(const Candidate::Place& place, const state::Store& store) {
  const KeyRecord* record = store.keys().present(place.key);
  return record != nullptr && record->created == place.created;
}

// A tag is never 0, and fits the signed numbers in which some of Consul's clients hold a key's flags.
std::uint64_t random_tag() {
  return CallMarks::of(random_number() >> 1).tag | (CallMarks::withdrawn_max + 1);
}

}  // namespace

KeyRange keys_of_candidates(std::string_view name) {
  return is_own_key(name) ? no_keys() : keys_with_prefix(std::string(name) + "/");
}

std::string key_of_candidate(std::string_view name, LeaseId lease) {
  constexpr int hexadecimal = 16;
  std::array<char, 2 * sizeof lease> digits{};
  char* end = std::to_chars(digits.data(), digits.data() + digits.size(), lease, hexadecimal).ptr;
  return std::string(name).append("/").append(digits.data(), end);
}

command::Compare is_created_at(std::string_view key, Revision revision) {
  return {.keys = one_key(key),
          .target = command::Compare::Target::created,
          .number = static_cast<std::int64_t>(revision)};
}

struct Candidate::Sight {
  Revision revision = 0;
  bool has_own = false;
  std::optional<Place> before;
};

Candidate::Candidate(service::StoreService& store, asio::any_io_executor executor, Asker asker,
                     std::string_view name, LeaseId lease, OnWon on_won)
    : store_(store),
      executor_(std::move(executor)),
      asker_(std::move(asker)),
      all_(keys_of_candidates(name)),
      lease_(lease),
      on_won_(std::move(on_won)),
      own_{key_of_candidate(name, lease)} {}

// An existing key is put again and keeps its age. The new version keeps other calls of the lease from deleting
// the key after this call has won.
void Candidate::begin(std::optional<std::string_view> value) {
  if (!asker_.reply->is_open()) return;
  asker_.reply->on_drop = [self = shared_from_this()] { self->on_end(); };
  const std::uint64_t tag = random_tag();
  const command::Read previous{one_key(own_.key)};
  command::Put put{.key = own_.key,
                   .value = value.value_or(std::string_view()),
                   .flags = tag,
                   .lease = lease_,
                   .always = true};
  command::Transaction transaction{.operations = {previous, put}, .with_records = true};
  if (!value) {
    transaction.compares.push_back(is_created_at(own_.key, 0));
    put.keeps_value = true;
    transaction.otherwise = {previous, put};
  }
  auto done = [self = shared_from_this(), tag](const auto& outcome) {
    self->on_put(tag, outcome);
    if (!self->asker_.reply->is_open()) self->on_end();
  };
  store_.run(transaction, asker_.grant, std::move(done), asker_.reply->requester());
}

void Candidate::on_put(std::uint64_t tag, const std::expected<Outcome, ErrorAnswer>& outcome) {
  if (!outcome && outcome.error().code != ErrorCode::unknown) return asker_.fail(status_of(outcome.error()));
  if (outcome && outcome->verdict != Outcome::Verdict::done) return asker_.fail(status_of(*outcome));
  claim_ = Withdrawal::Claim{.key = own_.key, .tag = tag};
  // The response to a retried command lacks its records if they are compacted.
  if (!outcome || outcome->records.empty()) return asker_.fail(errors::timed_out);
  // The first record is the previous one, unless the put has created the key.
  const KeyRecord& record = *outcome->records.front().record;
  own_.created = claim_->created = record.created;
  if (const CallMarks marks = CallMarks::of(record.flags); marks.tag != 0)
    claim_->versions += marks.withdrawn;
  if (asker_.reply->is_open()) look();
}

// Only the latest store can tell a client that it has won: an older one may have a key whose lease has ended since.
void Candidate::look() {
  own_watch_.reset();
  before_watch_.reset();
  auto size = [all = all_](const state::Store& store) {
    return Cost{.records = 1 + store.keys().summary_of_range(all).keys};
  };
  auto find = [all = all_, own = own_](const state::Store& store) {
    const KeyRecord* before = nullptr;
    store.keys().visit_present(all, [&](const KeyRecordPtr& record) {
      if (record->created < own.created && (before == nullptr || record->created > before->created))
        before = record.get();
      return true;
    });
    Sight sight{store.revision(), is_still_there(own, store), std::nullopt};
    if (before != nullptr) sight.before = Place{before->key, before->created};
    return sight;
  };
  ask_for(asker_, store_, Freshness::latest, &all_, std::move(size), std::move(find),
          [self = shared_from_this()](const Asker&, Sight sight) { self->on_sight(std::move(sight)); });
}

void Candidate::on_sight(Sight sight) {
  if (!asker_.reply->is_open()) return;
  if (!sight.has_own) return asker_.fail(errors::session_expired);
  if (!sight.before) {
    claim_.reset();
    return on_won_(own_, lease_, sight.revision);
  }
  before_ = std::move(sight.before);
  const auto wake = [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->on_change();
  };
  own_watch_ = store_.watch(one_key(own_.key), asker_.grant, wake);
  before_watch_ = store_.watch(one_key(before_->key), asker_.grant, wake);
  // One of the keys may have gone while a worker looked.
  on_change();
}

void Candidate::on_change() {
  if (store_.is_ending()) return asker_.fail(errors::stopped);
  auto has_to_wait = [own = own_, before = *before_](const state::Store& store) {
    return is_still_there(own, store) && is_still_there(before, store);
  };
  ask_for(asker_, store_, Freshness::present, &all_, service::StoreService::glance, std::move(has_to_wait),
          [self = shared_from_this()](const Asker&, bool waits) {
            if (!waits) self->look();
          });
}

// A call also ends when the node is being destroyed. What is posted then never runs.
void Candidate::on_end() {
  own_watch_.reset();
  before_watch_.reset();
  if (!claim_) return;
  asio::post(executor_, [self = shared_from_this(), claim = *std::exchange(claim_, std::nullopt)] {
    std::make_shared<Withdrawal>(self->store_, self->executor_, self->asker_.grant, self->all_, claim)
        ->attempt();
  });
}

}  // namespace bellwether::etcd

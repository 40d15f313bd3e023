#include "api/problems/silences.hpp"

#include <algorithm>
#include <string_view>

#include "base/parse_integer.hpp"
#include "base/printable.hpp"

namespace bellwether::problems {
namespace {

constexpr std::string_view silence_prefix{"\0silence\0", 9};
constexpr std::size_t silence_text_bytes_max = 512;

std::string key_of(const service::SilenceChange& change) {
  return std::string(silence_prefix) + change.kind + '\0' + change.subject;
}

std::string take_field(std::string_view& rest, char separator) {
  std::string field(rest.substr(0, rest.find(separator)));
  rest.remove_prefix(std::min(rest.size(), field.size() + 1));
  return field;
}

Silence decode_silence(std::string_view value) {
  Silence silence;
  silence.until_ms = parse_integer<std::uint64_t>(take_field(value, '\n')).value_or(0);
  silence.pause_ms = parse_integer<std::uint64_t>(take_field(value, '\n')).value_or(0);
  silence.author = take_field(value, '\n');
  silence.reason = take_field(value, '\n');
  return silence;
}

bool has_ended(const Silence& silence, std::uint64_t now_ms) {
  return silence.until_ms != 0 && silence.until_ms <= now_ms;
}

// Returns an empty text if the change is valid.
std::string mistake_in(const service::SilenceChange& change) {
  const auto kind = kind_named(change.kind);
  if (!kind) return "there is no such kind of problem";
  if (is_outage(*kind)) return "an outage cannot be silenced";
  if (std::max(change.subject.size(), change.reason.size()) > silence_text_bytes_max)
    return "a subject or a reason may have " + std::to_string(silence_text_bytes_max) + " bytes";
  if (change.subject.empty()) return "a silence of " + change.kind + " needs a subject";
  const Subject subject = traits_of(*kind).subject;
  if (subject == Subject::cluster && change.subject != whole_cluster)
    return change.kind + " concerns the whole cluster, and takes no subject";
  if (subject == Subject::member && !parse_integer<std::uint64_t>(change.subject))
    return "the subject of " + change.kind + " is a member's id";
  const bool has_age = kind == Kind::stalled_group || kind == Kind::old_transaction ||
                       kind == Kind::member_behind || kind == Kind::member_down;
  if (change.pause_ms > 0 && !has_age)
    return "only stalled-group, old-transaction, member-behind and member-down can have an allowed pause";
  return {};
}

// Returns the deletions of the change. Each change also deletes a few silences that have ended, so these never pile up.
service::Reply<command::Transaction> deletions_for(const service::SilenceChange& change,
                                                   const state::Store& store, std::uint64_t now_ms) {
  constexpr std::size_t deletions_max = 16;
  const std::string key = key_of(change);
  if (change.removes && store.keys().present(key) == nullptr)
    return std::unexpected(
        refusal(ErrorCode::bad_packet, "there is no such silence", "bellwetherctl silence lists them"));
  command::Transaction deletions;
  if (change.removes) deletions.operations.emplace_back(command::Delete{one_key(key)});
  std::size_t others = 0;
  store.keys().visit_present(keys_with_prefix(silence_prefix), [&](const KeyRecordPtr& record) {
    if (record->key == key) return true;
    if (!has_ended(decode_silence(record->value), now_ms)) {
      ++others;
    } else if (deletions.operations.size() < deletions_max) {
      deletions.operations.emplace_back(command::Delete{one_key(record->key), record->modified});
    }
    return true;
  });
  if (change.removes || others < silences_max) return deletions;
  return std::unexpected(refusal(ErrorCode::store_full,
                                 "a cluster may have " + std::to_string(silences_max) + " silences",
                                 "remove one"));
}

service::Reply<Done> reply_to(const service::Reply<Outcome>& outcome) {
  if (!outcome) return std::unexpected(outcome.error());
  if (outcome->verdict == Outcome::Verdict::done) return Done{};
  return std::unexpected(refusal(ErrorCode::retry, "another client has changed the silences", "try again"));
}

}  // namespace

Cost cost_of_silences(const state::Store& store) {
  const auto all = store.keys().summary_of_range(keys_with_prefix(silence_prefix));
  return {.records = 4 * all.keys, .bytes = all.bytes};
}

Silences read_silences(const state::Store& store, std::uint64_t now_ms) {
  Silences silences;
  store.keys().visit_present(keys_with_prefix(silence_prefix), [&](const KeyRecordPtr& record) {
    std::string_view subject = std::string_view(record->key).substr(silence_prefix.size());
    const auto kind = kind_named(take_field(subject, '\0'));
    Silence silence = decode_silence(record->value);
    if (!kind || has_ended(silence, now_ms)) return true;
    if (traits_of(*kind).subject == Subject::topic) silence.topic = subject;
    silences[{*kind, std::string(subject)}] = std::move(silence);
    return true;
  });
  return silences;
}

void change_silence(service::StoreService& store, service::SilenceChange change,
                    const service::GrantPtr& grant, std::uint64_t now_ms, service::OnReply<Done> done) {
  const auto kind = kind_named(change.kind);
  if (kind && traits_of(*kind).subject == Subject::cluster && change.subject.empty())
    change.subject = whole_cluster;
  if (const std::string mistake = mistake_in(change); !mistake.empty())
    return done(
        std::unexpected(refusal(ErrorCode::bad_packet, mistake,
                                "bellwetherctl doctor --json shows each problem's kind and subject")));
  const std::string value = std::to_string(change.for_ms == 0 ? 0 : now_ms + change.for_ms) + "\n" +
                            std::to_string(change.pause_ms) + "\n" + (grant ? grant->name() : "") + "\n" +
                            printable(change.reason);
  auto look = [change, now_ms](const state::Store& latest) { return deletions_for(change, latest, now_ms); };
  auto write = [&store, change, value, done = std::move(done)](const auto& deletions) {
    if (!deletions) return done(std::unexpected(deletions.error()));
    if (!*deletions) return done(std::unexpected(deletions->error()));
    command::Transaction transaction = **deletions;
    const std::string key = key_of(change);
    if (!change.removes) transaction.operations.emplace_back(command::Put{key, value});
    store.run(transaction, service::own_work, [done](const auto& outcome) { done(reply_to(outcome)); });
  };
  store.ask(service::StoreService::Freshness::latest, grant, access::Right::operate, cost_of_silences,
            std::move(look), std::move(write));
}

}  // namespace bellwether::problems

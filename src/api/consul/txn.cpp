#include "api/consul/txn.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "api/consul/json_fields.hpp"
#include "api/consul/kv_answers.hpp"
#include "api/consul/kv_query.hpp"
#include "base/base64.hpp"
#include "state/transaction.hpp"

namespace bellwether::consul {
namespace {

using Json = nlohmann::json;

// Empty if the field is not there; nullopt if it is no text.
std::optional<std::string> text_in(const Json& object, std::string_view name) {
  const Json* value = field_of(object, name);
  if (value == nullptr) return std::string();
  return value->is_string() ? std::optional(value->get<std::string>()) : std::nullopt;
}

std::optional<std::uint64_t> number_in(const Json& object, std::string_view name) {
  const Json* value = field_of(object, name);
  if (value == nullptr) return 0;
  return value->is_number_unsigned() ? std::optional(value->get<std::uint64_t>()) : std::nullopt;
}

struct Fields {
  std::string verb;
  std::string_view key;
  std::string_view value;
  std::uint64_t flags = 0;
  Revision index = 0;
  SessionId session;
};

std::optional<command::Operation> operation_of(const Fields& fields) {
  const auto& [verb, key, value, flags, index, session] = fields;
  if (verb == "set") return command::Put{key, value, flags, {}};
  if (verb == "cas") return command::Put{key, value, flags, index};
  if (verb == "get") return command::Read{one_key(key), true};
  if (verb == "get-or-empty") return command::Read{one_key(key), false};
  if (verb == "get-tree") return command::Read{keys_with_prefix(key), false};
  if (verb == "delete") return command::Delete{one_key(key), {}};
  if (verb == "delete-cas") return command::Delete{one_key(key), index};
  if (verb == "delete-tree") return command::Delete{keys_with_prefix(key), {}};
  if (verb == "check-index") return command::Check{key, index};
  if (verb == "check-not-exists") return command::Check{key, 0};
  if (verb == "check-session") return command::CheckHolder{key, session};
  if (verb == "lock") return command::Acquire{key, value, flags, session};
  if (verb == "unlock") return command::Release{key, value, flags, session};
  return std::nullopt;
}

http::Response bad(std::size_t operation, const std::string& why) {
  return refuse(400, "operation " + std::to_string(operation) + " of the transaction " + why);
}

http::Response refuse_other_than_key(const Json& operation, std::size_t at) {
  for (const std::string kind : {"Node", "Service", "Check", "Session"}) {
    if (field_of(operation, kind) != nullptr)
      return refuse(501, "operations on a " + kind + " are not supported: a transaction has only \"KV\"");
  }
  return bad(at, "has no \"KV\"");
}

// Returns nullopt if a key is to be locked for what is no session. Any other verb takes that for a session that holds nothing.
std::optional<SessionId> session_in(const std::string& text, const std::string& verb) {
  constexpr SessionId never_opened{1, 0};
  if (text.empty()) return no_session;
  return verb == "lock" ? session_id_in(text) : session_id_in(text).value_or(never_opened);
}

std::string result_of(const KeyRecord& record, bool has_value) {
  return "{\"KV\":" + json_of(record, has_value) + "}";
}

// These results are still to be told, in the order of their operations.
struct TxnResults {
  struct Tree {
    std::size_t operation = 0;
    KeyRange rest;
  };
  std::vector<ToldRecord> records = {};
  std::size_t told = 0;
  // The records of these ranges are in `keys`.
  std::deque<Tree> trees = {};
  state::KeyTree keys = {};

  // Fill says what this does.
  bool operator()(Piece& piece) {
    while (told < records.size() || !trees.empty()) {
      if (piece.is_full()) return true;
      if (trees.empty() || (told < records.size() && records[told].operation < trees.front().operation)) {
        const ToldRecord next = std::move(records[told++]);
        piece.add(result_of(*next.record, next.has_value));
        continue;
      }
      const auto add = [&](const KeyRecord& record) { piece.add(result_of(record, true)); };
      if (!fill_from(keys, trees.front().rest, piece, add)) trees.pop_front();
    }
    return false;
  }
};

Answer answer_with(TxnResults results) {
  std::size_t kept_bytes = 0;
  for (const ToldRecord& told : results.records) kept_bytes += counted_bytes(*told.record);
  Answer answer = long_answer(R"({"Results":[)", std::move(results), R"(],"Errors":null})");
  answer.kept_bytes = kept_bytes;
  return answer;
}

}  // namespace

std::variant<Txn, http::Response> Txn::read(std::string_view body) {
  Json operations;
  if (auto refusal = parse_body(body, operations)) return *std::move(refusal);
  if (!operations.is_array()) return refuse(400, "Failed to parse body: it is not a JSON list of operations");
  if (operations.size() > operations_max) {
    return refuse(413, "Transaction contains too many operations (" + std::to_string(operations.size()) +
                           " > " + std::to_string(operations_max) + ")");
  }
  Txn txn;
  txn.command_.with_records = true;
  std::size_t value_bytes = 0;
  for (std::size_t at = 0; at < operations.size(); ++at) {
    const Json* kv = field_of(operations[at], "KV");
    if (kv == nullptr) return refuse_other_than_key(operations[at], at);
    const auto verb = text_in(*kv, "Verb");
    const auto key = text_in(*kv, "Key");
    const auto value = text_in(*kv, "Value");
    const auto bytes = value ? from_base64(*value) : std::nullopt;
    const auto flags = number_in(*kv, "Flags");
    const auto index = number_in(*kv, "Index");
    const auto session = text_in(*kv, "Session");
    if (!verb || !key || !bytes || !flags || !index || !session)
      return bad(at, "has a field of the wrong type: Value is base64, Flags and Index are numbers");
    const bool may_lack_key = verb->ends_with("-tree");
    if (key->empty() && !may_lack_key) return bad(at, "has no Key");
    if (is_own_key(*key)) return bad(at, "has a Key that begins with a zero byte");
    value_bytes += bytes->size();
    if (value_bytes > value_bytes_max) {
      // Vault knows this refusal by the words "is too large".
      return refuse(413, "Value for key \"" + *key +
                             "\" is too large: the values of the transaction are over " +
                             std::to_string(value_bytes_max) + " bytes");
    }
    const auto id = session_in(*session, *verb);
    if (!id) return refuse(500, "invalid session \"" + *session + "\"");
    txn.key_bytes_ += key->size();
    txn.keys_.push_back(*key);
    txn.sessions_.push_back(*session);
    txn.verbs_.push_back(*verb);
    const std::string& kept_key = txn.texts_.emplace_back(*key);
    const std::string& kept_value = txn.texts_.emplace_back(*bytes);
    auto operation = operation_of({*verb, kept_key, kept_value, *flags, *index, *id});
    if (!operation) return bad(at, "has the Verb '" + *verb + "', which does not exist");
    txn.command_.operations.push_back(*std::move(operation));
  }
  return txn;
}

bool Txn::only_reads() const {
  return std::ranges::all_of(command_.operations, [](const command::Operation& operation) {
    return std::holds_alternative<command::Read>(operation) ||
           std::holds_alternative<command::Check>(operation) ||
           std::holds_alternative<command::CheckHolder>(operation);
  });
}

Cost Txn::size_in(const state::Store& store) const {
  Cost cost{.records = verbs_.size(), .bytes = key_bytes_};
  for (const command::Operation& operation : command_.operations) {
    if (const auto* reading = std::get_if<command::Read>(&operation))
      cost += size_of(store.keys(), reading->keys);
  }
  return cost;
}

// `get-tree` cannot fail. So the transaction runs with empty ranges, and the trees are read while the answer is sent.
Answer Txn::answer_from(const state::Store& store) const {
  TxnResults results{.keys = store.keys()};
  command::Transaction checks = command_;
  for (std::size_t at = 0; at < checks.operations.size(); ++at) {
    if (verbs_[at] != "get-tree") continue;
    KeyRange& range = std::get<command::Read>(checks.operations[at]).keys;
    results.trees.push_back({at, range});
    range.end = range.first;
  }
  std::vector<state::Event> none;
  Outcome outcome = state::run(checks, store.revision() + 1, store.sessions(), results.keys, none);
  if (outcome.verdict != Outcome::Verdict::done) return answer(std::move(outcome));
  results.records = with_empty(std::move(outcome.records));
  Answer answer = answer_with(std::move(results));
  if (answer.rest) answer.source = store;
  return answer;
}

std::optional<http::Response> Txn::check_cost(const state::KeyTree& keys) const {
  std::uint64_t bytes = 0;
  for (const command::Operation& operation : command_.operations) {
    if (const auto* reading = std::get_if<command::Read>(&operation))
      bytes += keys.summary_of_range(reading->keys).bytes;
  }
  if (bytes <= read_bytes_max) return std::nullopt;
  return refuse(413, "the transaction writes, and reads more than " + std::to_string(read_bytes_max) +
                         " bytes; nothing was changed. Read in a transaction of its own");
}

Cost Txn::size_of_answer(const Outcome& outcome) const {
  Cost cost{.records = outcome.records.size() + outcome.failures.size(), .bytes = key_bytes_};
  // The sum stops at a full piece, which is large work already, so that it takes no time itself.
  for (const ToldRecord& told : outcome.records) {
    cost.bytes += told.has_value ? counted_bytes(*told.record) : 0;
    if (cost.bytes >= Piece::full_bytes) break;
  }
  return cost;
}

Answer Txn::answer(Outcome outcome) const {
  if (outcome.verdict == Outcome::Verdict::done)
    return answer_with({.records = with_empty(std::move(outcome.records))});
  Json errors = Json::array();
  for (const FailedOperation& failure : outcome.failures) {
    errors.push_back({{"OpIndex", failure.operation}, {"What", why(failure)}});
  }
  const auto replace = Json::error_handler_t::replace;
  http::Response response =
      json_response("{\"Results\":null,\"Errors\":" + errors.dump(-1, ' ', false, replace) + "}");
  response.status = 409;
  return response;
}

std::vector<ToldRecord> Txn::with_empty(std::vector<ToldRecord> records) const {
  for (std::uint32_t at = 0; at < verbs_.size(); ++at) {
    if (verbs_[at] != "get-or-empty") continue;
    const auto place = std::ranges::lower_bound(records, at, {}, &ToldRecord::operation);
    if (place != records.end() && place->operation == at) continue;
    records.insert(place, {at, std::make_shared<const KeyRecord>(KeyRecord{.key = keys_[at], .value = {}})});
  }
  return records;
}

// In the words of Consul, which programs compare.
std::string Txn::why(const FailedOperation& failure) const {
  const std::string& verb = verbs_[failure.operation];
  const std::string& session = sessions_[failure.operation];
  const std::string key = "key \"" + keys_[failure.operation] + "\"";
  if (verb == "cas") return "failed to set " + key + ", index is stale";
  if (verb == "delete-cas") return "failed to delete " + key + ", index is stale";
  if (verb == "check-not-exists") return key + " exists";
  if (verb == "lock" && session.empty()) return "missing session";
  if (verb == "lock" && failure.why == FailedOperation::Why::session_gone)
    return "invalid session \"" + session + "\"";
  if (verb == "lock") return "failed to lock " + key + ", lock is already held";
  if (verb == "unlock") return "failed to unlock " + key + ", lock isn't held, or is held by another session";
  if (failure.modified == 0) return key + " doesn't exist";
  if (verb == "check-session") {
    const std::string holder = failure.holder == no_session ? std::string() : to_string(failure.holder);
    return "failed session check for " + key + ", current session \"" + holder + "\" != \"" + session + "\"";
  }
  const auto& check = std::get<command::Check>(command_.operations[failure.operation]);
  return "failed index check for " + key + ", current modify index " + std::to_string(failure.modified) +
         " != " + std::to_string(check.revision);
}

}  // namespace bellwether::consul

#include "api/consul/kv_answers.hpp"

#include <utility>
#include <vector>

#include "api/consul/json_text.hpp"
#include "api/consul/key_line.hpp"
#include "base/base64.hpp"
#include "protocol/lock_barrier.hpp"
#include "transport/url.hpp"

namespace bellwether::consul {
namespace {

// Keys that are equal up to the first separator behind the prefix are a group with one name, and only the first of them is looked at.
bool fill_with_names(const KvQuery& query, const state::KeyTree& keys, KeyRange& rest, Piece& piece) {
  do {
    std::string next;
    keys.visit_present(rest, [&](const KeyRecordPtr& record) {
      if (is_lock_barrier(*record)) return true;
      const std::string_view key = record->key;
      const auto at = query.separator.empty() ? key.npos : key.find(query.separator, query.key.size());
      const bool is_group = at != key.npos;
      const std::string_view name = is_group ? key.substr(0, at + query.separator.size()) : key;
      piece.add(query.encoded ? json_string(transport::percent_encoded(name)) : json_string(name));
      if (!piece.is_full() && !is_group) return true;
      next = (is_group ? keys_with_prefix(name) : one_key(name)).end;
      return false;
    });
    rest.first = std::move(next);
  } while (!rest.first.empty() && !piece.is_full());
  return !rest.first.empty();
}

bool has_listed_key(const state::KeyTree& keys, const KeyRange& range) {
  bool is_found = false;
  keys.visit_present(range, [&](const KeyRecordPtr& record) {
    is_found = !is_lock_barrier(*record);
    return !is_found;
  });
  return is_found;
}

http::Response no_such_key() { return {.status = 404, .type = {}, .body = {}, .allowed = {}}; }

http::Response value(const KeyRecord& record) {
  http::Response response{.status = 200, .type = "text/plain", .body = record.value, .allowed = {}};
  // A value can be a page with scripts. These headers keep a browser from running them with the rights of this address.
  response.headers = {{"X-Content-Type-Options", "nosniff"}, {"Content-Security-Policy", "sandbox"}};
  return response;
}

class KeyQuestion : public Question {
 public:
  explicit KeyQuestion(KvQuery query) : query_(std::move(query)), range_(one_key(query_.key)) {}

  std::vector<KeyRange> ranges(const state::Store&) const override { return {range_}; }
  service::Need need() const override { return &range_; }
  Revision index(const state::Store& store) const override { return store.index_of(range_); }
  Cost size(const state::Store& store) const override {
    const KeyRecord* record = query_.raw ? nullptr : store.keys().present(query_.key);
    return {.records = 1, .bytes = record == nullptr ? 0 : record->value.size()};
  }
  Answer answer(const state::Store& store) const override {
    const KeyRecord* record = store.keys().present(query_.key);
    if (record == nullptr) return no_such_key();
    return query_.raw ? value(*record) : json_response("[" + json_of(*record, true) + "]");
  }

 private:
  const KvQuery query_;
  const KeyRange range_;
};

// Returns the range of the prefix, or of its nearest parent folder that has keys. The root is no such folder, because
// every write would wake the query.
KeyRange nearest_with_keys(const state::KeyTree& keys, std::string_view prefix) {
  constexpr int parents_max = 8;
  for (int count = 0; count < parents_max && prefix.size() > 1; ++count) {
    const auto slash = prefix.rfind('/', prefix.size() - 2);
    if (slash == std::string_view::npos || has_listed_key(keys, keys_with_prefix(prefix))) break;
    prefix = prefix.substr(0, slash + 1);
  }
  return keys_with_prefix(prefix);
}

class PrefixQuestion : public Question {
 public:
  explicit PrefixQuestion(KvQuery query) : query_(std::move(query)), range_(keys_with_prefix(query_.key)) {}

  // Spring polls several prefixes in turn, and relies on the empty ones to return when a sibling changes (KV7). Only
  // Bellwether's own clients ask for lines, and they would report a change for nothing.
  std::vector<KeyRange> ranges(const state::Store& store) const override {
    return {query_.lines ? range_ : nearest_with_keys(store.keys(), query_.key)};
  }
  service::Need need() const override { return &range_; }
  Cost size(const state::Store& store) const override { return size_of(store.keys(), range_); }
  Answer answer(const state::Store& store) const override {
    const bool may_be_empty = query_.key.empty() && (query_.keys || query_.lines);
    if (!has_listed_key(store.keys(), range_) && !may_be_empty) return no_such_key();
    auto fill = [query = query_, keys = store.keys(), sessions = store.sessions(),
                 rest = range_](Piece& piece) mutable {
      if (query.keys) return fill_with_names(query, keys, rest, piece);
      return fill_from(keys, rest, piece, [&](const KeyRecord& record) {
        query.lines ? add_key_line(piece.text, record, sessions) : piece.add(json_of(record, true));
      });
    };
    if (query_.lines && !query_.keys) return long_answer({}, std::move(fill), {}, "application/x-ndjson");
    return list_answer(std::move(fill));
  }

 private:
  const KvQuery query_;
  const KeyRange range_;
};

}  // namespace

std::shared_ptr<Question> question_of(KvQuery query) {
  if (query.recurse || query.keys || query.lines) return std::make_shared<PrefixQuestion>(std::move(query));
  return std::make_shared<KeyQuestion>(std::move(query));
}

Cost size_of(const state::KeyTree& keys, const KeyRange& range) {
  const auto summary = keys.summary_of_range(range);
  return {.records = summary.keys, .bytes = summary.bytes - summary.keys * key_record_overhead_bytes};
}

bool is_lock_barrier(const KeyRecord& record) {
  return record.flags == lock_barrier_flags && record.holder != no_session && record.key.ends_with('/');
}

bool fill_from(const state::KeyTree& keys, KeyRange& rest, const Piece& piece,
               const std::function<void(const KeyRecord&)>& add) {
  const KeyRecord* next = nullptr;
  keys.visit_present(rest, [&](const KeyRecordPtr& record) {
    if (piece.is_full()) {
      next = record.get();
      return false;
    }
    if (!is_lock_barrier(*record)) add(*record);
    return true;
  });
  if (next != nullptr) rest.first = next->key;
  return next != nullptr;
}

std::string json_of(const KeyRecord& record, bool has_value) {
  JsonWriter writer;
  writer.open_object()
      .number("LockIndex", record.lock_index)
      .text("Key", record.key)
      .number("Flags", record.flags);
  if (has_value && !record.value.empty()) {
    writer.word("Value", to_base64(record.value));
  } else {
    writer.raw("Value", "null");
  }
  if (record.holder != no_session) writer.word("Session", to_string(record.holder));
  writer.number("CreateIndex", record.created).number("ModifyIndex", record.modified).close_object();
  return text_of(writer);
}

http::Response json_response(std::string body) {
  return {.status = 200, .type = "application/json", .body = std::move(body), .allowed = {}};
}

http::Response answer_error(const ErrorAnswer& error) {
  const auto status = [&] {
    switch (error.code) {
      case ErrorCode::no_leader:
      case ErrorCode::no_majority:
      case ErrorCode::not_leader:
      case ErrorCode::retry:
      case ErrorCode::leaving:
      case ErrorCode::removed:
        return 500;
      default:
        return http::status_of(error.code);
    }
  }();
  const std::string why = (status == 500 ? "No cluster leader: " : "") + error.message;
  http::Response response = refuse(status, error.hint.empty() ? why : why + ". " + error.hint);
  response.refused = error.code;
  return response;
}

// Consul's own text begins in the same way, and some clients look for that.
http::Response answer_error(const ErrorAnswer& error, const service::GrantPtr& grant) {
  if (error.code != ErrorCode::refused || !grant) return answer_error(error);
  http::Response response = refuse(403, "Permission denied");
  if (!error.hint.empty()) {
    response = refuse(403, "Permission denied: " + error.message + "; it has " +
                               (grant->rights().empty() ? "no permissions" : grant->rights()));
  }
  response.denial = error.message;
  return response;
}

service::Actor actor_of(const http::Request& request) { return {request.grant, request.client, "Consul"}; }

}  // namespace bellwether::consul

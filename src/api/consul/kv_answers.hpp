// api/consul/kv_answers.hpp: what the store has, in the form that Consul's clients read.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "api/consul/kv_query.hpp"
#include "api/consul/reading.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"
#include "protocol/key_record.hpp"
#include "protocol/packets.hpp"
#include "service/token_audit.hpp"

namespace bellwether::consul {

// Returns the question of a GET.
std::shared_ptr<Question> question_of(KvQuery query);

// Lists leave out a barrier, which is there only for etcd's clients (LO6).
bool is_lock_barrier(const KeyRecord& record);

// Returns the work of telling the keys of the range with their values.
Cost size_of(const state::KeyTree& keys, const KeyRange& range);

// Calls `add` with the first records of `rest` until the piece is full, and takes them off `rest`. Returns false if none is left.
bool fill_from(const state::KeyTree& keys, KeyRange& rest, const Piece& piece,
               const std::function<void(const KeyRecord&)>& add);

// An entry as JSON: {"LockIndex":0,"Key":"a","Flags":0,"Value":"MQ==","CreateIndex":2,"ModifyIndex":2}
std::string json_of(const KeyRecord& record, bool has_value);

http::Response json_response(std::string body);

// Returns the answer for a failure of the cluster. Its status is one that Consul's clients act on: they repeat a call only
// after 500.
http::Response answer_error(const ErrorAnswer& error);
// Does the same for an error of the store, which may also say that the grant is not enough.
http::Response answer_error(const ErrorAnswer& error, const service::GrantPtr& grant);

service::Actor actor_of(const http::Request& request);

}  // namespace bellwether::consul

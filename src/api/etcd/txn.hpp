// api/etcd/txn.hpp: etcd's transactions as commands of the store.
// Errors:  what is wrong with a request is said before it runs.
// Threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "api/etcd/errors.hpp"
#include "protocol/command.hpp"
#include "state/store.hpp"

namespace etcdserverpb {
class DeleteRangeRequest;
class DeleteRangeResponse;
class PutRequest;
class PutResponse;
class TxnRequest;
}  // namespace etcdserverpb

namespace bellwether::etcd {

constexpr int operations_max = 128;  // in a branch, and as many compares, with those of the levels above
constexpr int all_operations_max = 4'096;        // with the compares, of all branches of all levels
constexpr std::uint64_t compared_max = 100'000;  // keys that all compares look at

std::optional<Status> check(const etcdserverpb::PutRequest& request);
std::optional<Status> check(const etcdserverpb::DeleteRangeRequest& request);
// Counts the operations of an encoded TxnRequest by their tags, because to parse 1.5 MiB of empty ones takes 0.16 s. The parser has
// to say whether the bytes are such a message at all.
bool has_too_many_operations(std::string_view message);
// Whether the transaction is small enough to be looked at any further.
std::optional<Status> check_size(const etcdserverpb::TxnRequest& request);
std::optional<Status> check(const etcdserverpb::TxnRequest& request);
// Says beforehand whether the transaction looks at too many of these keys, or shows more than an answer can have: it could not be
// taken back.
std::optional<Status> check_cost(const etcdserverpb::TxnRequest& request, const state::KeyTree& keys);

// Counts the compares, too, and both branches at all levels.
std::uint64_t operations_in(const etcdserverpb::TxnRequest& request);

// Whether no branch of the transaction can change anything: then it needs no entry in the log.
bool only_reads(const etcdserverpb::TxnRequest& request);
bool has_ranges(const etcdserverpb::TxnRequest& request);
// Whether each range is content with this member's own copy.
bool is_serializable(const etcdserverpb::TxnRequest& request);
// Whether a range asks for an earlier revision than the one at which the transaction runs.
bool reads_past(const etcdserverpb::TxnRequest& request);
// Whether the store can tell all of these earlier revisions.
std::optional<Status> check_revisions(const etcdserverpb::TxnRequest& request, const state::Store& store);
// Returns these revisions in their order, each once.
std::vector<Revision> revisions_in(const etcdserverpb::TxnRequest& request);

// The commands refer to the text of the request, which has to outlive them.
command::Put command_of(const etcdserverpb::PutRequest& request);
command::Delete command_of(const etcdserverpb::DeleteRangeRequest& request);
// Without `has_reads` the command reads no keys. The caller looks up the ranges once it knows which branches have run.
command::Transaction command_of(const etcdserverpb::TxnRequest& request, bool has_reads = true);

}  // namespace bellwether::etcd

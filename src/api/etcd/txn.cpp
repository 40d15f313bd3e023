#include "api/etcd/txn.hpp"

#include <etcd.pb.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "api/etcd/keys.hpp"
#include "api/etcd/range.hpp"

namespace bellwether::etcd {
namespace {

using etcdserverpb::Compare;
using etcdserverpb::DeleteRangeRequest;
using etcdserverpb::PutRequest;
using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;
using RequestOps = google::protobuf::RepeatedPtrField<RequestOp>;

// Keys may have 8 KiB, and clients cannot write those of the cluster.
std::optional<Status> check_key(std::string_view key) {
  if (key.empty()) return errors::no_key;
  return key.size() > key_bytes_max ? std::optional<Status>(errors::too_large) : std::nullopt;
}

// ---- what is wrong with a request

std::optional<Status> check_keys(const TxnRequest& request);

std::optional<Status> check_operation(const RequestOp& operation) {
  switch (operation.request_case()) {
    case RequestOp::kRequestRange:
      return check(operation.request_range());
    case RequestOp::kRequestPut:
      return check(operation.request_put());
    case RequestOp::kRequestDeleteRange:
      return check(operation.request_delete_range());
    case RequestOp::kRequestTxn:
      return check_keys(operation.request_txn());
    case RequestOp::REQUEST_NOT_SET:
      break;
  }
  return errors::key_not_found;
}

std::optional<Status> check_keys(const TxnRequest& request) {
  for (const Compare& compare : request.compare()) {
    if (auto refused = check_key(compare.key())) return refused;
  }
  for (const auto* branch : {&request.success(), &request.failure()}) {
    for (const RequestOp& operation : *branch) {
      if (auto refused = check_operation(operation)) return refused;
    }
  }
  return std::nullopt;
}

// etcd counts each level with those above it, so that nesting could multiply the operations. Here all of them have a limit, too.
bool is_small(const TxnRequest& request, int operations_left, std::size_t depth, int& all_left) {
  const int most = std::max({request.compare_size(), request.success_size(), request.failure_size()});
  all_left -= request.compare_size() + request.success_size() + request.failure_size();
  if (most > operations_left || depth > command::nesting_max || all_left < 0) return false;
  const auto is_small_one = [&](const RequestOp& operation) {
    return !operation.has_request_txn() ||
           is_small(operation.request_txn(), operations_left - most, depth + 1, all_left);
  };
  return std::ranges::all_of(request.success(), is_small_one) &&
         std::ranges::all_of(request.failure(), is_small_one);
}

// Calls `visit` with the number and the bytes of each field that has a length, up to the first field that cannot be read. Returns
// false as soon as `visit` does.
bool all_long_fields(std::string_view message, const std::function<bool(int, std::string_view)>& visit) {
  using Wire = google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream fields(reinterpret_cast<const std::uint8_t*>(message.data()),
                                                static_cast<int>(message.size()));
  while (const std::uint32_t tag = fields.ReadTag()) {
    if (Wire::GetTagWireType(tag) != Wire::WIRETYPE_LENGTH_DELIMITED) {
      if (!Wire::SkipField(&fields, tag)) break;
      continue;
    }
    int size = 0;
    if (!fields.ReadVarintSizeAsInt(&size)) break;
    // A field that is cut short counts, too: the parser builds its operations before it misses the end.
    const auto bytes =
        message.substr(static_cast<std::size_t>(fields.CurrentPosition()), static_cast<std::size_t>(size));
    if (!visit(Wire::GetTagFieldNumber(tag), bytes)) return false;
    if (!fields.Skip(size)) break;
  }
  return true;
}

bool has_few_tags(std::string_view transaction, std::size_t depth, int& all_left) {
  if (depth > command::nesting_max) return false;
  const auto is_small_part = [&](int field, std::string_view bytes) {
    return field != RequestOp::kRequestTxnFieldNumber || has_few_tags(bytes, depth + 1, all_left);
  };
  return all_long_fields(transaction, [&](int field, std::string_view bytes) {
    if (field == TxnRequest::kCompareFieldNumber) return --all_left >= 0;
    if (field != TxnRequest::kSuccessFieldNumber && field != TxnRequest::kFailureFieldNumber) return true;
    return --all_left >= 0 && all_long_fields(bytes, is_small_part);
  });
}

// Keys that are deleted, as ranges that do not touch each other: the first key and the end of each, which is empty if there is
// none.
class Deletions {
 public:
  bool has(std::string_view key) const {
    const auto behind = ranges_.upper_bound(key);
    return behind != ranges_.begin() && is_before(key, std::prev(behind)->second);
  }
  void add(std::string first, std::string end) {
    if (!is_before(first, end)) return;
    auto at = ranges_.upper_bound(first);
    if (at != ranges_.begin() && reaches(std::prev(at)->second, first)) --at;
    while (at != ranges_.end() && reaches(end, at->first)) {
      first = std::min(first, at->first);
      if (!end.empty() && is_before(end, at->second)) end = at->second;
      at = ranges_.erase(at);
    }
    ranges_.emplace(std::move(first), std::move(end));
  }
  void add(const Deletions& other) {
    for (const auto& [first, end] : other.ranges_) add(first, end);
  }
  bool has_one_of(const std::set<std::string_view>& keys) const {
    return std::ranges::any_of(ranges_, [&](const auto& range) {
      const auto key = keys.lower_bound(range.first);
      return key != keys.end() && is_before(*key, range.second);
    });
  }

 private:
  static bool is_before(std::string_view key, std::string_view end) { return end.empty() || key < end; }
  static bool reaches(std::string_view end, std::string_view key) { return end.empty() || key <= end; }

  std::map<std::string, std::string, std::less<>> ranges_;
};

// The keys that a list of operations may put and delete. Each function takes n log n steps for n keys that it adds.
struct Written {
  std::set<std::string_view> puts;
  Deletions deletions;

  void add(Written other) {
    puts.merge(other.puts);
    deletions.add(other.deletions);
  }
  // Whether both together put a key twice, or put one and delete it.
  bool clashes_with(const Written& before) const {
    return std::ranges::any_of(puts,
                               [&](std::string_view key) {
                                 return before.puts.contains(key) || before.deletions.has(key);
                               }) ||
           deletions.has_one_of(before.puts);
  }
};

std::optional<Written> written_by(const RequestOps& operations);

// Only one branch of a nested transaction runs, so both may write the same key.
std::optional<Written> written_by(const RequestOp& operation) {
  Written written;
  if (operation.has_request_put()) {
    written.puts.insert(operation.request_put().key());
  } else if (operation.has_request_delete_range()) {
    const auto& removal = operation.request_delete_range();
    KeyRange range = range_of(removal.key(), removal.range_end());
    written.deletions.add(std::move(range.first), std::move(range.end));
  } else if (operation.has_request_txn()) {
    for (const auto* branch : {&operation.request_txn().success(), &operation.request_txn().failure()}) {
      auto of_branch = written_by(*branch);
      if (!of_branch) return std::nullopt;
      written.add(*std::move(of_branch));
    }
  }
  return written;
}

// Returns nullopt if the operations clash.
std::optional<Written> written_by(const RequestOps& operations) {
  Written all;
  for (const RequestOp& operation : operations) {
    auto written = written_by(operation);
    if (!written || written->clashes_with(all)) return std::nullopt;
    all.add(*std::move(written));
  }
  return all;
}

// ---- visiting all ranges

// Returns whether `is_so` returns true for a range in some branch.
bool any_range(const TxnRequest& request,
               const std::function<bool(const etcdserverpb::RangeRequest&)>& is_so) {
  const auto has_one = [&](const RequestOp& operation) {
    if (operation.has_request_txn()) return any_range(operation.request_txn(), is_so);
    return operation.has_request_range() && is_so(operation.request_range());
  };
  return std::ranges::any_of(request.success(), has_one) || std::ranges::any_of(request.failure(), has_one);
}

// ---- what a transaction costs

// Adds up what its operations look at and show. Both branches count: nobody knows yet which one runs.
class TxnSize {
 public:
  TxnSize(const state::KeyTree& keys, bool only_reads) : keys_(keys), only_reads_(only_reads) {}

  void add(const TxnRequest& request) {
    for (const Compare& compare : request.compare()) {
      if (!compare.range_end().empty()) compared_ += found_in(compare.key(), compare.range_end()).keys;
    }
    for (const auto* branch : {&request.success(), &request.failure()}) {
      for (const RequestOp& operation : *branch) add(operation);
    }
  }
  std::uint64_t compared() const { return compared_; }
  std::uint64_t bytes() const { return bytes_; }

 private:
  static constexpr std::uint64_t bytes_per_key = 64;  // beside key and value

  void add(const RequestOp& operation) {
    if (operation.has_request_txn()) add(operation.request_txn());
    if (operation.has_request_range()) add(operation.request_range());
    if (!operation.has_request_delete_range() || !operation.request_delete_range().prev_kv()) return;
    const auto& removal = operation.request_delete_range();
    bytes_ += found_in(removal.key(), removal.range_end()).bytes;
  }
  // A transaction that writes collects all records of a range, whatever is shown of them.
  void add(const etcdserverpb::RangeRequest& range) {
    if (only_reads_) {
      bytes_ += looked_at(range, keys_) * bytes_per_key;
      return;
    }
    const auto found = found_in(range.key(), range.range_end());
    const bool shows_all = range.limit() == 0 && !range.keys_only() && !range.count_only();
    bytes_ += found.keys * bytes_per_key + (shows_all ? found.bytes : 0);
  }
  state::KeyTree::Summary found_in(const std::string& key, const std::string& end) const {
    return keys_.summary_of_range(range_of(key, end));
  }

  const state::KeyTree& keys_;
  const bool only_reads_;
  std::uint64_t compared_ = 0;
  std::uint64_t bytes_ = 0;
};

// ---- commands

command::Compare compare_of(const Compare& compare) {
  using Target = command::Compare::Target;
  using Relation = command::Compare::Relation;
  command::Compare made;
  made.keys = range_of(compare.key(), compare.range_end());
  constexpr Relation relations[] = {Relation::equal, Relation::greater, Relation::less, Relation::not_equal};
  if (Compare::CompareResult_IsValid(compare.result())) made.relation = relations[compare.result()];
  switch (compare.target()) {  // a value for another target counts as none
    case Compare::CREATE:
      made.target = Target::created;
      made.number = compare.create_revision();
      break;
    case Compare::MOD:
      made.target = Target::modified;
      made.number = compare.mod_revision();
      break;
    case Compare::VALUE:
      made.target = Target::value;
      made.value = compare.value();
      break;
    case Compare::LEASE:
      made.target = Target::lease;
      made.number = compare.lease();
      break;
    default:
      made.target = Target::version;
      made.number = compare.version();
  }
  return made;
}

std::vector<command::Operation> commands_of(const RequestOps& operations, bool has_reads) {
  std::vector<command::Operation> made;
  made.reserve(static_cast<std::size_t>(operations.size()));
  for (const RequestOp& operation : operations) {
    if (operation.has_request_range()) {
      const auto& range = operation.request_range();
      made.emplace_back(
          command::Read{has_reads ? range_of(range.key(), range.range_end()) : no_keys(), false});
    } else if (operation.has_request_put()) {
      made.emplace_back(command_of(operation.request_put()));
    } else if (operation.has_request_delete_range()) {
      made.emplace_back(command_of(operation.request_delete_range()));
    } else {
      auto nested =
          std::make_shared<const command::Transaction>(command_of(operation.request_txn(), has_reads));
      made.emplace_back(command::Nested{std::move(nested)});
    }
  }
  return made;
}

}  // namespace

std::optional<Status> check(const PutRequest& request) {
  if (auto refused = check_key(request.key())) return refused;
  if (is_own_key(request.key())) return errors::own_key;
  if (request.ignore_value() && !request.value().empty()) return errors::value_provided;
  if (request.ignore_lease() && request.lease() != 0) return errors::lease_provided;
  return request.lease() < 0 ? std::optional<Status>(errors::lease_not_found) : std::nullopt;
}

std::optional<Status> check(const DeleteRangeRequest& request) { return check_key(request.key()); }

bool has_too_many_operations(std::string_view message) {
  int all_left = all_operations_max;
  return !has_few_tags(message, 0, all_left);
}

std::optional<Status> check_size(const TxnRequest& request) {
  int all_left = all_operations_max;
  if (is_small(request, operations_max, 0, all_left)) return std::nullopt;
  return errors::too_many_operations;
}

std::optional<Status> check(const TxnRequest& request) {
  if (auto refused = check_keys(request)) return refused;
  const bool is_sound = written_by(request.success()) && written_by(request.failure());
  return is_sound ? std::nullopt : std::optional<Status>(errors::duplicate_key);
}

std::uint64_t operations_in(const TxnRequest& request) {
  auto count = static_cast<std::uint64_t>(request.compare_size());
  for (const auto* branch : {&request.success(), &request.failure()}) {
    for (const RequestOp& operation : *branch)
      count += 1 + (operation.has_request_txn() ? operations_in(operation.request_txn()) : 0);
  }
  return count;
}

bool only_reads(const TxnRequest& request) {
  const auto reads = [](const RequestOp& operation) {
    return operation.has_request_txn() ? only_reads(operation.request_txn()) : operation.has_request_range();
  };
  return std::ranges::all_of(request.success(), reads) && std::ranges::all_of(request.failure(), reads);
}

bool has_ranges(const TxnRequest& request) {
  return any_range(request, [](const auto&) { return true; });
}

bool is_serializable(const TxnRequest& request) {
  return !any_range(request, [](const auto& range) { return !range.serializable(); });
}

bool reads_past(const TxnRequest& request) {
  return any_range(request, [](const auto& range) { return range.revision() > 0; });
}

std::optional<Status> check_revisions(const TxnRequest& request, const state::Store& store) {
  std::optional<Status> refused;
  any_range(request, [&](const auto& range) {
    refused = check_revision(range.revision(), store);
    return refused.has_value();
  });
  return refused;
}

std::vector<Revision> revisions_in(const TxnRequest& request) {
  std::set<Revision> revisions;
  any_range(request, [&](const auto& range) {
    if (range.revision() > 0) revisions.insert(static_cast<Revision>(range.revision()));
    return false;
  });
  return {revisions.begin(), revisions.end()};
}

std::optional<Status> check_cost(const TxnRequest& request, const state::KeyTree& keys) {
  TxnSize size(keys, only_reads(request));
  size.add(request);
  if (size.compared() > compared_max) return errors::too_many_compared;
  return size.bytes() > answer_bytes_max ? std::optional<Status>(errors::answer_too_large) : std::nullopt;
}

// etcd's clients know no flags, and count every put as a change.
command::Put command_of(const PutRequest& request) {
  command::Put put;
  put.key = request.key();
  put.value = request.value();
  if (!request.ignore_lease()) put.lease = static_cast<LeaseId>(request.lease());
  put.must_exist = request.ignore_lease();
  put.keeps_value = request.ignore_value();
  put.always = true;
  put.with_previous = request.prev_kv();
  return put;
}

command::Delete command_of(const DeleteRangeRequest& request) {
  return {range_of(request.key(), request.range_end()), {}, request.prev_kv()};
}

command::Transaction command_of(const TxnRequest& request, bool has_reads) {
  command::Transaction transaction;
  transaction.with_records = true;
  for (const Compare& compare : request.compare()) transaction.compares.push_back(compare_of(compare));
  transaction.operations = commands_of(request.success(), has_reads);
  transaction.otherwise = commands_of(request.failure(), has_reads);
  return transaction;
}

}  // namespace bellwether::etcd

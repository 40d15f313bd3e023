// api/kafka/transaction_apis.hpp: the fields, checks and error codes that the APIs of transactions share
// (docs/internals/transactions.md).
// Errors:  a transient failure is NOT_COORDINATOR. librdkafka gives a commit up at REQUEST_TIMED_OUT, and
//          REBALANCE_IN_PROGRESS is fatal in Java.
// Threads: the I/O thread. Any thread may call why_id_is_refused().
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/kafka/request_context.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {

struct TransactionalProducer {
  std::string_view transactional_id;
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;

  // The fields stand among those of the request, and form no struct on the wire.
  void inline_fields(Wire& io) {
    io.field(transactional_id);
    io.field(producer_id);
    io.field(producer_epoch);
  }
  txn::Request request_to(txn::Request::Action action, const RequestContext& context) const;
};

using Transacted = std::expected<service::TransactionResult, ErrorAnswer>;

// Returns the message for TRANSACTIONAL_ID_AUTHORIZATION_FAILED, or nullopt if the client may use the id.
std::optional<std::string> why_id_is_refused(const service::GrantPtr& grant, std::string_view id);
// A stale producer gets INVALID_PRODUCER_EPOCH if the version of its request does not know PRODUCER_FENCED.
Code transaction_code_of(const Transacted& result, bool knows_fenced);

}  // namespace bellwether::kafka

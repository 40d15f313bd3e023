#include "api/kafka/share/job_packing.hpp"

#include <algorithm>
#include <optional>

#include "protocol/topic_message.hpp"
#include "records/builder.hpp"
#include "records/message_forms.hpp"
#include "records/unpacked.hpp"

namespace bellwether::kafka {
namespace {

class JobPacker {
 public:
  explicit JobPacker(const LockedJobs& locked) : locked_(locked) {}

  void add(const StoredBatch& batch) {
    unpacked_.reset();
    for (const AcquiredRecords& range : locked_.acquired.at(batch.part)) {
      const Offset end = std::min(static_cast<Offset>(range.last_offset) + 1, batch.next());
      for (Offset offset = std::max(static_cast<Offset>(range.first_offset), batch.offset); offset < end;
           ++offset)
        add(batch, offset, static_cast<std::uint32_t>(range.delivery_count));
    }
  }

  PackedJobs finish() && {
    if (!body_.empty()) packed_.answer.messages.body.push_back(Bytes::of(std::move(body_)));
    return std::move(packed_);
  }

 private:
  void add(const StoredBatch& batch, Offset offset, std::uint32_t attempt) {
    const JobReceipt receipt{batch.part, offset, static_cast<std::uint64_t>(locked_.owner)};
    if (body_.size() >= limits::share_fetch_bytes_max) return packed_.left_over.push_back(receipt);
    if (!unpacked_) unpacked_.emplace(records::as_record_batch(batch), batch.count);
    const auto position = unpacked_->find(static_cast<std::uint32_t>(offset - batch.offset));
    if (!position) return packed_.holes.push_back(receipt);
    // A read shows a sentence in the place of such a message, which a worker would run as its job.
    if (!unpacked_->is_readable())
      return packed_.undeliverable.push_back({receipt, "the job's batch is unreadable"});
    if (!records::fits_into_packet(unpacked_->message(*position)))
      return packed_.undeliverable.push_back({receipt, "the job is too large for an HTTP worker"});
    packed_.sent.push_back(receipt);
    // As in a read, a plain message has no timestamp of its own.
    if (batch.is_record_batch) {
      records::append_detailed_message(body_, *unpacked_, *position);
    } else {
      records::append_message_value(body_, *unpacked_, *position);
    }
    packed_.answer.messages.runs.push_back(
        {locked_.numbers.at(batch.part), offset, 1, batch.time_ms, batch.is_record_batch});
    packed_.answer.jobs.push_back({attempt, receipt.text(locked_.receipt_scope)});
  }

  const LockedJobs& locked_;
  std::optional<records::Unpacked> unpacked_;
  std::string body_;
  PackedJobs packed_;
};

}  // namespace

Cost LockedJobs::cost() const {
  Cost sum;
  for (const StoredBatch& batch : batches) {
    sum = sum + (batch.is_record_batch ? records::cost_to_unpack(batch.bytes.span())
                                       : Cost{.records = batch.count, .bytes = batch.bytes.size()});
  }
  return sum;
}

PackedJobs pack_jobs(const LockedJobs& locked) {
  JobPacker packer(locked);
  for (const StoredBatch& batch : locked.batches) packer.add(batch);
  return std::move(packer).finish();
}

}  // namespace bellwether::kafka

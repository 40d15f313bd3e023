#include "backup/shortened_log.hpp"

#include <gtest/gtest.h>

#include "../storage/transaction_entries.hpp"

namespace bellwether::backup::shortened_log_test {
namespace {

TEST(ShortenedLog, KeepsTheOperationsBeforeItsCutAndNeverSplitsAnEnd) {
  const Bytes byte = Bytes::copy_of("x");
  const auto marker = [&](std::uint64_t producer, std::uint32_t part) {
    return storage::test::group_in_transaction(producer, PartitionId{part}, 5, byte, true);
  };
  const Batch whole{.groups = {marker(1, 1), marker(1, 2), marker(2, 3), marker(2, 4)},
                    .operations = {{0, txn::Clock{7}}, {2, txn::End{1}}, {4, txn::End{2}}}};
  const EntryPtr entry = make_entry(9, {}, 0, whole, {byte, byte, byte, byte});
  const auto cut_in = [&](std::uint32_t part) {
    return std::get<Batch>(within({.offset = 5, .time_ms = {}}, PartitionId{part}, 9, entry, 0)->content);
  };
  const Batch no_end{.groups = {}, .operations = {whole.operations[0]}};
  const Batch one_end{.groups = {marker(1, 1), marker(1, 2)},
                      .operations = {whole.operations[0], whole.operations[1]}};
  EXPECT_EQ(cut_in(1), no_end);
  EXPECT_EQ(cut_in(2), no_end);
  EXPECT_EQ(cut_in(3), one_end);
  EXPECT_EQ(cut_in(4), one_end);
  EXPECT_EQ(cut_in(5), whole);
}

}  // namespace
}  // namespace bellwether::backup::shortened_log_test

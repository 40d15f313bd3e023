#include "records/digest.hpp"

#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "protocol/entry_fields.hpp"
#include "records/builder.hpp"

namespace bellwether::records::digest_test {
namespace {

std::uint32_t digest_of(const std::vector<Message>& messages, Compression compression = Compression::none) {
  BatchBuilder batch;
  for (const Message& message : messages) batch.add(message);
  const std::uint32_t count = batch.count();
  return digest_of_batch(std::move(batch).finish(0, {.compression = compression}), count);
}

TEST(Digest, IgnoresWhatARetryMayChange) {
  FieldWriter plain;
  plain.put_long("paid");
  plain.put_long("");
  const std::uint32_t digest = digest_of_plain(Bytes::of(plain.take()));
  EXPECT_EQ(digest_of({{.value = "paid", .time_ms = 5}, {.value = ""}}, Compression::gzip), digest);
  EXPECT_EQ(digest_of({{.value = "paid", .headers = {{"traceparent", "00-1"}}}, {.value = ""}}), digest);
}

// Logs have these values, so a change would refuse the retries that span an upgrade.
TEST(Digest, IsTheSameInEveryRelease) {
  EXPECT_EQ(digest_of({{.value = "paid"}}), 0xc3be4b71U);
  EXPECT_EQ(digest_of({{.key = "17", .headers = {{"tenant", "7"}}}}), 0xe8437151U);
}

TEST(Digest, TellsOtherMessagesApart) {
  const std::vector<std::vector<Message>> all = {
      {{.value = "ab"}},
      {{.value = "a"}, {.value = "b"}},
      {{.value = "b"}, {.value = "a"}},
      {{.key = "a", .value = "b"}},
      {{.key = "", .value = "ab"}},
      {{.key = "ab"}},
      {{.key = "ab", .value = ""}},
      {{.value = "ab", .headers = {{"a", "b"}}}},
      {{.value = "ab", .headers = {{"ab", std::nullopt}}}},
  };
  std::set<std::uint32_t> digests;
  for (const std::vector<Message>& messages : all) digests.insert(digest_of(messages));
  EXPECT_EQ(digests.size(), all.size());
}

}  // namespace
}  // namespace bellwether::records::digest_test

// Record batches and message sets: what is built is read again, and nothing that a client sends does harm.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <lz4frame.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>

#include <random>

#include "make_batch.hpp"
#include "records/builder.hpp"
#include "records/compression.hpp"
#include "records/fields.hpp"
#include "records/key_hash.hpp"
#include "records/message_set.hpp"
#include "records/unpacked.hpp"
#include "records/values.hpp"

namespace bellwether::records::records_test {
namespace {

using namespace std::string_literals;
using testing::HasSubstr;

constexpr Compression compressions[] = {Compression::gzip, Compression::snappy, Compression::lz4,
                                        Compression::zstd};

std::span<const std::byte> span_of(std::string_view text) { return std::as_bytes(std::span(text)); }

std::string compress(Compression compression, const std::string& plain) {
  std::string packed(plain.size() + plain.size() / 4 + 1000, '\0');
  if (compression == Compression::snappy) snappy::Compress(plain.data(), plain.size(), &packed);
  if (compression == Compression::lz4)
    packed.resize(LZ4F_compressFrame(packed.data(), packed.size(), plain.data(), plain.size(), nullptr));
  if (compression == Compression::zstd)
    packed.resize(ZSTD_compress(packed.data(), packed.size(), plain.data(), plain.size(), 1));
  if (compression == Compression::gzip) {
    z_stream zlib{};
    deflateInit2(&zlib, 1, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY);
    zlib.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(plain.data()));
    zlib.avail_in = static_cast<uInt>(plain.size());
    zlib.next_out = reinterpret_cast<Bytef*>(packed.data());
    zlib.avail_out = static_cast<uInt>(packed.size());
    deflate(&zlib, Z_FINISH);
    packed.resize(zlib.total_out);
    deflateEnd(&zlib);
  }
  return packed;
}

std::string java_snappy(const std::string& plain, std::size_t block_bytes) {
  std::string stream = "\x82SNAPPY\0\0\0\0\1\0\0\0\1"s;
  for (std::size_t from = 0; from < plain.size(); from += block_bytes) {
    const std::string block = compress(Compression::snappy, plain.substr(from, block_bytes));
    append_big_endian<std::uint32_t>(stream, static_cast<std::uint32_t>(block.size()));
    stream += block;
  }
  return stream;
}

// Makes the length and the CRC of a changed batch right again.
std::string sealed(std::string batch) {
  store_big_endian<std::uint32_t>(batch.data() + at::length,
                                  static_cast<std::uint32_t>(batch.size() - at::epoch));
  store_big_endian<std::uint32_t>(batch.data() + at::crc, crc32c(span_of(batch).subspan(at::attributes)));
  return batch;
}

std::string with_body(std::string batch, Compression compression, const std::string& body) {
  batch.resize(batch_header_bytes);
  batch[at::attributes + 1] = static_cast<char>(compression);
  return sealed(batch + body);
}

std::string compressed(const std::string& batch, Compression compression) {
  return with_body(batch, compression, compress(compression, batch.substr(batch_header_bytes)));
}

template <typename T>
std::string with_field(std::string batch, std::size_t place, std::type_identity_t<T> value) {
  store_big_endian<T>(batch.data() + place, value);
  return sealed(batch);
}

std::string with_count(const std::string& batch, std::int32_t count) {
  return with_field<std::int32_t>(with_field<std::int32_t>(batch, at::count, count), at::last_offset,
                                  count - 1);
}

const std::string long_value(5000, 'v');
const std::vector<Message> samples = {
    {.key = "k", .value = "first", .headers = {{"a", "b"}, {"none", std::nullopt}}, .time_ms = 2000},
    {.value = "", .time_ms = 1000},
    {.key = "", .time_ms = 3000},
    {.value = long_value, .time_ms = 2500}};
std::string sample_batch() { return std::string(make_batch(samples).text()); }

std::vector<Message> all_of(const Unpacked& unpacked) {
  std::vector<Message> messages;
  for (std::uint32_t position = 0; position < unpacked.count(); ++position) {
    messages.push_back(unpacked.message(position));
    EXPECT_EQ(unpacked.value(position), messages.back().value);
  }
  return messages;
}

std::string refusal_of(const std::string& batch) {
  const auto header = check_batch(span_of(batch));
  return header ? "" : header.error().what;
}

std::string set_of(const std::vector<Message>& messages, OldFormat format) {
  std::string set;
  for (const Message& message : messages) append_to_message_set(set, message, 0, format);
  return set;
}

std::string wrapper_of(const std::string& packed, Compression compression, OldFormat format) {
  std::string set = set_of({{.value = packed}}, format);
  set[17] = static_cast<char>(compression);
  const auto crc = crc32_z(0, reinterpret_cast<const Bytef*>(set.data() + 16), set.size() - 16);
  store_big_endian<std::uint32_t>(set.data() + 12, static_cast<std::uint32_t>(crc));
  return set;
}

TEST(Batch, TheCrcIsCastagnolis) { EXPECT_EQ(crc32c(span_of("123456789")), 0xe3069283); }

TEST(Batch, IsBuiltByteForByteAsTheFormatSays) {
  BatchBuilder builder;
  builder.add({.key = "k", .value = "vv", .headers = {{"h", std::nullopt}}, .time_ms = 258});
  const std::string batch(std::move(builder).finish(7).text());
  EXPECT_EQ(batch.substr(0, at::crc), "\0\0\0\0\0\0\0\7\0\0\0\x3e\xff\xff\xff\xff\2"s);
  EXPECT_EQ(batch.substr(at::attributes), "\0\0\0\0\0\0\0\0\0\0\0\0\1\2\0\0\0\0\0\0\1\2"s +
                                              std::string(14, '\xff') + "\0\0\0\1\x18\0\0\0\2k\4vv\2\2h\1"s);
  EXPECT_EQ(refusal_of(batch), "");
}

TEST(Batch, TheHeaderTellsProducerFlagsAndTime) {
  std::string batch = with_field<std::int64_t>(sample_batch(), at::producer, 1LL << 40);
  batch = with_field<std::int32_t>(with_field<std::int16_t>(batch, at::producer_epoch, 3), at::sequence, 17);
  const auto header = check_batch(span_of(with_field<std::int16_t>(batch, at::attributes, 16 + 3))).value();
  EXPECT_EQ(std::tuple(header.count, header.producer_id, header.producer_epoch, header.base_sequence,
                       header.max_time_ms),
            std::tuple(4U, 1LL << 40, 3, 17, 3000));
  EXPECT_TRUE(header.compression == Compression::lz4 && header.is_transactional && !header.is_control);
  EXPECT_TRUE(check_batch(span_of(with_field<std::int16_t>(batch, at::attributes, 32)))->is_control);
}

TEST(Batch, WhatDoesNotFitIsRefusedWithItsReason) {
  const std::string batch = sample_batch();
  EXPECT_THAT(refusal_of(""), HasSubstr("less than its header"));
  EXPECT_THAT(refusal_of(batch + batch), HasSubstr("exactly one batch"));
  EXPECT_THAT(refusal_of(batch.substr(0, 100)), HasSubstr("but 100 came"));
  EXPECT_THAT(refusal_of(with_field<std::int8_t>(batch, at::format, 1)), HasSubstr("format 1"));
  EXPECT_THAT(refusal_of(with_field<std::int16_t>(batch, at::attributes, 5)), HasSubstr("compression 5"));
  EXPECT_THAT(refusal_of(with_count(batch, 0)), HasSubstr("cannot have 0"));
  EXPECT_THAT(refusal_of(with_count(batch, 1000)), HasSubstr("cannot have 1000"));
  EXPECT_THAT(refusal_of(with_count(compressed(batch, Compression::zstd), 10'000'000)),
              HasSubstr("cannot have"));
  EXPECT_THAT(refusal_of(with_field<std::int32_t>(batch, at::last_offset, 4)), HasSubstr("last offset is 4"));
  for (std::size_t place = at::crc; place < batch.size(); place += 13) {
    std::string damaged = batch;
    damaged[place] ^= 1;
    EXPECT_NE(refusal_of(damaged), "") << place;
  }
}

TEST(Batch, TheHeadOfAFetchKeepsTheCrcRight) {
  const std::string stored = with_field<std::int32_t>(sample_batch(), at::epoch, 5);
  const std::string sent =
      std::string(text_of(fetch_head(1ULL << 33, stored.size()))) + stored.substr(fetch_head_bytes);
  EXPECT_EQ(refusal_of(sent), "");
  EXPECT_EQ(load_big_endian<std::uint64_t>(sent.data()), 1ULL << 33);
  EXPECT_EQ(load_big_endian<std::int32_t>(sent.data() + at::epoch), -1);
}

Result<std::size_t> checked_inside(const std::string& batch) {
  return check_messages(span_of(batch), check_batch(span_of(batch)).value());
}

TEST(Inside, ASoundBatchPassesWithEveryCompression) {
  const std::string batch = sample_batch();
  EXPECT_EQ(checked_inside(batch).value(), batch.size() - batch_header_bytes);
  for (const Compression compression : compressions)
    EXPECT_EQ(checked_inside(compressed(batch, compression)).value(), batch.size() - batch_header_bytes);
}

std::uint32_t checksum_of(const std::vector<Message>& messages, Compression compression = Compression::none) {
  BatchBuilder builder;
  for (const Message& message : messages) builder.add(message);
  std::string batch(std::move(builder).finish().text());
  if (compression != Compression::none) batch = compressed(batch, compression);
  std::uint32_t checksum = 0;
  EXPECT_TRUE(check_messages(span_of(batch), check_batch(span_of(batch)).value(), nullptr, &checksum));
  return checksum;
}

// kafkajs dates the records without a timestamp anew for each retry, which also changes the deltas between records.
TEST(Inside, TheChecksumIgnoresTimestampsAndCompressionAndIsTheSameInEveryRelease) {
  constexpr std::uint32_t stored_in_logs = 0xd05f7a4c;
  EXPECT_EQ(checksum_of({{.value = "a", .time_ms = 1}, {.value = "b", .time_ms = 1}}), stored_in_logs);
  for (const Compression compression : compressions) {
    EXPECT_EQ(checksum_of({{.value = "a", .time_ms = 5}, {.value = "b", .time_ms = 90'000}}, compression),
              stored_in_logs);
  }
}

TEST(Inside, TheChecksumCoversKeysValuesHeadersAndTheirOrder) {
  const Message last{.value = "b"};
  const std::uint32_t original = checksum_of({{.value = "a"}, last});
  EXPECT_NE(checksum_of({last, {.value = "a"}}), original);
  for (const Message& first : {Message{.value = "c"}, Message{.key = "a"}, Message{.key = "", .value = "a"},
                               Message{.value = "a", .headers = {{"name", "value"}}}})
    EXPECT_NE(checksum_of({first, last}), original);
}

TEST(Inside, Lz4BlocksThatDependOnEachOtherAreRefused) {
  BatchBuilder builder(200'000);
  const std::string value(200'000, 'v');
  builder.add({.value = value});
  // The library links the blocks of a frame unless it is told otherwise.
  const std::string batch = compressed(std::string(std::move(builder).finish().text()), Compression::lz4);
  const auto checked = checked_inside(batch);
  ASSERT_FALSE(checked);
  EXPECT_THAT(checked.error().what, HasSubstr("depend on each other"));
}

TEST(Inside, Lz4IsOneFrameSinceJavaReadsNoSecondOne) {
  const std::string batch = sample_batch();
  const std::string plain = batch.substr(batch_header_bytes);
  const std::string whole = compress(Compression::lz4, plain);
  const std::string halves =
      compress(Compression::lz4, plain.substr(0, 9)) + compress(Compression::lz4, plain.substr(9));
  const std::string skippable = "\x50\x2a\x4d\x18\0\0\0\0"s;
  for (const std::string& body : {halves, skippable + whole, whole + skippable}) {
    ASSERT_EQ(decompress(Compression::lz4, body, limits::mib).value(), plain);
    const auto checked = checked_inside(with_body(batch, Compression::lz4, body));
    ASSERT_FALSE(checked);
    EXPECT_THAT(checked.error().what, HasSubstr("not one frame"));
  }
}

TEST(Inside, AnLz4FrameMayHaveSeveralBlocksItsSizeAndChecksums) {
  BatchBuilder builder(200'000);
  const std::string value(200'000, 'v');
  builder.add({.value = value});
  const std::string batch(std::move(builder).finish().text());
  const std::string plain = batch.substr(batch_header_bytes);
  for (unsigned options = 0; options < 8; ++options) {
    LZ4F_preferences_t wishes{};
    wishes.frameInfo.blockMode = LZ4F_blockIndependent;
    if ((options & 1U) != 0) wishes.frameInfo.contentSize = plain.size();
    if ((options & 2U) != 0) wishes.frameInfo.contentChecksumFlag = LZ4F_contentChecksumEnabled;
    if ((options & 4U) != 0) wishes.frameInfo.blockChecksumFlag = LZ4F_blockChecksumEnabled;
    std::string frame(LZ4F_compressFrameBound(plain.size(), &wishes), '\0');
    frame.resize(LZ4F_compressFrame(frame.data(), frame.size(), plain.data(), plain.size(), &wishes));
    EXPECT_TRUE(checked_inside(with_body(batch, Compression::lz4, frame))) << options;
  }
}

TEST(Inside, WhatWouldStopAConsumerOrMakeItSkipIsRefusedWithEveryCompression) {
  const std::string two = with_count(sample_batch(), 2);
  // The length, the attributes, the time, the offset, no key, the value "v", no headers.
  const std::string first = "\x0e\0\0\0\1\2v\0"s;
  const std::string second = "\x0e\0\0\2\1\2v\0"s;
  ASSERT_TRUE(checked_inside(with_body(two, Compression::none, first + second)));
  const std::pair<std::string, std::string> cases[] = {
      {first + first, "message 2 has the offset 0 within the batch instead of 1"},
      {second + first, "message 1 has the offset 1"},
      {first + "\x0e\0\0\1\1\2v\0"s, "message 2 has the offset -1"},
      {"\x1a\0\0\0\1\x0evvvvvvv\0"s, "fewer messages"},
      {first + second + second, "more messages"},
      {first + "\x10\0\0\2\1\2v\0"s, "message 2 is malformed"},
      {first + "\x0e\0\0\2\1\6v\0"s, "message 2 is malformed"},
      {first + "\x10\0\0\2\1\2v\0?"s, "message 2 is malformed"},
      {first + "\x0e\0\0\2\1\2v\1"s, "message 2 is malformed"},
      {first + "\x12\0\0\2\1\2v\2\1\1"s, "message 2 is malformed"},
      {first + "\x18\0\0\x82\x80\x80\x80\x80\0\1\2v\0"s, "message 2 is malformed"}};
  for (const auto& [body, reason] : cases) {
    const std::string plain = with_body(two, Compression::none, body);
    std::vector<std::string> batches = {plain};
    for (const Compression compression : compressions) batches.push_back(compressed(plain, compression));
    for (const std::string& batch : batches) {
      const auto checked = checked_inside(batch);
      ASSERT_FALSE(checked) << reason;
      EXPECT_THAT(checked.error().what, HasSubstr(reason));
    }
  }
}

TEST(Inside, OnlyASmallBatchWithoutCompressionIsSmallWork) {
  const Message large{.value = std::string_view(long_value)};
  EXPECT_LT(cost_to_check(span_of(sample_batch())).bytes, 4 * limits::kib);
  EXPECT_GT(cost_to_check(make_batch(std::vector(200, large)).span()).bytes, 64 * limits::kib);
  EXPECT_GT(cost_to_check(span_of(compressed(sample_batch(), Compression::zstd))).bytes, limits::mib);
}

TEST(Unpacking, AStoredBatchWithWrongOffsetsIsReadByPosition) {
  const std::string message = "\x0e\0\0\x0a\1\2v\0"s;
  const Unpacked unpacked(
      Bytes::of(with_body(with_count(sample_batch(), 2), Compression::none, message + message)), 2);
  EXPECT_EQ(unpacked.value(1), "v");
}

TEST(Unpacking, WithoutCompressionNothingIsCopied) {
  const Bytes batch = make_batch(samples);
  const Unpacked unpacked(batch, 4);
  EXPECT_EQ(all_of(unpacked), samples);
  EXPECT_EQ(unpacked.value(0)->data(), batch.text().data() + batch.text().find("first"));
}

TEST(Unpacking, EachCompressionGivesTheSameMessagesAlsoInSeveralFrames) {
  const std::string batch = sample_batch();
  const std::string body = batch.substr(batch_header_bytes);
  for (const Compression compression : compressions) {
    EXPECT_EQ(all_of(Unpacked(Bytes::of(compressed(batch, compression)), 4)), samples);
    const auto frame = [&](const std::string& plain) {
      return compression == Compression::snappy ? java_snappy(plain, 1000) : compress(compression, plain);
    };
    EXPECT_EQ(
        all_of(Unpacked(
            Bytes::of(with_body(batch, compression, frame(body.substr(0, 9)) + frame(body.substr(9)))), 4)),
        samples);
  }
}

TEST(Unpacking, ABatchWithOneTimeGivesItToAllMessages) {
  EXPECT_EQ(
      Unpacked(Bytes::of(with_field<std::int16_t>(sample_batch(), at::attributes, 8)), 4).message(1).time_ms,
      3000);
}

TEST(Unpacking, TheBoundIsExactAndTheCostCoversTheGrowth) {
  const std::string plain(300'000, '\0');
  for (const Compression compression : compressions) {
    const std::string packed = compress(compression, plain);
    EXPECT_EQ(decompress(compression, packed, plain.size()).value(), plain);
    EXPECT_EQ(decompress(compression, packed, plain.size() - 1).error().code, std::errc::message_size);
    EXPECT_EQ(decompress(compression, packed.substr(0, packed.size() - 1), plain.size()).error().code,
              std::errc::bad_message);
    EXPECT_GE(cost_to_unpack(span_of(with_body(sample_batch(), compression, packed))).bytes, plain.size());
  }
  EXPECT_EQ(decompress(Compression::snappy, java_snappy(plain, 1000), plain.size() - 1).error().code,
            std::errc::message_size);
}

TEST(Unpacking, AnUnreadableBatchHasItsCountOfMessagesThatSayWhy) {
  const std::string batch = sample_batch();
  const std::string mib = compress(Compression::zstd, std::string(limits::mib, '\0'));
  std::string huge;
  for (int frame = 0; frame < 65; ++frame) huge += mib;
  const Message crowded{.headers = std::vector<Header>(headers_max + 1)};
  const std::tuple<std::string, std::uint32_t, std::string> cases[] = {
      {with_body(batch, Compression::zstd, huge), 4, "it decompresses to more than 64 MiB"},
      {with_body(batch, Compression::gzip, "no gzip"), 4, "not valid gzip"},
      {with_body(batch, Compression::snappy, "\xff\xff\xff\x1f"), 4, "not valid snappy"},
      {with_count(batch, 5), 5, "fewer messages"},
      {with_count(batch, 3), 3, "more messages"},
      {batch, 2, "another number"},
      {sealed(batch.substr(0, batch.size() - 1)), 4, "message 4 is malformed"},
      {std::string(make_batch({&crowded, 1}).text()), 1, "more than 65536 headers"}};
  for (const auto& [bytes, count, reason] : cases) {
    const Unpacked unpacked(Bytes::of(bytes), count);
    EXPECT_FALSE(unpacked.is_readable());
    EXPECT_THAT(unpacked.reason(), HasSubstr(reason));
    const auto messages = all_of(unpacked);
    ASSERT_EQ(messages.size(), count);
    EXPECT_THAT(std::string(messages.back().value.value()), HasSubstr(reason));
  }
}

TEST(Values, OneThatNoPlainMessageCouldHoldIsASentence) {
  const std::string longest(value_bytes_max, 'x');
  const std::string too_long = longest + "x";
  const std::vector<Message> messages = {{.value = longest}, {.value = too_long}, {}};
  std::vector<std::string> fronts;
  for_each_value({.count = 3, .is_record_batch = true}, make_batch(messages), [&](std::string_view value) {
    fronts.emplace_back(value.substr(0, 60));
    return true;
  });
  EXPECT_THAT(fronts,
              testing::ElementsAre(longest.substr(0, 60), HasSubstr("8388605 bytes, which is too long"), ""));
}

TEST(PlainGroup, ASliceHasItsOffsetTheEntrysTimeAndAtLeastOneMessage) {
  const std::string group = "\1\0\0\0a\0\0\0\0\3\0\0\0ccc\1\0\0\0d"s;
  PlainSlice slice{.group = span_of(group), .group_offset = 10, .time_ms = 77, .skip = 1};
  const MadeBatch made = batch_of_plain(slice);
  EXPECT_EQ(refusal_of(std::string(made.bytes.text())), "");
  EXPECT_EQ(load_big_endian<std::uint64_t>(made.bytes.data()), 11U);
  const std::vector<Message> expected = {
      {.value = "", .time_ms = 77}, {.value = "ccc", .time_ms = 77}, {.value = "d", .time_ms = 77}};
  EXPECT_EQ(all_of(Unpacked(made.bytes, made.count)), expected);

  slice.bytes_max = made.bytes.size();
  EXPECT_EQ(batch_of_plain(slice).bytes.text(), made.bytes.text());
  slice.bytes_max = made.bytes.size() - 1;
  EXPECT_EQ(batch_of_plain(slice).count, 2U);
  slice.bytes_max = 0;
  EXPECT_EQ(batch_of_plain(slice).count, 1U);
  slice.skip = 4;
  EXPECT_TRUE(batch_of_plain(slice).bytes.empty());
}

TEST(KeyHash, IsThatOfKafkasClients) {
  // The numbers were computed by kafka-python.
  const std::pair<std::string, std::uint32_t> cases[] = {{"", 0x106e08d9},
                                                         {"a", 0xa2d0b27c},
                                                         {"ab", 0x12d8262a},
                                                         {"abc", 0x1c94221b},
                                                         {"abcd", 0xb11ab5f4},
                                                         {"customer-7", 0xb37a4cf7},
                                                         {"\xff\xfe\xfd\xfc\xfb", 0x1f3ca77f}};
  for (const auto& [key, murmur2] : cases) EXPECT_EQ(hash_of_key(key), murmur2 & 0x7fffffff) << key;
}

TEST(MessageSet, BecomesABatchWithOrWithoutAWrapper) {
  for (const OldFormat format : {OldFormat::without_time, OldFormat::with_time}) {
    std::vector<Message> expected = samples;
    std::size_t bytes = 0;
    for (Message& message : expected) {
      message.headers.clear();
      if (format == OldFormat::without_time) message.time_ms = 99;
      bytes += bytes_in_message_set(message, format);
    }
    const std::string set = set_of(samples, format);
    EXPECT_EQ(set.size(), bytes);
    EXPECT_TRUE(is_message_set(span_of(set)));
    EXPECT_EQ(all_of(Unpacked(batch_of_message_set(span_of(set), 99, limits::mib).value(), 4)), expected);
    for (const Compression compression : compressions) {
      const std::string wrapper = wrapper_of(compress(compression, set), compression, format);
      EXPECT_EQ(all_of(Unpacked(batch_of_message_set(span_of(wrapper), 99, limits::mib).value(), 4)),
                expected);
      EXPECT_GE(cost_to_convert(span_of(wrapper)).bytes, set.size());
    }
  }
  EXPECT_FALSE(is_message_set(span_of(sample_batch())));
}

TEST(MessageSet, OnlyFormat0MayHaveTheWrongChecksumInItsLz4Header) {
  for (const OldFormat format : {OldFormat::without_time, OldFormat::with_time}) {
    std::string frame = compress(Compression::lz4, set_of(samples, format));
    frame[6] ^= 1;
    EXPECT_EQ(batch_of_message_set(span_of(wrapper_of(frame, Compression::lz4, format)), 0, limits::mib)
                  .has_value(),
              format == OldFormat::without_time);
  }
}

TEST(MessageSet, WhatDoesNotFitIsRefused) {
  const auto error_of = [](const std::string& set, std::size_t bytes_max = limits::mib) {
    const auto batch = batch_of_message_set(span_of(set), 0, bytes_max);
    return batch ? Error{} : batch.error();
  };
  const auto wrapped = [](const std::string& set) {
    return wrapper_of(compress(Compression::gzip, set), Compression::gzip, OldFormat::with_time);
  };
  std::string set = set_of(samples, OldFormat::with_time);
  EXPECT_THAT(error_of("").what, HasSubstr("no message"));
  EXPECT_THAT(error_of(set.substr(0, set.size() - 1)).what, HasSubstr("cut short"));
  EXPECT_THAT(error_of(wrapped(wrapped(set))).what, HasSubstr("another compressed one"));
  EXPECT_EQ(error_of(wrapped(set), 5000).code, std::errc::message_size);
  set.back() ^= 1;
  EXPECT_THAT(error_of(set).what, HasSubstr("CRC"));
}

// Changes a few bytes, and sometimes cuts the end off.
std::string mutated(std::string bytes, std::mt19937& random) {
  for (auto changes = 1 + random() % 3; changes > 0; --changes)
    bytes[random() % bytes.size()] = static_cast<char>(random());
  if (random() % 8 == 0) bytes.resize(random() % bytes.size());
  return bytes;
}

TEST(Fuzz, AChangedBatchIsUnreadableOrHasMessagesThatCanBeBuiltAgain) {
  std::mt19937 random(20261226);
  const std::string batch(make_batch(std::span(samples).first(3)).text());
  const std::string body = batch.substr(batch_header_bytes);
  std::vector<std::pair<Compression, std::string>> bodies = {{Compression::none, body},
                                                             {Compression::snappy, java_snappy(body, 20)}};
  for (const Compression compression : compressions)
    bodies.emplace_back(compression, compress(compression, body));
  int readable = 0;
  constexpr int rounds = 20'000;
  for (int round = 0; round < rounds; ++round) {
    const auto& [compression, packed] = bodies[random() % bodies.size()];
    const std::string changed =
        round % 5 == 0 ? mutated(batch, random) : with_body(batch, compression, mutated(packed, random));
    const Unpacked unpacked(Bytes::copy_of(changed), 3);
    const auto messages = all_of(unpacked);
    ASSERT_EQ(all_of(Unpacked(make_batch(messages), 3)), messages) << round;
    if (const auto header = read_header(span_of(changed));
        header && header->count == 3 && header->offsets == 3) {
      ASSERT_TRUE(unpacked.is_readable() || !check_messages(span_of(changed), *header)) << round;
    }
    readable += unpacked.is_readable() ? 1 : 0;
  }
  EXPECT_GT(readable, rounds / 50);
  EXPECT_LT(readable, rounds / 2);
}

TEST(Fuzz, AChangedSetIsRefusedOrBecomesAReadableBatch) {
  std::mt19937 random(20261227);
  int taken = 0;
  for (int round = 0; round < 5000; ++round) {
    const auto format = static_cast<OldFormat>(random() % 2);
    const std::string set = set_of({samples[0], samples[2]}, format);
    const Compression compression = compressions[1 + random() % 2];
    const std::string changed =
        round % 2 == 0 ? mutated(set, random)
                       : wrapper_of(mutated(compress(compression, set), random), compression, format);
    EXPECT_LE(cost_to_convert(span_of(changed)).records, changed.size());
    const auto batch = batch_of_message_set(span_of(changed), 0, limits::mib);
    if (!batch) continue;
    ASSERT_TRUE(Unpacked(*batch, check_batch(batch->span()).value().count).is_readable()) << round;
    ++taken;
  }
  EXPECT_GT(taken, 0);
}

}  // namespace
}  // namespace bellwether::records::records_test

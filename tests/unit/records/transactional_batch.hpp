// A record batch as a transactional producer sends it, but without a valid CRC.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "records/builder.hpp"
#include "records/fields.hpp"

namespace bellwether::records::test {

inline Bytes transactional_batch(std::uint64_t producer) {
  BatchBuilder builder;
  builder.add({});
  std::string bytes(
      std::move(builder).finish(0, {.producer_id = static_cast<std::int64_t>(producer)}).text());
  store_big_endian<std::uint16_t>(&bytes[at::attributes], transactional_bit);
  return Bytes::of(std::move(bytes));
}

}  // namespace bellwether::records::test

// ctl/schemas/value_decoder.hpp: has the cluster decode a list of keys and values, many with each call (SR16).
// Bounds:  a short value can have 1 MiB of JSON, so only the results of one call are in memory.
// Threads: one.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ctl/schemas/registry_call.hpp"

namespace bellwether::ctl {

// At most one of the two is set. Neither is set for a value that does not begin with a zero byte.
struct DecodedValue {
  // The text is one line.
  std::string json = {};
  std::string error = {};

  friend bool operator==(const DecodedValue&, const DecodedValue&) = default;
};

class ValueDecoder {
 public:
  static constexpr std::size_t batch_values_max = 1000;
  // A batch is sent again as far as the member has not decoded it, so it is much smaller than a request may be.
  static constexpr std::size_t batch_bytes_max = std::size_t{256} << 10;
  static constexpr std::size_t value_bytes_max = std::size_t{2} << 20;

  // `call` and the bytes of `values` have to outlive the decoder.
  ValueDecoder(const RegistryCall& call, std::vector<std::string_view> values)
      : call_(call), values_(std::move(values)) {}

  // Returns the result for the next of the values, or an error if the call has failed.
  Result<DecodedValue> next();

 private:
  Result<void> decode_batch(std::size_t first);

  const RegistryCall& call_;
  const std::vector<std::string_view> values_;
  std::size_t next_ = 0;
  std::deque<DecodedValue> results_;
};

}  // namespace bellwether::ctl

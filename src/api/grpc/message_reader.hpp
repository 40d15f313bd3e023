// api/grpc/message_reader.hpp: cuts the body of a call into its messages, whatever pieces the body comes in. Each message stands
// behind a byte that says whether it is compressed, and its length as a big-endian u32.
// Source:  gRPC over HTTP/2, "Length-Prefixed-Message".
// Errors:  a compressed message, or one over the limit. Nothing behind it can be read.
// Threads: one.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace bellwether::grpc {

constexpr std::size_t message_prefix_bytes = 5;

class MessageReader {
 public:
  enum class Problem { none, compressed, too_large };

  // Takes bytes from the front of `bytes`. Returns the next message if it is whole now. The message stays valid until the next
  // call, and as long as `bytes` does.
  std::optional<std::string_view> next(std::string_view& bytes);

  void forget() { std::string().swap(partial_); }  // what has come, for good
  Problem problem() const { return problem_; }
  bool is_within_message() const { return !partial_.empty() && !is_delivered_; }
  std::size_t held_bytes() const { return partial_.capacity(); }

 private:
  std::optional<std::string_view> read_whole(std::string_view& bytes);
  std::size_t size_by(std::string_view prefix);  // of the message with its prefix

  std::string partial_;        // the beginning of a message with its prefix, from earlier calls
  bool is_delivered_ = false;  // the message in `partial_` was returned
  Problem problem_ = Problem::none;
};

std::string prefix_of_message(std::size_t bytes);

}  // namespace bellwether::grpc

// ctl/topics/message_printer.hpp: prints the messages that `tail` receives, or those that --key and --contains
// find, and decodes them if --decode asks for it.
// Messages that arrive together are written together, about 1 MiB at a time.
// Threads: one.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "ctl/options.hpp"
#include "ctl/output.hpp"
#include "ctl/schemas/value_decoder.hpp"
#include "protocol/message_search.hpp"
#include "protocol/topic_message.hpp"

namespace bellwether::ctl {

class MessagePrinter {
 public:
  // Only --decode uses `decode_call`.
  MessagePrinter(const Options& options, RegistryCall decode_call)
      : options_(options),
        search_(options.searched_key, options.searched_text),
        decode_call_(std::move(decode_call)) {}

  // Both return false unless all `count` messages were printed or left out by the search. Their offsets must then not be committed.
  bool print(const Messages& messages, std::uint64_t count);
  bool print(const LogMessages& messages, std::uint64_t count);

  bool searches() const { return search_.filters(); }
  std::uint64_t printed() const { return printed_; }
  bool is_at_limit() const { return options_.limit == printed_; }
  bool reader_gone() const { return written_ == Written::reader_gone; }
  const std::string& problem() const { return problem_; }

 private:
  using StampedMessages = std::vector<std::pair<Stamp, TopicMessage>>;

  template <typename AnyMessages>
  bool print_any(const AnyMessages& messages, std::uint64_t count);
  Result<void> add_decoded(const StampedMessages& messages);
  void add_decoded_line(const Stamp& stamp, const TopicMessage& message, const DecodedValue& key,
                        const DecodedValue& value);
  bool flush();

  const Options& options_;
  const MessageSearch search_;
  const RegistryCall decode_call_;
  std::uint64_t printed_ = 0;
  std::string text_;
  std::string problem_;
  std::string last_key_error_;
  Written written_ = Written::all;
};

}  // namespace bellwether::ctl

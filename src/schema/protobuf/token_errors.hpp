// schema/protobuf/token_errors.hpp: stops libprotobuf's tokenizer and parser at their first error.
#pragma once

#include <google/protobuf/io/tokenizer.h>

#include <string>
#include <string_view>

#include "schema/protobuf/library.hpp"

namespace bellwether::schema::protobuf {

// The line and the column count from zero.
struct SyntaxError {
  int line = 0;
  int column = 0;
  std::string cause;

  std::string text() const {
    return "line " + std::to_string(line + 1) + ", column " + std::to_string(column + 1) + ": " + cause;
  }
};

// This collector throws a SyntaxError, because the parser has no other way to stop. After an error it would
// go on with half-read declarations, which escape the checks of text_limits.hpp: a run of `optional;` takes
// cubic time.
class TokenErrors final : public pb::io::ErrorCollector {
 public:
#if BELLWETHER_PROTOBUF_HAS_ABSEIL
  void RecordError(int line, int column, absl::string_view message) override{
#else
  void AddError(int line, int column, const std::string& message) override {
#endif
      throw SyntaxError{line, column, excerpt({message.data(), message.size()})};
}
};  // namespace bellwether::schema::protobuf

}  // namespace bellwether::schema::protobuf

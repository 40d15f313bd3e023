// schema/protobuf/text_limits.hpp: scans the text of a file for what would exhaust the stack, the memory or
// the time of libprotobuf's parser (SR12). The parser has to stop at its first error, since the scan
// understands only valid text.
// Threads: no state.
#pragma once

#include <string_view>

#include "base/result.hpp"

namespace bellwether::schema::protobuf {

// The error names the line and the column.
Result<void> check_text_limits(std::string_view text);

}  // namespace bellwether::schema::protobuf

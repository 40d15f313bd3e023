// base/file_text.hpp: turns the bytes of a file that was read whole into text, however an editor has saved them.
// Threads: no state.
#pragma once

#include <string>

#include "base/result.hpp"

namespace bellwether {

// Drops a byte order mark of UTF-8, and converts a file with the mark of UTF-16 or UTF-32, as Windows PowerShell writes
// it. Any other file stays as it is. The file may hold a secret, so converted bytes are erased from memory.
// Errors: the file cannot be converted. The message is meant to follow the file's name.
Result<std::string> text_of_file(std::string bytes);

}  // namespace bellwether

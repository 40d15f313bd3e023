// storage/files/log_error.hpp: what only a log can answer, for who has to tell it from other errors.
// Threads: any.
#pragma once

#include <string>
#include <system_error>
#include <type_traits>

#include "base/result.hpp"

namespace bellwether::storage {

enum class LogError {
  dropped = 1,  // it was in the log and is not kept any more (consensus.md, K1)
  damaged,      // it is in the log, and its file cannot give it back any more (S6)
  disk_failed,  // the disk did not take what was written (S5); what it had before is as good as it was
};

std::error_code make_error_code(LogError error);
std::unexpected<Error> damaged_log(const std::string& where, const std::string& what);

}  // namespace bellwether::storage

template <>
struct std::is_error_code_enum<bellwether::storage::LogError> : std::true_type {};

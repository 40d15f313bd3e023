#include "storage/files/log_error.hpp"

namespace bellwether::storage {
namespace {

class Category final : public std::error_category {
 public:
  const char* name() const noexcept override { return "bellwether.log"; }
  std::string message(int error) const override {
    switch (static_cast<LogError>(error)) {
      case LogError::dropped:
        return "it is no longer kept";
      case LogError::damaged:
        return "it cannot be read any more";
      case LogError::disk_failed:
        return "the disk has failed";
    }
    return "unknown";
  }
};

}  // namespace

// One object: categories compare by address.
std::error_code make_error_code(LogError error) {
  static const Category category;
  return {static_cast<int>(error), category};
}

std::unexpected<Error> damaged_log(const std::string& where, const std::string& what) {
  return failure(
      std::errc::bad_message,
      "the log " + where + " is damaged: " + what +
          ". Keep its data directory (`bellwetherctl inspect DIR --verify` shows what is wrong in it)");
}

}  // namespace bellwether::storage

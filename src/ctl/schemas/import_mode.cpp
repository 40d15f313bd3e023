#include "ctl/schemas/import_mode.hpp"

#include <utility>

#include "base/printable.hpp"

namespace bellwether::ctl {
namespace {

constexpr const char* import_mode_name = "IMPORT";

std::string describe_stuck_subject(const std::string& subject, const std::string& former_mode) {
  return printable(subject) +
         " may still be in the mode IMPORT, in which producers cannot register new schemas. Run this command "
         "again to remove that mode" +
         (former_mode.empty() ? "" : ", and then set the former mode " + printable(former_mode));
}

}  // namespace

std::string describe_leftover_mode(const std::string& subject) {
  return printable(subject) + " was left in the mode IMPORT; that mode is removed";
}

Result<void> ImportMode::remove_leftover(const std::string& subject) {
  const auto mode = registry_.mode(subject);
  // A subject that the registry refuses has no mode. The refusal is reported with the subject's versions.
  if (!mode && mode.error().code != item_refused) return std::unexpected(mode.error());
  if (!mode || *mode != import_mode_name) return {};
  entered_ = Entered{subject, ""};
  return leave().transform([&] { remarks_.warnings.push_back(describe_leftover_mode(subject)); });
}

Result<void> ImportMode::enter(const std::string& subject) {
  if (entered_ && entered_->subject == subject) return {};
  const auto former_mode = leave().and_then([&] { return registry_.mode(subject); });
  if (!former_mode) return std::unexpected(former_mode.error());
  // A request whose response is lost may have set the mode, so the subject is noted first.
  entered_ = Entered{subject, *former_mode};
  Result<void> set = registry_.set_mode(subject, import_mode_name);
  if (set) return set;
  const std::error_code code = set.error().code;
  if (code == item_refused || code == std::errc::operation_not_permitted ||
      code == std::errc::not_supported) {
    entered_.reset();
  } else if (leave() && code == std::errc::timed_out) {
    // The registry may still carry out the request that has timed out.
    remarks_.problems.push_back(describe_stuck_subject(subject, *former_mode));
  }
  return set;
}

Result<void> ImportMode::leave() {
  const std::optional<Entered> left = std::exchange(entered_, std::nullopt);
  if (!left) return {};
  const Result<void> restored = registry_.set_mode(left->subject, left->former_mode);
  if (restored) return {};
  remarks_.problems.push_back(describe_stuck_subject(left->subject, left->former_mode));
  // Even a refusal ends the copy, so that no further subject gets stuck.
  return failure(std::errc::io_error, restored.error().what);
}

}  // namespace bellwether::ctl

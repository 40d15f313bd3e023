// api/registry/setting_rules.hpp: reads and changes the configs and modes (SR7, SR8). Each `subject` may be `global_scope`.
// Threads: no state.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "api/registry/records.hpp"
#include "api/registry/rejection.hpp"
#include "api/registry/task.hpp"
#include "api/registry/view.hpp"

namespace bellwether::registry {

// In the mode READONLY nothing but the mode can be changed.
Checked<void> check_writable(const View& view, std::string_view subject);

Checked<std::string> show_config(const View& view, std::string_view subject, bool default_to_global);
// A field that `change` lacks keeps its value.
Checked<Step> set_config(const View& view, std::string_view subject, const Config& change,
                         std::uint64_t store_bytes_max);
Checked<Step> delete_config(const View& view, std::string_view subject);
// Returns true if `change` asks only for what applies to the subject already.
bool applies_already(const View& view, std::string_view subject, const Config& change);

Checked<std::string> show_mode(const View& view, std::string_view subject, bool default_to_global);
Checked<Step> set_mode(const View& view, std::string_view subject, Mode mode, bool force,
                       std::uint64_t store_bytes_max);
Checked<Step> delete_mode(const View& view, std::string_view subject);

}  // namespace bellwether::registry

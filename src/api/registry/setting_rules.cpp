#include "api/registry/setting_rules.hpp"

#include <span>
#include <utility>

#include "api/registry/responses.hpp"

namespace bellwether::registry {
namespace {

std::string describe_scope(std::string_view subject) {
  return subject == global_scope ? "the registry" : "the subject " + in_quotes(subject);
}

bool has_live_versions(const View& view, std::string_view subject) {
  if (subject != global_scope) return latest_live(view.versions(subject)) != nullptr;
  bool found = false;
  view.visit_subjects({}, [&](std::string_view, std::span<const Version> versions) {
    found = latest_live(versions) != nullptr;
    return !found;
  });
  return found;
}

Checked<Step> if_it_fits(const View& view, Step step, std::uint64_t store_bytes_max) {
  if (auto fits = check_registry_size(view, step.edit, store_bytes_max); !fits)
    return std::unexpected(fits.error());
  return step;
}

}  // namespace

Checked<void> check_writable(const View& view, std::string_view subject) {
  if (view.mode(subject) != Mode::read_only) return {};
  return reject(Code::refused_by_mode, describe_scope(subject) + " is in the mode READONLY");
}

Checked<std::string> show_config(const View& view, std::string_view subject, bool default_to_global) {
  if (subject != global_scope && !default_to_global && !view.own_config(subject))
    return reject(Code::no_config, describe_scope(subject) + " has no config of its own");
  return json_of_config(view.config(subject), "compatibilityLevel");
}

bool applies_already(const View& view, std::string_view subject, const Config& change) {
  const Config present = view.config(subject);
  const bool normalizes = present.normalize.value_or(false);
  return (!change.level || change.level == present.level) &&
         change.normalize.value_or(normalizes) == normalizes;
}

Checked<Step> set_config(const View& view, std::string_view subject, const Config& change,
                         std::uint64_t store_bytes_max) {
  const Config before = view.own_config(subject).value_or(Config());
  const Config after{.level = change.level ? change.level : before.level,
                     .normalize = change.normalize ? change.normalize : before.normalize};
  Step step{.edit = Edit(view), .response = json_of_config(change, "compatibility")};
  if (after == before) return step;
  if (auto writable = check_writable(view, subject); !writable) return std::unexpected(writable.error());
  step.edit.set_config(subject, after);
  step.audit = "changed the schema config of " + describe_scope(subject) + ": " + *step.response;
  return if_it_fits(view, std::move(step), store_bytes_max);
}

Checked<Step> delete_config(const View& view, std::string_view subject) {
  auto before = show_config(view, subject, false);
  if (!before) return std::unexpected(before.error());
  if (auto writable = check_writable(view, subject); !writable) return std::unexpected(writable.error());
  Step step{.edit = Edit(view),
            .audit = "deleted the schema config of " + describe_scope(subject),
            .response = *std::move(before)};
  if (view.own_config(subject)) step.edit.set_config(subject, std::nullopt);
  return step;
}

Checked<std::string> show_mode(const View& view, std::string_view subject, bool default_to_global) {
  if (subject != global_scope && !default_to_global && !view.own_mode(subject))
    return reject(Code::no_mode, describe_scope(subject) + " has no mode of its own");
  return json_of_mode(view.mode(subject));
}

Checked<Step> set_mode(const View& view, std::string_view subject, Mode mode, bool force,
                       std::uint64_t store_bytes_max) {
  Step step{.edit = Edit(view), .response = json_of_mode(mode)};
  if (view.own_mode(subject) == mode) return step;
  if (mode == Mode::importing && view.mode(subject) != mode && !force && has_live_versions(view, subject)) {
    return reject(Code::refused_by_mode,
                  describe_scope(subject) + " has versions, so the mode IMPORT needs force=true");
  }
  step.edit.set_mode(subject, mode);
  step.audit = "set the schema mode of " + describe_scope(subject) + " to " + std::string(name_of(mode));
  return if_it_fits(view, std::move(step), store_bytes_max);
}

Checked<Step> delete_mode(const View& view, std::string_view subject) {
  auto before = show_mode(view, subject, false);
  if (!before) return std::unexpected(before.error());
  Step step{.edit = Edit(view),
            .audit = "deleted the schema mode of " + describe_scope(subject),
            .response = *std::move(before)};
  if (view.own_mode(subject)) step.edit.set_mode(subject, std::nullopt);
  return step;
}

}  // namespace bellwether::registry

#include "login/key_file.hpp"

#include <nlohmann/json.hpp>
#include <utility>

#include "settings/credentials.hpp"
#include "storage/files/posix_folder.hpp"

namespace bellwether::login {
namespace {

constexpr const char* key_file_name = "login-keys.json";
constexpr int key_file_version = 1;
constexpr std::chrono::seconds key_file_retry_after{60};

std::string key_file_text(const Trust& trust) {
  Json providers = Json::array();
  for (const TrustedProvider& provider : trust) {
    providers.push_back({{"issuer", provider.settings->issuer},
                         {"keys", provider.settings->keys},
                         {"key_set", Json::parse(provider.keys->text())}});
  }
  const Json file = {{"version", key_file_version}, {"providers", providers}};
  return file.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace

Trust read_key_file(const std::filesystem::path& directory) {
  const auto file =
      settings::read_small_file((directory / key_file_name).string(), providers_max * key_set_bytes_max)
          .and_then(parse_object);
  if (!file || file->value("version", Json()) != key_file_version) return {};
  Trust stored;
  for (const Json& entry : file->value("providers", Json())) {
    const Json* key_set = field_of(entry, "key_set");
    auto keys = parse_key_set(key_set == nullptr ? "" : key_set->dump());
    if (!keys) continue;
    const auto settings = std::make_shared<Provider>();
    settings->issuer = text_of(entry, "issuer");
    settings->keys = text_of(entry, "keys");
    stored.push_back({settings, std::make_shared<const KeySet>(*std::move(keys))});
  }
  return stored;
}

void KeyFileWriter::write(Trust trust) {
  const std::lock_guard lock(mutex_);
  newest_ = std::move(trust);
  thread_.add([this] { write_newest(); });
}

// A failed write is retried, or a later start could bring back a key that the provider has withdrawn.
void KeyFileWriter::write_newest() {
  std::unique_lock lock(mutex_);
  std::optional<Trust> trust = std::exchange(newest_, std::nullopt);
  lock.unlock();
  if (!trust) return;
  storage::PosixFolder folder(directory_);
  const auto written = storage::replace_text(folder, key_file_name, key_file_text(*trust));
  if (written) return;
  on_failure_(
      "the identity providers' keys could not be saved, so the next start depends on the providers: " +
      written.error().what);
  lock.lock();
  if (newest_) return;
  newest_ = std::move(trust);
  thread_.add_after(key_file_retry_after, [this] { write_newest(); });
}

}  // namespace bellwether::login

#include "settings/credentials.hpp"

#include <openssl/crypto.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>
#include <utility>

#include "access/login_name.hpp"
#include "base/file_text.hpp"
#include "base/journal.hpp"
#include "settings/data_owner.hpp"
#include "settings/login_files.hpp"
#include "settings/plain_text.hpp"
#include "settings/readers.hpp"
#include "settings/shell_word.hpp"
#include "transport/credential_problems.hpp"

namespace bellwether::settings {
namespace {

constexpr std::size_t credential_file_bytes_max = 64 * 1024;

std::unexpected<Error> bad_credentials(std::string why) {
  return failure(std::errc::invalid_argument, std::move(why));
}

using SharedCredentials = std::shared_ptr<const transport::Credentials>;

Result<SharedCredentials> login_by_secret(std::string_view text) {
  // Producers and sessions belong to the name, so the name stays when the machine is renamed.
  // It is never destroyed, because the thread of a Client may log in while the process exits.
  static const std::string& name = *new std::string(user_and_host());
  return access::Keyring::read(text).transform(
      [](const access::Keyring& keyring) { return transport::Credentials::of_program(keyring, name); });
}

// The file of --token or --secret, and that of --ca. Both may be replaced while the program runs.
class LoginFile {
 public:
  // Without `ca`, the file holds a secret.
  LoginFile(std::string path, std::optional<CaFile> ca)
      : path_(std::move(path)),
        ca_(std::move(ca)),
        is_regular_(can_be_read_again(path_)),
        is_ca_regular_(ca_ && can_be_read_again(ca_->path)) {}
  LoginFile(const LoginFile&) = delete;
  LoginFile& operator=(const LoginFile&) = delete;
  ~LoginFile() {
    transport::CredentialProblems::of_process().note(path_, {});
    if (ca_) transport::CredentialProblems::of_process().note(ca_->path, {});
  }

  Result<void> read() {
    return with_file(path_, [this](std::string_view text) { return take(text); });
  }

  // A file that is gone or half written changes nothing.
  SharedCredentials renewed() {
    const std::lock_guard lock(mutex_);
    if (is_regular_ || can_be_read_again(path_)) read_again(path_, [this] { return read(); });
    if (credentials_->has_jwt() && (is_ca_regular_ || can_be_read_again(ca_->path)))
      read_again(ca_->path, [this] { return read_authorities(); });
    return credentials_;
  }

 private:
  Result<void> take(std::string_view text) {
    const std::size_t hash = std::hash<std::string_view>()(text);
    if (credentials_ && hash == hash_) return {};
    auto parsed =
        ca_ ? token_in_file(text).and_then([this](std::string_view token) { return login_by(token); })
            : login_by_secret(text);
    if (!parsed) return std::unexpected(std::move(parsed.error()));
    credentials_ = *std::move(parsed);
    hash_ = hash;
    return {};
  }

  Result<SharedCredentials> login_by(std::string_view token) {
    if (!access::is_jwt(token)) return transport::Credentials::of_token(std::string(token));
    if (ca_->path.empty()) {
      return bad_credentials("holds a JWT, which needs the cluster's CA certificate: name its file by " +
                             ca_->named_by + " (bellwetherctl authority prints it)");
    }
    if (const auto has_read = authorities_.empty() ? read_authorities() : Result<void>(); !has_read)
      return bad_credentials("holds a JWT, but the CA file " + has_read.error().what);
    jwt_ = token;
    return transport::Credentials::of_jwt(jwt_, authorities_, credentials_.get());
  }

  Result<void> read_authorities() {
    return with_file(ca_->path, [this](std::string_view text) -> Result<void> {
      const std::size_t hash = std::hash<std::string_view>()(text);
      if (!authorities_.empty() && hash == ca_hash_) return {};
      auto marks = authorities_in_file(text);
      if (!marks) return std::unexpected(std::move(marks.error()));
      authorities_ = *std::move(marks);
      ca_hash_ = hash;
      if (!jwt_.empty())
        credentials_ = transport::Credentials::of_jwt(jwt_, authorities_, credentials_.get());
      return {};
    });
  }

  const std::string path_;
  const std::optional<CaFile> ca_;
  const bool is_regular_;
  const bool is_ca_regular_;
  std::mutex mutex_;
  SharedCredentials credentials_;
  std::size_t hash_ = 0;
  // These stay empty until the file has held a JWT.
  std::string jwt_;
  std::vector<access::Mark> authorities_;
  std::size_t ca_hash_ = 0;
};

using Renewal = transport::Credentials::Renewal;

Result<Renewal> login_by_file(std::string_view named, const std::optional<CaFile>& ca) {
  const auto path = path_from(named, ca ? "token" : "secret");
  if (!path) return std::unexpected(path.error());
  const auto file = std::make_shared<LoginFile>(*path, ca);
  return file->read().transform([&]() -> Renewal { return [file] { return file->renewed(); }; });
}

void use_in_process(const Renewal& renewal) {
  transport::CredentialProblems::of_process().warn_by(
      [](const std::string& text) { journal::print(journal::Priority::warning, "warning: " + text + "\n"); });
  transport::Credentials::use(renewal(), renewal);
}

Result<std::string> read_start_of_file(const std::string& path, std::size_t bytes_max) {
  // The library reads the file for each login. With the mode "e", a program that is started meanwhile does not inherit it.
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "re"), std::fclose);
  std::string text(bytes_max, '\0');
  // Without a buffer, no second copy of the secret is left in memory.
  if (file) std::setbuf(file.get(), nullptr);
  const std::size_t size = file ? std::fread(text.data(), 1, text.size(), file.get()) : 0;
  if (!file || std::ferror(file.get()) != 0) {
    const std::error_code why(errno, std::generic_category());
    OPENSSL_cleanse(text.data(), size);
    const std::string cure = why == std::errc::permission_denied
                                 ? "; this program runs as " + user_name(::geteuid()) + ": chown " +
                                       user_name(::geteuid()) + " " + shell_word(path) +
                                       " lets it read the file"
                                 : "";
    return bad_credentials(path + " cannot be read: " + why.message() + cure);
  }
  text.resize(size);
  return text;
}

Result<std::string> text_in(const std::string& path, std::string bytes) {
  auto text = text_of_file(std::move(bytes));
  return text ? std::move(text) : bad_credentials(path + " " + text.error().what);
}

}  // namespace

Result<std::string> read_small_file(const std::string& path, std::size_t bytes_max) {
  auto bytes = read_start_of_file(path, bytes_max + 1);
  if (!bytes) return bytes;
  if (bytes->size() <= bytes_max) return text_in(path, *std::move(bytes));
  return bad_credentials(path + " has more than " + std::to_string(bytes_max) + " bytes");
}

Result<void> with_file(const std::string& path, const std::function<Result<void>(std::string_view)>& use) {
  auto text = read_start_of_file(path, credential_file_bytes_max).and_then(std::bind_front(text_in, path));
  if (!text) return std::unexpected(text.error());
  const Result<void> used = use(*text);
  OPENSSL_cleanse(text->data(), text->size());
  if (!used) return bad_credentials(path + " " + used.error().what);
  return {};
}

Result<std::string> path_from(std::string_view named, const std::string& kind) {
  if (trimmed(named).empty())
    return bad_credentials("no file is named, so nobody could log in: name the file, or leave this out");
  if (access::without_secrets(named) != named)
    return bad_credentials("this is a " + kind +
                           " itself: write it to a file that only you can read, and name the file");
  std::string path;
  if (auto taken = into_path(path).take(named); !taken) return std::unexpected(taken.error());
  return path;
}

Result<access::Keyring> read_keyring(const std::string& path) {
  std::optional<access::Keyring> keyring;
  auto used = with_file(path, [&keyring](std::string_view text) {
    return access::Keyring::read(text).transform(
        [&keyring](access::Keyring read) { keyring.emplace(std::move(read)); });
  });
  if (!used) return std::unexpected(std::move(used.error()));
  return *std::move(keyring);
}

Result<access::GivenCertificate> read_certificate(const std::vector<std::string>& paths) {
  std::string pem;
  std::string names;
  for (const std::string& path : paths) {
    names += (names.empty() ? "" : " with ") + path;
    auto read = with_file(path, [&pem](std::string_view text) -> Result<void> {
      pem.append(text).append("\n");
      return {};
    });
    if (!read) return std::unexpected(std::move(read.error()));
  }
  auto certificate = access::GivenCertificate::read(pem);
  OPENSSL_cleanse(pem.data(), pem.size());
  if (!certificate) return bad_credentials(names + " " + certificate.error().what);
  return certificate;
}

Reader into_keyring(std::shared_ptr<access::Keyring>& to) {
  return {[&to](std::string_view named) -> Result<void> {
    return path_from(named, "secret").and_then(read_keyring).transform([&to](access::Keyring keyring) {
      to = std::make_shared<access::Keyring>(std::move(keyring));
    });
  }};
}

std::string warning_about_readers(const std::string& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0 || (status.st_mode & S_IROTH) == 0) return {};
  return "every user of this machine can read the secret in " + path + ": chmod 600 " + path + " fixes that";
}

Result<Renewal> login_by_token_file(std::string_view path, const CaFile& ca) {
  return login_by_file(path, ca);
}

Result<Renewal> login_by_secret_file(std::string_view path) { return login_by_file(path, std::nullopt); }

std::vector<Flag> login_flags() {
  const auto ca = std::make_shared<CaFile>(CaFile{.named_by = "--ca FILE or BELLWETHER_CA"});
  const auto take_ca = [ca](std::string_view named) { return into_path(ca->path).take(named); };
  const auto take_token = [ca](std::string_view named) {
    return login_by_token_file(named, *ca).transform(use_in_process);
  };
  const auto take_secret = [](std::string_view named) {
    return login_by_secret_file(named).transform(use_in_process);
  };
  // Readers run in the order of this list, wherever their values come from, so --ca precedes --token.
  return {{.names = "--ca",
           .value = "FILE",
           .help = "the cluster's CA certificate, which only a JWT in --token needs",
           .reader = {take_ca},
           .has_variable = true},
          {.names = "--token",
           .value = "FILE",
           .help = "authenticate to a secured cluster with the token or JWT in this file",
           .reader = {take_token},
           .has_variable = true,
           .is_never_empty = true},
          {.names = "--secret",
           .value = "FILE",
           .help = "authenticate with the cluster's secret file instead of a token",
           .reader = {take_secret},
           .has_variable = true,
           .is_never_empty = true,
           .excludes = {"--token"}}};
}

void check_login_files() { transport::Credentials::for_next_login(); }

void read_again(const std::string& path, const std::function<Result<void>()>& read) {
  struct stat status {};
  const bool may_wait = ::stat(path.c_str(), &status) == 0 && !S_ISREG(status.st_mode);
  const Result<void> result = may_wait ? bad_credentials(path + " is not a regular file") : read();
  transport::CredentialProblems::of_process().note(path, result ? std::string() : result.error().what);
}

bool can_be_read_again(const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode);
}

std::string name_of_machine() {
  std::array<char, 256> host{};
  static_cast<void>(::gethostname(host.data(), host.size() - 1));
  return host.data();
}

std::string user_and_host() { return user_name(::geteuid()) + "@" + name_of_machine(); }

bool has_login() { return transport::Credentials::in_use() != nullptr; }

}  // namespace bellwether::settings

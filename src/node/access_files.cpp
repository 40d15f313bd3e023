#include "node/access_files.hpp"

#include <algorithm>
#include <utility>

#include "node/report/log.hpp"
#include "settings/credentials.hpp"
#include "settings/shell_word.hpp"

namespace bellwether::node {

Result<access::Keyring> reread_secrets(const std::string& path, const access::Keyring& in_use) {
  auto read = settings::read_keyring(path);
  const auto is_known = [&](const access::Keys& keys) { return in_use.find(keys.mark()) != nullptr; };
  if (!read || std::ranges::any_of(read->all(), is_known)) return read;
  return failure(
      std::errc::invalid_argument,
      path +
          " has none of the secrets that this node uses. If the other members use this file, restart "
          "this node. Otherwise put the former file back: a rotation begins with bellwetherctl secret " +
          settings::shell_word(path) + " --next");
}

AccessFiles::AccessFiles(asio::io_context& io, std::string secret_file,
                         std::shared_ptr<access::Keyring> keyring, std::vector<std::string> certificate_files,
                         Events events)
    : secret_file_(std::move(secret_file)),
      keyring_(std::move(keyring)),
      certificate_files_(std::move(certificate_files)),
      events_(std::move(events)),
      timer_(io) {}

void AccessFiles::start() {
  look();
  timer_.expires_after(looked_at_every);
  timer_.async_wait([this](const std::error_code& error) {
    if (!error) start();
  });
}

void AccessFiles::look() {
  complain(secret_problem_, look_at_secrets());
  if (!certificate_files_.empty()) complain(certificate_problem_, look_at_certificate());
  if (events_.reread_logins) events_.reread_logins();
}

std::string AccessFiles::look_at_secrets() {
  auto read = reread_secrets(secret_file_, *keyring_);
  if (!read) return read.error().what + "; the secrets in use stay as they are";
  if (std::ranges::equal(read->all(), keyring_->all(), {}, &access::Keys::mark, &access::Keys::mark))
    return {};
  keyring_->replace(*std::move(read));
  log::info("this node uses the secrets of " + secret_file_ +
            " now: " + std::to_string(keyring_->all().size()) + ", the newest with the mark " +
            access::to_string(keyring_->newest().mark()));
  events_.on_secrets();
  return {};
}

std::string AccessFiles::look_at_certificate() {
  auto read = settings::read_certificate(certificate_files_);
  if (!read) return read.error().what + "; the certificate in use stays as it is";
  events_.on_certificate(std::make_shared<const access::GivenCertificate>(*std::move(read)));
  return {};
}

void AccessFiles::complain(std::string& last, const std::string& text) {
  if (std::exchange(last, text) != text && !text.empty()) log::warn(text);
}

}  // namespace bellwether::node

// node/access_files.hpp: reads the files of --secret, --certificate and --logins again while the node runs, so that none of them
// needs a restart (docs/internals/security.md, SC20).
// Errors:  a file that cannot be used, or a secret file that shares none with the one in use, changes nothing, and the log says so
//          once.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "access/given_certificate.hpp"
#include "access/keyring.hpp"

namespace bellwether::node {

// Fails if the file cannot be read, or has none of the secrets in use.
Result<access::Keyring> reread_secrets(const std::string& path, const access::Keyring& in_use);

class AccessFiles {
 public:
  static constexpr std::chrono::seconds looked_at_every{10};

  struct Events {
    std::function<void()> on_secrets;  // the keyring has other secrets now
    std::function<void(std::shared_ptr<const access::GivenCertificate>)> on_certificate;
    // The node rereads the file of --logins in this function. It is empty without that flag.
    std::function<void()> reread_logins;
  };

  AccessFiles(asio::io_context& io, std::string secret_file, std::shared_ptr<access::Keyring> keyring,
              std::vector<std::string> certificate_files, Events events);

  void start();
  void look();

 private:
  std::string look_at_secrets();  // these return what is wrong, or an empty text
  std::string look_at_certificate();
  static void complain(std::string& last, const std::string& text);  // once

  const std::string secret_file_;
  std::shared_ptr<access::Keyring> keyring_;
  const std::vector<std::string> certificate_files_;
  Events events_;
  asio::steady_timer timer_;
  std::string secret_problem_;  // the last one
  std::string certificate_problem_;
};

}  // namespace bellwether::node

// node/report/security_watch.hpp: tells an operator what a closed node's door asks for: that it is still open to those without TLS, who
// logs in with a secret that is to go, and which tokens end soon (docs/internals/security.md, SC20 to SC23).
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "access/keyring.hpp"
#include "metrics/exposition.hpp"
#include "service/service.hpp"
#include "transport/recent_logins.hpp"

namespace bellwether::node {

class SecurityWatch {
 public:
  static constexpr std::chrono::days announced_ahead{30};
  // Returns a front end's own lines for the status.
  using Notes = std::function<std::vector<std::string>()>;

  SecurityWatch(asio::io_context& io, const transport::RecentLogins& principals,
                std::shared_ptr<const access::Keyring> keyring, bool allows_plain, Notes notes = {})
      : principals_(principals),
        keyring_(std::move(keyring)),
        allows_plain_(allows_plain),
        notes_(std::move(notes)),
        timer_(io) {}

  void certificate_ends(std::uint64_t ms) { certificate_ends_ms_ = ms; }  // that of --certificate
  void start();                               // says it in the log, again each hour or day
  std::vector<std::string> in_words() const;  // for the status
  std::vector<std::string> secrets() const;   // their marks, the newest first; empty at an open node
  // Returns the fingerprint of the file of --logins, or an empty text without one.
  std::string logins() const;
  // The list includes logins, whose secret is the mark of zeros.
  std::vector<service::Service::TokenInUse> tokens() const;
  std::vector<std::string> refused(bool with_failed_checks) const {
    return principals_.refused(Clock::now(), with_failed_checks);
  }
  // Returns the tokens in use and the certificate, if they have expired or will soon.
  std::vector<service::Vitals::Notice> expiries() const;
  // Returns a sentence without its subject if the node has --allow-open, and otherwise an empty text.
  std::string open_access() const;
  void tell_metrics(metrics::Exposition& exposition) const;

 private:
  using Clock = transport::RecentLogins::Clock;

  std::vector<transport::RecentLogins::Principal> principals()
      const;                      // but for those of a secret that is gone
  std::string open_door() const;  // each is empty if there is nothing to say
  std::string former_secrets() const;
  std::string logins_in_rotation() const;
  std::string ends() const;
  std::string end_of_certificate() const;
  std::map<std::string, std::uint64_t> pressing_ends(std::uint64_t now_ms) const;
  void look();

  const transport::RecentLogins& principals_;
  std::shared_ptr<const access::Keyring> keyring_;
  const bool allows_plain_;
  const Notes notes_;
  asio::steady_timer timer_;
  std::optional<std::uint64_t> certificate_ends_ms_;
  int hours_ = 0;
};

}  // namespace bellwether::node

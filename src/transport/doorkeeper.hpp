// transport/doorkeeper.hpp: lets connections with TLS into a closed node: the handshake, and the login if there is one.
// Strangers can begin handshakes, so that an unfinished one must cost little and hold up nobody (docs/internals/security.md, SC10).
// Threads: the I/O thread. Outlives the streams that it lets in.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <asio/ip/address.hpp>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "access/keyring.hpp"
#include "access/missing_credential.hpp"
#include "base/lifetime.hpp"
#include "protocol/packets.hpp"
#include "transport/first_byte.hpp"
#include "transport/limits.hpp"
#include "transport/node_certificates.hpp"
#include "transport/standing.hpp"
#include "transport/stream.hpp"
#include "transport/turns.hpp"

namespace bellwether::transport {

class Doorkeeper {
 public:
  struct Visitor {
    Standing standing;
    Speech speech = Speech::unknown;  // of what comes next
  };
  // The client broke off, was too slow, speaks no TLS that is spoken here, or has a JWT that was deferred.
  struct Gone {};
  struct Refused {
    ErrorAnswer answer;
    access::MissingCredential lacks = {};
  };
  using Verdict = std::variant<Visitor, Gone, Refused>;

  Doorkeeper(std::shared_ptr<const access::Keyring> keyring, std::vector<std::string> names,
             const ConnectionLimits& limits);

  // Is called if the client has sent nothing in the first seconds after its handshake or login. The argument says
  // whether it has a certificate or a token that may append. The connection is closed unless the result is true.
  using KeepsSilent = std::function<bool(bool may_append)>;

  asio::awaitable<Verdict> let_in(Stream& stream, KeepsSilent keeps_silent);
  void show_certificate(std::shared_ptr<const access::GivenCertificate> given);
  void tell_missing_names(std::function<void(const std::string& name)> tell) {
    certificates_.on_missing_name = std::move(tell);
  }

 private:
  // Judges by the address alone.
  bool is_of_member(Stream::Socket& socket) const;
  // Waits for a whole ClientHello, and returns it without taking it. Returns an empty text if none comes.
  static asio::awaitable<std::string> client_hello(Stream::Socket& socket);
  asio::awaitable<bool> shake_hands(Stream& stream);
  asio::awaitable<Verdict> hear(Stream& stream, KeepsSilent keeps_silent);
  std::optional<Standing> standing_by_certificate(Stream& stream) const;  // nullopt: it has none that is good
  asio::awaitable<Verdict> judge_token(std::string token, Stream& stream);
  Verdict judge_proof(const Login& login, Stream& stream);
  Reservation begin(Stream& stream, bool is_of_member);  // its place among the unfinished ones

  std::shared_ptr<const access::Keyring> keyring_;
  const ConnectionLimits limits_;
  NodeCertificates certificates_;
  Turns turns_;
  struct Unfinished {
    Stream* stream;
    bool is_of_member;  // as far as its address tells
  };
  std::list<Unfinished> unfinished_;            // handshakes, the oldest first
  std::set<asio::ip::address> members_are_at_;  // where somebody with the secret has logged in from
};

}  // namespace bellwether::transport

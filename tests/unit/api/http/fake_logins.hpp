// Identity providers that verify a JWT, or return tokens, only when the test says so.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "access/authentication.hpp"
#include "access/secret.hpp"
#include "base/wall_clock.hpp"

namespace bellwether::http {

class FakeLogins : public access::Logins {
 public:
  static std::shared_ptr<const access::Grant> grant_of(std::string_view rights,
                                                       std::uint64_t lifetime_ms = 3'600'000) {
    return std::make_shared<const access::Grant>(
        access::Grant::of_login("sso:ada", rights, wall_clock_ms() + lifetime_ms, {1}).value());
  }
  static std::unexpected<Error> wrong_audience() {
    return failure(std::errc::permission_denied, "the JWT's aud is wrong");
  }
  static std::shared_ptr<access::Keyring> keyring_with(const std::shared_ptr<FakeLogins>& logins) {
    auto keyring =
        std::make_shared<access::Keyring>(access::Keyring::read(line_of(access::new_secret())).value());
    keyring->use_logins(logins);
    return keyring;
  }

  std::shared_ptr<const access::Grant> recall(std::string_view jwt) override {
    const auto found = cache.find(jwt);
    return found == cache.end() ? nullptr : found->second;
  }
  void verify(std::string jwt, access::OnAuthenticated done) override {
    waiting.emplace_back(std::move(jwt), std::move(done));
  }
  bool trusts(const access::Fingerprint&) const override { return trusts_keys; }
  Result<SingleSignOn> single_sign_on() const override { return offer; }
  void request_tokens(const TokenRequest& request, std::function<void(Result<Tokens>)> done) override {
    token_requests.push_back(request);
    done(tokens);
  }
  access::Fingerprint file_fingerprint() const override { return {}; }
  std::vector<Failure> failures() const override { return {}; }

  // Ends the oldest verification.
  void decide(const access::Authenticated& result) {
    const auto [jwt, done] = std::move(waiting.front());
    waiting.pop_front();
    if (result) cache[jwt] = *result;
    done(result);
  }

  std::map<std::string, std::shared_ptr<const access::Grant>, std::less<>> cache;
  std::deque<std::pair<std::string, access::OnAuthenticated>> waiting;
  bool trusts_keys = true;
  Result<SingleSignOn> offer = SingleSignOn{"sso", "bellwether", "openid", "https://id.example/auth"};
  Result<Tokens> tokens = Tokens{"eyJid", "again"};
  std::vector<TokenRequest> token_requests;
};

}  // namespace bellwether::http

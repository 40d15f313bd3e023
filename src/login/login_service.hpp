// login/login_service.hpp: the logins of a node with --logins. It has workers verify JWTs, caches the grants, and
// follows the file and the providers' keys (docs/internals/logins.md, LI6 to LI9).
//
//     verify() ──> queue ──> worker ──> grant, or refusal
//                    ^          │ unknown kid
//                    └── wait for the provider's next fetch, once ──> deferral, if the fetch fails or is late
//
// Threads: the I/O thread.
#pragma once

#include <array>
#include <asio/any_io_executor.hpp>
#include <chrono>
#include <cstddef>
#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "access/logins.hpp"
#include "base/lifetime.hpp"
#include "login/key_file.hpp"
#include "login/key_source.hpp"
#include "service/work_service.hpp"

namespace bellwether::login {

class LoginService final : public access::Logins {
 public:
  static constexpr std::size_t queued_logins_max = 1'024;
  static constexpr std::size_t logins_awaiting_keys_max = 256;
  static constexpr std::size_t cached_grants_max = 4'096;
  static constexpr std::size_t token_requests_at_once_max = 4;
  static constexpr std::size_t token_requests_per_second_max = 10;

  struct Node {
    std::function<service::WorkService&()> workers;
    // trusts() has become false for some key, so the node closes the connections that have logged in by it.
    std::function<void()> on_withdrawn;
    std::function<void(const std::string&)> info;
    // Any thread may call this function.
    std::function<void(const std::string&)> warn;
  };

  // `stored` has the keys from read_key_file(). The constructor waits for no provider.
  LoginService(asio::any_io_executor executor, std::unique_ptr<ProviderClient> client, Node node,
               Trust stored, const FetchTimes& times = {});

  // Each takes the file of --logins. After an error the former file stays in use.
  void reread(const std::string& path);
  void use(Result<LoginsFile> file);
  // Saves the keys now, and after each change.
  void keep_keys_in(const std::filesystem::path& directory);

  std::shared_ptr<const access::Grant> recall(std::string_view jwt) override;
  void verify(std::string jwt, access::OnAuthenticated done) override;
  bool trusts(const access::Fingerprint& key) const override { return signers_.contains(key); }
  Result<SingleSignOn> single_sign_on() const override;
  void request_tokens(const TokenRequest& request, std::function<void(Result<Tokens>)> done) override;
  access::Fingerprint file_fingerprint() const override { return fingerprint_; }
  std::vector<std::string> labels() const override;
  std::vector<Failure> failures() const override;

 private:
  using Clock = std::chrono::steady_clock;
  using Digest = std::array<unsigned char, 32>;
  struct Attempt {
    std::shared_ptr<const std::string> jwt;
    access::OnAuthenticated done;
    bool has_awaited_keys = false;
  };
  struct Cached {
    std::shared_ptr<const access::Grant> grant;
    std::uint64_t generation = 0;
  };

  std::unique_ptr<KeySource> source_for(Provider provider);
  void publish_trust();
  const KeySource* dashboard_source() const;
  Result<const KeySource*> terminal_source() const;
  void start_job();
  void start_job_soon();
  void on_checked(std::vector<Verdict> verdicts, std::uint64_t generation);
  void await_keys(Attempt attempt, const UnknownKey& unknown);
  void remember(std::string_view jwt, const Login& login);

  const asio::any_io_executor executor_;
  const std::unique_ptr<ProviderClient> client_;
  const Node node_;
  const FetchTimes times_;

  access::Fingerprint fingerprint_{};
  std::string file_text_;
  std::string file_failure_;
  std::uint64_t next_epoch_ = 0;
  std::map<std::string, std::unique_ptr<KeySource>> sources_;
  // These are the stored keys until a file of --logins could be read, and from then on those of trust_.
  Trust known_keys_;
  std::shared_ptr<const Trust> trust_ = std::make_shared<const Trust>();
  std::set<access::Fingerprint> signers_;
  // Each new trust_ has the next generation, which invalidates the cache and the job in flight.
  std::uint64_t generation_ = 0;
  std::unique_ptr<KeyFileWriter> key_file_;

  std::deque<Attempt> queue_;
  // A worker is checking the JWTs of these attempts.
  std::vector<Attempt> in_flight_;
  bool is_start_posted_ = false;
  std::size_t awaiting_keys_ = 0;
  std::map<Digest, Cached> cache_;
  std::deque<Digest> cache_order_;
  std::set<std::string> logged_names_;

  std::size_t token_requests_in_flight_ = 0;
  std::deque<Clock::time_point> recent_token_requests_;
  // A terminal that borrows the dashboard's client may be refused a grant which nobody has meant it to have.
  enum class TokenClient { dashboard, terminal, borrowed };
  struct TokenOutcome {
    std::string label;
    // The text is empty after a success. The log repeats a failure only after another outcome.
    std::string failure;
    Clock::time_point at;
  };
  std::map<TokenClient, TokenOutcome> token_outcomes_;
  Lifetime lifetime_;
};

}  // namespace bellwether::login

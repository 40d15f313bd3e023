#include "node/store/revocations.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "access/grant.hpp"
#include "access/login_name.hpp"
#include "base/hex.hpp"
#include "node/report/refusals.hpp"
#include "protocol/command.hpp"
#include "service/reply.hpp"

namespace bellwether::node {
namespace {

constexpr std::size_t secrets_max = 16;
constexpr std::chrono::milliseconds learns_again_after{50};

bool is_mark(std::string_view text) {
  return text.size() == 2 * sizeof(access::Mark) && text.find_first_not_of(hex_digits) == text.npos;
}

// Returns the name as the store has it, which is shorter than the request's for a long login.
service::Reply<std::string> stored_name(const RevokeRequest& request) {
  if (auto login = access::as_login_name(request.name)) return *std::move(login);
  const auto grant = access::Grant::read(request.name);
  if (!grant || grant->name() != request.name) {
    return std::unexpected(refusal(ErrorCode::refused, "no token or login can have that name",
                                   "name a token as bellwetherctl token did, and a login as LABEL:VALUE"));
  }
  if (request.undo) {
    return std::unexpected(refusal(ErrorCode::refused, "the revocation of a token cannot be lifted",
                                   "make a token with another name"));
  }
  return request.name;
}

}  // namespace

void Revocations::revoke(const RevokeRequest& request, service::Service::OnAnswered done) {
  if (!keyring_) {
    return done(refusal(ErrorCode::refused, "this cluster is not secured, so it uses no tokens",
                        "docs/security.md says how to secure it"));
  }
  const auto name = stored_name(request);
  if (!name) return done(name.error());
  if (request.secrets.size() > secrets_max || !std::ranges::all_of(request.secrets, is_mark))
    return done(refusal(ErrorCode::refused, "\"secrets\" has something other than the marks of secrets"));
  command::Revoke command{
      .name = *name, .secrets = {}, .drops_others = !request.secrets.empty(), .undoes = request.undo};
  std::vector<std::string> secrets = request.secrets;
  for (const access::Keys& keys : keyring_->all()) secrets.push_back(access::to_string(keys.mark()));
  std::ranges::sort(secrets);
  const auto repeated = std::ranges::unique(secrets);
  secrets.erase(repeated.begin(), repeated.end());
  command.secrets.assign(secrets.begin(), secrets.end());
  store_.run(command, service::own_work, [this, done = std::move(done)](const auto& outcome) {
    if (!outcome) return done(outcome.error());
    if (outcome->verdict == Outcome::Verdict::done) return learn(done);
    done(refusal(
        ErrorCode::store_full,
        "the cluster has reached its limit of revoked names, " + std::to_string(state::Revoked::names_max),
        "give the cluster a new secret, which invalidates all former tokens: bellwetherctl secret FILE "
        "--next. Revoked logins stay until bellwetherctl revoke NAME --undo"));
  });
}

void Revocations::learn(service::Service::OnAnswered done) {
  if (!keyring_) return done(Done{});
  const auto copy = [](const state::Store& store) { return store; };
  store_.ask(service::StoreService::Freshness::latest, service::own_work, access::Right::token,
             service::StoreService::glance, copy, [this, done = std::move(done)](const auto& store) {
               if (!store) return done(store.error());
               follow(*store);
               done(Done{});
             });
}

void Revocations::on_step(const state::Store& decided, bool has_leader) {
  if (!keyring_) return;
  if (keyring_->knows_revoked()) return follow(decided);
  if (!has_leader || Clock::now() < learns_from_) return;
  learns_from_ = Clock::time_point::max();
  // A leaving node refuses the read within this step. An immediate retry would keep the step from ever ending.
  learn([this](const Packet&) { learns_from_ = Clock::now() + learns_again_after; });
}

void Revocations::follow(const state::Store& store) {
  const state::Revoked& revoked = store.revoked();
  if (known_ == revoked.version() && keyring_->knows_revoked()) return;
  known_ = revoked.version();
  keyring_->revoke(revoked.names());
  on_change_();
}

}  // namespace bellwether::node

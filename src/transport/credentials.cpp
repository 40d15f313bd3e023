#include "transport/credentials.hpp"

#include <array>
#include <utility>

#include "access/authority.hpp"
#include "access/token.hpp"
#include "base/join.hpp"
#include "transport/tls_session.hpp"

namespace bellwether::transport {
namespace {

// These two are never destroyed, because the thread of a Client may connect while the process exits.
std::shared_ptr<const Credentials>& credentials_of_process() {
  static auto& credentials = *new std::shared_ptr<const Credentials>();
  return credentials;
}

Credentials::Renewal& renewal_of_process() {
  static auto& renewal = *new Credentials::Renewal();
  return renewal;
}

Credentials::Renewal& renewal_of_thread() {
  thread_local Credentials::Renewal renewal;
  return renewal;
}

// The protocol's name behind its length.
constexpr std::array<unsigned char, 13> offered_protocols = {12,  'b', 'e', 'l', 'l', 'w', 'e',
                                                             't', 'h', 'e', 'r', '/', '1'};

}  // namespace

Result<std::shared_ptr<const Credentials>> Credentials::of_token(const std::string& token) {
  const auto mark = access::mark_in(token);
  if (!mark) return std::unexpected(mark.error());
  return std::shared_ptr<const Credentials>(new Credentials({{*mark, token}}, nullptr));
}

std::shared_ptr<const Credentials> Credentials::of_jwt(const std::string& jwt,
                                                       const std::vector<access::Mark>& authorities,
                                                       const Credentials* former) {
  std::map<access::Mark, std::string> tokens;
  for (const access::Mark& mark : authorities) tokens.emplace(mark, jwt);
  std::shared_ptr<Credentials> credentials(new Credentials(std::move(tokens), nullptr));
  credentials->was_accepted_ = former != nullptr && former->has_jwt()
                                   ? former->was_accepted_
                                   : std::make_shared<std::atomic<bool>>(false);
  return credentials;
}

std::shared_ptr<const Credentials> Credentials::of_program(const access::Keyring& keyring,
                                                           const std::string& name) {
  std::map<access::Mark, std::string> tokens;
  for (const access::Keys& keys : keyring.all())
    tokens.emplace(keys.mark(), access::make_token(keys, access::as_name(name) + " all").value());
  return std::shared_ptr<const Credentials>(new Credentials(std::move(tokens), nullptr));
}

std::shared_ptr<const Credentials> Credentials::of_member(std::shared_ptr<const access::Keyring> keyring,
                                                          bool allows_plain) {
  std::map<access::Mark, std::string> tokens;
  for (const access::Keys& keys : keyring->all()) tokens.emplace(keys.mark(), std::string());
  std::shared_ptr<Credentials> credentials(new Credentials(std::move(tokens), std::move(keyring)));
  credentials->allows_plain_ = allows_plain;
  return credentials;
}

void Credentials::use(std::shared_ptr<const Credentials> credentials, Renewal renewal) {
  credentials_of_process() = std::move(credentials);
  renewal_of_process() = std::move(renewal);
}

void Credentials::use_in_this_thread(Renewal renewal) { renewal_of_thread() = std::move(renewal); }

std::shared_ptr<const Credentials> Credentials::for_next_login() {
  const Renewal& renewal = renewal_of_thread() ? renewal_of_thread() : renewal_of_process();
  return renewal ? renewal() : in_use();
}

std::shared_ptr<const Credentials> Credentials::in_use() { return credentials_of_process(); }

Credentials::Credentials(std::map<access::Mark, std::string> tokens,
                         std::shared_ptr<const access::Keyring> keyring)
    : tokens_(std::move(tokens)),
      keyring_(std::move(keyring)),
      context_(new_tls_context(TLS_client_method(), TLS1_3_VERSION)) {
  STACK_OF(X509_NAME)* names = access::made(sk_X509_NAME_new_null());
  for (const auto& [mark, token] : tokens_)
    BELLWETHER_ASSERT(sk_X509_NAME_push(names, access::name_of_authority(mark).release()) > 0);
  SSL_CTX_set0_CA_list(context_.get(), names);
  BELLWETHER_ASSERT(
      SSL_CTX_set_alpn_protos(context_.get(), offered_protocols.data(), offered_protocols.size()) == 0);
  SSL_CTX_set_verify(context_.get(), SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_cert_verify_callback(
      context_.get(),
      [](X509_STORE_CTX* chain, void* self) {
        auto* ssl =
            static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
        auto* session = static_cast<TlsSession*>(SSL_get_app_data(ssl));
        // Parsing the certificates and verifying them take milliseconds each, so other work runs in between.
        if (!std::exchange(session->has_paused_to_verify, true)) return SSL_set_retry_verify(ssl) ? 1 : 0;
        return static_cast<const Credentials*>(self)->recognise(*session, *chain) ? 1 : 0;
      },
      this);
}

// The node's certificate has to be signed directly by an authority whose mark is known here, which the node sends with it. No
// name is checked, so that members and programs find each other under any, and no date.
bool Credentials::recognise(TlsSession& session, X509_STORE_CTX& chain) const {
  X509* node = X509_STORE_CTX_get0_cert(&chain);
  const STACK_OF(X509)* sent = X509_STORE_CTX_get0_untrusted(&chain);
  for (int i = 0; i < sk_X509_num(sent); ++i) {
    X509* authority = sk_X509_value(sent, i);
    if (authority == node) continue;
    const auto mark = access::authority_behind(*node, *authority);
    if (!mark) continue;
    session.authority = *mark;
    if (tokens_.contains(*mark)) return true;
    std::string known;
    for (const auto& [own, token] : tokens_) add_to_list(known, access::to_string(own), " or ");
    session.problem =
        "it belongs to another cluster, or this one has got a new secret: its secret has the mark " +
        access::to_string(*mark) + ", and the one here " + known;
    if (has_jwt())
      session.problem +=
          "; bellwetherctl authority prints the cluster's present CA certificate, with which bellwetherctl "
          "login has to be repeated, too";
    return false;
  }
  session.problem = "it shows no certificate of a Bellwether node";
  return false;
}

std::unique_ptr<TlsSession> Credentials::dial(int descriptor) const {
  auto session = std::make_unique<TlsSession>(*context_, descriptor);
  session->dials();
  return session;
}

Login Credentials::login(const TlsSession& session, const access::LinkName& link) const {
  Login login;
  if (keyring_ == nullptr) {
    login.token = tokens_.at(session.authority);
    return login;
  }
  login.cluster = link.cluster;
  login.from = NodeId{link.from};
  login.to = NodeId{link.to};
  login.proof = access::make_proof(*keyring_->find(session.authority), link, session.exported());
  return login;
}

bool Credentials::awaits_renewal(std::chrono::steady_clock::time_point now) const {
  if (!*was_accepted_) return false;
  std::chrono::steady_clock::time_point first;
  return first_refused_.compare_exchange_strong(first, now) || now - first < renewal_within;
}

// An open node answers TLS with this alert.
bool Credentials::finds_no_tls(const TlsSession& session) {
  return session.problem.find("alert handshake failure") != std::string::npos;
}

std::string Credentials::why_not(const TlsSession& session) const {
  if (finds_no_tls(session)) {
    return std::string("it speaks no TLS, because it was started without --secret; ") +
           (has_jwt() ? "leave the token out here, run bellwetherctl logout, or start the node with --secret"
            : keyring_ == nullptr ? "leave the token or secret out here, or start the node with --secret"
                                  : "while a cluster is being secured, start the nodes that have the secret "
                                    "with --secret FILE --allow-open, until all have it");
  }
  return session.problem.empty() ? "it closed the connection during the TLS handshake" : session.problem;
}

}  // namespace bellwether::transport

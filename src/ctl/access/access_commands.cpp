// Tokens and certificates open a closed cluster to programs. None of these commands talks to a node.
#include <sys/stat.h>
#include <unistd.h>

#include <optional>
#include <string>

#include "access/authority.hpp"
#include "access/client_certificate.hpp"
#include "access/grant.hpp"
#include "access/token.hpp"
#include "base/wall_clock.hpp"
#include "ctl/commands.hpp"

namespace bellwether::ctl {

namespace {

// Returns what makes a token useless that could be made all the same, or an empty text.
std::string why_useless(const std::string& text) {
  const auto grant = access::Grant::read(text);
  if (!grant) return {};  // whoever makes the token says why
  const bool is_right = access::Grant::read("anybody " + grant->name()).has_value();
  // A program may be named like a permission, as in `token backup backup`. Only a lone permission is surely a mistake.
  const bool has_rights = text != grant->name() && !text.starts_with(grant->name() + " until=");
  if (is_right && !has_rights) {
    return grant->name() +
           " is a permission. Who is this token for? The name of the program comes first: NAME " + text;
  }
  if (grant->has_ended(wall_clock_ms())) return "the date of until= is in the past";
  return {};
}

// Returns the mode of stdout if that is a regular file to which other users have access.
std::optional<mode_t> exposed_mode_of_stdout() {
  struct stat status {};
  const bool is_file = ::fstat(STDOUT_FILENO, &status) == 0 && S_ISREG(status.st_mode);
  return is_file && (status.st_mode & S_IRWXO) != 0 ? std::optional(status.st_mode) : std::nullopt;
}

// With the usual umask, `> FILE` makes a file that every user can read. The group keeps its access, because a
// service may read the file through it.
int print_credential(const std::string& what, const std::string& text) {
  if (const auto mode = exposed_mode_of_stdout()) {
    // Some file systems accept the call and keep the mode.
    if (::fchmod(STDOUT_FILENO, *mode & (ALLPERMS ^ S_IRWXO)) != 0 || exposed_mode_of_stdout())
      return not_done(
          "the " + what +
          " was not written: every user has access to the output file, and this command cannot change that. "
          "Run chmod o= on the file first, or write to it through a pipe");
    warn("removed other users' access to the file with this " + what + " (chmod o=)");
  }
  return print(text);
}

}  // namespace

int run_token(const Options& options) {
  if (const std::string why = why_useless(options.grant); !why.empty()) return not_done(why);
  const auto token = access::make_token(options.keyring->newest(), options.grant);
  if (!token) return not_done(token.error().what);
  return print_credential("token", *token + "\n");
}

int run_certificate(const Options& options) {
  if (const std::string why = why_useless(options.grant); !why.empty()) return not_done(why);
  const auto certificate = access::make_client_certificate(options.keyring->newest(), options.grant);
  if (!certificate) return not_done(certificate.error().what);
  return print_credential("key", *certificate);
}

int run_authority(const Options& options) {
  std::string certificates;
  for (const access::Keys& keys : options.keyring->all())
    certificates += access::pem_of(access::certificate_of_authority(keys.node_authority()));
  return print(certificates);
}

}  // namespace bellwether::ctl

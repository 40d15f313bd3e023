// Tokens and certificates open a closed cluster to programs. None of these commands talks to a node.
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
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

// `> FILE` makes a file that every user can read, unless the umask forbids it.
void warn_about_readers(const char* what) {
  struct stat status {};
  const bool is_file = ::fstat(STDOUT_FILENO, &status) == 0 && S_ISREG(status.st_mode);
  if (!is_file || (status.st_mode & S_IROTH) == 0) return;
  std::fprintf(stderr,
               "bellwetherctl: every user of this machine can read the file with this %s: chmod 600 fixes "
               "that, and umask 077 prevents it\n",
               what);
}

}  // namespace

int run_token(const Options& options) {
  if (const std::string why = why_useless(options.grant); !why.empty()) return not_done(why);
  const auto token = access::make_token(options.keyring->newest(), options.grant);
  if (!token) return not_done(token.error().what);
  warn_about_readers("token");
  return print(*token + "\n");
}

int run_certificate(const Options& options) {
  if (const std::string why = why_useless(options.grant); !why.empty()) return not_done(why);
  const auto certificate = access::make_client_certificate(options.keyring->newest(), options.grant);
  if (!certificate) return not_done(certificate.error().what);
  warn_about_readers("key");
  return print(*certificate);
}

int run_authority(const Options& options) {
  std::string certificates;
  for (const access::Keys& keys : options.keyring->all())
    certificates += access::pem_of(access::certificate_of_authority(keys.node_authority()));
  return print(certificates);
}

}  // namespace bellwether::ctl

// The secret file: makes it, puts a new secret in front of the old one, and drops the old one at the end (docs/internals/security.md, SC21).
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "access/login_name.hpp"
#include "access/secret.hpp"
#include "ctl/access/private_file.hpp"
#include "ctl/access/seen_names.hpp"
#include "ctl/cluster/member_status.hpp"
#include "ctl/cluster/reachable_members.hpp"
#include "ctl/cluster/status_view.hpp"
#include "ctl/commands.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/output.hpp"
#include "settings/credentials.hpp"
#include "transport/credentials.hpp"

namespace bellwether::ctl {
namespace {

// ---- what stands in the file, which was read as a keyring before

constexpr std::size_t secret_file_bytes_max = 1 << 20;

bool has_secret(std::string_view line) {
  const auto begin = line.find_first_not_of(" \t");
  return begin != line.npos && access::is_secret(line.substr(begin));
}

// With the comments, and of the secrets the first one.
std::string with_newest_only(std::string_view text) {
  std::string kept;
  bool has_newest = false;
  while (!text.empty()) {
    const auto line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
    text.remove_prefix(line.size());
    const bool is_former = has_secret(line) && has_newest;
    has_newest = has_newest || has_secret(line);
    if (!is_former) kept += line;
  }
  return kept;
}

// ---- the three ways

int make(const std::string& path) {
  const auto created = create_private_file(path, line_of(access::new_secret()) + "\n");
  if (!created && created.error().code == std::errc::file_exists)
    return not_done(path +
                    " already exists, and a cluster may use it: name another file, or remove it first. "
                    "--next puts a new secret in front of the one that it has");
  if (!created) return not_done(created.error().what);
  return print(
      path + " holds a new secret. Copy it to each machine, and give it to each node for one of two uses:\n" +
      "  to secure the cluster:  --secret " + path + "\n  to encrypt its backup:  --bucket-key " + path +
      "\n");
}

int add_next(const std::string& path, const std::string& text) {
  const auto replaced = rewrite_private_file(path, line_of(access::new_secret()) + "\n" + text);
  if (!replaced) return not_done(replaced.error().what);
  return print(
      path +
      " begins with a new secret, and the old one works as well.\n"
      "1. Copy the file to each machine, in any order: nodes read it within ten seconds.\n"
      "2. Make new tokens, and a new ca.pem by bellwetherctl authority. Every client that has the old\n"
      "   ca.pem needs the new one, also those with JWTs or with bellwetherctl login.\n"
      "3. When bellwetherctl status, asked at each node, no longer lists any client of the old\n"
      "   secret, run bellwetherctl secret " +
      path + " --drop-old --clusterip HOST:PORT\n");
}

void log_in_with(const access::Keyring& keyring) {
  transport::Credentials::use(transport::Credentials::of_program(keyring, "bellwetherctl"));
}

int drop_old(const Options& options, const access::Keyring& keyring, std::string_view whole) {
  const std::string& path = options.secret_file;
  if (keyring.all().size() == 1) return not_done(path + " has only one secret: there is none to drop");
  const std::string text = with_newest_only(whole);
  const auto newest = access::Keyring::read(text);
  if (!newest) return not_done(path + " was changed meanwhile");
  log_in_with(keyring);
  const auto status = status_of_any(options);
  if (!status)
    return not_done("nothing was changed, since no member was reached; name one by --clusterip HOST:PORT: " +
                    status.error().what);
  const auto members = with_reachable_addresses(options, status->members);
  if (!members) return not_done("nothing was changed: " + members.error().what);
  log_in_with(*newest);  // a member that lacks it refuses that
  std::string advice;
  SeenNames logins;
  for (const MemberStatus& member : *members) {
    const auto own = status_of(member.address, options.timeout);
    if (!own)
      return not_done(
          "nothing was changed, since every member has to answer to the newest secret in " + path +
          ". Start that node, or copy the file to its machine and wait ten seconds: " + own.error().what);
    for (const std::string& each : own->changes) advice += member.address + ": " + each + "\n";
    logins.add_from(options, member.address);
  }
  std::erase_if(logins.emails, [](const auto& seen) { return !access::is_login_name(seen.first); });
  if (!logins.emails.empty())
    advice += "Each of these logins is locked out unless it has the new ca.pem: " + logins.in_words() + "\n";
  const std::string all_of_them = std::to_string(status->members.size());
  const int shown =
      print(show_members(status->members, stdout_has_colour()) + advice + "Each of these " + all_of_them +
            " has the newest secret. A node that joined with the old one stays a member: remove any that is "
            "not yours with bellwetherctl remove ID, and begin again with a new secret.\n");
  if (shown != 0) return shown;
  const std::string why = why_unconfirmed(options, all_of_them, "the number of members, if all are yours");
  if (!why.empty()) return not_done(why);
  if (const auto replaced = rewrite_private_file(path, text); !replaced)
    return not_done(replaced.error().what);
  return print(path +
               " has only the newest secret now. Copy it to each machine: within ten seconds the node there "
               "closes the connections that use the old one\n");
}

}  // namespace

int run_secret(const Options& options) {
  const std::string& path = options.secret_file;
  if (!options.adds_next && !options.drops_old) return make(path);
  const auto keyring = settings::read_keyring(path);
  if (!keyring) return not_done(keyring.error().what);
  const auto text = settings::read_small_file(path, secret_file_bytes_max);
  if (!text) return not_done(text.error().what);
  return options.adds_next ? add_next(path, *text) : drop_old(options, *keyring, *text);
}

}  // namespace bellwether::ctl

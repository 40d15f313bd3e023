#include "ctl/access/access_options.hpp"

#include <string>
#include <string_view>

#include "base/join.hpp"
#include "ctl/common_flags.hpp"
#include "settings/credentials.hpp"
#include "settings/readers.hpp"

namespace bellwether::ctl {
namespace {

using settings::Flag;

Flag keyring_flag(Options& options) {
  return {.names = "--secret",
          .value = "FILE",
          .help = "the cluster's secret file",
          .reader = settings::into_keyring(options.keyring),
          .is_required = true,
          .has_variable = true,
          .is_never_empty = true};
}

settings::Reader into_grant(Options& options) {
  return {[&options](std::string_view word) -> Result<void> {
    add_to_list(options.grant, word, " ");
    return {};
  }};
}

}  // namespace

settings::Command define_secret(Options& options) {
  return {.name = name_of(Command::secret),
          .what = "create or rotate the secret file that turns on TLS and authentication",
          .flags = {{.names = "FILE",
                     .help = "a new file, which only you can read",
                     .reader = settings::into_path(options.secret_file),
                     .is_required = true},
                    {.names = "--next",
                     .help = "begin a rotation: add a new secret to FILE",
                     .reader = settings::into_switch(options.adds_next),
                     .excludes = {"--drop-old"}},
                    {.names = "--drop-old",
                     .help = "finish a rotation: keep only the newest secret, once every member has it",
                     .reader = settings::into_switch(options.drops_old)},
                    settings::members_flag(options.members, "with --drop-old: any member"),
                    timeout_flag(options),
                    confirm_flag(options)}};
}

settings::Command define_token(Options& options) {
  const settings::Reader add_word = into_grant(options);
  return {.name = name_of(Command::token),
          .what = "create a token, offline: token NAME PERMISSION... > FILE",
          .flags = {{.names = "NAME", .help = "the client's name", .reader = add_word, .is_required = true},
                    {.names = "PERMISSIONS",
                     .help = "monitor[=NAME], view[=NAME] (topics), group[=NAME], services[=NAME] (a NAME "
                             "that ends in . - or _ is a prefix), append[=PREFIX], manage[=PREFIX] (topics; "
                             "append-topic=NAME and so on for exactly one), "
                             "get[=PREFIX], put[=PREFIX] (keys), host[=PREFIX] (an agent's hosts), "
                             "backup, operate or all; with none, only status and metrics. End with "
                             "until=2027-06-30 to set its last day (UTC)",
                     .reader = add_word,
                     .may_repeat = true},
                    keyring_flag(options)}};
}

settings::Command define_certificate(Options& options) {
  return {
      .name = name_of(Command::certificate),
      .what = "create a client certificate and key for Kafka, etcd or syslog",
      .flags = {
          {.names = "NAME", .help = "the client's name", .reader = into_grant(options), .is_required = true},
          {.names = "PERMISSIONS",
           .help = "append, read, get or put; also manage or operate. "
                   "End with until=2027-06-30 to set its last day (UTC)",
           .reader = into_grant(options),
           .may_repeat = true},
          keyring_flag(options)}};
}

settings::Command define_authority(Options& options) {
  return {.name = name_of(Command::authority),
          .what = "print the cluster's CA certificate",
          .flags = {keyring_flag(options)}};
}

settings::Command define_tokens(Options& options) {
  auto tokens =
      talking(Command::tokens, "list the tokens used within the last hour, and revoked names", options);
  tokens.flags.push_back(
      {.names = "FILE",
       .help = "show the permissions of the token in this file, or the claims of a JWT, offline",
       .reader = settings::into_path(options.file)});
  return tokens;
}

settings::Command define_revoke(Options& options) {
  auto revoke =
      talking(Command::revoke, "permanently revoke all tokens with a name, or revoke a login", options);
  revoke.flags.push_back({.names = "NAME",
                          .help = "a token's name, which cannot be used again, or a login's, such as sso:ann",
                          .reader = settings::into_text(options.name),
                          .is_required = true});
  revoke.flags.push_back({.names = "--undo",
                          .help = "accept a revoked login again",
                          .reader = settings::into_switch(options.undoes)});
  revoke.flags.push_back(yes_flag(options, "do not ask"));
  return revoke;
}

settings::Command define_login(Options& options) {
  return {.name = name_of(Command::login),
          .what = "log in at the cluster's identity provider, for later commands",
          .flags = {settings::members_flag(options.members, "any member; may be given several times"),
                    {.names = "--ca",
                     .value = "FILE",
                     .help = "the cluster's CA certificate, which bellwetherctl authority prints",
                     .reader = settings::into_path(options.ca_file),
                     .has_variable = true},
                    timeout_flag(options)}};
}

settings::Command define_logout(Options& options) {
  return {.name = name_of(Command::logout),
          .what = "delete the saved login for a cluster",
          .flags = {settings::members_flag(options.members, "any member")}};
}

settings::Command define_proxy(Options& options) {
  auto proxy =
      talking(Command::proxy,
              "give this user's browser and programs access to a secured cluster at 127.0.0.1", options);
  proxy.flags.push_back({.names = "--port",
                         .value = "N",
                         .usual = "8001",
                         .help = "the port to listen on; 0: any free one",
                         .reader = settings::into_whole_number(options.port)});
  return proxy;
}

}  // namespace bellwether::ctl

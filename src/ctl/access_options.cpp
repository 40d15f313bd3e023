#include "ctl/access_options.hpp"

#include <string>
#include <string_view>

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
    options.grant += (options.grant.empty() ? "" : " ") + std::string(word);
    return {};
  }};
}

}  // namespace

settings::Command define_secret(Options& options) {
  return {
      .name = name_of(Command::secret),
      .what =
          "make the secret file that closes a cluster to strangers: copy it to each machine, and start each "
          "node with it by --secret",
      .flags = {
          {.names = "FILE",
           .help = "a new file, which only you can read",
           .reader = settings::into_path(options.secret_file),
           .is_required = true},
          {.names = "--next",
           .help = "put a new secret in front of the one in FILE, while the cluster runs",
           .reader = settings::into_switch(options.adds_next),
           .excludes = {"--drop-old"}},
          {.names = "--drop-old",
           .help = "keep only the newest secret in FILE, once every member has it. Shows the members first",
           .reader = settings::into_switch(options.drops_old)},
          settings::members_flag(options.members, "with --drop-old: any member"),
          timeout_flag(options),
          confirm_flag(options)}};
}

settings::Command define_token(Options& options) {
  const settings::Reader add_word = into_grant(options);
  return {
      .name = name_of(Command::token),
      .what =
          "print a token, by which a program logs in to a closed cluster: token NAME RIGHT... > FILE. Works "
          "without "
          "the cluster",
      .flags = {
          {.names = "NAME", .help = "who the program is", .reader = add_word, .is_required = true},
          {.names = "RIGHTS",
           .help = "what it may do: read, read=PREFIX, append, append=PREFIX (logs), get, get=PREFIX, put, "
                   "put=PREFIX (keys), services, backup, operate or all; "
                   "without any it sees status and metrics. At the end perhaps its last day, UTC: "
                   "until=2027-06-30",
           .reader = add_word,
           .may_repeat = true},
          keyring_flag(options)}};
}

settings::Command define_certificate(Options& options) {
  return {
      .name = name_of(Command::certificate),
      .what =
          "print a certificate with its key, by which a sender of syslog or a client of Kafka or etcd logs "
          "in "
          "to a closed cluster: certificate NAME RIGHTS > FILE",
      .flags = {
          {.names = "NAME", .help = "who the program is", .reader = into_grant(options), .is_required = true},
          {.names = "RIGHTS",
           .help = "append, read, get, put or operate, and perhaps its last day, UTC: until=2027-06-30",
           .reader = into_grant(options),
           .may_repeat = true},
          keyring_flag(options)}};
}

settings::Command define_authority(Options& options) {
  return {
      .name = name_of(Command::authority),
      .what =
          "print the certificate by which other programs, such as curl, know the nodes of a closed cluster",
      .flags = {keyring_flag(options)}};
}

settings::Command define_tokens(Options& options) {
  auto tokens = talking(Command::tokens, "list whose tokens were in use within the last hour", options);
  tokens.flags.push_back({.names = "FILE",
                          .help = "say what the token in this file may do, without asking a node",
                          .reader = settings::into_path(options.file)});
  return tokens;
}

settings::Command define_revoke(Options& options) {
  auto revoke =
      talking(Command::revoke,
              "take back the tokens of a name at every member of a closed cluster, for good: the program's "
              "next token needs another name",
              options);
  revoke.flags.push_back({.names = "NAME",
                          .help = "whose tokens, as bellwetherctl token was told it",
                          .reader = settings::into_text(options.name),
                          .is_required = true});
  revoke.flags.push_back(yes_flag(options, "do not ask"));
  return revoke;
}

settings::Command define_proxy(Options& options) {
  auto proxy =
      talking(Command::proxy,
              "let the browser and the programs of this user into a closed cluster by http://127.0.0.1, "
              "without TLS and without a token",
              options);
  proxy.flags.push_back({.names = "--port",
                         .value = "N",
                         .usual = "8001",
                         .help = "the port to listen on; 0: any free one",
                         .reader = settings::into_whole_number(options.port)});
  return proxy;
}

}  // namespace bellwether::ctl

// node/options/help_sections.hpp: the headings of bellwether-node --help, and the flags below each.
#pragma once

#include <vector>

#include "settings/flag.hpp"

namespace bellwether::node {

inline std::vector<settings::HelpSection> help_sections() {
  return {
      {"Starting and joining",
       {"--dev", "--agent", "--makeMasterOnError", "--clusterip", "--join-timeout", "--data-dir", "--config",
        "--no-env"}},
      {"Addresses",
       {"--myport", "--bind", "--advertise", "--advertise-outside", "--inside", "--name", "--rack"}},
      {"Topics and retention",
       {"--retain-bytes", "--retain-age", "--replay-bytes", "--default-partitions", "--default-retention",
        "--default-retention-bytes", "--prefix-limit", "--no-new-topics", "--rebalance-delay",
        "--consumer-session-timeout", "--spread-consumers", "--syslog-topic", "--syslog-udp"}},
      {"Continuous backup",
       {"--bucket", "--bucket-key", "--bucket-credentials", "--bucket-role", "--bucket-profile",
        "--bucket-region", "--bucket-history", "--bucket-verify-bytes"}},
      {"Key-value store and services",
       {"--store-bytes", "--session-ttl-min", "--check-hosts", "--datacenter"}},
      {"DNS", {"--dns-from", "--dns-port", "--dns-domain", "--dns-ttl"}},
      {"TLS and authentication", {"--secret", "--allow-open", "--logins", "--certificate", "--syslog-from"}},
      {"Membership and leader election",
       {"--priority", "--heartbeat", "--learner", "--rejoin", "--evict-after", "--no-pacing",
        "--leave-on-terminate"}},
      {"Diagnostics",
       {"--quiet", "--print-messages", "--log-level", "--log-format", "--log-file", "--traces",
        "--traces-headers"}}};
}

}  // namespace bellwether::node

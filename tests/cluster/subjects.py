"""Which cluster tests concern which part of the project.

Each key is a file or a folder, and a ctest label of the tests in the files NAME_test.py that it lists. For a changed
file, `tools/test --changed` takes the longest key that fits. Without one, as for src/base, it runs every test.
"""
import fnmatch

FAILOVER = "killing majority partition restart roles"
STORE = "store locks consul_calls etcd keys_as_text waits"
TOPICS = ("append_to log_calls log_retention committed_reads kafka kafka_transactions late_requests "
          "combinations topic_rules")
SECURITY = "secret securing revocation rights audit teams* closed_network forgotten_secret kafka_closed logins*"
DISKS = ("storage damage repair power_cut disk_faults full_disk retention* archive release* old_copies volume purge "
         "lost_files")
BACKUPS = "backup* logs_restored offset_skips rebuild topic_copies release"

SUBJECTS = {
    "src/access": SECURITY,
    "src/agent": "agent* hosts",
    "src/api/catalog": "services checks dns hosts agent*",
    "src/api/consul": f"{STORE} services checks jobs rights beliefs logins_http hosts agent* dashboard_keys",
    "src/api/dashboard": "dashboard* secret logins_dashboard",
    "src/api/dns": "dns* agent",
    "src/api/etcd": "etcd* grpc patroni rights beliefs logins_http",
    "src/api/grpc": "etcd* grpc checks logins_http",
    "src/api/http": "http bad_http proxy readme shippers spellings rights logins_http unapplied_input",
    "src/api/native": "http log_calls console_calls committed_reads readme shippers spellings rights logins_http "
                      "kafka_queue_tools queue_* unapplied_input timers dashboard_queues message_search",
    "src/api/kafka": "kafka* queue_* logins_kafka late_requests committed_reads rights topic_rules comparison timers",
    "src/api/problems": "doctor hosts rights alerts start_files kafka_queue_tools aging shares timers",
    "src/api/registry": "registry_* rights schema_copy tail_decode dashboard_schemas doctor topic_copies "
                        "message_search dashboard_messages",
    "src/api/syslog": "syslog* senders",
    "src/backup": BACKUPS,
    "src/bucket": "backup_bucket backup_role release route_choice start_files",
    "src/client": "agent* clients ctl_failover killing files library log_tools jobs beliefs published_ports "
                  "logins_programs one_address",
    "src/compaction": "compaction combinations",
    "src/ctl": f"{BACKUPS} clients ctl_failover group_repair jobs keys_as_text kafka_transactions locks log_tools "
               "manual packaging reading recover retention_settings revocation secret services spellings storage "
               "typing_mistakes waits watch purge doctor beliefs published_ports logins_programs data_owner "
               "one_address kafka_queue_tools queue_commands wait_command old_copies hosts schema_copy tail_decode "
               "timers* message_search",
    "src/ctl/schemas": "message_search schema_copy tail_decode topic_copies",
    "src/election": f"{FAILOVER} links",
    "src/json_input": "topic_copies keys_as_text console_calls",
    "src/library": "library examples start beliefs logins_programs",
    "src/login": "logins* route_choice start_files",
    "src/metrics": "metrics",
    "src/node/syslog_drain.cpp": "syslog_delivery",
    "src/node/leader_queries.cpp": "dashboard_queues",
    "src/node/timer_runner.cpp": "timers*",
    "src/node/engine": f"{FAILOVER} {TOPICS} disk_faults full_disk repair retention isolation overload purge shares",
    "src/node/joining": "joining founder lone_nodes verdicts morning rejoin recover names kubernetes old_copies "
                        "forgotten_secret volume",
    "src/node/links": "bad_peer impostors links slow_links moving names levels",
    "src/node/options": "settings typing_mistakes packaging dev_mode published_ports",
    "src/node/reading": f"{TOPICS} reading proxy backup batches_in_messages kafka_fetch clock",
    "src/node/report": "metrics traces clock service watch audit isolation doctor logins_reports journal",
    "src/node/store": f"{STORE} revocation logins_revocation beliefs",
    "src/producer": "clients files killing log_tools journal stalled_producer",
    "src/records": "batches_in_messages committed_reads compaction kafka kafka_clients timers",
    "src/redrive": "queue_commands queue_defaults queue_order teams_clients dashboard_queues",
    "src/replication": f"{FAILOVER} {STORE} {TOPICS} churn recover stopping levels shares timers*",
    "src/schema": "registry_*",
    "src/schema/avro": "avro_judge registry_*",
    "src/server": "manual dns grpc syslog* data_owner journal",
    "src/service": f"{SECURITY} shares",
    "src/settings": "settings typing_mistakes spellings packaging logins_programs data_owner journal",
    "src/state": f"{STORE} {TOPICS} kafka_groups release* aging",
    "src/storage": f"{DISKS} {BACKUPS} isolation kafka_timestamps",
    "src/timers": "timers*",
    "src/tracing": "traces",
    "src/transport": f"{SECURITY} bad_* impostors links slow_links isolation overload route_choice syslog_delivery",
    "include": "library examples start",

    "README.md": "manual",
    "docs": "manual",
    "docs/shippers.md": "manual syslog_delivery",
    "docs/logins.md": "logins_page",
    "docs/outgrowing.md": "outgrowing",
    "docs/monitoring.md": "metrics",
    "docs/metrics.md": "metrics",
    "deploy/outgrow": "outgrowing",
    "deploy": "packaging image kubernetes patroni metrics alerts",
    "examples": "examples start",
    "tests/cluster/support/systemd_support": "systemd",
    "packaging": "packaging systemd",
    "tests/cluster/support/applications": "beliefs",
    "tests/cluster/support/applications/host": "agent_hosts",
    "tests/cluster/support/avro_pairs.py": "avro_judge",
    "tests/cluster/support/etcd_clients": "etcd_clients",
    "tests/cluster/support/serializers": "registry_*",
    "tests/cluster/support/vm": "deployments",
    "tests/library": "library beliefs logins_programs",
    "tests/releases": "release* kafka_timestamps",
    "tools/bench": "bench",
    "tools/demo": "demo",
    "tools/harness/demo.py": "demo",
}


def subjects_of(module: str) -> list[str]:
    return [subject for subject, names in SUBJECTS.items()
            if any(fnmatch.fnmatch(module, f"{name}_test") for name in names.split())]

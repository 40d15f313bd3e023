# The parts without I/O, so that the tests reach them.
add_library(ctl_decisions STATIC jobs/plan.cpp jobs/record.cpp cluster/member_choice.cpp cluster/diagnosis.cpp
  access/connection_drain.cpp access/jwt_view.cpp topics/window_translation.cpp)
target_link_libraries(ctl_decisions PUBLIC settings state nlohmann_json::nlohmann_json)
add_library(ctl_schemas STATIC schemas/backup_schemas.cpp schemas/decoded_fields.cpp schemas/import_mode.cpp schemas/lone_surrogates.cpp
  schemas/registry_api.cpp schemas/registry_contents.cpp schemas/schema_copy.cpp schemas/schema_restore.cpp schemas/value_decoder.cpp
  schemas/version_import.cpp)
target_link_libraries(ctl_schemas PUBLIC registry_state transport nlohmann_json::nlohmann_json)
# bellwether-bench uses a saved login, too.
add_library(ctl_login STATIC defaults.cpp access/login_relay.cpp access/login_renewal.cpp access/private_file.cpp access/saved_login.cpp)
target_link_libraries(ctl_login PRIVATE ctl_decisions storage transport PUBLIC settings)
add_library(ctl STATIC
  command_hint.cpp commands.cpp common_flags.cpp confirmation.cpp http_calls.cpp input.cpp options.cpp output.cpp
  progress_line.cpp table.cpp terminal.cpp
  access/access_commands.cpp access/access_options.cpp access/proxy_command.cpp access/revoke_command.cpp access/secret_command.cpp
  access/login_command.cpp access/seen_names.cpp
  access/tokens_command.cpp access/user_of_connection.cpp
  backup/backup_command.cpp backup/backup_options.cpp backup/backup_source.cpp backup/backup_view.cpp backup/new_cluster.cpp backup/restore_command.cpp
  backup/verify_bucket_command.cpp
  cluster/local_listeners.cpp cluster/reachable_members.cpp cluster/member_status.cpp cluster/problems_view.cpp cluster/status_view.cpp cluster/watch_command.cpp
  cluster/survey.cpp cluster/wait_command.cpp cluster/watch_view.cpp
  disk/inspect_command.cpp disk/inspect_view.cpp disk/ownership.cpp disk/purge_command.cpp disk/damaged_directory.cpp disk/recover_command.cpp
  disk/vouch_command.cpp
  jobs/guard.cpp jobs/guard_process.cpp jobs/held_key.cpp jobs/jobs_command.cpp jobs/lock_command.cpp jobs/locks.cpp jobs/memory.cpp
  jobs/process_tree.cpp jobs/signals.cpp
  keys/delete_command.cpp keys/import_command.cpp keys/key_lines.cpp keys/put_command.cpp keys/revision_skip.cpp
  keys/store_commands.cpp keys/watch_key_command.cpp
  queues/job_guard.cpp queues/worker_group.cpp
  queues/job_process.cpp queues/letter_copies.cpp queues/queue_command.cpp queues/queue_options.cpp queues/redrive_command.cpp queues/work_command.cpp
  schemas/connections.cpp schemas/copy_command.cpp
  services/hosts_command.cpp services/register_command.cpp services/service_options.cpp services/services_command.cpp
  topics/append_command.cpp topics/bench_command.cpp topics/group_commands.cpp topics/group_reset.cpp topics/group_view.cpp
  topics/job_retention.cpp topics/queue_restore.cpp topics/queue_view.cpp topics/timer_commands.cpp
  topics/message_line.cpp topics/message_printer.cpp topics/tail_command.cpp topics/topic_commands.cpp topics/topic_export.cpp topics/topic_file.cpp
  topics/topic_import.cpp topics/topic_options.cpp topics/topic_restore.cpp topics/topic_schema_restore.cpp
  topics/topic_writer.cpp topics/transactions_command.cpp)
target_link_libraries(ctl PUBLIC ctl_decisions ctl_login ctl_schemas bucket backup client json_input records redrive settings storage version nlohmann_json::nlohmann_json)
add_executable(bellwetherctl main.cpp)
target_link_libraries(bellwetherctl PRIVATE ctl)
bellwether_runs_once(ctl)
bellwether_runs_once(ctl_decisions)
bellwether_runs_once(ctl_login)
bellwether_runs_once(ctl_schemas)
bellwether_runs_once(bellwetherctl)
install(TARGETS bellwetherctl RUNTIME)

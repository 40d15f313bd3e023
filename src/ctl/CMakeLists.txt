# The parts without I/O, so that the tests reach them.
add_library(ctl_decisions STATIC jobs/plan.cpp jobs/record.cpp member_choice.cpp)
target_link_libraries(ctl_decisions PUBLIC settings nlohmann_json::nlohmann_json)
add_executable(bellwetherctl
  jobs/guard.cpp jobs/guard_process.cpp jobs/held_key.cpp jobs/jobs_command.cpp
  jobs/lock_command.cpp jobs/locks.cpp jobs/memory.cpp jobs/process_tree.cpp jobs/signals.cpp
  access_commands.cpp access_options.cpp append_command.cpp backup_command.cpp backup_options.cpp backup_view.cpp bench_command.cpp
  commands.cpp common_flags.cpp confirmation.cpp defaults.cpp delete_command.cpp import_command.cpp
  http_calls.cpp input.cpp inspect_command.cpp inspect_view.cpp key_lines.cpp local_listeners.cpp log_commands.cpp
  log_options.cpp main.cpp member_status.cpp message_line.cpp options.cpp output.cpp ownership.cpp progress_line.cpp proxy_command.cpp put_command.cpp
  recover_command.cpp register_command.cpp restore_command.cpp revoke_command.cpp purge_command.cpp secret_command.cpp
  service_options.cpp services_command.cpp status_view.cpp
  store_commands.cpp table.cpp tail_command.cpp terminal.cpp tokens_command.cpp user_of_connection.cpp
  backup_source.cpp group_reset.cpp command_hint.cpp group_view.cpp problems_view.cpp topic_export.cpp topic_file.cpp topic_import.cpp
  topic_restore.cpp topic_writer.cpp transactions_command.cpp watch_command.cpp watch_key_command.cpp watch_view.cpp)
target_link_libraries(bellwetherctl PRIVATE ctl_decisions bucket backup client json_input records settings storage version nlohmann_json::nlohmann_json)
bellwether_runs_once(ctl_decisions)
bellwether_runs_once(bellwetherctl)
install(TARGETS bellwetherctl RUNTIME)

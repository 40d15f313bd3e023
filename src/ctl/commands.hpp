// ctl/commands.hpp: does one command.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "ctl/options.hpp"

namespace bellwether::ctl {

std::string name_of(Command command);
std::optional<Command> command_called(std::string_view name);

// The exit status: 0 done, 1 not done; the words are printed.
int run(const Options& options);

// The longer ones have files of their own.
int run_doctor(const Options& options);
int run_silence(const Options& options);
int run_wait(const Options& options);
int run_watch(const Options& options);
int run_bench(const Options& options);
int run_tail(const Options& options);
int run_append(const Options& options);
int run_cancel(const Options& options);
int run_logs(const Options& options);
int run_log(const Options& options);
int run_readers(const Options& options);
int run_reader(const Options& options);
int run_transactions(const Options& options);
int run_queue(const Options& options);
int run_queues(const Options& options);
int run_work(const Options& options);
int run_redrive(const Options& options);
int run_group_reset(const Options& options);
int run_topic_export(const Options& options);
int run_topic_import(const Options& options);
int run_topic_restore(const Options& options);
int run_get(const Options& options);
int run_put(const Options& options);
int run_delete(const Options& options);
int run_keys(const Options& options);
int run_export(const Options& options);
int run_import(const Options& options);
int run_schema_copy(const Options& options);
int run_watch_key(const Options& options);
int run_services(const Options& options);
int run_hosts(const Options& options);
int run_register(const Options& options);
int run_deregister(const Options& options);
int run_lock(const Options& options);  // the status of the command that it runs
int run_locks(const Options& options);
int run_jobs(const Options& options);
int run_inspect(const Options& options);
int run_recover(const Options& options);
int run_vouch(const Options& options);
int run_backup(const Options& options);
int run_verify_bucket(const Options& options);
int run_check(const Options& options);
int run_restore(const Options& options);
int run_secret(const Options& options);
int run_token(const Options& options);
int run_certificate(const Options& options);
int run_authority(const Options& options);
int run_revoke(const Options& options);
int run_purge(const Options& options);
int run_tokens(const Options& options);
int run_login(const Options& options);
int run_logout(const Options& options);
int run_proxy(const Options& options);

int print(const std::string& text);    // returns 0, or 1 if stdout cannot be written
int not_done(const std::string& why);  // says why on stderr, and is 1
void warn(const std::string& text);
// Prints a line with these words, or the JSON that says that the command has succeeded.
int print_done(const Options& options, const std::string& words);
// Escapes the text for a terminal, so that nothing in it moves the cursor. A program gets it byte for byte.
std::string for_reader(std::string value);

}  // namespace bellwether::ctl

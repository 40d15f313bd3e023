// ctl/options.hpp: the commands and their flags.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "access/keyring.hpp"
#include "backup/offset_skips.hpp"
#include "backup/shortened_log.hpp"
#include "bucket/settings.hpp"
#include "protocol/ids.hpp"
#include "protocol/read_from.hpp"

namespace bellwether::ctl {

enum class Command {
  status,
  doctor,
  silence,
  members,
  leader,
  wait,
  watch,
  tail,
  append,
  cancel,
  logs,
  log,
  readers,
  reader,
  transactions,
  queue,
  queues,
  work,
  redrive,
  get,
  put,
  erase,  // delete: a word of C++
  keys,
  export_keys,  // export: a word of C++
  import_keys,
  services,
  hosts,
  register_service,
  deregister_service,
  lock,
  locks,
  jobs,
  remove,
  move_leader,
  snapshot,
  purge,
  bench,
  inspect,
  recover,
  vouch,
  backup,
  check,
  restore,
  secret,
  token,
  certificate,
  authority,
  tokens,
  revoke,
  login,
  logout,
  proxy
};

// What `register` is told about a service. `deregister` takes only the id.
struct ServiceOptions {
  std::string name;
  std::string id;
  std::string address;
  std::uint16_t port = 0;
  std::vector<std::string> tags;
  std::map<std::string, std::string> meta;

  std::vector<std::string> http_checks;
  std::vector<std::string> tcp_checks;
  std::optional<std::chrono::milliseconds> ttl;
  std::optional<std::chrono::milliseconds> interval;
  std::optional<std::chrono::milliseconds> check_timeout;
  std::optional<std::chrono::milliseconds> deregister_after;
  std::string status = "passing";
};

// Where `reader --to` puts a reader.
struct NewPlace {
  enum class Kind { offset, start, end, time };
  Kind kind = Kind::start;
  // An offset, or milliseconds since 1970.
  std::uint64_t value = 0;
};

// These options describe the topic of the commands `append`, `tail`, `topic` and `group`.
struct LogOptions {
  std::string name;  // empty: `messages`
  std::optional<std::uint32_t> part;
  std::optional<std::string> message_key;
  std::string reader;
  std::optional<std::uint32_t> parts;
  std::optional<std::chrono::milliseconds> retain;  // 0: none
  std::optional<std::uint64_t> retain_bytes;        // 0: none
  std::string cleanup;
  std::optional<std::chrono::milliseconds> keep_tombstones;
  std::optional<std::chrono::milliseconds> compact_after;
  std::optional<std::chrono::milliseconds> compact_within;
  // These configs have Kafka's names. An empty value restores the default.
  std::map<std::string, std::string> configs;
  std::optional<NewPlace> to;
  std::optional<std::int64_t> shift;
  bool dry_run = false;
  bool creates = false;
  bool is_share = false;
  bool lists_jobs = false;
  bool removes = false;
  bool empties = false;
  bool is_tombstone = false;
  // These are the two arguments of `transactions abort ID`.
  std::string transaction_action;
  std::string transactional_id;
  // `name` cannot tell this, because it is empty for `messages`.
  bool is_named = false;

  // Returns false for a plain tail of the topic `messages`, whose lines name no partition.
  bool is_by_name() const { return !name.empty() || part || !reader.empty(); }
};

// These are the flags for timers, of `queue`, `topic`, `append` and `cancel`.
struct TimerOptions {
  bool enables = false;
  std::optional<std::chrono::milliseconds> delay;
  std::optional<std::uint64_t> due_ms;
  std::optional<std::string> id;
};

// These are the flags of `doctor` and `silence`.
struct ProblemOptions {
  std::string scope;
  bool is_quiet = false;

  std::string kind;
  std::string subject;
  std::string reason;
  std::optional<std::chrono::milliseconds> length;
  std::optional<std::chrono::milliseconds> pause;
  bool removes = false;
};

struct Options {
  Command command = Command::status;
  std::vector<std::string> members;  // HOST:PORT
  bool asks_usual_member = false;    // nobody has named a member
  std::string login;                 // " --secret FILE" or " --token FILE", for the commands that are shown
  bool talks_to_cluster = false;
  bool json = false;
  std::chrono::milliseconds timeout{10'000};

  LogOptions log;
  TimerOptions timer;

  std::optional<ReadFrom> from;  // tail
  std::optional<std::uint64_t> limit;
  bool follow = false;
  bool uncommitted = false;
  bool offsets = false;
  bool local = false;
  bool decodes = false;
  std::optional<std::string> searched_key;
  std::optional<std::string> searched_text;

  std::chrono::milliseconds every{1'000};          // watch
  std::optional<std::chrono::milliseconds> after;  // doctor
  ProblemOptions problem;

  std::optional<std::string> message;  // append; none: the lines of `file`, or of the standard input
  std::string file;                    // append, put, import; none: the standard input. tokens

  std::string key;  // get, put, delete, watch; keys, export: what they begin with; services, hosts: the name
  std::optional<std::string> value;  // put; none: the standard input
  bool reads_stdin = false;          // put: a dash says so
  bool recurse = false;              // delete, watch
  bool stale = false;                // get
  bool force = false;                // delete, deregister
  bool yes = false;                  // no question, and no doubt
  std::vector<std::string>
      program;  // lock: what runs while it is held; watch: at each change; work: for each job
  std::chrono::milliseconds ttl{15'000};
  std::optional<std::chrono::milliseconds> wait;  // none: for as long as it takes
  std::optional<std::chrono::milliseconds> once_every;
  bool once = false;
  bool leaves_running = false;
  std::uint32_t parallel = 1;                           // work
  std::optional<std::chrono::milliseconds> time_limit;  // work
  // `work` serves these topics in the order of their priority.
  std::vector<std::string> job_topics;
  // These are the flags `--pause` and `--resume` of `queue`.
  bool pauses = false;
  bool resumes = false;

  std::string redrive_to;  // empty: each job's own topic
  bool discards_letters = false;

  ServiceOptions service;  // register, deregister
  bool removes_host = false;

  std::string member;  // remove, move-leader: an id, an address or a name

  std::vector<std::string> bench;  // the load generator's own arguments

  std::string directory;  // inspect, recover, restore, vouch
  bool verify = false;
  std::vector<Offset> dump;  // empty, or from and to

  std::string backup;          // backup, check, restore
  backup::LogLimit log_limit;  // restore
  bucket::Files bucket_files;  // check, restore

  std::optional<std::chrono::milliseconds> backup_age_max;  // check
  std::optional<std::uint64_t> restored_bytes_max;          // restore

  std::optional<std::string> restore_as;
  std::string key_format;               // import
  bool keeps_revision = false;          // import
  std::optional<std::string> registry;  // import, export

  std::string secret_file;  // secret
  bool adds_next = false;
  bool drops_old = false;
  std::shared_ptr<access::Keyring> keyring;  // token, certificate, authority
  std::string grant;                         // token, certificate

  std::string name;  // revoke
  bool undoes = false;
  std::string ca_file;  // login

  std::uint16_t port = 8001;  // proxy: programs that are told nothing look there

  bool no_retention = false;           // restore
  bool no_groups = false;              // restore
  bool no_schemas = false;             // restore
  backup::SkipRule skip_rule;          // restore, recover
  bool accept_clock = false;           // restore, recover
  bool accept_loss = false;            // recover
  std::optional<std::string> confirm;  // recover, secret
};

struct ParsedOptions {
  std::optional<int>
      exit_status;  // set: nothing is left to do (help, or a usage error; the words are printed)
  Options options;
};
ParsedOptions parse_options(int argc, char** argv);

// Returns the name of the topic that the command is about, which is `messages` if none was given.
std::string log_name_in(const Options& options);

}  // namespace bellwether::ctl

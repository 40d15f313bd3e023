#include "node/program.hpp"

#include <asio/post.hpp>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <utility>
#include <variant>

#include "base/buffer_pool.hpp"
#include "base/join.hpp"
#include "base/version.hpp"
#include "login/login_service.hpp"
#include "node/descriptors.hpp"
#include "node/dev_mode.hpp"
#include "node/joining/start_check.hpp"
#include "node/report/log.hpp"
#include "node/report/story.hpp"
#include "node/syslog_drain.hpp"
#include "settings/data_owner.hpp"
#include "settings/shell_word.hpp"
#include "storage/files/folder.hpp"
#include "transport/coroutine.hpp"
#include "transport/credentials.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::seconds progress_every{2};
constexpr std::chrono::seconds patience_with_progress{60};

std::string in_mib(std::uint64_t bytes) { return std::to_string(bytes / (1024 * 1024)) + " MiB"; }

std::function<void(double)> progress_reports(const ServiceManager& manager) {
  return [&manager, next = std::chrono::steady_clock::now() + progress_every](double share) mutable {
    if (std::chrono::steady_clock::now() < next) return;
    next = std::chrono::steady_clock::now() + progress_every;
    manager.still_starting(patience_with_progress);
    log::info("reading the log: " + std::to_string(static_cast<int>(share * 100)) + " %");
  };
}

std::string start_summary(const Options& options) {
  const char* tls = !options.keyring ? "off" : options.allow_open ? "optional (--allow-open)" : "on";
  const std::string dns = options.dns_from.empty() ? "off, because --secret is set and --dns-from is not"
                                                   : "on, for the zone " + options.dns_domain;
  return std::string("Bellwether ") + version_with_commit() + "; dashboard at " +
         (options.is_closed() ? "https://" : "http://") +
         (options.advertise_outside.empty() ? options.advertise : options.advertise_outside) + "/; TLS is " +
         tls + "; DNS is " + dns;
}

const StepName start_step("start");
const StepName durable_step("disk");

void tell_long_step(StepName name, StepMeter::Duration took) {
  // A node that starts has no heartbeats to answer yet.
  if (name.number() == start_step.number()) return;
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(took).count();
  log::warn("the step \"" + StepName::all()[name.number()] + "\" held this node up for " +
            std::to_string(ms) + " ms, which is longer than a heartbeat");
}

}  // namespace

Program::Program(Options options, MakeLanguages make_languages, EnvironmentLookup environment)
    : options_(std::move(options)),
      make_languages_(std::move(make_languages)),
      manager_(io_, environment),
      is_sigint_deliberate_(environment("LEAVE_ON_SIGINT") != nullptr),
      places_(environment, options_.port),
      steps_(options_.heartbeat, &tell_long_step),
      data_(options_, disk_events(), progress_reports(manager_)),
      startup_(io_, options_, data_, reception_, manager_.is_there(), startup_events()) {}

Program::~Program() = default;

int Program::run() {
  start_step.begin();
  pool_transfer_buffers();
  if (did(data_.open()) && startup_.accepts_directory() && listen()) {
    watch_signals();
    stop_deadline_.emplace();
    watch_rotations();
    manager_.ready([this] { return standing(); });
    options_.is_dev ? begin_alone() : startup_.begin(listens_on_);
    run_handlers();
  }
  logins_.reset();
  file_watch_.reset();
  data_.close();
  const bool may_rejoin =
      options_.rejoin && !ends_by_ && ((node_ && node_->was_removed_while_away()) || begins_to_join_anew());
  joins_anew_ = !ends_by_ && (joins_anew_ || may_rejoin || (node_ && node_->had_left()));
  node_.reset();
  return status_;
}

void Program::run_handlers() {
  steps_.begin_on_this_thread();
  while (io_.run_one() > 0) steps_.end_step();
}

bool Program::begins_to_join_anew() {
  if (!node_ || !node_->gives_up_its_log()) return false;
  const auto begun = data_.begin_joining_anew();
  if (!begun) log::fatal(begun.error().why);
  return begun.has_value();
}

bool Program::listen() {
  transport::ConnectionLimits limits;
  limits.connections_max = connections_within_limit(limits.connections_max);
  auto listener = transport::Listener::open(io_, options_.bind, options_.port, reception_, limits);
  if (!listener) return fail(listener.error().what), false;
  listener_ = *std::move(listener);
  listens_on_ = listener_->address().to_string();
  Languages languages = make_languages_(service_, io_.get_executor());
  companion_ = std::move(languages.companion);
  limits_in_use_ = std::move(languages.limits_in_use);
  listener_->speak_http(std::move(languages.http));
  listener_->speak_http2(std::move(languages.http2));
  syslog_ = std::move(languages.syslog);
  listener_->speak_syslog(syslog_);
  listener_->speak_kafka(std::move(languages.kafka));
  if (!listen_by_udp(languages)) return false;
  metrics_.add([this](metrics::Exposition& exposition) { tell_connections(exposition); });
  metrics_.add([this](metrics::Exposition& exposition) { steps_.tell_metrics(exposition); });
  metrics_.add([this](metrics::Exposition& exposition) { traces_.tell_metrics(exposition); });
  metrics_.add(std::move(languages.tell_metrics));
  door_ = std::make_unique<SecurityWatch>(io_, listener_->principals(), options_.keyring, options_.allow_open,
                                          std::move(languages.dns_notes));
  if (options_.keyring) {
    close_door();
  }
  door_->start();
  listener_->start();
  return true;
}

// Without --syslog-udp the datagrams are only counted, and only where DNS keeps the port open. A closed port tells
// the senders by itself.
bool Program::listen_by_udp(const Languages& languages) {
  const asio::ip::udp::endpoint endpoint(listener_->address(), options_.port);
  std::optional<std::error_code> error;
  if (!listen_for_dns(languages, [&](auto& dns) { error = languages.open_syslog_udp(endpoint, &dns); }))
    return false;
  if (!options_.syslog_udp) return true;
  if (!error) error = languages.open_syslog_udp(endpoint, nullptr);
  if (*error) {
    fail("cannot receive syslog on UDP port " + std::to_string(options_.port) + " of " + options_.bind +
         ": " + error->message() + ". Free that port, choose another --myport, or omit --syslog-udp");
  } else if (options_.keyring && options_.syslog_from.empty()) {
    log::warn("--syslog-udp: a node with --secret drops all datagrams until --syslog-from names the senders");
  }
  return !*error;
}

bool Program::listen_for_dns(const Languages& languages, const Languages::OnBound& on_own_port) {
  listener_->speak_dns(languages.dns);
  if (options_.dns_from.empty()) return true;
  std::error_code error = languages.open_dns_udp(listener_->address(), options_.port, on_own_port);
  // Few clusters use DNS, so a node still starts where another program has the UDP port.
  if (error && options_.dns_port != options_.port) {
    log::warn("cannot answer DNS on UDP port " + std::to_string(options_.port) + ": " + error.message() +
              ". Free that port, or use --dns-port");
  }
  if (!options_.dns_port) return true;
  if (*options_.dns_port != options_.port) {
    error = languages.open_dns_udp(listener_->address(), *options_.dns_port, {});
    if (!error) error = listener_->open_dns_port(*options_.dns_port);
  }
  if (error) {
    fail("cannot answer DNS on port " + std::to_string(*options_.dns_port) + " of " + options_.bind + ": " +
         error.message() +
         ". Choose another --dns-port; one below 1024 needs CAP_NET_BIND_SERVICE, and under systemd also "
         "PrivateUsers=no (docs/dns.md)");
  }
  return !error;
}

void Program::close_door() {
  const auto log_in = [this] {
    transport::Credentials::use(transport::Credentials::of_member(options_.keyring, options_.allow_open));
  };
  log_in();
  options_.keyring->await_revocations();
  reception_.close_to_strangers(options_.keyring);
  listener_->close_to_strangers({.keyring = options_.keyring,
                                 .names = names_in_certificate(options_),
                                 .allows_plain = options_.allow_open,
                                 .syslog_from = options_.syslog_from});
  AccessFiles::Events events;
  events.on_secrets = [this, log_in] {
    log_in();
    listener_->close_to_former(*options_.keyring);
  };
  events.on_certificate = [this](std::shared_ptr<const access::GivenCertificate> certificate) {
    door_->certificate_ends(certificate->ends_ms());
    listener_->show_certificate(std::move(certificate));
  };
  if (!options_.logins_file.empty()) {
    accept_logins();
    events.reread_logins = [this] { logins_->reread(options_.logins_file); };
  }
  access_files_ = std::make_unique<AccessFiles>(io_, options_.secret_file, options_.keyring,
                                                options_.certificate_files, std::move(events));
  access_files_->start();
}

void Program::accept_logins() {
  login::LoginService::Node node{.workers = [this]() -> service::WorkService& { return service_.workers(); },
                                 .on_withdrawn = [this] { listener_->close_to_former(*options_.keyring); },
                                 .info = [](const std::string& text) { log::info(text); },
                                 .warn = [](const std::string& text) { log::warn(text); }};
  logins_ = std::make_shared<login::LoginService>(
      io_.get_executor(), login::make_http_provider_client(io_.get_executor()), std::move(node),
      login::read_key_file(data_.directory().path()));
  options_.keyring->use_logins(logins_);
}

void Program::tell_connections(metrics::Exposition& exposition) const {
  exposition.gauge("bellwether_connections", "Open connections to this node.",
                   static_cast<double>(listener_->connections()));
  exposition.counter("bellwether_connections_accepted_total",
                     "Incoming connections, including rejected ones.",
                     static_cast<double>(listener_->accepted()));
  exposition.gauge("bellwether_clients_bytes",
                   "Held for clients: requests in flight, unsent responses and read buffers.",
                   static_cast<double>(listener_->clients_bytes()));
  door_->tell_metrics(exposition);
}

void Program::begin_alone() {
  reception_.admit_no_node();
  if (!did(data_.found_cluster())) return;
  start_node();
  transport::start_coroutine(io_.get_executor(), announce_when_ready(service_, options_.advertise));
}

Startup::Events Program::startup_events() {
  Startup::Events events;
  events.on_member = [this] {
    start_node();
    if (ends_by_ && !exiting_) node_->depart(*ends_by_);
  };
  events.on_newcomer = [this] {
    if (options_.data_directory_is_given) return;
    const auto text = data_elsewhere(places_.besides(data_.directory().path()));
    if (!text.empty()) log::warn(text);
  };
  events.on_step = [] { start_step.begin(); };
  events.restart = [this] { restart(); };
  events.fail = [this](const Obstacle& obstacle) { fail(obstacle.why, obstacle.status); };
  events.on_ended = [this] { exit(exit_status::done); };
  return events;
}

void Program::on_durable(RecordNumber upto) {
  durable_step.begin();
  if (node_) node_->on_durable(upto);
}

storage::LogStore::Events Program::disk_events() {
  storage::LogStore::Events events;
  events.on_durable = [this](RecordNumber upto) { durable_.tell(upto); };
  events.on_failure = [](const Error& error) {  // S5: nothing more is sent, so nothing is tidied up either
    const bool is_full = storage::is_no_room(error.code);
    log::fatal((is_full ? "the disk is full, this node stops at once: "
                        : "the disk can no longer be trusted, so this node stops at once: ") +
               error.what);
    std::_Exit(is_full ? exit_status::failed : exit_status::disk_failed);
  };
  events.on_side_failure = [](const Error& error) {
    log::warn(
        "an optional file of the log could not be written; the next start may take longer. Check the disk's "
        "free space and health: " +
        error.what);
  };
  events.on_room_missing = [segment = storage::LogOptions{}.segment_bytes,
                            beside = storage::LogStore::left_for_side_files](const Error& error,
                                                                             std::uint64_t left) {
    log::warn(error.what + ". " + in_mib(left) +
              " are left for messages, after which this node refuses them; the rest is reserved for votes "
              "and membership. Free " +
              in_mib(segment + beside) +
              " on that disk: this node checks every second, and resumes by itself");
  };
  events.on_damage = [this](const storage::Damage& damage) {
    asio::post(io_, [this, damage] {
      if (node_) node_->on_damage(damage);
    });
  };
  events.on_room = [] { log::info("there is disk space for the log's next segment again"); };
  events.on_sync = [this](std::chrono::nanoseconds took) {
    metrics_.on_sync(took);
    if (took <= storage::LogStore::slow_sync) return;
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(took).count();
    log::warn("the disk took " + std::to_string(ms) + " ms to make a write durable (the heartbeat is " +
              std::to_string(options_.heartbeat.count()) + " ms): messages are acknowledged that much later");
  };
  return events;
}

void Program::start_node() {
  const storage::Identity& identity = *data_.identity();
  storage::LogStore::Opened& opened = *data_.log();
  // The state that was read at the start would keep in memory whatever is changed from now on.
  const replication::StableState stable = std::exchange(opened.state, {});
  log::set_node(identity.id);
  log::info(start_summary(options_));
  log::info("listening on " + options_.bind + ":" + std::to_string(options_.port) +
            (stable.last() == 0 ? ", joined" : ""));
  if (const auto text = listening_warning(options_, listens_on_); !text.empty()) log::warn(text);
  if (!options_.data_directory_is_given) places_.note(data_.directory().path());
  file_watch_.emplace(data_.directory(), *opened.store);
  if (logins_) logins_->keep_keys_in(data_.directory().path());
  Node::Events events;
  events.on_exit = [this](int status) { exit(status); };
  events.on_leader_below_floor = [this](const std::string& why) { fail(why, exit_status::usage); };
  events.on_successors = std::bind_front(&Startup::on_successors, &startup_);
  events.on_claimed = [this](const Result<void>& stored) {
    if (stored) return restart();
    fail("another cluster has a member at this node's address, which this node cannot record: " +
         stored.error().what);
  };
  events.other_limits = [this](const state::Store& store) {
    const transport::Listener::Use use = listener_->use();
    const LimitUse connections{"connections",
                               "connections",
                               listener_->connections(),
                               use.limit,
                               "at the limit, the largest user gives way",
                               state::Evictions{use.evicted, "one of " + use.last_evicted},
                               use.largest_user};
    std::vector<LimitUse> uses = limits_in_use_(store);
    uses.insert(uses.begin(), connections);
    return uses;
  };
  events.on_revoked = [this] { asio::post(io_, [this] { listener_->close_to_former(*options_.keyring); }); };
  events.drain_syslog = [this](std::function<void()> announce_stop) {
    return drain_syslog(
        {listener_.get(), syslog_.get(), ends_by_ == Departure::Way::leave, std::move(announce_stop)});
  };
  node_ = std::make_unique<Node>(io_, options_, data_.directory(), identity, *opened.store, stable, metrics_,
                                 *door_, std::move(events));
  if (exiting_) return;
  service_.hand_over_to(node_->service());
  reception_.hand_over_to(node_->packets());
}

// ---- the end
void Program::watch_signals() {
  signals_.add(SIGINT);
  signals_.add(SIGTERM);
  signals_.async_wait([this](const std::error_code& error, int signal) {
    if (error) return;
    on_signal(signal);
    watch_signals();
  });
}

// Nobody waits for them any more: they end the process, however long its disk takes, and whatever it was to do next.
void Program::stop_watching_signals() {
  std::error_code unused;
  signals_.clear(unused);
  stop_deadline_.reset();
}

// A terminal that is closed ends the node, as ever; there is nothing to rotate then.
void Program::watch_rotations() {
  if (options_.log_file.empty() && !manager_.is_there()) return;
  rotations_.add(SIGHUP);
  rotations_.async_wait([this](const std::error_code& error, int) {
    if (error) return;
    log::reopen();
    if (access_files_) access_files_->look();
    watch_rotations();
  });
}

std::string Program::standing() {
  if (!node_) return startup_.standing();
  const Packet answer = node_->service().status();
  return in_short(std::get<StatusAnswer>(answer));
}

void Program::on_signal(int signal) {
  if (ends_by_) {
    log::fatal("a second signal: stopped at once");
    std::_Exit(exit_status::failed);
  }
  manager_.stopping();
  traces_.hurry();
  // Across machines, a member that leaves takes a copy of every later write with it. Ctrl-C must not do that.
  const bool leaves_on_sigint = is_sigint_deliberate_ || is_reached_from_here_only(options_, listens_on_);
  const bool leave = options_.leave_on_terminate || (signal == SIGINT && leaves_on_sigint);
  if (signal == SIGINT && !leave && node_) explain_how_to_leave();
  ends_by_ = leave ? Departure::Way::leave : Departure::Way::stop;
  if (node_ && !exiting_) return node_->depart(*ends_by_);
  if (exiting_ || !startup_.end_soon()) exit(exit_status::done);
}

void Program::explain_how_to_leave() {
  const auto status = std::get<StatusAnswer>(node_->service().status());
  std::vector<std::string> others;
  for (const MemberStatus& member : status.members) {
    if (member.id != status.id) others.push_back(member.address);
  }
  if (others.empty()) return;
  log::info(
      "SIGINT stops this node, and it stays a member. To take it out of the cluster for good: bellwetherctl "
      "remove " +
      std::to_string(number(status.id)) + " --clusterip " + settings::shell_word(join(others, ",")) +
      (options_.keyring ? " --secret " + settings::shell_word(options_.secret_file) : ""));
}

void Program::restart() {
  if (!exiting_) joins_anew_ = true;
  exit(exit_status::done);
}

void Program::fail(const std::string& why, int status) {
  log::fatal(why);
  manager_.failing(why);
  exit(status);
}

bool Program::did(const OwnData::Done& done) {
  if (!done)
    fail(settings::with_permission_advice(done.error().why, options_.data_directory), done.error().status);
  return done.has_value();
}

void Program::exit(int status) {
  if (std::exchange(exiting_, true)) return;
  status_ = status;
  startup_.stop();
  traces_.hurry();
  if (listener_) {
    listener_->stop();
    listener_->say_goodbye();
  }
  exit_timer_.expires_after(transport::last_answers_within);
  exit_timer_.async_wait([this](const std::error_code&) {
    stop_watching_signals();
    io_.stop();
  });
}

void Program::end_audit_periods_at(service::AuditTrail::Clock::time_point time) {
  audit_timer_.expires_at(time);
  audit_timer_.async_wait([this](const std::error_code& cancelled) {
    if (!cancelled) audit_trail_.end_periods(service::AuditTrail::Clock::now());
  });
}

}  // namespace bellwether::node

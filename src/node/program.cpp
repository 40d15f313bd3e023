#include "node/program.hpp"

#include <algorithm>
#include <asio/co_spawn.hpp>
#include <asio/post.hpp>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <exception>
#include <utility>
#include <variant>

#include "base/buffer_pool.hpp"
#include "base/version.hpp"
#include "login/login_service.hpp"
#include "node/descriptors.hpp"
#include "node/dev_mode.hpp"
#include "node/joining/join_messages.hpp"
#include "node/joining/kept_copies.hpp"
#include "node/joining/other_machines.hpp"
#include "node/joining/start_check.hpp"
#include "node/report/log.hpp"
#include "node/report/refusals.hpp"
#include "node/report/story.hpp"
#include "settings/data_owner.hpp"
#include "storage/files/folder.hpp"
#include "transport/address.hpp"
#include "transport/coroutine.hpp"
#include "transport/credentials.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds last_answers_within{50};
// Members dial a missing member again within this time (transport/peer_link.cpp).
constexpr std::chrono::milliseconds dialled_within{990};
constexpr std::chrono::milliseconds successor_answers_within{2'000};
constexpr std::chrono::milliseconds successor_asked_every{250};
constexpr std::chrono::seconds progress_every{2};
constexpr std::chrono::seconds patience_with_progress{60};
constexpr std::chrono::milliseconds who_is_there_within{
    500};  // as long as a start is held up by dead addresses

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
      places_(environment, options_.port),
      steps_(options_.heartbeat, &tell_long_step),
      data_(options_, disk_events(), progress_reports(manager_)) {}

Program::~Program() = default;

int Program::run() {
  start_step.begin();
  pool_receive_buffers();
  if (did(data_.open()) && listen()) {
    watch_signals();
    stop_deadline_.emplace();
    watch_rotations();
    manager_.ready([this] { return standing(); });
    options_.is_dev ? begin_alone() : begin();
    run_handlers();
  }
  logins_.reset();
  file_watch_.reset();
  data_.close();
  const bool may_rejoin =
      options_.rejoin && !ends_by_ && ((node_ && node_->was_removed_while_away()) || begins_to_join_anew());
  joins_anew_ = may_rejoin || (!ends_by_ && node_ && (node_->had_left() || begins_to_join_successor()));
  node_.reset();
  return status_;
}

void Program::run_handlers() {
  steps_.begin_on_this_thread();
  while (io_.run_one() > 0) steps_.end_step();
}

bool Program::begins_to_join_successor() {
  if (!node_ || !node_->successor()) return false;
  const auto begun = data_.begin_joining(*node_->successor());
  if (!begun) log::fatal(begun.error().why);
  return begun.has_value();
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
  Languages languages = make_languages_(service_, io_.get_executor());
  companion_ = std::move(languages.companion);
  services_in_use_ = std::move(languages.services_in_use);
  listener_->speak_http(std::move(languages.http));
  listener_->speak_http2(std::move(languages.http2));
  listener_->speak_syslog(std::move(languages.syslog));
  listener_->speak_kafka(std::move(languages.kafka));
  if (!listen_for_dns(languages)) return false;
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
  founding_timer_.expires_after(dialled_within);
  return true;
}

bool Program::listen_for_dns(const Languages& languages) {
  listener_->speak_dns(languages.dns);
  if (options_.dns_from.empty()) return true;
  std::error_code error = languages.open_dns_udp(listener_->address(), options_.port);
  // Older releases needed no UDP port, so a node still starts where another program has it.
  if (error && options_.dns_port != options_.port) {
    log::warn("cannot answer DNS on UDP port " + std::to_string(options_.port) + ": " + error.message() +
              ". Free that port, or use --dns-port");
  }
  if (!options_.dns_port) return true;
  if (*options_.dns_port != options_.port) {
    error = languages.open_dns_udp(listener_->address(), *options_.dns_port);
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

// ---- what the others say before this node does anything
void Program::begin() {
  const auto members = other_members();
  auto addresses = addresses_to_ask(options_, members);
  if (!members) {
    plan_ = plan_to_join(options_, data_.token(), data_.identity(), data_.rejoin());
    reception_.joins_as(data_.token(), options_.advertise);
    reception_.may_start_cluster(plan_.search.starts_cluster_otherwise);
    addresses.insert(addresses.end(), plan_.search.seeds.begin(), plan_.search.seeds.end());
  }
  auto done = [this](const Findings& findings) {
    if (!exiting_) on_findings(findings);
  };
  const auto within = members && options_.rejoin ? successor_answers_within : who_is_there_within;
  std::make_shared<Inquiry>(io_, std::move(addresses), within, std::move(done))->start();
}

void Program::on_findings(Findings findings) {
  start_step.begin();
  if (const auto obstacle = why_not_to_start(options_, findings)) return fail(*obstacle);
  if (awaits_successor(findings)) {
    inquiry_timer_.expires_after(successor_asked_every);
    return inquiry_timer_.async_wait([this](const std::error_code& error) {
      if (!error && !exiting_) begin();
    });
  }
  const auto others = other_members();
  const std::string cluster = others ? data_.identity()->cluster : plan_.request.cluster;
  Findings of_cluster = findings;
  if (!cluster.empty())
    std::erase_if(of_cluster, [&](const auto& finding) { return finding.status.cluster != cluster; });
  if (const auto obstacle = why_not_to_join(of_cluster)) return fail(*obstacle);
  if (!others) findings = of_cluster;
  if (!is_reached_from_here_only(options_, listener_->address().to_string())) return go_on(findings);
  auto members =
      addresses_of_members(others ? likely_addresses(options_, *others) : plan_.search.seeds, of_cluster);
  auto done = [this, findings](const std::exception_ptr& exception,
                               const std::vector<std::string>& elsewhere) {
    if (exception) transport::report_exception(exception, "looking where the members are");
    if (exiting_) return;
    if (!elsewhere.empty())
      return fail(out_of_reach(options_, listener_->address().to_string(), elsewhere), exit_status::usage);
    go_on(findings);
  };
  asio::co_spawn(io_, on_other_machines(std::move(members), who_is_there_within), std::move(done));
}

// Returns the addresses that the log has, or nullopt if this node is no member.
std::optional<std::vector<std::string>> Program::other_members() {
  if (!data_.is_member()) return std::nullopt;
  std::vector<std::string> addresses;
  for (const auto& [id, member] : data_.log()->state.decided_state().members().all()) {
    if (id != data_.identity()->id) addresses.push_back(member.address);
  }
  return addresses;
}

// The survivor of a recovery may be starting, too, and nodes with --rejoin would revive the old cluster meanwhile (F3).
bool Program::awaits_successor(const Findings& findings) {
  const auto others = other_members();
  if (!options_.rejoin || !others || others->empty()) return false;
  const std::string& cluster = data_.identity()->cluster;
  const auto has_leader = [&](const auto& finding) {
    return finding.status.cluster == cluster && finding.status.leader;
  };
  if (std::ranges::any_of(findings, has_leader) || !successors_among(cluster, findings).empty()) return false;
  const auto now = std::chrono::steady_clock::now();
  if (!awaits_successor_until_) {
    log::info(
        "--rejoin: this node looks for a recovered cluster until --join-timeout, and otherwise resumes as "
        "the same member");
    awaits_successor_until_ = now + options_.join_timeout;
  }
  return now < *awaits_successor_until_;
}

void Program::go_on(const Findings& findings) {
  start_step.begin();
  if (data_.is_member()) return start_node(findings);
  join(findings);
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

// ---- becoming a member
void Program::join(const Findings& findings) {
  // Before anybody is asked for an id: one that was given to a node that cannot use its directory is never used.
  if (!did(data_.make_way_for_join())) return;
  const auto& identity = data_.identity();
  if (identity && identity->membership == storage::Membership::removed) {
    log::info("--rejoin: " + name_of(identity->id) +
              " was removed from its cluster; this node joins it again as a new member");
  } else if (!identity && !data_.rejoin()) {
    introduce(findings);
  }
  if (!findings.empty()) {  // the cluster that was found is the one to join, whatever happens meanwhile
    plan_.request.cluster = findings.front().status.cluster;
    plan_.search.starts_cluster_otherwise = false;
  }
  joiner_ = std::make_shared<Joiner>(io_, plan_.request, plan_.search,
                                     [this](Joiner::Outcome outcome) { on_joined(std::move(outcome)); });
  // The joiner may finish at once, and start_cluster() then releases it.
  const std::shared_ptr<Joiner> joiner = joiner_;
  joiner->start();
}

void Program::introduce(const Findings& findings) {
  const auto& directory = data_.directory().path();
  log::info(introduction(options_, directory, plan_.search, findings));
  if (options_.data_directory_is_given) return;
  if (const auto text = data_elsewhere(places_.besides(directory)); !text.empty()) log::warn(text);
}

void Program::on_joined(Joiner::Outcome outcome) {
  start_step.begin();
  if (exiting_) return;
  if (const auto* joined = std::get_if<Joined>(&outcome)) {
    become_member(*joined);
    if (ends_by_ && node_) node_->depart(*ends_by_);
    return;
  }
  if (std::holds_alternative<Joiner::Undecided>(outcome)) {
    return fail(
        "stopped while it joined, and no member said in time whether this node is one now. It is one if "
        "bellwetherctl members shows " +
        options_.advertise + ": then start it again, or remove it with bellwetherctl remove ID");
  }
  if (ends_by_) return exit(exit_status::done);
  if (const auto* refused = std::get_if<Joiner::Refused>(&outcome))
    return fail("the join was refused: " + refused->why);
  on_nobody(std::get<Joiner::Unreached>(outcome));
}

void Program::become_member(const Joined& joined) {
  if (did(data_.become(joined))) start_node();
}

void Program::on_nobody(const Joiner::Unreached& outcome) {
  const std::string& tried = outcome.tried;
  if (data_.rejoin()) {
    return fail("this node joins again as a new member (--rejoin), and no member could be reached: " + tried +
                    "; start the others first, or name one by --clusterip. What is in its directory "
                    "stays as it is until then",
                exit_status::nobody_to_join);
  }
  if (const auto& identity = data_.identity()) {
    const auto* how = identity->membership == storage::Membership::left ? " left" : " was removed from";
    return fail(name_of(identity->id) + how + " its cluster, and no member could be reached: " + tried +
                    "; start one of the members that remained first: " + names_of(identity->contacts),
                exit_status::nobody_to_join);
  }
  if (plan_.search.starts_cluster_otherwise) return start_cluster();
  if (outcome.has_met_strangers) {
    return fail("no member admitted this node: " + tried +
                    ". A node of the same cluster needs the same --secret file: copy it from a member to "
                    "this machine",
                exit_status::nobody_to_join);
  }
  fail(nobody_to_join(plan_.search, tried, manager_.is_there()), exit_status::nobody_to_join);
}

// This node may be a member that has lost its disk. Its cluster then dials it, and must not get a rival.
void Program::start_cluster() {
  joiner_.reset();
  founding_timer_.async_wait([this](const std::error_code& error) {
    if (error || exiting_) return;
    start_step.begin();
    if (const auto& hello = reception_.last_hello()) return join_instead(*hello);
    if (did(data_.found_cluster())) start_node();
  });
}

void Program::join_instead(const Hello& hello) {
  log::warn("this node creates no cluster, because " + name_of(hello.from) + " (" + hello.address +
            ") of a running cluster expects " + name_of(hello.to) +
            " at this address. It joins that cluster as a new member. "
            "For a separate cluster, use another --myport");
  options_.make_master_on_error = false;
  options_.seeds.clear();
  if (const auto member = transport::parse_address(hello.address)) options_.seeds.push_back(*member);
  options_.seeds_are_given = true;
  begin();
}

void Program::start_node(const Findings& findings) {
  const storage::Identity& identity = *data_.identity();
  storage::LogStore::Opened& opened = *data_.log();
  // The state that was read at the start would keep in memory whatever is changed from now on.
  const replication::StableState stable = std::exchange(opened.state, {});
  log::set_node(identity.id);
  log::info(start_summary(options_));
  log::info("listening on " + options_.bind + ":" + std::to_string(options_.port) +
            (stable.last() == 0 ? ", joined" : ""));
  if (const auto text = listening_warning(options_, listener_->address().to_string()); !text.empty())
    log::warn(text);
  if (!options_.data_directory_is_given) places_.note(data_.directory().path());
  if (const auto text = in_words(copies_of(data_.directory().path())); !text.empty()) log::info(text);
  file_watch_.emplace(data_.directory(), *opened.store);
  if (logins_) logins_->keep_keys_in(data_.directory().path());
  Node::Events events;
  events.on_exit = [this](int status) { exit(status); };
  events.other_limits = [this](const state::Store& store) {
    const transport::Listener::Use use = listener_->use();
    const LimitUse connections{"connections",
                               "connections",
                               listener_->connections(),
                               use.limit,
                               "at the limit, the largest user gives way",
                               state::Evictions{use.evicted, "one of " + use.last_evicted},
                               use.largest_user};
    return std::vector{connections, services_in_use_(store)};
  };
  events.on_revoked = [this] { asio::post(io_, [this] { listener_->close_to_former(*options_.keyring); }); };
  node_ = std::make_unique<Node>(io_, options_, data_.directory(), identity, *opened.store, stable, metrics_,
                                 *door_, std::move(events));
  node_->on_start(findings);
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
  if (!node_) return joiner_ ? joiner_->standing() : "starts";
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
  const bool leave = signal == SIGINT || options_.leave_on_terminate;
  ends_by_ = leave ? Departure::Way::leave : Departure::Way::stop;
  if (node_ && !exiting_) return node_->depart(*ends_by_);
  if (joiner_ && !exiting_) return joiner_->end_soon();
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
  traces_.hurry();
  if (listener_) {
    listener_->stop();
    listener_->say_goodbye();
  }
  exit_timer_.expires_after(last_answers_within);
  exit_timer_.async_wait([this](const std::error_code&) {
    stop_watching_signals();
    io_.stop();
  });
}

}  // namespace bellwether::node

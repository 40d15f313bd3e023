#include "agent/program.hpp"

#include <algorithm>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "agent/dns_forwarder.hpp"
#include "agent/event.hpp"
#include "agent/file_services.hpp"
#include "agent/front_end.hpp"
#include "agent/host_service.hpp"
#include "agent/validation.hpp"
#include "api/catalog/checker.hpp"
#include "api/dns/udp_port.hpp"
#include "api/http/server.hpp"
#include "api/native/calls.hpp"
#include "base/printable.hpp"
#include "base/version.hpp"
#include "client/boot_clock.hpp"
#include "node/descriptors.hpp"
#include "node/engine/workers.hpp"
#include "node/report/exit_status.hpp"
#include "node/report/log.hpp"
#include "node/service_manager.hpp"
#include "protocol/error_answer.hpp"
#include "settings/address.hpp"
#include "settings/data_owner.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/files/posix_folder.hpp"
#include "transport/coroutine.hpp"
#include "transport/credential_problems.hpp"
#include "transport/listener.hpp"

namespace bellwether::agent {
namespace {

namespace log = node::log;

constexpr std::chrono::milliseconds store_tick{200};
constexpr std::chrono::milliseconds stop_polled_every{10};
// This leaves time for the call in flight, and then for the one that removes the host.
constexpr std::chrono::seconds left_within = 2 * Cluster::member_within + std::chrono::seconds(1);
constexpr std::chrono::seconds saved_within{2};

const char* variable_of_process(const char* name) { return std::getenv(name); }

std::uint64_t boot_clock_ms() {
  const auto since_boot = client::BootClock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(since_boot).count());
}

class PacketRefuser : public transport::PacketHandler {
 public:
  void on_packet(const std::shared_ptr<transport::Connection>& connection, std::uint64_t slot,
                 Packet&& /*packet*/) override {
    connection->answer(slot,
                       refusal(ErrorCode::refused, "this is an agent, which serves only Consul's API and DNS",
                               "name a member with --clusterip"));
  }
  void on_batch_end() override {}
  void on_closed(const std::shared_ptr<transport::Connection>& /*connection*/) override {}
};

Result<SavedState> load_state(const Options& options, storage::Folder& folder) {
  const auto text = storage::read_text(folder, state_file_name);
  if (!text) return std::unexpected(text.error());
  Result<SavedState> saved = *text ? decode_state(**text) : SavedState();
  if (!saved) {
    return failure(
        saved.error().code,
        "cannot use " + (options.data_directory / state_file_name).string() + ": " + saved.error().what +
            ". Delete the file and start again. The services of --config-dir return by themselves, and "
            "programs have to register theirs again");
  }
  enter_boot(*saved, read_boot_id());
  // Other seeds may mean another cluster, while the former one still runs.
  if (std::exchange(saved->notes.seeds, options.seeds) != options.seeds) saved->notes.members.clear();
  return saved;
}

class Program {
 public:
  Program(const Options& options, storage::Folder& folder, SavedState saved)
      : options_(options),
        store_({folder, disk_, workers_, boot_clock_ms, [](const std::string& text) { log::warn(text); }},
               std::move(saved)),
        service_(options, store_, [this] { return announcer_.readiness(); }),
        cluster_(io_.get_executor(), options.seeds, store_.notes().members),
        announcer_(options, store_, cluster_),
        tokens_(options, cluster_, workers_),
        files_(service_, store_, announcer_) {}

  // This function ends the process.
  void run() {
    signals_.add(SIGINT);
    signals_.add(SIGTERM);
    signals_.add(SIGHUP);
    if (const Result<void> opened = listen(); !opened) end(node::exit_status::failed, opened.error().what);
    files_.load_at_start(options_.config_directory, [this](const Result<void>& loaded) {
      if (!loaded && loaded.error().code == std::errc::invalid_argument)
        end(node::exit_status::usage, loaded.error().what);
      if (!loaded) log::error(loaded.error().what);
      serve();
    });
    const auto keeps_running = asio::make_work_guard(io_);
    io_.run();
  }

 private:
  Result<void> listen() {
    transport::ConnectionLimits limits;
    // Each caller may need a second descriptor for its connection to a member.
    limits.connections_max = node::connections_within_limit(2 * limits.connections_max) / 2;
    auto listener =
        transport::Listener::open(io_, options_.listen.host, options_.listen.port, packets_, limits);
    if (!listener) return std::unexpected(listener.error());
    listener_ = *std::move(listener);
    listener_->speak_http(std::make_shared<http::Server>(
        http::native_routes(), service_, limits,
        std::make_shared<FrontEnd>(options_, service_, store_, cluster_, announcer_, tokens_)));
    if (options_.dns_port == 0) return {};
    const auto dns = std::make_shared<DnsForwarder>(cluster_);
    listener_->speak_dns(dns);
    std::error_code error =
        dns::serve_udp(dns, io_.get_executor(), {listener_->address(), options_.dns_port});
    if (!error) error = listener_->open_dns_port(options_.dns_port);
    if (!error) return {};
    return failure(error,
                   "cannot answer DNS on port " + std::to_string(options_.dns_port) + " of " +
                       options_.listen.host + ": " + error.message() +
                       ". Stop the program that uses it, or choose another --dns-port; 0 turns DNS off");
  }

  void serve() {
    log::info(std::string("Bellwether ") + version_with_commit() + " runs as the agent of " +
              options_.node_name + "; Consul's API is at http://" + transport::to_string(options_.listen) +
              (options_.dns_port == 0 ? "" : ", and DNS at port " + std::to_string(options_.dns_port)));
    if (!settings::is_loopback(listener_->address().to_string())) {
      log::warn("the agent listens beyond loopback without TLS, so others can " +
                std::string(options_.has_token ? "read its callers' tokens and use its default token"
                                               : "use the cluster") +
                "; limit who reaches " + transport::to_string(options_.listen));
    }
    checker_ = std::make_shared<catalog::Checker>(service_, io_.get_executor(),
                                                  transport::reach_named(options_.check_hosts));
    checker_->start();
    listener_->start();
    transport::start_coroutine(io_.get_executor(), keep_time());
    transport::start_coroutine(io_.get_executor(), tokens_.watch_files());
    transport::start_coroutine(io_.get_executor(), tokens_.watch_former_tokens());
    transport::start_coroutine(io_.get_executor(), announcer_.run(),
                               [this](const std::exception_ptr& exception) {
                                 transport::rethrow_if_any(exception);
                                 has_announcer_ended_ = true;
                               });
    watch_signals();
    manager_.ready([this] { return status_line(); });
  }

  asio::awaitable<void> keep_time() {
    while (true) {
      store_.tick();
      co_await pause_for(store_tick);
    }
  }

  // The line keeps a failed reload until one succeeds, because the next start would fail for the same reason.
  std::string status_line() const {
    const service::Service::Check host = announcer_.readiness();
    std::string line = "agent of " + options_.node_name + (host.passed ? "" : ": " + host.what);
    for (const std::string& note : {failed_reload_, files_.flaw(), pending_restart_}) {
      if (!note.empty()) line += "; " + note;
    }
    line += transport::CredentialProblems::of_process().remark();
    std::ranges::replace(line, '\n', ' ');
    return line;
  }

  // Returns the directory of service files that the configuration names by now. A start script may have removed
  // a generated file, so a missing one changes nothing.
  Result<std::string> read_config_again() {
    std::error_code unknown;
    if (options_.config_file.empty()) return config_directory_;
    if (!std::filesystem::is_regular_file(options_.config_file, unknown)) {
      log::warn(options_.config_file + " cannot be read again, so its settings stay as they were");
      return config_directory_;
    }
    const Result<ConfigLines> lines = read_config_lines(options_.config_file);
    if (!lines) return std::unexpected(lines.error());
    pending_restart_.clear();
    for (const std::string& name : changed_names(options_.config_lines, *lines)) {
      if (settings::is_same_name("config-dir", name)) continue;
      pending_restart_ +=
          pending_restart_.empty() ? "these changes in " + options_.config_file + " need a restart: " : ", ";
      pending_restart_ += printable(name);
    }
    log::info("read " + options_.config_file);
    if (!pending_restart_.empty()) log::warn(pending_restart_);
    return options_.is_config_directory_fixed ? options_.config_directory : config_directory_in(*lines);
  }

  // A signal that comes during a reload causes one more, because the files may have changed since they were read.
  void reload() {
    if (++reloads_wanted_ > 1) return;
    tokens_.read_files();
    if (const std::string remark = transport::CredentialProblems::of_process().remark(); !remark.empty())
      log::warn("a token's file cannot be used" + remark);
    const Result<std::string> directory = read_config_again();
    if (!directory) return finish_reload({}, std::unexpected(directory.error()));
    files_.load(*directory, std::bind_front(&Program::finish_reload, this, *directory));
  }

  void finish_reload(const std::string& directory, const Result<void>& loaded) {
    failed_reload_ = loaded ? "" : "the last reload has failed: " + loaded.error().what;
    if (loaded) {
      config_directory_ = directory;
      log::info("read " + std::to_string(store_.notes().from_files.size()) + " services from --config-dir" +
                (directory.empty() ? ", which is not set" : " " + directory));
    } else {
      log::error(loaded.error().what + "; the services stay as they were");
    }
    if (std::exchange(reloads_wanted_, 0) > 1) reload();
  }

  void watch_signals() {
    signals_.async_wait([this](const std::error_code& error, int signal) {
      if (error) return;
      watch_signals();
      if (signal == SIGHUP) {
        log::reopen();
        if (!is_stopping_) reload();
      } else if (std::exchange(is_stopping_, true)) {
        log::fatal("a second signal: stopped at once");
        std::_Exit(node::exit_status::failed);
      } else {
        transport::start_coroutine(io_.get_executor(), stop(signal == SIGINT || options_.leave_on_terminate));
      }
    });
  }

  asio::awaitable<void> stop(bool leaves) {
    manager_.stopping();
    listener_->stop();
    announcer_.stop(leaves);
    const auto began = transport::Clock::now();
    while ((leaves && !has_announcer_ended_ && transport::Clock::now() < began + left_within) ||
           (!store_.is_settled() && transport::Clock::now() < began + saved_within))
      co_await pause_for(stop_polled_every);
    log::info("the agent has stopped");
    end(node::exit_status::done, {});
  }

  // Suspended calls refer to the members of this class, and the state file is replaced atomically. So the process ends
  // without destroying anything.
  [[noreturn]] void end(int status, const std::string& why) {
    log::stop();
    if (!why.empty()) {
      log::fatal(why);
      manager_.failing(why);
    }
    std::_Exit(status);
  }

  const Options& options_;
  asio::io_context io_{1};
  asio::signal_set signals_{io_};
  node::ServiceManager manager_{io_, variable_of_process};
  node::Workers disk_{io_, 1};
  node::Workers workers_{io_, 1};
  LocalStore store_;
  HostService service_;
  Cluster cluster_;
  Announcer announcer_;
  Tokens tokens_;
  FileServices files_;
  PacketRefuser packets_;
  std::unique_ptr<transport::Listener> listener_;
  std::shared_ptr<catalog::Checker> checker_;
  int reloads_wanted_ = 0;
  std::string config_directory_ = options_.config_directory;
  std::string failed_reload_;
  std::string pending_restart_;
  bool is_stopping_ = false;
  bool has_announcer_ended_ = false;
};

int refuse_to_run(const Options& options, const Error& error) {
  return settings::print_exit(
      {node::exit_status::failed,
       "bellwether-node --agent: " + settings::with_permission_advice(error.what, options.data_directory) +
           "\n"});
}

Result<void> refuse_directory_of_member(const std::filesystem::path& directory) {
  std::error_code unreadable;
  if (!std::filesystem::exists(directory / "identity.json", unreadable) &&
      !std::filesystem::exists(directory / "log", unreadable))
    return {};
  return failure(std::errc::file_exists,
                 directory.string() +
                     " is the data directory of a member. Give the agent another --data-dir. To replace "
                     "the member, remove it with bellwetherctl remove, and then delete its data");
}

}  // namespace

int run(const Options& options) {
  if (options.only_validates) return settings::print_exit(validate(options));
  const auto directory = settings::check_data_owner(options.data_directory)
                             .and_then([&] { return refuse_directory_of_member(options.data_directory); })
                             .and_then([&] { return storage::DataDirectory::open(options.data_directory); });
  if (!directory) return refuse_to_run(options, directory.error());
  storage::PosixFolder folder(directory->path());
  auto saved = load_state(options, folder);
  if (!saved) return refuse_to_run(options, saved.error());
  if (const auto started = log::start({options.log_level, options.log_format == "json", options.log_file});
      !started)
    return refuse_to_run(options, started.error());
  for (const std::string& warning : options.warnings) log::warn(warning);
  transport::CredentialProblems::of_process().warn_by([](const std::string& text) { log::warn(text); });
  Program(options, folder, *std::move(saved)).run();
  return node::exit_status::failed;
}

Result<void> refuse_directory_of_agent(const std::filesystem::path& directory) {
  std::error_code unreadable;
  if (!std::filesystem::exists(directory / state_file_name, unreadable)) return {};
  return failure(
      std::errc::file_exists,
      directory.string() +
          " is the data directory of an agent: add --agent, or give this member another --data-dir");
}

}  // namespace bellwether::agent

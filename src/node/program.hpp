// node/program.hpp: the life of the process: directory, identity, log, port; then the same member again, a
// join, or a new cluster; then signals, and an end with a status that says how it went.
// Threads: the one that calls run(), which becomes the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/udp.hpp>
#include <asio/signal_set.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/access_files.hpp"
#include "node/engine/durable_signal.hpp"
#include "node/file_watch.hpp"
#include "node/joining/data_places.hpp"
#include "node/joining/own_data.hpp"
#include "node/joining/reception.hpp"
#include "node/joining/service_reception.hpp"
#include "node/joining/startup.hpp"
#include "node/node.hpp"
#include "node/options/host_names.hpp"
#include "node/options/options.hpp"
#include "node/report/metrics.hpp"
#include "node/report/security_watch.hpp"
#include "node/report/step_meter.hpp"
#include "node/report/traces.hpp"
#include "node/service_manager.hpp"
#include "node/stop_deadline.hpp"
#include "storage/log_store.hpp"
#include "transport/listener.hpp"

namespace bellwether::login {
class LoginService;
}

namespace bellwether::node {

class Program {
 public:
  // What speaks anything but packets on the port: main knows, and this library does not.
  struct Languages {
    std::shared_ptr<transport::SessionMaker> http;
    std::shared_ptr<transport::SessionMaker> http2;
    std::shared_ptr<transport::SyslogReceiver> syslog;
    std::shared_ptr<transport::SessionMaker> kafka;
    std::shared_ptr<transport::SessionMaker> dns;
    using OnBound = std::function<void(asio::ip::udp::socket&)>;
    std::function<std::error_code(const asio::ip::address&, std::uint16_t port, const OnBound&)> open_dns_udp;
    // `dns` is the socket that DNS has bound to the same endpoint, or null.
    std::function<std::error_code(const asio::ip::udp::endpoint&, asio::ip::udp::socket* dns)>
        open_syslog_udp;
    std::shared_ptr<void> companion;  // lives as long as the program
    OtherLimits limits_in_use;
    SecurityWatch::Notes dns_notes;
    std::function<void(metrics::Exposition&)> tell_metrics;
  };
  using MakeLanguages = std::function<Languages(service::Service&, asio::any_io_executor)>;

  Program(Options options, MakeLanguages make_languages, EnvironmentLookup environment);
  ~Program();

  int run();  // the exit status
  // Returns true after run() if the directory has changed so that another Program has to start on it.
  bool is_to_join_anew() const { return joins_anew_; }

 private:
  void run_handlers();
  bool begins_to_join_anew();
  bool listen();
  bool listen_by_udp(const Languages& languages);
  bool listen_for_dns(const Languages& languages, const Languages::OnBound& on_own_port);
  void close_door();
  void accept_logins();
  void tell_connections(metrics::Exposition& exposition) const;  // of a scrape
  void begin_alone();
  Startup::Events startup_events();
  void start_node();

  void on_durable(RecordNumber upto);
  storage::LogStore::Events disk_events();
  void watch_signals();
  void stop_watching_signals();
  void watch_rotations();
  std::string standing();  // for the service manager
  void on_signal(int signal);
  void explain_how_to_leave();
  void fail(const std::string& why, int status = exit_status::failed);
  bool did(const OwnData::Done& done);  // false: this process ends for that reason
  void end_audit_periods_at(service::AuditTrail::Clock::time_point time);
  void restart();
  void exit(int status);

  Options options_;
  MakeLanguages make_languages_;
  Traces traces_{options_.traces, options_.advertise, member_name(options_)};
  asio::io_context io_{1};
  ServiceManager manager_;
  // The packaged unit says so, because it has no terminal and stops the node with SIGTERM.
  const bool is_sigint_deliberate_;
  DataPlaces places_;
  OtherLimits limits_in_use_;
  asio::signal_set signals_{io_};
  std::optional<StopDeadline> stop_deadline_;
  asio::signal_set rotations_{io_};
  asio::steady_timer exit_timer_{io_};
  int status_ = exit_status::done;
  bool exiting_ = false;
  Metrics metrics_;  // the log's threads count in it
  StepMeter steps_;
  DurableSignal durable_{io_, [this](RecordNumber upto) { on_durable(upto); }};
  OwnData data_;
  std::optional<FileWatch> file_watch_;
  asio::steady_timer audit_timer_{io_};
  service::AuditTrail audit_trail_{log::info, std::bind_front(&Program::end_audit_periods_at, this)};
  Reception reception_{metrics_, audit_trail_};
  ServiceReception service_{metrics_, audit_trail_, own_names(options_), options_};
  std::unique_ptr<transport::Listener> listener_;
  std::string listens_on_;
  std::shared_ptr<transport::SyslogReceiver> syslog_;
  std::unique_ptr<SecurityWatch> door_;
  std::unique_ptr<AccessFiles> access_files_;  // of a closed node
  std::shared_ptr<login::LoginService> logins_;
  std::shared_ptr<void> companion_;  // of the languages
  Startup startup_;
  std::unique_ptr<Node> node_;
  std::optional<Departure::Way> ends_by_;  // since the first signal
  bool joins_anew_ = false;
};

}  // namespace bellwether::node

// producer/producer.hpp: wires the source of the messages, the appender and the console together, and ends
// the program: when every message is acknowledged, when it cannot go on, or when a signal asks for it.
// Threads: the one that runs the io_context.
#pragma once

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <asio/steady_timer.hpp>
#include <memory>
#include <string>

#include "client/appender.hpp"
#include "client/source.hpp"
#include "producer/console.hpp"
#include "producer/files/file_source.hpp"
#include "producer/options.hpp"
#include "producer/stall_watch.hpp"
#include "producer/statistics.hpp"

namespace bellwether::producer {

enum class ExitStatus { all_acknowledged = 0, not_all_acknowledged = 1, usage = 2, nobody_reached = 3 };

class Producer {
 public:
  // `files`: null, unless the options ask for files to be shipped.
  Producer(Options options, std::unique_ptr<files::FileSource> files);
  ExitStatus run();

 private:
  client::Appender::Events events();
  std::shared_ptr<client::Appender> make_appender();
  std::unique_ptr<client::Source> make_source(std::unique_ptr<files::FileSource> files);

  void on_fate_unknown(const client::AppendFailure& failure);
  void on_acknowledged(const client::Acknowledgement& acknowledgement);
  void on_failed(const client::AppendFailure& failure);
  void on_waiting(const std::string& reason);
  void watch_for_stalls();
  void on_signal();
  void stop_reading();
  void wait_for_signal();
  void show_progress();
  void end(ExitStatus status);
  void summarise();
  const char* noun() const { return options_.from_stdin || files_ != nullptr ? "line" : "message"; }

  Options options_;
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  asio::signal_set signals_;
  asio::steady_timer grace_;
  asio::steady_timer progress_;
  asio::steady_timer stall_timer_{io_};
  StallWatch stalls_;
  Console console_;
  Statistics statistics_;
  files::FileSource* files_;  // source_, if it ships files
  std::shared_ptr<client::Appender> appender_;
  std::unique_ptr<client::Source> source_;
  bool stopping_ = false;
  ExitStatus status_ = ExitStatus::not_all_acknowledged;
};

}  // namespace bellwether::producer

// producer/files/file_source.hpp: the lines of files as the source of a producer. Reading, and writing the state, block; so the
// shipper works on a thread of its own, and hands finished batches to the appender.
// Threads: made, used and destroyed on the thread of the io_context. Its own thread runs from start() on.
#pragma once

#include <asio/io_context.hpp>
#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/lifetime.hpp"
#include "client/appender.hpp"
#include "client/source.hpp"
#include "producer/files/look_pace.hpp"
#include "producer/files/posix_file_system.hpp"
#include "producer/files/shipper.hpp"
#include "producer/files/state_file.hpp"
#include "producer/options.hpp"

namespace bellwether::producer::files {

class FileSource : public client::Source, private Outlet {
 public:
  // Reads the state, and keeps it from others.
  // Errors: the state is in use, damaged or out of reach; `what` says what to do.
  static Result<std::unique_ptr<FileSource>> open(const Options& options);
  ~FileSource() override;  // writes the last answers down

  // For the appender: what this source goes on with, and the events that it needs.
  std::optional<client::FormerProducer> former() const;
  void on_registered(const client::Registration& registration);
  void on_acknowledged(const client::Acknowledgement& acknowledgement);
  // Whom `say` tells what happens to files; called on the thread of the io_context.
  void attach(asio::io_context& io, client::Appender& appender, Catalogue::Say say);
  // `debug` gets each verdict on a file, on the same thread. This call must precede start().
  void debug_to(Catalogue::Say debug);

  std::string describe_start() const;  // where it goes on
  std::string describe_doubt()
      const;  // which lines may or may not be stored; only after an error of the appender
  const std::string& state_path() const { return store_->path(); }
  // Returns true if lines wait in the files because the cluster has not registered the producer. The appender does not
  // know of such lines.
  bool has_lines_awaiting_registration() const { return has_lines_awaiting_registration_; }

  void start() override;
  void on_room() override {}
  void stop() override;
  // Ships what the files contain now, and then stops.
  void drain();
  std::string problem() const override { return problem_; }

 private:
  FileSource(ShipperOptions options, bool until_end, std::unique_ptr<StateFile> store, State state)
      : options_(std::move(options)),
        until_end_(until_end),
        store_(std::move(store)),
        state_(std::move(state)) {}

  using Task = std::function<void(Shipper&)>;
  void tell(Task task);
  void run();
  void run_tasks(std::unique_lock<std::mutex>& lock, Shipper& shipper);
  void turn(Shipper& shipper);
  void finish();
  void fail(const std::string& problem);
  void post(std::function<void()> work);

  void send(client::PendingGroup group) override;
  void go_on(ProducerId producer) override;
  void register_anew() override;

  ShipperOptions options_;
  bool until_end_;  // ends when everything that is there is shipped
  std::unique_ptr<StateFile> store_;
  State state_;  // at the start
  PosixFileSystem files_;
  asio::io_context* io_ = nullptr;
  client::Appender* appender_ = nullptr;
  Catalogue::Say say_;
  std::string problem_;
  // What was handed to the io_context may still wait there when the source is gone.
  Lifetime lifetime_;

  // Only for its own thread.
  TimePoint next_look_{};
  LookPace pace_;
  bool is_finished_ = false;
  bool awaits_registration_ = true;

  std::atomic<bool> has_lines_awaiting_registration_ = false;

  std::mutex mutex_;
  std::condition_variable woken_;
  std::vector<Task> tasks_;  // under the mutex, like is_over_
  bool is_over_ = false;
  std::thread thread_;
};

}  // namespace bellwether::producer::files

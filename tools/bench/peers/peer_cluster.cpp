#include "peers/peer_cluster.hpp"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <asio/buffer.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/read.hpp>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <filesystem>

#include "child_process.hpp"

namespace bellwether::bench {
namespace {

std::string join(const std::vector<std::string>& words) {
  std::string all;
  for (const std::string& word : words) all += (all.empty() ? "" : ",") + word;
  return all;
}

std::string flag_seconds(std::chrono::nanoseconds time) {
  return std::to_string(std::chrono::duration<double>(time).count()) + "s";
}

// All that a program prints, unless a signal comes first; whatever happens, it has ended then.
// Errors: it cannot be started, ends with another status than 0 (`what` is what it said), or a signal came.
Result<std::string> output_of(InterruptibleLoop& loop, const std::vector<std::string>& words,
                              const std::string& log) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0)
    return failure(std::error_code(errno, std::generic_category()), "cannot make a pipe");
  asio::posix::stream_descriptor from(loop.io(), ends[0]);
  const Result<pid_t> process = start_process(words, log, ends[1]);
  close(ends[1]);
  if (!process) return std::unexpected(process.error());
  std::string text;
  asio::async_read(from, asio::dynamic_buffer(text),
                   [&](asio::error_code, std::size_t) { loop.io().stop(); });
  loop.run();
  if (loop.is_interrupted()) kill(*process, SIGKILL);
  int status = 0;
  waitpid(*process, &status, 0);
  if (loop.is_interrupted()) return failure(std::errc::interrupted, "stopped by a signal");
  if (status != 0) return failure(std::errc::io_error, last_words_in(log));
  return text;
}

std::vector<std::string> words_of(const PeerLoad& load, const LoadOptions& options) {
  std::vector<std::string> processes;
  for (const pid_t each : load.processes) processes.push_back(std::to_string(each));
  return {load.program,
          "-peer=" + load.peer,
          "-addresses=" + join(load.addresses),
          "-servers=" + join(processes),
          "-connections=" + std::to_string(options.connections),
          "-window=" + std::to_string(options.window),
          "-batch=" + std::to_string(options.batch),
          "-size=" + std::to_string(options.message_bytes),
          "-what=" + load.what,
          "-warm-up=" + flag_seconds(options.warm_up),
          "-duration=" + flag_seconds(options.duration)};
}

}  // namespace

Result<Figures> run_load(InterruptibleLoop& loop, const PeerLoad& load, const LoadOptions& options) {
  const auto output = output_of(loop, words_of(load, options), load.directory + "/bellwether-peer-load.log");
  if (!output) return std::unexpected(output.error());
  return figures_of(*output, options.duration);
}

Result<std::unique_ptr<PeerCluster>> PeerCluster::start(const Peer& peer, std::size_t nodes,
                                                        const std::string& parent_directory) {
  auto group = ProcessGroup::make(parent_directory);
  if (!group) return std::unexpected(std::move(group.error()));
  auto cluster = std::make_unique<PeerCluster>(peer.name, std::move(*group));
  ProcessGroup& processes = *cluster->nodes_;
  std::vector<PeerNode> layout;
  for (std::size_t i = 0; i < nodes; ++i) {
    layout.push_back({processes.directory() + "/" + peer.name + std::to_string(i + 1), free_port(),
                      free_port(), free_port()});
    std::error_code error;
    std::filesystem::create_directory(layout.back().directory, error);
    if (error) return failure(error, "cannot make " + layout.back().directory);
    cluster->addresses_.push_back("127.0.0.1:" + std::to_string(layout.back().client_port));
  }
  for (std::size_t i = 0; i < nodes; ++i) {
    const Result<void> started =
        processes.start(peer.name + "-" + std::to_string(i + 1), peer.prepare(layout, i));
    if (!started) return std::unexpected(started.error());
  }
  return cluster;
}

Result<Figures> PeerCluster::measure(InterruptibleLoop& loop, const Versus& versus,
                                     const LoadOptions& options) {
  const PeerLoad load{versus.load_program, name_,      addresses_, nodes_->processes(),
                      nodes_->directory(), versus.what};
  auto figures = run_load(loop, load, options);
  if (!loop.is_interrupted()) {
    if (const Result<void> alive = nodes_->check(); !alive) return std::unexpected(alive.error());
  }
  return figures;
}

}  // namespace bellwether::bench

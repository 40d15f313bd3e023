#include "floor.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <thread>
#include <utility>
#include <vector>

namespace bellwether::bench {
namespace {

using std::chrono::nanoseconds;
using std::chrono::steady_clock;

constexpr int syncs_timed = 300;
constexpr int round_trips_timed = 2'000;
constexpr std::size_t record_bytes = 320;  // an entry of one message of 100 bytes, as it stands in the log
constexpr std::size_t packet_bytes = 170;  // an append of such a message
constexpr std::size_t file_bytes = 4UL * 1024 * 1024;

class Descriptor {
 public:
  explicit Descriptor(int number) : number_(number) {}
  ~Descriptor() {
    if (number_ >= 0) ::close(number_);
  }
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  int number() const { return number_; }

 private:
  int number_;
};

std::unexpected<Error> failed(const char* what) {
  return failure(std::error_code(errno, std::generic_category()), std::string("the floor: ") + what);
}

nanoseconds median(std::vector<nanoseconds> times) {
  const auto middle = times.begin() + static_cast<std::ptrdiff_t>(times.size() / 2);
  std::ranges::nth_element(times, middle);
  return *middle;
}

using Times = std::vector<nanoseconds>;

Result<Times> time_syncs(const std::string& directory) {
  std::string name = directory + "/bellwether-floor-XXXXXX";
  const Descriptor file(mkstemp(name.data()));
  if (file.number() < 0) return failed("a file cannot be made");
  unlink(name.c_str());
  const std::vector<char> zeros(file_bytes);
  if (pwrite(file.number(), zeros.data(), zeros.size(), 0) != static_cast<ssize_t>(zeros.size()) ||
      fsync(file.number()) != 0)
    return failed("a file cannot be written");
  const std::array<char, record_bytes> record{'x'};
  Times times;
  for (int i = 0; i < syncs_timed; ++i) {
    const auto from = steady_clock::now();
    const auto at = static_cast<off_t>(static_cast<std::size_t>(i) * record_bytes);
    if (pwrite(file.number(), record.data(), record.size(), at) != static_cast<ssize_t>(record.size()) ||
        fdatasync(file.number()) != 0)
      return failed("a file cannot be synced");
    times.push_back(steady_clock::now() - from);
  }
  return times;
}

Result<nanoseconds> time_syncs_of(std::uint32_t nodes, const std::string& directory) {
  std::vector<Result<Times>> of_each(nodes, Times());
  std::vector<std::thread> threads;
  threads.reserve(nodes);
  for (Result<Times>& times : of_each)
    threads.emplace_back([&times, &directory] { times = time_syncs(directory); });
  for (std::thread& thread : threads) thread.join();
  Times all;
  for (const Result<Times>& times : of_each) {
    if (!times) return std::unexpected(times.error());
    all.insert(all.end(), times->begin(), times->end());
  }
  return median(std::move(all));
}

// Of the thread that calls it, as long as this lives: on the `number`th of the cores that the process may use, if it has so many.
class Pinned {
 public:
  explicit Pinned(int number) {
    sched_getaffinity(0, sizeof before_, &before_);
    for (int core = 0; core < CPU_SETSIZE; ++core) {
      if (!CPU_ISSET(core, &before_) || number-- > 0) continue;
      cpu_set_t one;
      CPU_ZERO(&one);
      CPU_SET(core, &one);
      sched_setaffinity(0, sizeof one, &one);
      return;
    }
  }
  ~Pinned() { sched_setaffinity(0, sizeof before_, &before_); }
  Pinned(const Pinned&) = delete;
  Pinned& operator=(const Pinned&) = delete;

 private:
  cpu_set_t before_{};
};

bool receive_packet(int from, std::array<char, packet_bytes>& packet) {
  return recv(from, packet.data(), packet.size(), MSG_WAITALL) == static_cast<ssize_t>(packet.size());
}
bool send_packet(int to, const std::array<char, packet_bytes>& packet) {
  return send(to, packet.data(), packet.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(packet.size());
}

void echo(int connection) {
  std::array<char, packet_bytes> packet{};
  while (receive_packet(connection, packet) && send_packet(connection, packet)) continue;
}

// Between two threads, the other one on the `other_core`th core.
Result<nanoseconds> time_round_trips(int other_core) {
  const Descriptor listener(socket(AF_INET, SOCK_STREAM, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* const name = reinterpret_cast<sockaddr*>(&address);
  if (bind(listener.number(), name, size) != 0 || listen(listener.number(), 1) != 0 ||
      getsockname(listener.number(), name, &size) != 0)
    return failed("nobody can listen on the loopback");
  const Descriptor near(socket(AF_INET, SOCK_STREAM, 0));
  if (connect(near.number(), name, size) != 0) return failed("the loopback refuses a connection");
  const Descriptor far(accept(listener.number(), nullptr, nullptr));
  const int yes = 1;
  for (const Descriptor* each : {&near, &far})
    setsockopt(each->number(), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);

  std::thread other([&] {
    const Pinned pinned(other_core);
    echo(far.number());
  });
  const Pinned pinned(0);
  std::array<char, packet_bytes> packet{};
  Times times;
  bool is_whole = true;
  for (int i = 0; i < round_trips_timed && is_whole; ++i) {
    const auto from = steady_clock::now();
    is_whole = send_packet(near.number(), packet) && receive_packet(near.number(), packet);
    times.push_back(steady_clock::now() - from);
  }
  shutdown(near.number(), SHUT_RDWR);
  other.join();
  if (!is_whole) return failed("the loopback lost a packet");
  return median(std::move(times));
}

}  // namespace

Result<Floor> measure_floor(const std::string& directory, std::uint32_t nodes) {
  Floor floor;
  const auto measure = [](nanoseconds& into, const Result<nanoseconds>& measured) -> Result<void> {
    if (!measured) return std::unexpected(measured.error());
    into = *measured;
    return {};
  };
  Result<void> done = measure(floor.alone.sync, time_syncs_of(1, directory));
  if (done) done = measure(floor.alone.round_trip, time_round_trips(0));
  if (done) done = measure(floor.together.sync, time_syncs_of(nodes, directory));
  if (done) done = measure(floor.together.round_trip, time_round_trips(1));
  if (!done) return std::unexpected(done.error());
  return floor;
}

}  // namespace bellwether::bench

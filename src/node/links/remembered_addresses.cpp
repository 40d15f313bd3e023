#include "node/links/remembered_addresses.hpp"

#include <asio/ip/address.hpp>
#include <cstdint>
#include <mutex>
#include <optional>
#include <sstream>
#include <utility>

#include "node/report/log.hpp"
#include "storage/files/job_thread.hpp"
#include "storage/files/posix_folder.hpp"
#include "transport/address.hpp"

namespace bellwether::node {
namespace {

// The first line has the cluster's id, and each further line a member's id and its IP:PORT.
constexpr const char* addresses_file = "addresses";
constexpr std::uint64_t addresses_file_bytes_max = std::uint64_t{64} * 1024;

bool is_numeric_address(const std::string& address) {
  const auto where = transport::parse_address(address);
  if (!where) return false;
  std::error_code not_a_number;
  asio::ip::make_address(where->host, not_a_number);
  return !not_a_number;
}

}  // namespace

// Only the newest text waits for the disk, so nothing queues up behind a disk that hangs.
class RememberedAddresses::Writer {
 public:
  explicit Writer(const std::filesystem::path& directory) : folder_(directory) {}

  void write(std::string text) {
    const std::lock_guard lock(mutex_);
    if (!std::exchange(waiting_, std::move(text))) thread_.add([this] { write_waiting(); });
  }

 private:
  void write_waiting() {
    std::unique_lock lock(mutex_);
    const std::string text = std::exchange(waiting_, std::nullopt).value_or("");
    lock.unlock();
    if (const auto written = storage::replace_text(folder_, addresses_file, text); !written) {
      log::warn("the members' addresses could not be noted, so the next start depends on their host names: " +
                written.error().what);
    }
  }

  storage::PosixFolder folder_;
  std::mutex mutex_;  // guards waiting_
  std::optional<std::string> waiting_;
  storage::JobThread thread_;  // last: its jobs use the other members
};

RememberedAddresses::RememberedAddresses(std::filesystem::path directory, std::string cluster)
    : directory_(std::move(directory)), cluster_(std::move(cluster)) {
  read();
}

RememberedAddresses::~RememberedAddresses() = default;

std::string RememberedAddresses::of(NodeId member) const {
  const auto found = addresses_.find(member);
  return found == addresses_.end() ? std::string() : found->second;
}

void RememberedAddresses::note(NodeId member, const std::string& advertised, const std::string& reached) {
  if (is_numeric_address(advertised)) return forget(member);
  if (reached.empty() || reached == of(member)) return;
  addresses_[member] = reached;
  write();
}

void RememberedAddresses::forget(NodeId member) {
  if (addresses_.erase(member) > 0) write();
}

void RememberedAddresses::read() {
  storage::PosixFolder folder(directory_, storage::PosixFolder::Access::read_only);
  const auto bytes = storage::read_file(folder, addresses_file, addresses_file_bytes_max);
  if (!bytes) return;
  std::istringstream words(std::string(reinterpret_cast<const char*>(bytes->data()), bytes->size()));
  std::string cluster;
  if (!(words >> cluster) || cluster != cluster_) return;
  std::uint64_t id = 0;
  for (std::string address; words >> id >> address;) {
    if (is_numeric_address(address)) addresses_[NodeId{id}] = address;
  }
}

void RememberedAddresses::write() {
  std::string text = cluster_ + "\n";
  for (const auto& [id, address] : addresses_) text += std::to_string(number(id)) + " " + address + "\n";
  if (!writer_) writer_ = std::make_unique<Writer>(directory_);
  writer_->write(std::move(text));
}

}  // namespace bellwether::node

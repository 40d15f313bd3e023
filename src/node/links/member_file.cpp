#include "node/links/member_file.hpp"

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <sstream>
#include <utility>

#include "node/report/log.hpp"
#include "storage/files/job_thread.hpp"
#include "storage/files/posix_folder.hpp"

namespace bellwether::node {

// Only the newest text waits for the disk, so nothing queues up behind a disk that hangs.
class MemberFile::Writer {
 public:
  Writer(const std::filesystem::path& path, std::string warning)
      : folder_(path.parent_path()), name_(path.filename()), warning_(std::move(warning)) {}

  bool has_failed() const { return has_failed_; }

  void write(std::string text) {
    const std::lock_guard lock(mutex_);
    if (!std::exchange(waiting_, std::move(text))) thread_.add([this] { write_waiting(); });
  }

 private:
  void write_waiting() {
    std::unique_lock lock(mutex_);
    const std::string text = std::exchange(waiting_, std::nullopt).value_or("");
    lock.unlock();
    const auto written = storage::replace_text(folder_, name_, text);
    const bool had_failed = has_failed_.exchange(!written);
    if (!written && !had_failed) log::warn(warning_ + ": " + written.error().what);
  }

  storage::PosixFolder folder_;
  const std::string name_;
  const std::string warning_;
  std::atomic<bool> has_failed_ = false;
  std::mutex mutex_;  // guards waiting_
  std::optional<std::string> waiting_;
  // The thread comes last, because its jobs use the other members.
  storage::JobThread thread_;
};

MemberFile::MemberFile(std::filesystem::path path, std::string cluster, std::string warning)
    : path_(std::move(path)), cluster_(std::move(cluster)), warning_(std::move(warning)) {
  constexpr std::uint64_t file_bytes_max = std::uint64_t{64} * 1024;
  storage::PosixFolder folder(path_.parent_path(), storage::PosixFolder::Access::read_only);
  const auto bytes = storage::read_file(folder, path_.filename(), file_bytes_max);
  if (!bytes) return;
  std::istringstream text(std::string(reinterpret_cast<const char*>(bytes->data()), bytes->size()));
  std::string word;
  if (!(text >> word) || word != cluster_) return;
  for (std::uint64_t id = 0; text >> id >> word;) words_[NodeId{id}] = word;
}

MemberFile::~MemberFile() = default;

void MemberFile::write(Words words) {
  if (words == words_ && !(writer_ && writer_->has_failed())) return;
  words_ = std::move(words);
  std::string text = cluster_ + "\n";
  for (const auto& [id, word] : words_) text += std::to_string(number(id)) + " " + word + "\n";
  if (!writer_) writer_ = std::make_unique<Writer>(path_, warning_);
  writer_->write(std::move(text));
}

}  // namespace bellwether::node

// A front end whose sessions read nothing, and stay open until the listener closes them.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "transport/syslog_receiver.hpp"

namespace bellwether::transport {

class OpenSession : public Session, public std::enable_shared_from_this<OpenSession> {
 public:
  explicit OpenSession(Stream stream) : stream_(std::move(stream)) {}
  void start() override { kept_ = shared_from_this(); }
  void close() override {
    std::error_code ignored;
    stream_.close(ignored);
    place.reset();
    kept_.reset();
  }
  bool is_running() const { return kept_ != nullptr; }
  bool is_open() const { return stream_.is_open(); }

 private:
  Stream stream_;
  std::shared_ptr<OpenSession> kept_;
};

class OpenSessions : public SyslogReceiver {
 public:
  std::shared_ptr<Session> make(Stream stream, Standing, std::shared_ptr<MemoryBudget>) override {
    ++made;
    last = std::make_shared<OpenSession>(std::move(stream));
    return last;
  }
  void on_refused(const asio::ip::address&, ErrorCode reason, const std::string& why) override {
    refusals.push_back(std::string(to_string(reason)) + ": " + why);
  }
  bool has_input() override { return false; }
  asio::awaitable<void> drain() override { co_return; }

  int made = 0;
  std::shared_ptr<OpenSession> last;
  std::vector<std::string> refusals;
};

}  // namespace bellwether::transport

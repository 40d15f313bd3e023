// What the tests of syslog share: a node that answers what the test says, and remembers what it was told.
#pragma once

#include <asio/io_context.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../../service/idle_service.hpp"
#include "base/little_endian.hpp"

namespace bellwether::syslog {

inline bool run_until(asio::io_context& io, const std::function<bool()>& condition) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end) return false;
    io.restart();
    io.run_one_for(std::chrono::milliseconds(10));
  }
  return true;
}

class FakeService : public service::IdleService {
 public:
  void on_refused(Speaker speaker, ErrorCode reason) override {
    if (speaker == Speaker::syslog) refused.push_back(reason);
  }
  void warn(const std::string& text) override { warnings.push_back(text); }
  service::TopicService* logs() override { return &fake_topics; }

  void answer_next(const Packet& packet) {
    const auto done = std::move(answers.front());
    answers.pop_front();
    done(packet);
  }

  // Returns the records of all appends, including retries.
  std::vector<std::string> records() const {
    std::vector<std::string> all;
    for (const AppendRequest& request : appended) {
      for (std::string_view rest = request.messages.text(); !rest.empty();) {
        const auto size = load_little_endian<std::uint32_t>(reinterpret_cast<const std::byte*>(rest.data()));
        all.emplace_back(rest.substr(sizeof size, size));
        rest.remove_prefix(sizeof size + size);
      }
    }
    return all;
  }

  struct FakeLogs : service::IdleLogs {
    explicit FakeLogs(FakeService& owner) : fake(owner) {}
    using IdleLogs::append;
    void append(AppendRequest request, OnAppended done) override {
      fake.appended.push_back(std::move(request));
      fake.answers.push_back(service::from_packet(std::move(done)));
      if (fake.answer) fake.answer_next(*fake.answer);
    }
    FakeService& fake;
  };

  FakeLogs fake_topics{*this};
  std::vector<ErrorCode> refused;
  std::vector<std::string> warnings;
  std::vector<AppendRequest> appended;
  std::optional<Packet> answer;  // given at once
  std::deque<OnAnswered> answers;
};

}  // namespace bellwether::syslog

// What the tests of HTTP/2 share: a service whose methods do what the tests need, and a client made of nghttp2, which has no
// socket either.
#pragma once

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/grpc/byte_queue.hpp"
#include "api/grpc/call.hpp"
#include "api/grpc/message_reader.hpp"
#include "api/grpc/multiplexer.hpp"

namespace bellwether::grpc {

// /test/Echo answers each message with the same, /test/Hold with nothing until the test does, /test/Pour with messages of
// 10,000 bytes for as long as there is room, and /test/Deny with an error. /test/Sink only succeeds at the end.
class TestService : public Service {
 public:
  class TestHandler : public Handler {
   public:
    TestHandler(TestService& service, Call& call) : service_(service), call_(call) {
      ++service_.alive;
      if (call_.request().path == "/test/Pour") on_room();
    }
    ~TestHandler() override {
      --service_.alive;
      std::erase(service_.held, &call_);
    }
    void on_message(std::string_view message) override {
      ++service_.messages;
      if (call_.request().path == "/test/Echo") call_.send(std::string(message));
    }
    void on_end() override {
      ++service_.ends;
      if (call_.request().path == "/test/Echo" || call_.request().path == "/test/Sink") call_.finish({});
    }
    void on_room() override {
      if (call_.request().path != "/test/Pour") return;
      while (call_.has_room()) {
        call_.send(std::string(10'000, 'x'));
        ++service_.poured;
      }
    }

   private:
    TestService& service_;
    Call& call_;
  };

  std::unique_ptr<Handler> open(Call& call) override {
    const std::string& path = call.request().path;
    if (path == "/test/Deny") {
      call.finish({Code::not_found, "100% nicht dä"});
      return nullptr;
    }
    if (path == "/test/Unknown") return nullptr;
    if (path == "/test/Hold") held.push_back(&call);
    if (on_open) on_open(call);
    return std::make_unique<TestHandler>(*this, call);
  }
  void take_back(std::string message) override { taken_back.push_back(message.size()); }

  std::vector<std::size_t> taken_back;
  int alive = 0;
  int messages = 0;
  int ends = 0;
  int poured = 0;
  std::vector<Call*> held;
  std::function<void(Call&)> on_open;
};

inline std::string message_of(std::string_view text) {
  return prefix_of_message(text.size()) + std::string(text);
}

// A frame as it stands, also one that no client would send.
inline std::string frame_of(nghttp2_frame_type type, char flags, char stream, std::string_view payload) {
  std::string frame(9, '\0');
  frame[2] = static_cast<char>(payload.size());
  frame[3] = static_cast<char>(type);
  frame[4] = flags;
  frame[8] = stream;
  return frame += payload;
}

class TestClient {
 public:
  struct Answer {
    std::map<std::string, std::string> headers;  // those of the trailers, too
    std::string body;
    bool is_over = false;
    std::uint32_t error = 0;  // of the stream
  };
  using Headers = std::vector<std::pair<std::string, std::string>>;

  explicit TestClient(std::uint32_t window = 1 << 20) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_option* option = nullptr;
    nghttp2_option_new(&option);
    nghttp2_option_set_no_auto_window_update(option, 1);
    nghttp2_session_client_new2(&session_, callbacks, this, option);
    nghttp2_option_del(option);
    nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry entry{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window};
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &entry, 1);
  }
  ~TestClient() { nghttp2_session_del(session_); }
  TestClient(const TestClient&) = delete;
  TestClient& operator=(const TestClient&) = delete;

  // Begins a call and returns its stream. Its body stays open until end().
  std::int32_t call(const std::string& path, std::string body, const Headers& more = {}) {
    Headers headers = {{":method", "POST"}, {":scheme", "http"}, {":path", path}, {":authority", "here"}};
    if (std::ranges::none_of(more, [](const auto& header) { return header.first == "content-type"; }))
      headers.emplace_back("content-type", "application/grpc");
    for (const auto& header : more) {
      const auto same = std::ranges::find(headers, header.first, &std::pair<std::string, std::string>::first);
      if (same != headers.end()) same->second = header.second;
      if (same == headers.end()) headers.push_back(header);
    }
    std::vector<nghttp2_nv> all;
    for (auto& [name, value] : headers) {
      all.push_back({reinterpret_cast<std::uint8_t*>(name.data()),
                     reinterpret_cast<std::uint8_t*>(value.data()), name.size(), value.size(),
                     NGHTTP2_NV_FLAG_NONE});
    }
    const nghttp2_data_provider provider{{.ptr = this}, read_body};
    const std::int32_t stream =
        nghttp2_submit_request(session_, nullptr, all.data(), all.size(), &provider, nullptr);
    bodies_[stream].text = std::move(body);
    return stream;
  }
  // A unary call.
  std::int32_t ask(const std::string& path, std::string_view message, const Headers& more = {}) {
    const std::int32_t stream = call(path, message_of(message), more);
    end(stream);
    return stream;
  }
  void send(std::int32_t stream, std::string_view body) {
    bodies_[stream].text += body;
    nghttp2_session_resume_data(session_, stream);
  }
  void end(std::int32_t stream) {
    bodies_[stream].is_whole = true;
    nghttp2_session_resume_data(session_, stream);
  }
  void reset(std::int32_t stream) {
    nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, stream, NGHTTP2_CANCEL);
  }
  void ping() { nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr); }

  std::string output() {
    std::string all;
    const std::uint8_t* data = nullptr;
    for (auto size = nghttp2_session_mem_send(session_, &data); size > 0;
         size = nghttp2_session_mem_send(session_, &data))
      all.append(reinterpret_cast<const char*>(data), static_cast<std::size_t>(size));
    return all;
  }
  bool receive(std::string_view bytes) {
    return nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                    bytes.size()) >= 0;
  }

  std::map<std::int32_t, Answer> answers;
  bool takes_data = true;  // false: the windows stay as they are
  std::uint32_t settings = 0;
  int answered_pings = 0;
  bool was_sent_away = false;
  std::uint32_t goodbye = 0;  // the error of GOAWAY

 private:
  struct Body {
    std::string text;
    bool is_whole = false;
  };

  static TestClient& self(void* user) { return *static_cast<TestClient*>(user); }
  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size, std::uint8_t,
                       void* user) {
    self(user).answers[frame->hd.stream_id].headers[{reinterpret_cast<const char*>(name), name_size}] = {
        reinterpret_cast<const char*>(value), value_size};
    return 0;
  }
  static int on_data(nghttp2_session* session, std::uint8_t, std::int32_t stream, const std::uint8_t* data,
                     std::size_t size, void* user) {
    self(user).answers[stream].body.append(reinterpret_cast<const char*>(data), size);
    if (self(user).takes_data) nghttp2_session_consume(session, stream, size);
    return 0;
  }
  static int on_close(nghttp2_session*, std::int32_t stream, std::uint32_t error, void* user) {
    self(user).answers[stream].is_over = true;
    self(user).answers[stream].error = error;
    return 0;
  }
  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* user) {
    if (frame->hd.type == NGHTTP2_SETTINGS && (frame->hd.flags & NGHTTP2_FLAG_ACK) == 0)
      ++self(user).settings;
    if (frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0)
      ++self(user).answered_pings;
    if (frame->hd.type != NGHTTP2_GOAWAY) return 0;
    self(user).was_sent_away = true;
    self(user).goodbye = frame->goaway.error_code;
    return 0;
  }
  static ssize_t read_body(nghttp2_session*, std::int32_t stream, std::uint8_t* buffer, std::size_t size_max,
                           std::uint32_t* flags, nghttp2_data_source*, void* user) {
    Body& body = self(user).bodies_[stream];
    const std::size_t size = std::min(size_max, body.text.size());
    if (size == 0 && !body.is_whole) return NGHTTP2_ERR_DEFERRED;
    std::memcpy(buffer, body.text.data(), size);
    body.text.erase(0, size);
    if (body.is_whole && body.text.empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size);
  }

  nghttp2_session* session_ = nullptr;
  std::map<std::int32_t, Body> bodies_;
};

}  // namespace bellwether::grpc

// api/http/session.hpp: one connection that speaks HTTP/1.1: reads requests, gives each to its handler (routes.hpp) or to the
// front end, and writes the answers in the order of the requests. Knows no rule of the cluster.
// Errors:  a request that cannot be followed is answered with its status, then the connection is closed; so is one
//          that does not come to its end in time (408), or for which there is no memory any more (429). An idle
//          connection is closed without a word, and one that has to give way and does not take its answer.
// Threads: the I/O thread. The io_context and the service outlive every session.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <variant>

#include "api/http/exchange.hpp"
#include "api/http/front_end.hpp"
#include "api/http/permission.hpp"
#include "api/http/read_deadline.hpp"
#include "api/http/request_parser.hpp"
#include "api/http/response.hpp"
#include "api/http/routes.hpp"
#include "api/http/schema_decoding.hpp"
#include "base/step_name.hpp"
#include "service/service.hpp"
#include "tracing/span.hpp"
#include "transport/admission.hpp"
#include "transport/coroutine.hpp"
#include "transport/limits.hpp"
#include "transport/memory_budget.hpp"
#include "transport/read_turns.hpp"
#include "transport/session.hpp"
#include "transport/stream.hpp"

namespace bellwether::http {

class Session : public transport::Session, private Exchange, public std::enable_shared_from_this<Session> {
 public:
  Session(transport::Stream stream, const Routes& routes, service::Service& service,
          const transport::ConnectionLimits& limits, std::shared_ptr<transport::MemoryBudget> memory,
          std::shared_ptr<FrontEnd> front_end, std::shared_ptr<SchemaDecoding> decoding,
          std::shared_ptr<service::LeaderQueries> leader_queries, Permission permission,
          std::shared_ptr<ExposureLog> exposures);
  void start() override;
  void close() override;
  void dismiss() override;

 private:
  service::Service& service() override { return service_; }
  service::LeaderQueries* leader_queries() override { return leader_queries_.get(); }
  SchemaDecoding& decoding() override { return *decoding_; }
  const std::shared_ptr<const access::Grant>& grant() const override { return permission_.grant(); }
  const std::shared_ptr<const access::Keyring>& keyring() const override { return permission_.keyring(); }
  asio::awaitable<Packet> ask(Question question) override;
  asio::awaitable<Packet> ask_while_connected(Question question) override;
  asio::awaitable<ReadAppend> read_on_worker(std::function<ReadAppend()> work, std::size_t bytes) override;
  bool is_open() const override { return is_open_; }
  asio::awaitable<void> sleep() override { return wakeup_.wait(); }
  void wake() override { wakeup_.notify(); }
  std::size_t output_share() const override { return memory_.output_share(); }

  asio::awaitable<void> run();
  asio::awaitable<RequestParser::Next> receive();  // nothing: the connection is over
  asio::awaitable<void> wait_for_admission();
  asio::awaitable<void> wait_for_membership(std::chrono::milliseconds timeout);
  asio::awaitable<bool> read_more();
  // Returns null for a call of the front end.
  std::variant<const Route*, Refusal> route(const Request& request);
  std::optional<Refusal> refuse_stranger(const Request& request,
                                         const access::Authenticated* verified = nullptr);
  // Replaces the result of refuse_stranger() if that has met a JWT which needs to be verified.
  asio::awaitable<std::optional<Refusal>> verify_jwt(const Request& request);
  const std::string& client();                   // its IP address
  asio::awaitable<bool> serve(Request request);  // whether the connection goes on
  void begin_span(Request& request, const Route* const* route);
  asio::awaitable<std::optional<Response>> learn_revoked(const Request& request);
  // Returns what `work` returned on a worker, or nullopt if the connection has ended or has given way before. The work keeps
  // `bytes` of memory meanwhile.
  template <typename Result>
  asio::awaitable<std::optional<Result>> on_worker(std::function<Result()> work, std::size_t bytes);
  asio::awaitable<Response> ask_front_end(Request request);
  asio::awaitable<bool> stream(Response response, Manner manner);
  asio::awaitable<void> watch_input();
  asio::awaitable<Packet> await_answer(Question question, bool watches_input);
  asio::awaitable<bool> send(Response response, Manner manner);
  // `beside`: what else is in memory until it is written.
  asio::awaitable<bool> write(std::string text, std::size_t beside = 0);
  // Writes the three texts one after the other. A large middle one is not copied.
  asio::awaitable<bool> write(std::string front, std::string middle, std::string back,
                              std::size_t beside = 0);
  asio::awaitable<bool> write_apart(std::string front, std::string middle, std::string back,
                                    std::size_t beside);
  void drop(std::string text);
  asio::awaitable<void> linger();
  void give_way();
  void on_late();

  std::chrono::milliseconds patience() const;  // with what is being read

  transport::Stream socket_;
  const Routes& routes_;
  service::Service& service_;
  const std::shared_ptr<FrontEnd> front_end_;  // or null
  const std::shared_ptr<SchemaDecoding> decoding_;
  const std::shared_ptr<service::LeaderQueries> leader_queries_;
  Permission permission_;
  std::string client_;  // once it was asked for
  std::string destination_;
  const transport::ConnectionLimits limits_;
  RequestParser parser_{routes_};
  transport::ReadTurns::Turn turn_;
  transport::Wakeup wakeup_;  // the node has answered, or the other is gone
  ReadDeadline read_deadline_;
  std::chrono::steady_clock::time_point request_began_;
  transport::MemoryBudget::Part memory_;
  const std::shared_ptr<ExposureLog> exposures_;
  // A large write keeps its share until its response is ready.
  std::optional<transport::Admission::Share> share_;
  // The call that is being served. The coroutine says this name again when it goes on.
  StepName step_;
  // The span of that call, if its client traces it.
  tracing::Span span_;
  bool is_open_ = true;
  bool is_receiving_ = false;  // or makes plain what it has received
  // A blocking query or a stream waits for news.
  bool is_waiting_ = false;
  bool is_dismissed_ = false;
  bool is_eof_ = false;   // the other has closed its side
  bool is_late_ = false;  // what was awaited did not come in time
};

}  // namespace bellwether::http

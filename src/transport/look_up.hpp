// transport/look_up.hpp: the addresses that a host's name leads to, asked of the system's resolver (getaddrinfo). That call
// blocks, for half a minute if a name server is dead, and Asio's resolver makes all of its calls on one thread: one slow name
// would hold up every other. So each name that is being looked up has a short-lived thread of its own here, and whoever asks
// for the same name meanwhile shares the answer. The end of the process waits for none of these threads.
// Threads: the I/O thread. There is one LookUps for each io_context.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/execution_context.hpp>
#include <asio/ip/address.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

namespace bellwether::transport {

class LookUps : public asio::execution_context::service {
 public:
  using key_type = LookUps;  // Asio finds the service by these two names
  static asio::execution_context::id id;

  struct Answer {
    std::error_code error;
    std::vector<asio::ip::address> addresses;  // the most promising first; empty if there is an error
  };
  using Done = std::function<void(const Answer& answer)>;
  using Resolver = std::function<Answer(const std::string& host)>;  // blocks; is called on any thread

  static LookUps& of(const asio::any_io_executor& executor);

  explicit LookUps(asio::execution_context& context);
  ~LookUps() override;

  // Calls `done` from the io_context, never from within start(). An address written as a number is answered at once.
  void start(const std::string& host, Done done);

  // The next answer for `host` begins with the address that worked, and ends with one that was of no use.
  void note_worked(const std::string& host, const asio::ip::address& address);
  void note_useless(const std::string& host, const asio::ip::address& address);

  void use(Resolver resolver);  // instead of the system's; for tests

  // Above that a look-up fails at once. Only names that resolve slowly add up: a cluster has at most 64 members.
  static constexpr std::size_t names_at_once_max = 256;
  // A name whose last lookup has succeeded has this higher limit, so that the silent names of health checks cannot fail it.
  static constexpr std::size_t working_names_at_once_max = 512;

 private:
  struct Return;  // the way back from a thread, closed when the io_context ends
  struct Experience {
    asio::ip::address address;
    bool has_worked = false;
  };

  void shutdown() override;
  void answer_later(const std::string& host, Answer answer);
  void on_answer(const std::string& host, Answer answer);
  void remember(const std::string& host, std::error_code error);
  void note(const std::string& host, Experience experience);
  void put_in_order(const std::string& host, std::vector<asio::ip::address>& addresses) const;

  std::shared_ptr<Return> return_;
  // This is empty unless a test has replaced the system's resolver.
  Resolver resolver_;
  std::map<std::string, std::vector<Done>> under_way_;
  std::map<std::string, Experience> experiences_;
  // The names that have had addresses and were not denied since, each with the error of its last lookup.
  std::map<std::string, std::error_code> existing_;
};

}  // namespace bellwether::transport

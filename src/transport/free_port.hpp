// transport/free_port.hpp: a TCP port that the kernel has chosen, and gives to nobody else while this object exists.
// The port is bound but does not listen, so a Listener can still take it (socket(7), SO_REUSEADDR).
// Threads: any.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>

namespace bellwether::transport {

class FreePort {
 public:
  FreePort() : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    const int on = 1;
    if (socket_ >= 0 && ::bind(socket_, generic, size) == 0 && ::getsockname(socket_, generic, &size) == 0 &&
        ::setsockopt(socket_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0)
      number_ = ntohs(address.sin_port);
  }
  ~FreePort() {
    if (socket_ >= 0) ::close(socket_);
  }
  FreePort(const FreePort&) = delete;
  FreePort& operator=(const FreePort&) = delete;

  // Returns 0 if no port is free.
  std::uint16_t number() const { return number_; }

 private:
  const int socket_;
  std::uint16_t number_ = 0;
};

}  // namespace bellwether::transport

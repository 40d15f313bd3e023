// transport/close_on_exec.hpp: sockets that a program started by exec() does not inherit. Asio opens its sockets without that flag.
// Threads: any.
#pragma once

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <asio/error.hpp>
#include <cerrno>
#include <system_error>

namespace bellwether::transport {

// Replaces the open() of a socket or an acceptor. The flag is set in the same system call, because another thread of the process may
// start a program at any moment.
template <typename Socket>
std::error_code open_close_on_exec(Socket& socket, const typename Socket::protocol_type& protocol) {
  const int descriptor = ::socket(protocol.family(), protocol.type() | SOCK_CLOEXEC, protocol.protocol());
  if (descriptor < 0) return {errno, asio::error::get_system_category()};
  std::error_code error;
  socket.assign(protocol, descriptor, error);
  if (error) ::close(descriptor);
  return error;
}

// Sets the flag on an accepted socket. The moment without it does no harm, since no program that listens starts other programs.
template <typename Socket>
void set_close_on_exec(Socket& socket) {
  static_cast<void>(::fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC));
}

}  // namespace bellwether::transport

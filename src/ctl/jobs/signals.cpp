#include "ctl/jobs/signals.hpp"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace bellwether::ctl {

Signals::Signals() {
  sigset_t taken{};
  sigemptyset(&taken);
  for (const int signal : {SIGCHLD, SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2})
    sigaddset(&taken, signal);
  sigprocmask(SIG_BLOCK, &taken, &before_);
  descriptor_ = ::signalfd(-1, &taken, SFD_NONBLOCK | SFD_CLOEXEC);
  if (descriptor_ < 0) throw std::system_error(errno, std::generic_category(), "signalfd");
}

Signals::~Signals() { ::close(descriptor_); }

std::optional<signalfd_siginfo> Signals::take() const {
  signalfd_siginfo signal{};
  return ::read(descriptor_, &signal, sizeof signal) == sizeof signal ? std::optional(signal) : std::nullopt;
}

void Signals::wait(std::chrono::milliseconds how_long) const {
  pollfd one{.fd = descriptor_, .events = POLLIN, .revents = 0};
  ::poll(&one, 1, static_cast<int>(how_long.count()));
}

void Signals::restore_in_child() const { sigprocmask(SIG_SETMASK, &before_, nullptr); }

}  // namespace bellwether::ctl

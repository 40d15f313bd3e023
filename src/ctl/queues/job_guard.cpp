#include "ctl/queues/job_guard.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>

#include "base/assert.hpp"

namespace bellwether::ctl {
namespace {

std::unexpected<Error> cannot_guard(int error) {
  const std::error_code code(error, std::generic_category());
  return failure(code, "cannot start the process that guards the jobs: " + code.message());
}

// The worker may have threads, so this process makes only system calls.
[[noreturn]] void guard_groups(int pipe, std::span<const pid_t> groups) {
  // A signal to the worker's process group, or to all processes of its name, must miss the guard.
  ::setsid();
  ::prctl(PR_SET_NAME, "bw-job-guard");
  ::dup2(pipe, STDIN_FILENO);
  ::closefrom(STDIN_FILENO + 1);
  char unused = 0;
  while (::read(STDIN_FILENO, &unused, 1) < 0 && errno == EINTR) {
  }
  for (const pid_t group : groups) {
    if (group > 0) ::kill(-group, SIGKILL);
  }
  ::_exit(0);
}

}  // namespace

JobGuard::~JobGuard() {
  if (pipe_ >= 0) {
    ::close(pipe_);
    // A stopped guard would never see the end of its pipe.
    ::kill(process_, SIGCONT);
    ::waitpid(process_, nullptr, 0);
  }
  if (!groups_.empty()) ::munmap(groups_.data(), groups_.size_bytes());
}

Result<void> JobGuard::start(std::size_t groups_max) {
  if (pipe_ >= 0) ::close(pipe_);
  pipe_ = -1;
  if (groups_.empty()) {
    void* memory = ::mmap(nullptr, groups_max * sizeof(pid_t), PROT_READ | PROT_WRITE,
                          MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) return cannot_guard(errno);
    groups_ = {static_cast<pid_t*>(memory), groups_max};
  }
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return cannot_guard(errno);
  // The guard keeps all signals blocked, so that it neither dies of one nor runs the worker's handlers.
  sigset_t all{};
  sigset_t before{};
  sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  process_ = ::fork();
  if (process_ == 0) guard_groups(ends[0], groups_);
  const int error = errno;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  ::close(ends[0]);
  if (process_ < 0) return ::close(ends[1]), cannot_guard(error);
  pipe_ = ends[1];
  return {};
}

void JobGuard::add(pid_t group) {
  const auto entry = std::ranges::find(groups_, 0);
  BELLWETHER_ASSERT(entry != groups_.end());
  *entry = group;
}

void JobGuard::remove(pid_t group) { std::ranges::replace(groups_, group, 0); }

}  // namespace bellwether::ctl

#include "storage/files/scratch_directory.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <string>
#include <tuple>

namespace bellwether::storage {

Result<std::filesystem::path> ScratchDirectory::create(const std::string& prefix) {
  const char* chosen = std::getenv("TMPDIR");
  const std::string parent = chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp";
  std::string path = parent + "/" + prefix + "-XXXXXX";
  std::array<int, 2> ends{};
  if (::pipe(ends.data()) == 0 && ::mkdtemp(path.data()) != nullptr) remover_ = ::fork();
  if (remover_ < 0) {
    return failure(std::errc::io_error, "cannot create a temporary directory in " + parent + ": " +
                                            std::generic_category().message(errno) +
                                            "; set TMPDIR to another place");
  }
  if (remover_ == 0) {
    for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGQUIT}) std::signal(signal, SIG_IGN);
    // Test runners kill a whole process group.
    ::setpgid(0, 0);
    ::close(ends[1]);
    char nothing = 0;
    std::ignore = ::read(ends[0], &nothing, 1);
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
    ::_exit(0);
  }
  ::close(ends[0]);
  pipe_ = ends[1];
  return path;
}

ScratchDirectory::~ScratchDirectory() {
  if (remover_ < 0) return;
  ::close(pipe_);
  ::waitpid(remover_, nullptr, 0);
}

}  // namespace bellwether::storage

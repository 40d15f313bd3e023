#include "ctl/terminal.hpp"

#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>

#include "ctl/cluster/watch_view.hpp"
#include "ctl/output.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::array interrupt_signals{SIGINT, SIGTERM, SIGHUP};
std::atomic<bool> interrupted{false};

void on_interrupt(int) { interrupted = true; }
void on_resize(int) {}  // it interrupts the poll, which is all that is wanted

// Screen of its own, no cursor; and back.
constexpr const char* take_over = "\x1b[?1049h\x1b[?25l";
constexpr const char* give_back = "\x1b[?25h\x1b[?1049l";

}  // namespace

bool Terminal::is_there() { return ::isatty(STDOUT_FILENO) == 1; }

Terminal::Terminal() {
  has_keys_ = ::isatty(STDIN_FILENO) == 1 && ::tcgetattr(STDIN_FILENO, &before_) == 0;
  if (has_keys_) {
    termios quiet = before_;
    quiet.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
    ::tcsetattr(STDIN_FILENO, TCSANOW, &quiet);
  }
  struct sigaction resized {};
  resized.sa_handler = on_resize;
  ::sigaction(SIGWINCH, &resized, nullptr);
  write_to_stdout(take_over);
}

Terminal::~Terminal() {
  write_to_stdout(give_back);
  if (has_keys_) ::tcsetattr(STDIN_FILENO, TCSANOW, &before_);
}

bool Terminal::show(const std::string& text) const {
  winsize size{};
  const bool is_known = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 && size.ws_row > 0;
  const std::string visible = clipped(text, is_known ? size.ws_col : 80, is_known ? size.ws_row : 24);
  std::string frame = "\x1b[H";  // drawn over what is there: nothing flickers
  for (const char c : visible) frame += c == '\n' ? std::string("\x1b[K\r\n") : std::string(1, c);
  return write_to_stdout(frame + "\x1b[K\x1b[J") == Written::all;
}

bool Terminal::wait(std::chrono::milliseconds how_long) const {
  pollfd keys{has_keys_ ? STDIN_FILENO : -1, POLLIN, 0};
  if (::poll(&keys, 1, static_cast<int>(how_long.count())) > 0) {
    char key = 'q';
    if (::read(STDIN_FILENO, &key, 1) <= 0 || key == 'q' || key == 'Q') return false;
  }
  return !is_interrupted();
}

void catch_interrupts() {
  struct sigaction action {};
  action.sa_handler = on_interrupt;
  for (const int signal : interrupt_signals) ::sigaction(signal, &action, nullptr);
}

InterruptsCaught::InterruptsCaught() {
  for (std::size_t at = 0; at < former_.size(); ++at)
    ::sigaction(interrupt_signals.at(at), nullptr, &former_.at(at));
  catch_interrupts();
}

InterruptsCaught::~InterruptsCaught() {
  for (std::size_t at = 0; at < former_.size(); ++at)
    ::sigaction(interrupt_signals.at(at), &former_.at(at), nullptr);
}

bool is_interrupted() { return interrupted; }

bool wait_or_interrupted(std::chrono::milliseconds how_long) {
  if (!is_interrupted()) ::poll(nullptr, 0, static_cast<int>(how_long.count()));
  return !is_interrupted();
}

}  // namespace bellwether::ctl

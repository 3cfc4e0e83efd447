#include "tools/cli/top/screen.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <string_view>

namespace henge::cli {
namespace {

// The sequences of ECMA-48 and xterm, which all terminals of today know.
constexpr std::string_view kEnter = "\033[?1049h\033[?25l";  // another screen, without the cursor
constexpr std::string_view kLeave = "\033[?25h\033[?1049l";
constexpr std::string_view kHome = "\033[H";
constexpr std::string_view kEndLine = "\033[K";
constexpr std::string_view kClearRest = "\033[J";

}  // namespace

void Screen::Enter() {
  tcgetattr(STDIN_FILENO, &before_);
  restored_ = false;
  termios keys = before_;
  keys.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
  // Ctrl-Z and Ctrl-\ would leave the terminal as it is here.
  for (int key : {VSUSP, VQUIT}) keys.c_cc[key] = _POSIX_VDISABLE;
  tcsetattr(STDIN_FILENO, TCSANOW, &keys);
  out_ << kEnter << std::flush;
}

Screen::Size Screen::size() {
  winsize window{};
  if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) != 0 || window.ws_col == 0 || window.ws_row == 0) return {};
  return {.width = window.ws_col, .height = window.ws_row};
}

void Screen::Draw(const std::vector<std::string>& lines) {
  std::string frame(kHome);
  for (size_t i = 0; i < lines.size(); ++i) {
    if (i > 0) frame += "\r\n";
    frame += lines[i];
    frame += kEndLine;
  }
  frame += kClearRest;
  out_ << frame << std::flush;
}

std::optional<char> Screen::Key(std::chrono::milliseconds patience) {
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  if (poll(&input, 1, static_cast<int>(std::max<int64_t>(0, patience.count()))) <= 0) return std::nullopt;
  char key = 0;
  return read(STDIN_FILENO, &key, 1) == 1 ? key : 'q';
}

void Screen::Restore() {
  if (restored_.exchange(true)) return;
  // Not through the stream, which the thread that draws may use.
  if (write(STDOUT_FILENO, kLeave.data(), kLeave.size()) > 0) tcsetattr(STDIN_FILENO, TCSANOW, &before_);
}

}  // namespace henge::cli

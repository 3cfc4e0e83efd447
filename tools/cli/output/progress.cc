#include "tools/cli/output/progress.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

constexpr int kBarWidth = 24;
constexpr std::chrono::milliseconds kRedraw{100};

}  // namespace

std::string ProgressBar(double share) {
  const int filled = static_cast<int>(std::clamp(share, 0.0, 1.0) * kBarWidth);
  std::string bar = std::string(static_cast<size_t>(filled), '=');
  if (filled < kBarWidth) bar += '>';
  bar.resize(kBarWidth, ' ');
  return absl::StrCat("[", bar, "]");
}

std::string ProgressLine(const ProgressState& state, const std::string& unit) {
  std::string line;
  if (state.share >= 0) {
    line = absl::StrFormat("%s %3.0f %%  ", ProgressBar(state.share), std::min(state.share, 1.0) * 100);
  }
  absl::StrAppend(&line, state.items, " ", unit, "  ", HumanBytes(state.bytes));
  if (state.seconds > 0) {
    absl::StrAppend(&line, absl::StrFormat("  %.0f %s/s", static_cast<double>(state.items) / state.seconds, unit));
  }
  return line;
}

Progress::Progress(Terminal& terminal, bool wanted, std::string unit)
    : err_(terminal.err),
      draws_(wanted && terminal.redraws()),
      unit_(std::move(unit)),
      begun_(std::chrono::steady_clock::now()),
      drawn_at_(begun_ - kRedraw) {}

Progress::~Progress() { Clear(); }

void Progress::Update(double share, uint64_t items, uint64_t bytes) {
  if (IsDue()) Draw(ProgressLine({share, items, bytes, seconds()}, unit_));
}

void Progress::Show(const std::string& line) {
  if (IsDue()) Draw(line);
}

bool Progress::IsDue() const { return draws_ && std::chrono::steady_clock::now() - drawn_at_ >= kRedraw; }

void Progress::Draw(const std::string& line) {
  drawn_at_ = std::chrono::steady_clock::now();
  const size_t rest = drawn_bytes_ > line.size() ? drawn_bytes_ - line.size() : 0;
  drawn_bytes_ = line.size();
  err_ << '\r' << line << std::string(rest, ' ') << std::flush;
}

void Progress::Clear() {
  if (drawn_bytes_ > 0) err_ << '\r' << std::string(drawn_bytes_, ' ') << '\r' << std::flush;
  drawn_bytes_ = 0;
}

double Progress::seconds() const {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - begun_).count();
}

}  // namespace henge::cli

#include "node/frontend/resp/port_stats.h"

#include <algorithm>

#include "absl/strings/ascii.h"

namespace henge {
namespace {

constexpr size_t kErrorCodeBytesMax = 32;

}  // namespace

void PortStats::NoteError(std::string_view reply) {
  const std::string_view start = reply.substr(1, kErrorCodeBytesMax);
  const size_t space = start.find(' ');
  std::string code(space == std::string_view::npos ? "ERR" : start.substr(0, space));
  // It becomes a name in INFO.
  std::ranges::replace_if(
      code, [](unsigned char c) { return !absl::ascii_isalnum(c); }, '_');
  const std::lock_guard lock(mutex_);
  if (errors_.size() < kErrorCodesMax || errors_.contains(code)) ++errors_[code];
}

PortTally PortStats::Sum() const {
  PortTally sum{{}, std::vector<CommandTally>(tallies_.front().commands.size())};
  for (const PortTally& tally : tallies_) {
    sum.figures.Add(tally.figures);
    for (size_t i = 0; i < sum.commands.size(); ++i) {
      for (const auto cell :
           {&CommandTally::calls, &CommandTally::microseconds, &CommandTally::rejected, &CommandTally::failed}) {
        (sum.commands[i].*cell).Add((tally.commands[i].*cell).Get());
      }
    }
  }
  return sum;
}

PortStats::Report PortStats::Read() const {
  const std::lock_guard lock(mutex_);
  return {at_reset_, Sum(), errors_};
}

void PortStats::Reset() {
  const std::lock_guard lock(mutex_);
  at_reset_ = Sum();
  errors_.clear();
}

}  // namespace henge

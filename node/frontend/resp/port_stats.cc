#include "node/frontend/resp/port_stats.h"

#include <algorithm>

#include "absl/strings/ascii.h"

namespace henge {
namespace {

constexpr size_t kErrorCodeBytesMax = 32;
constexpr size_t kRateSamples = 3;

}  // namespace

void PortStats::NoteError(std::string_view reply) {
  const std::string_view start = reply.substr(1, kErrorCodeBytesMax);
  const size_t space = start.find(' ');
  std::string code(space == std::string_view::npos ? "ERR" : start.substr(0, space));
  // The code becomes a field name in INFO, so only letters and digits are kept.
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

PortStats::Sample PortStats::SampleAt(MonotonicTime now) const {
  Sample sample{now};
  for (const PortTally& tally : tallies_) {
    sample.commands += tally.figures.commands;
    sample.received_bytes += tally.figures.received;
    sample.sent_bytes += tally.figures.sent;
  }
  return sample;
}

void PortStats::TakeSample(MonotonicTime now) {
  const std::lock_guard lock(mutex_);
  samples_.push_back(SampleAt(now));
  if (samples_.size() > kRateSamples) samples_.pop_front();
}

PortRates PortStats::Rates(MonotonicTime now) const {
  const std::lock_guard lock(mutex_);
  if (samples_.empty()) return {};
  const Sample& then = samples_.front();
  const Sample present = SampleAt(now);
  const double seconds = std::chrono::duration<double>(std::max(now - then.time, kSampleInterval)).count();
  const auto rate = [&](uint64_t Sample::*count) {
    return static_cast<double>(present.*count - then.*count) / seconds;
  };
  return {rate(&Sample::commands), rate(&Sample::received_bytes), rate(&Sample::sent_bytes)};
}

void PortStats::Reset() {
  const std::lock_guard lock(mutex_);
  at_reset_ = Sum();
  errors_.clear();
}

}  // namespace henge

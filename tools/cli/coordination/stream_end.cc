#include "tools/cli/coordination/stream_end.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::cli {
namespace {

// How often Await() checks that the output still has a reader, such as `head`. A watch may print nothing for days, so
// it can't rely on a failed write.
constexpr std::chrono::milliseconds kReaderPollInterval{200};
constexpr std::chrono::seconds kBreakTellInterval{10};

}  // namespace

Watch::BreakFunction StreamEnd::OnBreak() {
  return [this](const absl::Status& why, bool is_final) {
    if (is_final) return End(why);
    const std::lock_guard lock(mutex_);
    const auto now = std::chrono::steady_clock::now();
    if (told_break_.has_value() && now - *told_break_ < kBreakTellInterval) return;
    told_break_ = now;
    context_.Say(absl::StrCat("the watch goes on at the next node that serves it: ", why.message()));
  };
}

void StreamEnd::Flush() {
  if (!context_.out().flush()) Finish();
}

void StreamEnd::End(absl::Status status) {
  const std::lock_guard lock(mutex_);
  if (!status_.has_value()) status_ = std::move(status);
  ended_.notify_all();
}

absl::Status StreamEnd::Await() {
  std::unique_lock lock(mutex_);
  const std::function<bool()>& has_no_reader = context_.terminal().out_has_no_reader;
  while (!ended_.wait_for(lock, kReaderPollInterval, [this] { return status_.has_value(); })) {
    if (has_no_reader != nullptr && has_no_reader()) break;
  }
  return status_.value_or(absl::OkStatus());
}

}  // namespace henge::cli

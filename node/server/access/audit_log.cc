#include "node/server/access/audit_log.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace henge {
namespace {

// Of what a client has chosen.
constexpr size_t kTextBytesMax = 128;
constexpr size_t kReasonBytesMax = 512;

std::string Clipped(std::string_view text, size_t bytes_max = kTextBytesMax) {
  return std::string(text.substr(0, bytes_max));
}

}  // namespace

bool AuditLog::MaySay(const Caller& caller, const Need& need, uint64_t* unsaid) {
  std::lock_guard lock(mutex_);
  RepeatGuard& guard = caller.name.empty() ? nameless_said_ : known_said_;
  const std::string thing = absl::StrCat(AbslText(caller.name), "/", AbslText(need.request), "/", Clipped(need.bucket));
  if (!guard.MaySay(thing, clock_.Now())) {
    ++unsaid_;
    return false;
  }
  *unsaid = std::exchange(unsaid_, 0);
  return true;
}

void AuditLog::Note(const Caller& caller, const Need& need, const absl::Status& verdict) {
  uint64_t unsaid = 0;
  if (!verdict.ok()) {
    ++figures_.denied;
    if (!MaySay(caller, need, &unsaid)) return;
  }
  tracer_.Event(verdict.ok() ? Severity::kInfo : Severity::kWarning, "Audit",
                {{"decision", std::string(verdict.ok() ? "allowed" : "denied")},
                 {"principal", Clipped(caller.name)},
                 {"address", std::string(caller.address)},
                 {"request", std::string(need.request)},
                 {"bucket", Clipped(need.bucket)},
                 {"about", Clipped(need.about)},
                 {"why", Clipped(StdText(verdict.message()), kReasonBytesMax)},
                 {"unsaid_denials", unsaid}});
}

}  // namespace henge

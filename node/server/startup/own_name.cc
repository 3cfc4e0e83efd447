#include "node/server/startup/own_name.h"

#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <thread>

#include "absl/strings/str_cat.h"
#include "platform/net/host_port.h"

namespace henge {
namespace {

constexpr Duration kNameLookupPause = std::chrono::seconds(1);
// How often a wait for a slow DNS server looks whether the process is to end.
constexpr Duration kStopLookInterval = std::chrono::milliseconds(200);

}  // namespace

void LogUnknownName(const std::string& address, const absl::Status& why, Tracer& tracer) {
  tracer.Event(Severity::kWarning, "StartWaitsForName",
               {{"host", SplitHostPort(address).host}, {"why", std::string(why.message())}});
}

absl::Status OwnName::Await(const std::vector<std::string>& addresses) {
  for (const std::string& address : addresses) {
    absl::Status known = Ask(address);
    while (absl::IsNotFound(known)) {
      HENGE_RETURN_IF_ERROR(Pause(address, known));
      known = Ask(address);
    }
    HENGE_RETURN_IF_ERROR(known);
  }
  if (std::exchange(waits_, false)) tell_("starting");
  return absl::OkStatus();
}

absl::Status OwnName::Ask(const std::string& address) {
  auto promise = std::make_shared<std::promise<absl::Status>>();
  std::future<absl::Status> answer = promise->get_future();
  std::thread([promise, lookup = lookup_, address] { promise->set_value(lookup(address)); }).detach();
  while (answer.wait_for(kStopLookInterval) != std::future_status::ready) {
    if (const auto reason = stop_.reason(); reason.has_value()) return absl::CancelledError(reason->text);
    Say(address, absl::UnavailableError("no DNS server has answered yet"));
  }
  return answer.get();
}

void OwnName::Say(const std::string& address, const absl::Status& why) {
  const std::string host = SplitHostPort(address).host;
  waits_ = true;
  tell_(absl::StrCat("waiting until its own name ", host, " is known"));
  if (std::exchange(said_, host) != host) LogUnknownName(address, why, tracer_);
}

absl::Status OwnName::Pause(const std::string& address, const absl::Status& why) {
  Say(address, why);
  stop_.WaitFor(kNameLookupPause);
  const std::optional<StopEvent::Reason> reason = stop_.reason();
  return reason.has_value() ? absl::CancelledError(reason->text) : absl::OkStatus();
}

}  // namespace henge

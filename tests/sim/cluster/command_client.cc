#include "tests/sim/cluster/command_client.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "core/base/check.h"

namespace henge::sim {
namespace {

constexpr Duration kCommandGrace = std::chrono::milliseconds(100);

}  // namespace

CommandEnd EndOfCommands(const CommandReply& reply) {
  using Kind = CommandEnd::Kind;
  const absl::StatusOr<RespValue> value = ParseRespValue(reply.replies.at(0));
  HENGE_CHECK(value.ok());
  const Kind failure = reply.in_doubt ? Kind::kUnknown : Kind::kRefused;
  return {reply.status.ok() ? Kind::kAnswered : failure, reply.status.ok() && reply.exclusive, *value};
}

void SendCommands(SimScheduler& scheduler, SimNode& node, CommandRequest request,
                  std::function<void(CommandEnd)> done) {
  const auto open = std::make_shared<std::function<void(CommandEnd)>>(std::move(done));
  const auto end_after = [&scheduler, open](Duration delay, const CommandEnd& end) {
    scheduler.After(delay, [open, end] {
      if (*open) std::exchange(*open, nullptr)(end);
    });
  };
  const Duration budget = request.budget;
  if (!node.running()) return end_after(Duration{0}, {CommandEnd::Kind::kRefused});
  absl::StatusOr<Pass<CommandRequest>> pass = node.node().door().Admit({"simulated", ""}, std::move(request));
  if (!pass.ok()) return end_after(Duration{0}, {CommandEnd::Kind::kRefused});
  end_after(budget + kCommandGrace, {CommandEnd::Kind::kUnknown});
  node.node().Serve(*std::move(pass),
                    [end_after](const CommandReply& reply) { end_after(Duration{0}, EndOfCommands(reply)); });
}

CommandEnd AwaitCommands(SimScheduler& scheduler, SimNode& node, CommandRequest request) {
  const auto end = std::make_shared<std::optional<CommandEnd>>();
  const SimTime limit = scheduler.now() + request.budget + 2 * kCommandGrace;
  SendCommands(scheduler, node, std::move(request), [end](CommandEnd got) { *end = std::move(got); });
  scheduler.RunUntilTrue([end] { return end->has_value(); }, limit);
  return end->value_or(CommandEnd());
}

}  // namespace henge::sim

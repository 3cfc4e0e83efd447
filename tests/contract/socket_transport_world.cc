// Runs the suite of transport_contract.cc on peer sockets. Both ends are in one process and talk over loopback. The
// last of four shards makes the calls.
#include <thread>
#include <utility>

#include "tests/contract/socket_member.h"
#include "tests/contract/transport_contract.h"
#include "tests/support/run_and_wait.h"

namespace henge::contract {
namespace {

constexpr int kCallingShard = 3;

class SocketTransportWorld final : public TransportWorld {
 public:
  explicit SocketTransportWorld(TransportLimits limits)
      : caller_(ring_, "a", {.shards = kCallingShard + 1, .listens = false, .calls_max = limits.calls_max}) {
    caller_.Connect();
  }

  MemberId caller() const override { return caller_.id(); }
  MemberId callee() const override { return callee_.id(); }
  MemberId stranger() const override { return MemberId(99); }

  Transport& transport() override { return caller_.hub().transport(kCallingShard); }
  MonotonicTime CallerNow() const override { return caller_.clock().Now(); }
  MonotonicTime CalleeNow() const override { return callee_.clock().Now(); }
  void OnCallerLoop(Closure closure) override { HENGE_CHECK(RunAndWait(caller_loop_, std::move(closure))); }
  void OnCalleeLoop(Closure closure) override { HENGE_CHECK(RunAndWait(callee_loop_, std::move(closure))); }
  bool IsOnCallerLoop() const override { return caller_loop_.OnLoop(); }
  bool IsOnCalleeLoop() const override { return callee_loop_.OnLoop(); }
  void Serve(PeerHandler* handler) override { callee_.Serve(handler); }

  bool AwaitTrue(std::function<bool()> done) override { return Eventually(done); }
  void Pass(Duration span) override { std::this_thread::sleep_for(span); }

  void BreakConnection() override { caller_.hub().Drop(); }
  void StopCallee() override { callee_.Stop(); }

 private:
  const RingPtr ring_ = RingOfTwo();
  SocketMember callee_{ring_, "b", {}};
  SocketMember caller_;
  LoopExecutor& callee_loop_ = callee_.loop(0);
  LoopExecutor& caller_loop_ = caller_.loop(kCallingShard);
};

}  // namespace

std::unique_ptr<TransportWorld> MakeTransportWorld(TransportLimits limits) {
  return std::make_unique<SocketTransportWorld>(limits);
}

}  // namespace henge::contract

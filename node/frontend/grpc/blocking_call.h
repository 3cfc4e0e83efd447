// A call of Kv.Execute with a blocking command. The wait ends with the call, or with the client's credentials.
//
// Owned by gRPC, whose threads run the reactions.
#pragma once

#include <grpcpp/support/server_callback.h>

#include <memory>

#include "core/runtime/client_wait.h"
#include "node/server/access/client_identity.h"
#include "node/shards/door.h"

namespace henge {

class BlockingCall final : public grpc::ServerUnaryReactor {
 public:
  BlockingCall(const Door& door, const ClientProof& proof) : door_(door), client_(proof, "unary") {}

  const std::shared_ptr<ClientWait>& wait() const { return wait_; }

 private:
  void OnCancel() override { wait_->Stop(ClientWait::Reason::kGone); }
  void OnDone() override { delete this; }

  // On the dispatcher's loop.
  void CheckClient() {
    if (!door_.CheckRight(client_.By(door_), {"command", Role::kNone}).ok()) wait_->Stop(ClientWait::Reason::kDenied);
  }

  const Door& door_;
  ClientIdentity client_;
  const std::shared_ptr<ClientWait> wait_ = std::make_shared<ClientWait>([this] { CheckClient(); });
};

}  // namespace henge

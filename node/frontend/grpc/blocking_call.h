// A call of Kv.Execute that runs a blocking command. The command stops waiting when the call is cancelled or the
// client's credentials are no longer valid.
//
// gRPC owns the call, and runs its reactions on its own threads.
#pragma once

#include <grpcpp/support/server_callback.h>

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "core/runtime/client_wait.h"
#include "node/frontend/grpc/held_calls.h"
#include "node/server/access/client_identity.h"
#include "node/shards/door.h"

namespace henge {

// The blocking commands that clients can stop by id. Ids are random, so only a command's client knows its id.
// Thread-safe.
class NamedWaits {
 public:
  // Registers `wait`. Returns false if `id` is already in use.
  bool Add(uint64_t id, std::shared_ptr<ClientWait> wait) {
    const std::lock_guard lock(mutex_);
    return waits_.emplace(id, std::move(wait)).second;
  }
  void Remove(uint64_t id) {
    const std::lock_guard lock(mutex_);
    waits_.erase(id);
  }
  absl::Status End(uint64_t id) {
    const std::lock_guard lock(mutex_);
    const auto found = waits_.find(id);
    if (found == waits_.end()) return absl::NotFoundError("no command waits under this id");
    found->second->Stop(ClientWait::Reason::kGone);
    return absl::OkStatus();
  }

 private:
  std::mutex mutex_;
  std::map<uint64_t, std::shared_ptr<ClientWait>> waits_;
};

class BlockingCall final : public CancellableCall {
 public:
  // `named` must outlive the call.
  BlockingCall(const Door& door, const ClientProof& proof, NamedWaits& named, uint64_t id)
      : door_(door), client_(proof, "unary"), named_(named), id_(id != 0 && named.Add(id, wait_) ? id : 0) {}

  const std::shared_ptr<ClientWait>& wait() const { return wait_; }

 private:
  void OnCancel() override {
    CancellableCall::OnCancel();
    wait_->Stop(ClientWait::Reason::kGone);
  }
  void OnDone() override {
    if (id_ != 0) named_.Remove(id_);
    delete this;
  }

  // Stops the wait if the client is no longer authenticated. Runs on the dispatcher's loop.
  void CheckClient() {
    if (!door_.CheckRight(client_.By(door_), {"command", Role::kNone}).ok()) wait_->Stop(ClientWait::Reason::kDenied);
  }

  const Door& door_;
  ClientIdentity client_;
  const std::shared_ptr<ClientWait> wait_ = std::make_shared<ClientWait>([this] { CheckClient(); });
  NamedWaits& named_;
  const uint64_t id_;  // The wait's id in named_, or 0 if it is not registered there.
};

}  // namespace henge

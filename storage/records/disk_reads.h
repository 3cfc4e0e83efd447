// Reads records on the engine's workers, and asks again for those that the engine has put off. Internal to storage.
//
// The engine puts reads off while too many bytes wait for the loops (StoreEngine::ReadBlocking). Such reads wait here,
// and go back a few at a time. New reads pass them, so small records don't wait behind large ones.
//
// Loop-affine; owned by a ReplicaStore. A Request has the member `key`.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/check.h"
#include "core/runtime/executor.h"
#include "storage/records/store_engine.h"

namespace henge {

template <class Request>
class DiskReads {
 public:
  // Runs once for each request.
  using ReadFn = absl::AnyInvocable<void(Request, StoreEngine::ReadResult)>;

  DiskReads(StoreEngine& engine, Executor& loop, ReadFn read) : engine_(engine), loop_(loop), read_(std::move(read)) {}

  // `owner` keeps this object alive. An answer after its end does nothing.
  void Start(std::vector<Request> requests, std::weak_ptr<void> owner) {
    Ask(std::move(requests), std::move(owner), /*again=*/false);
  }

 private:
  static constexpr size_t kAskedAgainAtOnce = 16;

  void Ask(std::vector<Request> requests, std::weak_ptr<void> owner, bool again) {
    std::vector<RecordKey> keys;
    keys.reserve(requests.size());
    for (const Request& request : requests) keys.push_back(request.key);
    engine_.ReadBlocking(std::move(keys), loop_,
                         [this, owner = std::move(owner), requests = std::move(requests),
                          again](std::vector<StoreEngine::ReadResult> results) mutable {
                           const std::shared_ptr<void> alive = owner.lock();
                           if (alive == nullptr) return;
                           Deliver(std::move(requests), std::move(results));
                           if (again) asking_again_ = false;
                           AskAgain(std::move(owner));
                         });
  }

  void Deliver(std::vector<Request> requests, std::vector<StoreEngine::ReadResult> results) {
    HENGE_CHECK(results.size() == requests.size());
    for (size_t i = 0; i < requests.size(); ++i) {
      if (absl::IsAborted(results[i].status())) {
        put_off_.push_back(std::move(requests[i]));
      } else {
        read_(std::move(requests[i]), std::move(results[i]));
      }
    }
  }

  // In the next turn, because the bytes of the running answer still count.
  void AskAgain(std::weak_ptr<void> owner) {
    if (put_off_.empty() || std::exchange(asking_again_, true)) return;
    loop_.RunAt(MonotonicTime(), [this, owner = std::move(owner)]() mutable {
      const std::shared_ptr<void> alive = owner.lock();
      if (alive == nullptr) return;
      std::vector<Request> requests;
      for (; !put_off_.empty() && requests.size() < kAskedAgainAtOnce; put_off_.pop_front()) {
        requests.push_back(std::move(put_off_.front()));
      }
      Ask(std::move(requests), std::move(owner), /*again=*/true);
    });
  }

  StoreEngine& engine_;
  Executor& loop_;
  ReadFn read_;
  std::deque<Request> put_off_;  // bounded by the callers' limits for requests in flight
  bool asking_again_ = false;
};

}  // namespace henge

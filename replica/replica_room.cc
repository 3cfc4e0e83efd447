// Writes that wait for memory (write_memory.h). They start again from the record as it is then.
#include <chrono>
#include <utility>

#include "replica/replica_impl.h"

namespace henge {
namespace {

// A merge doesn't know the deadline of its caller. This is the usual one.
constexpr Duration kMergeRoomPatience = std::chrono::seconds(5);

}  // namespace

void Replica::Impl::AwaitRoom(MintCommand command, size_t bytes, MintedFn minted, DurableFn durable) {
  const MonotonicTime deadline = command.deadline;
  minting_.Wait(bytes, nullptr, deadline,
                [this, command = std::move(command), minted = std::move(minted),
                 durable = std::move(durable)](absl::StatusOr<ReadBudget::Ticket> room) mutable {
                  if (!room.ok()) return minted(room.status());
                  Mint(std::move(command), std::move(minted), std::move(durable), *std::move(room));
                });
}

void Replica::Impl::AwaitRoom(MergeRequest request, size_t bytes, MergeFn done, bool given_up) {
  merging_.Wait(bytes, nullptr, env_.clock.Now() + kMergeRoomPatience,
                [this, given_up, request = std::move(request),
                 done = std::move(done)](absl::StatusOr<ReadBudget::Ticket> room) mutable {
                  if (!room.ok()) return done(room.status());
                  Merge(std::move(request), std::move(done), given_up, *std::move(room));
                });
}

}  // namespace henge

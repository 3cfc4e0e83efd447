// One shard's calls to the peers: gathered over a turn of its loop, sent as few fragments to each peer.
//
// Loop-affine, except the methods that begin with Post, which any thread may call. Owned by the hub.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "core/base/figures.h"
#include "core/runtime/clock.h"
#include "core/runtime/executor.h"
#include "core/runtime/transport.h"
#include "node/peer/peer_link.h"
#include "node/peer/pending_calls.h"

namespace henge {

class ShardTransport : public Transport {
 public:
  // Of the calls to one peer.
  struct PeerFigures : FigureSet {
    explicit PeerFigures(const std::string& peer)
        : calls(this, "henge_peer_calls_total", "Calls to a peer.", {"peer", peer}),
          failures(this, "henge_peer_calls_failed_total", "Calls without a peer's answer.", {"peer", peer}) {}
    Counter calls;
    Counter failures;
  };

  // `calls_max`: unanswered calls to one peer.
  ShardTransport(int shard, Executor& loop, const Clock& clock, size_t calls_max);

  // From now on `link` leads to a peer, under this number; without a link, nothing does. Calls under way on an earlier
  // link fail. Any thread.
  void PostPeer(int peer, std::shared_ptr<PeerLink> link, std::shared_ptr<PeerFigures> figures);

  void Call(MemberId to, PeerRequest request, MonotonicTime deadline, Callback done) override;
  bool IsConnected(MemberId to) const override;
  MonotonicTime BusyUntil(MemberId peer) const override;
  void NoteBusy(MemberId peer, MonotonicTime until) override;

  // Those that this shard's own socket has brought.
  void TakeAnswers(v1::PeerFrame* frame);
  void PostBroken(int peer, uint64_t stream, absl::Status why);

 private:
  // The calls that one turn sends to one peer.
  struct Outgoing {
    std::string fragment;
    std::vector<uint64_t> ids;  // of the calls in it
  };
  struct Peer {
    std::shared_ptr<PeerLink> link;  // null: no peer has this number
    std::shared_ptr<PeerFigures> figures;
    Outgoing out;
    uint64_t under_way = 0;  // calls, and items of lists
  };

  void SetPeer(int index, std::shared_ptr<PeerLink> link, std::shared_ptr<PeerFigures> figures);
  int IndexOf(MemberId member) const;
  // Fails a call that was not sent. `done` runs later, never inside Call().
  void FailLater(Callback done, absl::Status why);
  void Encode(int peer, uint64_t id, PeerRequest&& request, Duration budget);
  void Complete(uint64_t id, absl::StatusOr<PeerReply>&& reply);
  void TakePart(uint64_t id, absl::StatusOr<PeerReply>&& part);
  void Flush();
  void SendTo(int peer, bool is_large = false);
  Callback Take(PendingCalls::Call* call, bool ok);
  template <class Matches>
  std::vector<Callback> TakeAll(Matches matches);
  void ArmSweep(MonotonicTime deadline);
  void Sweep();

  const int shard_;
  Executor& loop_;
  const Clock& clock_;
  const size_t calls_max_;
  PendingCalls pending_;
  std::vector<Peer> peers_;  // by the hub's numbers
  bool flush_deferred_ = false;
  std::vector<std::pair<Callback, absl::Status>> failing_;
  // One per alternative: reused, so that its parts are allocated once.
  std::array<v1::PeerCall, std::variant_size_v<PeerRequest>> scratch_;
  bool sweep_armed_ = false;
  bool sweep_was_put_off_ = false;
  TimerId sweep_timer_{0};
  MonotonicTime sweep_at_;
};

}  // namespace henge

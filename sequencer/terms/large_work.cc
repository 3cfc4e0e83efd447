#include "sequencer/terms/large_work.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "core/base/byte_codec.h"
#include "core/model/messages/ballots.h"

namespace henge {
namespace {

// A busy notice is sent as a VoteKind::kAsk request. Its payload is this text, a byte that says whether the partition's
// replicas repeat the notice, and the size of the work as a varint.
constexpr std::string_view kBusyNotice = "busy";
constexpr Duration kBusyNoticePause = std::chrono::milliseconds(100);
// The busy time announced per MiB. It covers the longest step that a loop or a disk can't interrupt.
constexpr Duration kBusyTimeOfMiB = std::chrono::milliseconds(40);

Duration BusyTimeOf(size_t bytes) { return kBusyAfterProgress + kBusyTimeOfMiB * static_cast<int64_t>(bytes >> 20); }

}  // namespace

LargeWork::Token LargeWork::Begin(PartitionId partition, size_t bytes) {
  if (bytes < kLargeWorkBytes || ring_->state().level < kLevelOfLargeWork) return nullptr;
  auto work = std::make_shared<Work>(Work{partition, std::min(bytes, kSocketFrameBytesMax)});
  if (works_.empty()) RepeatLater();
  works_.push_back(work);
  Announce(*work, /*for_holders=*/true);
  return work;
}

void LargeWork::NoteSlowTransfer(PartitionId partition) {
  if (ring_->state().level >= kLevelOfLargeWork) Announce({partition}, /*for_holders=*/false);
}

void LargeWork::RepeatLater() {
  env_.executor.RunAt(env_.clock.Now() + kBusyNoticePause, [this] {
    std::erase_if(works_, [](const std::weak_ptr<Work>& work) { return work.expired(); });
    std::map<PartitionId, size_t> largest;
    for (const std::weak_ptr<Work>& one : works_) {
      const Work work = *one.lock();
      largest[work.partition] = std::max(largest[work.partition], work.bytes);
    }
    for (const auto& [partition, bytes] : largest) Announce({partition, bytes}, /*for_holders=*/true);
    if (!works_.empty()) RepeatLater();
  });
}

std::string LargeWork::NoticeOf(size_t bytes, bool for_holders) {
  std::string notice;
  ByteWriter out(&notice);
  out.Raw(kBusyNotice);
  out.Byte(for_holders ? 1 : 0);
  out.Varint(bytes);
  return notice;
}

void LargeWork::Announce(const Work& work, bool for_holders) {
  const MonotonicTime until = env_.clock.Now() + BusyTimeOf(work.bytes);
  if (!for_holders && until < own_until_ + kBusyNoticePause / 2) return;
  own_until_ = std::max(own_until_, until);
  VoteRequest notice{.key = PromiseKey(work.partition), .epoch = ring_->Epoch(work.partition)};
  notice.object = NoticeOf(work.bytes, for_holders);
  for (const Member& member : ring_->state().members) {
    if (member.id == self_ || !env_.transport.IsConnected(member.id)) continue;
    env_.transport.Call(member.id, notice, until, [](const absl::StatusOr<PeerReply>&) {});
  }
}

bool LargeWork::TakeNotice(MemberId from, const VoteRequest& request) {
  if (request.kind != VoteKind::kAsk || !request.object.starts_with(kBusyNotice)) return false;
  ByteReader in(std::string_view(request.object).substr(kBusyNotice.size()));
  const bool for_holders = in.Byte() != 0;
  const Work work{request.key.partition, in.VarintUpTo(kSocketFrameBytesMax)};
  if (!in.AtEnd()) return false;
  env_.transport.NoteBusy(from, env_.clock.Now() + BusyTimeOf(work.bytes));
  if (for_holders && ring_->Holds(work.partition, self_)) Announce(work, /*for_holders=*/false);
  return true;
}

}  // namespace henge

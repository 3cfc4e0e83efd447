#include "replica/model/reap_wait.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

namespace henge {

std::string_view WordOf(ReapHold why) {
  switch (why) {
    case ReapHold::kNothing:
      return "next-round";
    case ReapHold::kDown:
      return "member-down";
    case ReapHold::kMove:
      return "move";
    case ReapHold::kFormer:
      return "former-records";
    case ReapHold::kRecovering:
      return "recovering";
    case ReapHold::kOldDisk:
      return "old-disk";
    case ReapHold::kOtherState:
      return "cluster-state";
    case ReapHold::kHint:
      return "hint";
    case ReapHold::kMark:
      return "dirty-mark";
    case ReapHold::kRequest:
      return "request";
    case ReapHold::kDifference:
      return "difference";
    case ReapHold::kClocks:
      return "clocks";
    case ReapHold::kSite:
      return "site";
  }
  return "unknown";
}

std::string TextOf(const ReapWait& wait, const ClusterState& state) {
  const std::string member = state.NameOf(wait.member);
  switch (wait.why) {
    case ReapHold::kNothing:
      return "the next round takes them";
    case ReapHold::kDown: {
      const Member* listed = state.FindMember(wait.member);
      if (listed == nullptr || listed->status != MemberStatus::kJoining) {
        return absl::StrCat(member, " is down or does not answer");
      }
      return absl::StrCat(member, " is joining and does not answer: start it, or give it up by 'henge cluster remove ",
                          member, " --force'");
    }
    case ReapHold::kMove:
      return "the partition is moving";
    case ReapHold::kFormer:
      return absl::StrCat(member, " still has records of a partition that it gave up");
    case ReapHold::kRecovering:
      return absl::StrCat(member, " compares its copy with the other owners first");
    case ReapHold::kOldDisk:
      return absl::StrCat(member, " has a new disk or an old copy of one, and catches up first");
    case ReapHold::kOtherState:
      return absl::StrCat(member, " knows another version of the cluster state");
    case ReapHold::kHint:
      return absl::StrCat(member, " keeps a hint for ", state.NameOf(wait.target));
    case ReapHold::kMark:
      return absl::StrCat(member, " keeps a dirty mark until all owners hold the same");
    case ReapHold::kRequest:
      return absl::StrCat(member, " has not ended a request that began before the round");
    case ReapHold::kDifference:
      return "the owners hold different records, which anti-entropy makes equal, or one of them has a slow clock";
    case ReapHold::kClocks:
      return "the value expired less than a minute ago, and some clocks may be behind";
    case ReapHold::kSite:
      return "the bucket is shared, and another site has not done its part: see 'henge site status'";
  }
  return "";
}

void WriteReapWait(const ReapWait& wait, ByteWriter* out) {
  out->Byte(static_cast<uint8_t>(wait.why));
  out->Varint(wait.member.value());
  out->Varint(wait.target.value());
}

ReapWait ReadReapWait(ByteReader* in) {
  ReapWait wait;
  const uint8_t why = in->Byte();
  if (why < static_cast<uint8_t>(ReapHold::kNothing) || why > static_cast<uint8_t>(kReapHoldLast)) in->Fail();
  wait.why = static_cast<ReapHold>(why);
  wait.member = MemberId(static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX)));
  wait.target = MemberId(static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX)));
  return wait;
}

std::string EncodeReapQuestion(PartitionId partition) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kReapVersion);
  out.Byte(static_cast<uint8_t>(ReapMessageKind::kOutlook));
  out.Varint(partition.value());
  return bytes;
}

std::string EncodeReapOutlook(const ReapOutlook& outlook) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kReapVersion);
  WriteReapWait(outlook.wait, &out);
  out.Varint(outlook.next_round_ms);
  return bytes;
}

absl::StatusOr<ReapOutlook> DecodeReapOutlook(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.Byte() != kReapVersion) in.Fail();
  ReapOutlook outlook;
  outlook.wait = ReadReapWait(&in);
  outlook.next_round_ms = in.Varint();
  if (!in.AtEnd()) return absl::InvalidArgumentError("an answer about reaping that is truncated or corrupt");
  return outlook;
}

}  // namespace henge

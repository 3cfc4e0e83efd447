// The samples of the messages about channels, for typed_message_formats.cc.
#pragma once

#include <memory>
#include <string>

#include "coordinator/channels/channel_call.h"
#include "coordinator/channels/member_summary.h"
#include "coordinator/channels/sentinel_board.h"
#include "coordinator/channels/slot_roster.h"
#include "core/base/status_macros.h"

namespace henge::golden::typed_message_formats {

inline std::string Publication() {
  const ChannelMessage message{.channel = "channel", .payload = "text", .sharded = true, .database = 3};
  return ChannelCall{.session = 9, .sequence = 300, .messages = {std::make_shared<ChannelMessage>(message)}}
      .Encode()
      .body;
}
inline std::string ChannelList() {
  return ChannelCall{.op = ChannelCall::Op::kList, .kind = ChannelKind::kSharded, .names = {"c*"}}.Encode().body;
}
inline std::string Subscribers() {
  return ChannelAnswer{.quiet = true, .counts = {300}, .names = {"channel"}}.Encode();
}

inline std::string NoteOfRoster() {
  const SlotRoster::Entry entry{MemberId(2), 9, 1, SlotSet(0b110), SlotSet(0b111)};
  const SlotRoster::Audience audience{"a", true, {MemberId(1), MemberId(2)}, {MemberId(2)}};
  return RosterNote{9, true, {300, 7}, SlotRoster{{entry}, true, {audience}}}.Encode();
}

inline std::string NoteOfSentinel() {
  return EncodeMessage(SentinelNote{{300, MemberId(2), "b:1"}, true, "a:1", true, "c d"});
}

inline std::string NoteOfSentinelWithPort() {
  return EncodeMessage(SentinelNote{{300, MemberId(2), "b:1"}, true, "a:1", true, "", "a:2"});
}

inline absl::StatusOr<std::string> SentinelNoteAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const SentinelNote note, DecodeMessage<SentinelNote>(bytes, "a note"));
  return EncodeMessage(note);
}

inline std::string NewsOfSubscribers() {
  const SubscriberNews news{.base = 299, .counts = {{ChannelKind::kPattern, "c*", 2}}};
  return ChannelCall{.op = ChannelCall::Op::kSubscribers, .session = 9, .sequence = 300, .news = news}.Encode().body;
}
inline std::string SummaryOfMember() { return EncodeMessage(MemberSummary{3, 300, 1, 0, 2, {{BucketId(5), 57}}}); }

}  // namespace henge::golden::typed_message_formats

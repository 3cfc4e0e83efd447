// Requests for large records wait for memory, and hold none meanwhile.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/unit/coordinator/fakes.h"

namespace henge::coordinator_test {
namespace bounded_read_test {

using std::chrono::milliseconds;
using Reply = std::shared_ptr<std::optional<ClientReply>>;

constexpr size_t kValueBytes = 100'000;

// Has room for as many replies as the test says.
class FakeOutlet final : public ReplyOutlet {
 public:
  Room Reserve(size_t bytes, MonotonicTime) override {
    if (closed) return Room::kClosed;
    if (reserved + bytes > bytes_max) return Room::kLater;
    reserved += bytes;
    return Room::kReserved;
  }
  void Release(size_t bytes) override { reserved -= bytes; }
  bool has_one_caller() const override { return true; }

  size_t bytes_max = 0;
  size_t reserved = 0;
  bool closed = false;
};

class BoundedReadTest : public ::testing::Test {
 protected:
  BoundedReadTest() { rig.local.records["k"] = large; }

  // Three of the large records fit. No replica is late within a test.
  static CoordinatorOptions Options() {
    return {.in_flight_max = 16,
            .in_flight_bytes_max = 3 * kValueBytes + kValueBytes / 2,
            .hedge_delay_initial = std::chrono::seconds(30),
            .hedge_delay_min = std::chrono::seconds(30)};
  }
  Reply SendTo(ReplyOutlet* to, ClientRequest request) {
    auto reply = std::make_shared<std::optional<ClientReply>>();
    rig.coordinator->Handle(
        std::move(request), Via::kClient, [reply](ClientReply answer) { *reply = std::move(answer); }, Duration{0}, to);
    rig.loop.Run();
    return reply;
  }
  size_t OpenReads() const {
    return rig.transport.Open<ReadRequest>(MemberId(2)).size() + rig.transport.Open<ReadRequest>(MemberId(3)).size();
  }
  void AnswerReads(const ReadReply& reply) {
    while (rig.ReadPeer() != 0) rig.AnswerRead(rig.ReadPeer(), reply);
  }
  static int Served(const std::vector<Reply>& replies) {
    return static_cast<int>(std::ranges::count_if(replies, [](const Reply& reply) {
      return reply->has_value() && (*reply)->status.ok() && (*reply)->values.at(0).size() == kValueBytes;
    }));
  }

  const Object large = MakeObject({{.store = 2, .counter = 1, .value = std::string(kValueBytes, 'v')}});
  FakeOutlet outlet;
  Rig rig{3, Options()};
};

TEST_F(BoundedReadTest, GetsBeyondTheLimitWaitAndAreServed) {
  std::vector<Reply> replies(9);
  for (Reply& reply : replies) reply = rig.Send(Get());
  for (int served = 3; served <= 9; served += 3) {
    EXPECT_EQ(OpenReads(), 3u);
    AnswerReads(Same());
    EXPECT_EQ(Served(replies), served);
    rig.loop.Pass(milliseconds(1));
  }
  EXPECT_EQ(rig.coordinator->figures().memory_waits, 6u);
  EXPECT_FALSE(rig.loop.has_timers());
}

TEST_F(BoundedReadTest, TheReadsBeforeWritesCountToo) {
  ClientRequest touch = Get();
  touch.op = ClientOp::kPersist;
  for (int i = 0; i < 4; ++i) {
    rig.Send(Delete());
    rig.Send(touch);
  }
  rig.loop.Pass(milliseconds(5));
  EXPECT_EQ(OpenReads(), 3u);
}

TEST_F(BoundedReadTest, ALargeAnswerOfAPeerCountsToo) {
  rig.local.records.clear();
  const Reply reply = SendTo(&outlet, Get());
  AnswerReads(Found(large));
  EXPECT_FALSE(reply->has_value());
  outlet.bytes_max = 2 * kValueBytes;
  rig.loop.Pass(milliseconds(1));
  AnswerReads(Found(large));
  EXPECT_EQ(Served({reply}), 1);
  EXPECT_EQ(outlet.reserved, 0u);
}

TEST_F(BoundedReadTest, AClientThatReadsNothingHoldsUpNobodyElse) {
  std::vector<Reply> stuck(40);
  for (Reply& reply : stuck) reply = SendTo(&outlet, Get());
  rig.loop.Pass(milliseconds(5));
  EXPECT_EQ(OpenReads(), 0u);
  const Reply other = rig.Send(Get());
  AnswerReads(Same());
  EXPECT_EQ(Served({other}), 1);
  EXPECT_FALSE(stuck.back()->has_value());
  rig.loop.Pass(milliseconds(4600));
  for (const Reply& reply : stuck) {
    EXPECT_EQ(reply->value().status.code(), absl::StatusCode::kResourceExhausted);
    EXPECT_GT(reply->value().retry_after_ms, 0);
  }
}

TEST_F(BoundedReadTest, SmallRecordsNeverWait) {
  for (int i = 0; i < 6; ++i) rig.Send(Get());
  rig.loop.Pass(milliseconds(1));
  rig.local.records["small"] = MakeObject({{.store = 2, .counter = 1, .value = "v"}});
  rig.Send(Get("small"));
  EXPECT_EQ(OpenReads(), 3u + 1);
}

TEST(BoundedReadOfDiskTest, AnOwnerAsksNoPeerForARecordOfUnknownSize) {
  Rig rig;
  rig.local.on_disk = true;
  std::vector<Reply> replies(100);
  for (Reply& reply : replies) reply = rig.Send(Get());
  EXPECT_EQ(rig.transport.Count<ReadRequest>(), 0);
  rig.loop.Pass(std::chrono::seconds(5));
  EXPECT_EQ(replies.back()->value().status.code(), absl::StatusCode::kDeadlineExceeded) << "although the disk hangs";
}

TEST_F(BoundedReadTest, OutletsTakeTurns) {
  FakeOutlet second;
  for (int i = 0; i < 6; ++i) SendTo(&outlet, Get());
  const Reply late = SendTo(&second, Get());
  outlet.bytes_max = second.bytes_max = 100 * kValueBytes;
  rig.loop.Pass(milliseconds(1));
  AnswerReads(Same());
  EXPECT_EQ(Served({late}), 1);
}

TEST_F(BoundedReadTest, WaitsEndWithTheirOutletAndWithTheNode) {
  const Reply first = SendTo(&outlet, Get());
  outlet.closed = true;
  rig.loop.Pass(milliseconds(1));
  EXPECT_EQ(first->value().status.code(), absl::StatusCode::kCancelled);
  outlet.closed = false;
  const Reply second = SendTo(&outlet, Get());
  bool idle = false;
  rig.coordinator->Drain([&idle] { idle = true; });
  rig.loop.Run();
  EXPECT_EQ(second->value().status.code(), absl::StatusCode::kUnavailable);
  EXPECT_TRUE(idle);
}

TEST_F(BoundedReadTest, AForwardedGetWaitsForItsOutlet) {
  Rig five(5, Options());
  std::optional<ClientReply> reply;
  five.coordinator->Handle(
      Get(five.ForeignKey()), Via::kClient, [&reply](ClientReply answer) { reply = std::move(answer); }, Duration{0},
      &outlet);
  five.loop.Run();
  ForwardReply answer;
  answer.reply.values = {std::string(kValueBytes, 'v')};
  five.transport.Answer(0, PeerReply(answer));
  EXPECT_FALSE(reply.has_value());
  outlet.bytes_max = kValueBytes;
  five.loop.Pass(milliseconds(1));
  ASSERT_EQ(five.transport.sent.size(), 2u);
  five.transport.Answer(1, PeerReply(answer));
  EXPECT_EQ(reply.value().values.size(), 1u);
}

}  // namespace bounded_read_test
}  // namespace henge::coordinator_test

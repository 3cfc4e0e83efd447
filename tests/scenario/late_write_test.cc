// P8 on whole nodes: a mutation hangs on its way, or at the node that makes it. The client has another node make it,
// and writes again. Then the first attempt goes on, and must leave the new value alone.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/model/ring/bucket_changes.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace late_write_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Values = std::vector<std::string>;

constexpr char kLast[] = "last";  // a last-writer-wins bucket

// A mutation that replaces whatever is there when it is made: a delete without a context, or a put in kLast.
enum class Kind { kDelete, kPut };

class LateWriteTest : public testing::TestWithParam<Kind> {
 protected:
  void Begin(Scene& s) {
    const StateChange with_bucket = [](const ClusterState& state) {
      return CreateBucket(state, kLast, ConflictPolicy::kLastWriterWins, {});
    };
    ASSERT_TRUE(s.Change(1, with_bucket).ok());
    s.Run(seconds(5));
    const ClientReply put = s.Put(s.Owners("k")[0], "k", "old", {.quorum = 3, .bucket = Bucket()});
    ASSERT_TRUE(put.status.ok()) << put.status;
  }

  // A retry: the node that makes it first asks the other owners for an earlier attempt.
  ClientRequest Request(const Scene& s) const {
    const Ask ask{.strict = true, .bucket = Bucket()};
    ClientRequest request = GetParam() == Kind::kDelete ? s.RequestOf(ClientOp::kDelete, "k", "", ask)
                                                        : s.RequestOf(ClientOp::kPut, "k", "first", ask);
    request.retry = true;
    request.patient = true;
    return request;
  }

  // The new value replaces what the second attempt wrote. So nobody finds the op_id any more.
  void MakeItElsewhereAndWriteAgain(Scene& s, int owner, const ClientRequest& request) {
    const ClientReply second = s.Call(owner, request, seconds(3));
    ASSERT_TRUE(second.status.ok()) << second.status;
    ASSERT_NE(second.context, "");
    const ClientReply next = s.Put(owner, "k", "new", {.context = second.context, .bucket = Bucket()});
    ASSERT_TRUE(next.status.ok()) << next.status;
  }

  void ExpectNewValue(Scene& s) {
    for (int owner : s.Owners("k")) {
      EXPECT_EQ(s.Get(owner, "k", {.quorum = 3, .bucket = Bucket()}).values, Values{"new"}) << "n" << owner;
    }
    EXPECT_EQ(s.Troubles(), Values());
  }

  static std::string Bucket() { return GetParam() == Kind::kPut ? kLast : "default"; }
};

TEST_P(LateWriteTest, P8AnOwnerThatWaitedForTheOthersMakesItNoMore) {
  Scene s({.nodes = 3});
  ASSERT_NO_FATAL_FAILURE(Begin(s));
  const std::vector<int> o = s.Owners("k");
  const auto under_way = [&] { return uint64_t{s.node(o[0]).node().shard(0).coordinator().figures().in_flight}; };
  s.Isolate(o[0]);
  ClientRequest request = Request(s);
  request.budget = seconds(20);
  const ClientReply first = s.Call(o[0], request, milliseconds(500));
  EXPECT_TRUE(absl::IsDeadlineExceeded(first.status)) << first.status;
  ASSERT_NO_FATAL_FAILURE(MakeItElsewhereAndWriteAgain(s, o[1], request));
  EXPECT_EQ(under_way(), 1u) << "the first owner has given up, so the test shows nothing";
  s.Heal();
  s.Run(seconds(5));
  EXPECT_EQ(under_way(), 0u);
  ExpectNewValue(s);
}

TEST_P(LateWriteTest, P8WhatANodeForwardedComesTooLate) {
  Scene s;
  ASSERT_NO_FATAL_FAILURE(Begin(s));
  const std::vector<int> o = s.Owners("k");
  const int forwarder = s.Others("k")[0];
  ASSERT_TRUE(s.Get(forwarder, "k", {.bucket = Bucket()}).status.ok()) << "the client hears the node's clock";
  for (int owner : o) {
    s.network().Clog(static_cast<HostId>(forwarder), static_cast<HostId>(owner), s.scheduler().now() + seconds(10));
  }
  const ClientRequest request = Request(s);
  EXPECT_FALSE(s.Call(forwarder, request, seconds(1)).status.ok());
  ASSERT_NO_FATAL_FAILURE(MakeItElsewhereAndWriteAgain(s, o[1], request));
  s.Run(seconds(20));
  ExpectNewValue(s);
}

INSTANTIATE_TEST_SUITE_P(Kinds, LateWriteTest, testing::Values(Kind::kDelete, Kind::kPut));

}  // namespace late_write_test
}  // namespace henge::sim

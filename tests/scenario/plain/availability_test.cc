// Tests the table "What works while owners are down" of docs/guide/consistency.md, for each mode, N, R, W, number of
// dead owners and operation. A call that the table allows must succeed at once, and any other call must fail.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/scenario/plain/plain_scene.h"

namespace henge::sim::plain {
namespace availability_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kAtOnce = milliseconds(50);
constexpr Duration kPatience = milliseconds(300);

enum class Call : uint8_t { kGet, kPut, kDelete, kTouch, kPutWithContext, kPutIfUnchanged };
constexpr Call kCalls[] = {Call::kGet,           Call::kPut, Call::kDelete, Call::kTouch, Call::kPutWithContext,
                           Call::kPutIfUnchanged};

struct Shape {
  int nodes;
  int copies;
};

struct Row {
  bool strict;
  int r;
  int w;

  std::string Bucket() const { return absl::StrCat(strict ? "strict" : "sloppy", "-r", r, "-w", w); }
};

bool Works(Shape shape, Row row, int dead, Call call) {
  const int owners = shape.copies - dead;
  const int nodes = shape.nodes - dead;
  const int majority = shape.copies / 2 + 1;
  switch (call) {
    case Call::kGet:
      return row.strict ? owners >= std::max(row.r, majority) : owners > 0 && nodes >= row.r;
    case Call::kPut:
      return row.strict ? owners >= std::max(row.r, row.w) : nodes >= row.w;
    case Call::kDelete:
    case Call::kTouch:
      return row.strict ? owners >= std::max(row.r, row.w) : owners > 0 && nodes >= row.w;
    case Call::kPutWithContext:
      return (row.strict ? owners : nodes) >= row.w;
    case Call::kPutIfUnchanged:
      break;
  }
  return row.strict ? owners >= std::max(majority, row.w) : nodes >= row.w;
}

class AvailabilityTest : public testing::TestWithParam<Shape> {
 protected:
  struct Case {
    Row row;
    int dead;
    Call call;
    std::string key;
    std::string context;
  };

  void SetUp() override {
    const int copies = GetParam().copies;
    std::vector<Row> rows;
    for (const bool strict : {false, true}) {
      for (int r = 1; r <= copies; ++r) {
        for (int w = 1; w <= copies; ++w) rows.push_back({strict, r, w});
      }
    }
    for (const Row& row : rows) {
      ASSERT_NO_FATAL_FAILURE(Create(s_, row.Bucket(),
                                     {.read_quorum = row.r,
                                      .write_quorum = row.w,
                                      .mode = row.strict ? BucketMode::kStrict : BucketMode::kSloppy}));
    }
    s_.Run(seconds(5));
    for (const Row& row : rows) {
      for (int dead = 0; dead <= DeadMax(); ++dead) {
        for (const Call call : kCalls) Prepare({row, dead, call, absl::StrCat("{k}", cases_.size()), ""});
      }
    }
  }

  static int DeadMax() { return std::min(GetParam().copies, GetParam().nodes - 1); }

  void Prepare(Case one) {
    const Ask ask{.quorum = static_cast<uint32_t>(GetParam().copies), .strict = true, .bucket = one.row.Bucket()};
    one.context = s_.Put(1, one.key, "old", ask).context;
    ASSERT_NE(one.context, "");
    cases_.push_back(std::move(one));
  }

  ClientRequest RequestOf(const Case& one) const {
    Ask ask{.bucket = one.row.Bucket(), .patience = kPatience};
    if (one.call == Call::kGet) return s_.RequestOf(ClientOp::kGet, one.key, "", ask);
    if (one.call == Call::kDelete) return s_.RequestOf(ClientOp::kDelete, one.key, "", ask);
    if (one.call == Call::kPut) return Replacing(s_, one.key, "new", ask);
    if (one.call == Call::kTouch) {
      ask.expires_at_ms = s_.WallMs() + 3'600'000;
      return s_.RequestOf(ClientOp::kTouch, one.key, "", ask);
    }
    ask.context = one.context;
    return one.call == Call::kPutWithContext ? s_.RequestOf(ClientOp::kPut, one.key, "new", ask)
                                             : IfUnchanged(s_, one.key, "new", ask);
  }

  void Check(const Case& one, int node) {
    SCOPED_TRACE(
        absl::StrCat(one.row.Bucket(), ", ", one.dead, " dead, call ", static_cast<int>(one.call), " at n", node));
    const SimTime sent = s_.scheduler().now();
    const ClientReply reply = Await(s_, node, RequestOf(one));
    ASSERT_EQ(reply.status.ok(), Works(GetParam(), one.row, one.dead, one.call)) << reply.status;
    if (!reply.status.ok()) return;
    EXPECT_LT(s_.scheduler().now() - sent, kAtOnce);
    EXPECT_EQ(reply.siblings, one.call == Call::kDelete ? 0u : 1u);
    const int owners = GetParam().copies - one.dead;
    EXPECT_EQ(reply.facts.leased, one.call == Call::kPutIfUnchanged && owners > GetParam().copies / 2);
    EXPECT_EQ(reply.facts.partial, one.call <= Call::kTouch && owners < one.row.r);
    EXPECT_GE(static_cast<int>(reply.facts.durable), one.call == Call::kGet ? 0 : one.row.w);
  }

  Scene s_{{.nodes = GetParam().nodes, .replicas = static_cast<uint32_t>(GetParam().copies)}};
  std::vector<Case> cases_;
};

TEST_P(AvailabilityTest, P54EachCallWorksWhereTheManualSaysSo) {
  const std::vector<int> owners = s_.Owners("{k}");
  std::vector<int> alive = s_.Others("{k}");
  alive.insert(alive.end(), owners.begin(), owners.end());
  for (int dead = 0; dead <= DeadMax(); ++dead) {
    if (dead > 0) {
      s_.node(alive.back()).Kill();
      alive.pop_back();
      s_.Run(seconds(30));
    }
    // The calls rotate over the live nodes, so that each node serves each kind of call.
    size_t turn = 0;
    for (const Case& one : cases_) {
      if (one.dead != dead) continue;
      Check(one, alive[(turn + turn / std::size(kCalls)) % alive.size()]);
      ++turn;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Shapes, AvailabilityTest,
                         testing::Values(Shape{3, 3}, Shape{5, 3}, Shape{3, 2}, Shape{2, 1}, Shape{6, 5}));

}  // namespace availability_test
}  // namespace henge::sim::plain

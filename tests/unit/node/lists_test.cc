// Tests both sides of a call that carries a list of requests to one peer (T45). The class PeerLists makes the lists,
// and a ListServer answers them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/model/messages/ballots.h"
#include "core/model/messages/list_items.h"
#include "node/shards/list_server.h"
#include "sequencer/terms/peer_lists.h"
#include "tests/unit/coordinator/fakes.h"

namespace henge {
namespace lists_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

constexpr MemberId kPeer{2};

// In this fixture the peer has two shards. Each request that reaches a shard waits until the test answers it.
class ListsTest : public ::testing::Test {
 protected:
  ListsTest() {
    first_.UseOtherShards([this](MemberId from, const ListRequest& list, MonotonicTime deadline, auto reply) {
      second_.Serve(from, list, deadline, std::move(reply));
    });
  }

  ListServer::Parts PartsOf(uint32_t shard) {
    const auto vote = [this, shard](MemberId, VoteRequest&& request, MonotonicTime, ListServer::VoteDone done) {
      EXPECT_EQ(request.key.partition.value() % 2, shard);
      votes_[request.key.partition.value()] = std::move(done);
    };
    return {shard, 2, vote, nullptr};
  }

  void Ask(uint16_t partition, Duration timeout = seconds(2), MemberId to = kPeer) {
    const VoteRequest vote{.key = PromiseKey(PartitionId(partition)), .kind = VoteKind::kConfirm, .term = Term(1)};
    Add({to, ListKind::kVotes, PartitionId(partition), clock_.now + timeout},
        [&vote](ByteWriter* out) { WriteVoteItem(vote, out); });
  }
  void Add(const PeerLists::Item& item, ItemList::BodyWriter write) {
    lists_.Add(item, write, [this, item](MemberId, const absl::StatusOr<std::string_view>& reply) {
      std::string text = reply.status().ToString();
      if (reply.ok()) text = ReadVoteReply(*reply)->granted ? "granted" : "refused";
      answers_.emplace_back(item.partition.value(), text);
    });
  }
  const ListRequest& Sent(size_t call) { return std::get<ListRequest>(transport_.sent.at(call).request); }
  // Sends the lists, and has the peer serve the first one.
  void Deliver() {
    loop_.Run();
    first_.Serve(MemberId(1), Sent(0), transport_.sent[0].deadline, std::move(transport_.sent[0].done));
    loop_.Run();
  }
  void Vote(uint16_t partition, bool granted) {
    votes_.at(partition)(VoteReply{.granted = granted});
    loop_.Run();
  }

  coordinator_test::ManualClock clock_;
  coordinator_test::ManualLoop loop_{clock_};
  coordinator_test::FakeTransport transport_{loop_};
  PeerLists lists_{loop_, transport_};
  ListServer first_{clock_, loop_, PartsOf(0)};
  ListServer second_{clock_, loop_, PartsOf(1)};
  std::map<uint16_t, ListServer::VoteDone> votes_;
  std::vector<std::pair<int, std::string>> answers_;
};

TEST_F(ListsTest, EachPeerGetsOneCallForATurn) {
  for (uint16_t partition = 0; partition < 100; ++partition) Ask(partition, seconds(2), MemberId(2 + partition % 2));
  loop_.Run();
  ASSERT_EQ(transport_.sent.size(), 2U);
  EXPECT_EQ(Sent(0).items.size(), 50U);
  EXPECT_EQ(transport_.sent[1].to, MemberId(3));
}

TEST_F(ListsTest, AListIsBounded) {
  for (uint16_t partition = 0; partition <= kListItemsMax; ++partition) Ask(partition);
  for (int i = 0; i < 2; ++i) {
    Add({MemberId(3), ListKind::kVotes, PartitionId(0), clock_.now},
        [](ByteWriter* out) { out->Raw(std::string(kListBytesUsual, 'x')); });
  }
  loop_.Run();
  ASSERT_EQ(transport_.sent.size(), 4U);
  EXPECT_EQ(Sent(0).items.size(), kListItemsMax);
}

TEST_F(ListsTest, NoItemOutlastsItsOwnTimesNorLosesMuchOfThem) {
  const auto add = [this](milliseconds deadline, milliseconds validity) {
    Add({kPeer, ListKind::kJobs, PartitionId(0), clock_.now + deadline, clock_.now + validity}, [](ByteWriter*) {});
  };
  add(milliseconds(403), milliseconds(301));
  add(milliseconds(400), milliseconds(304));
  add(milliseconds(397), milliseconds(301));
  add(milliseconds(401), milliseconds(200));
  loop_.Run();
  ASSERT_EQ(transport_.sent.size(), 3U);
  EXPECT_EQ(Sent(0).items.size(), 2U);
  EXPECT_EQ(transport_.sent[0].deadline, clock_.now + milliseconds(400));
  EXPECT_EQ(Sent(0).valid_until, clock_.now + milliseconds(301));
}

TEST_F(ListsTest, T45ASlowItemDelaysNoOtherOnAnyShard) {
  for (uint16_t partition = 0; partition < 4; ++partition) Ask(partition);
  Deliver();
  Vote(2, true);
  Vote(3, false);
  EXPECT_THAT(answers_, ElementsAre(Pair(2, "granted"), Pair(3, "refused")));
  Vote(1, true);
  Vote(0, false);
  EXPECT_THAT(answers_, ElementsAre(Pair(2, "granted"), Pair(3, "refused"), Pair(1, "granted"), Pair(0, "refused")));
}

TEST_F(ListsTest, T45ABadItemFailsAlone) {
  Add({kPeer, ListKind::kVotes, PartitionId(2), clock_.now + seconds(2)}, [](ByteWriter* out) { out->Raw("garbage"); });
  Ask(0);
  Deliver();
  Vote(0, true);
  EXPECT_THAT(answers_, ElementsAre(Pair(2, HasSubstr("INVALID_ARGUMENT")), Pair(0, "granted")));
}

TEST_F(ListsTest, EachItemIsAnsweredOnceWhateverThePeerSends) {
  Ask(0);
  Ask(2);
  loop_.Run();
  ListReply reply;
  for (const uint32_t number : {0, 0, 7}) {
    reply.answers.Add(number, PartitionId(0), [](ByteWriter* out) { WriteStatus(absl::AbortedError("no"), out); });
  }
  transport_.Answer(0, PeerReply(reply));
  EXPECT_THAT(answers_, ElementsAre(Pair(0, HasSubstr("ABORTED")), Pair(2, HasSubstr("leaves an item out"))));
}

}  // namespace lists_test
}  // namespace henge

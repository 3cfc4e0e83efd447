#include "platform/net/probation.h"

#include <sys/socket.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace henge {
namespace probation_test {

using std::chrono::seconds;
using enum Probation::Begins;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr MonotonicTime kStart{std::chrono::hours(1)};
constexpr char kHost[] = "10.0.0.1";

class ProbationTest : public testing::Test {
 protected:
  ProbationTest() { probation_.NoteMisuse(kHost, kAtOnce, kStart); }

  // The connections are numbered from 0.
  void Dial(int count) {
    for (int i = 0; i < count; ++i) {
      int ends[2];
      ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
      probation_.Hold(kHost, {FileDescriptor(ends[0]), static_cast<int>(clients_.size())});
      clients_.emplace_back(ends[1]);
    }
  }

  std::vector<int> ReleasedAt(Duration since_start) {
    std::vector<int> numbers;
    for (const AcceptedConnection& one : probation_.Release(kStart + since_start)) numbers.push_back(one.socket);
    return numbers;
  }

  Probation probation_{{.length = seconds(10), .pause = seconds(2), .waiting_max = 4}};
  std::vector<FileDescriptor> clients_;
};

TEST(ProbationRelapseTest, AMisuseOnProbationMakesTheNextConnectionWaitLonger) {
  using std::chrono::seconds;
  Probation probation({.length = seconds(10), .pause = seconds(1), .long_pause = seconds(4), .waiting_max = 2});
  std::vector<FileDescriptor> clients;
  for (int i = 0; i < 2; ++i) {
    probation.NoteMisuse(kHost, kAtOnce, kStart);  // connections that are cut together
    int ends[2];
    ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
    probation.Hold(kHost, {FileDescriptor(ends[0]), i});
    clients.emplace_back(ends[1]);
  }
  EXPECT_EQ(probation.Release(kStart + seconds(1)).size(), 1u);
  probation.NoteMisuse(kHost, kAtOnce, kStart + seconds(1));
  EXPECT_EQ(probation.Release(kStart + seconds(4)).size(), 0u);
  EXPECT_EQ(probation.Release(kStart + seconds(5)).size(), 1u);
}

TEST_F(ProbationTest, TheNewestGoesFirstAndTheRestAtTheEnd) {
  EXPECT_TRUE(probation_.Has(kHost));
  Dial(4);
  EXPECT_THAT(ReleasedAt(seconds(1)), IsEmpty());
  EXPECT_THAT(ReleasedAt(seconds(2)), ElementsAre(3));
  EXPECT_THAT(ReleasedAt(seconds(3)), IsEmpty());
  EXPECT_THAT(ReleasedAt(seconds(9)), ElementsAre(2));
  EXPECT_THAT(ReleasedAt(seconds(10)), ElementsAre(0, 1));
  EXPECT_TRUE(probation_.empty());
}

TEST_F(ProbationTest, ItCanBeginOnlyIfTheHostGoesOn) {
  constexpr char kOther[] = "10.0.0.2";
  probation_.NoteMisuse(kOther, kIfRepeated, kStart);
  probation_.NoteMisuse(kOther, kIfRepeated, kStart + seconds(1));
  EXPECT_FALSE(probation_.Has(kOther));
  ReleasedAt(seconds(11));
  probation_.NoteMisuse(kOther, kIfRepeated, kStart + seconds(12));
  EXPECT_FALSE(probation_.Has(kOther)) << "the earlier ones are forgotten";
  probation_.NoteMisuse(kOther, kIfRepeated, kStart + seconds(14));
  EXPECT_TRUE(probation_.Has(kOther));
}

TEST_F(ProbationTest, AnotherMisuseExtendsIt) {
  probation_.NoteMisuse(kHost, kIfRepeated, kStart + seconds(9));
  Dial(2);
  EXPECT_THAT(ReleasedAt(seconds(10)), IsEmpty());
  EXPECT_THAT(ReleasedAt(seconds(19)), ElementsAre(0, 1));
}

TEST_F(ProbationTest, AClientThatHasLeftTakesNoTurn) {
  Dial(2);
  clients_[1] = FileDescriptor();
  EXPECT_THAT(ReleasedAt(seconds(2)), ElementsAre(0));
}

TEST_F(ProbationTest, TheOldestAreClosedIfTooManyWait) {
  Dial(6);
  EXPECT_THAT(ReleasedAt(seconds(10)), ElementsAre(2, 3, 4, 5));
}

}  // namespace probation_test
}  // namespace henge

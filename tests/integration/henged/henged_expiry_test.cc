// Expiries on a real cluster of three nodes: what clients may ask for, and what a changed default does to live data.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <limits>

#include "henge/admin.h"
#include "henge/client.h"
#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {
namespace henged_expiry_test {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::HasSubstr;

class HengedExpiry : public ::testing::Test {
 protected:
  static void SetUpTestSuite() {
    cluster_ = std::make_unique<HengedCluster>(3);
    ASSERT_TRUE(cluster_->StartAll());
    ASSERT_TRUE(cluster_->AwaitState(0, 2));
  }
  static void TearDownTestSuite() { cluster_.reset(); }

  void SetUp() override {
    absl::StatusOr<Client> client = Client::Connect(cluster_->client_address(0));
    ASSERT_TRUE(client.ok()) << client.status();
    client_ = *std::move(client);
  }

  // How long the one value under `key` lasts; none = forever.
  std::optional<Millis> Left(const std::string& key, const std::string& bucket = "default") {
    const absl::StatusOr<ReadResult> read = client_->Get(key, {.bucket = bucket});
    EXPECT_TRUE(read.ok()) << read.status();
    if (!read.ok()) return std::nullopt;
    EXPECT_EQ(read->values.size(), 1u) << key;
    return read->time_left();
  }
  void ExpectRefused(const WriteResult& result, absl::StatusCode code, const std::string& text) {
    EXPECT_EQ(result.status.code(), code) << result.status;
    EXPECT_THAT(std::string(result.status.message()), HasSubstr(text));
    EXPECT_EQ(result.outcome, Outcome::kNotApplied);
  }

  static std::unique_ptr<HengedCluster> cluster_;
  std::optional<Client> client_;
};

std::unique_ptr<HengedCluster> HengedExpiry::cluster_;

TEST_F(HengedExpiry, TimesThatMakeNoSenseAreRefusedAndChangeNothing) {
  ASSERT_TRUE(client_->Put("k", "v", "", {.ttl = hours(1)}).ok());
  const Millis forever(std::numeric_limits<int64_t>::max());
  const Expiry past = std::chrono::system_clock::now() - hours(1);
  ExpectRefused(client_->Put("k", "w", "", {.ttl = Millis(-1)}), absl::StatusCode::kOutOfRange, "negative");
  ExpectRefused(client_->Put("k", "w", "", {.ttl = forever}), absl::StatusCode::kInvalidArgument, "too long");
  ExpectRefused(client_->Put("k", "w", "", {.expires_at = past}), absl::StatusCode::kOutOfRange, "expired");
  ExpectRefused(client_->Touch("k", {.ttl = Millis(0)}), absl::StatusCode::kInvalidArgument, "persist");
  ExpectRefused(client_->Touch("k", {.ttl = Millis(-1)}), absl::StatusCode::kOutOfRange, "negative");
  ExpectRefused(client_->Touch("k", {.ttl = forever}), absl::StatusCode::kInvalidArgument, "too long");
  ExpectRefused(client_->Touch("k", {.expires_at = past}), absl::StatusCode::kOutOfRange, "expired");
  ExpectRefused(client_->Touch("k"), absl::StatusCode::kInvalidArgument, "TTL");
  const std::optional<Millis> left = Left("k");
  ASSERT_TRUE(left.has_value());
  EXPECT_GT(*left, minutes(55));
  EXPECT_LE(*left, hours(1));
  EXPECT_TRUE(client_->Put("k", "w", "", {.ttl = Millis(0)}).ok()) << "0 is never";
  EXPECT_EQ(Left("k"), std::nullopt);
}

TEST_F(HengedExpiry, TouchesOfAbsentKeysMakeNothing) {
  ASSERT_TRUE(client_->Put("deleted", "v").ok());
  ASSERT_TRUE(client_->Delete("deleted").ok());
  for (const char* key : {"absent", "deleted"}) {
    ExpectRefused(client_->Touch(key, {.ttl = hours(1)}), absl::StatusCode::kNotFound, "no value");
    ExpectRefused(client_->Persist(key), absl::StatusCode::kNotFound, "no value");
    const absl::StatusOr<ReadResult> read = client_->Get(key);
    ASSERT_TRUE(read.ok()) << read.status();
    EXPECT_FALSE(read->found());
  }
}

TEST_F(HengedExpiry, AChangedDefaultHoldsForLaterWritesOnly) {
  const std::string at = cluster_->client_address(0);
  const CallOptions in{.bucket = "sessions"};
  ASSERT_TRUE(CreateBucket(at, {.name = "sessions", .ttl = hours(1)}, seconds(5)).ok());
  ASSERT_TRUE(client_->Put("old", "v", "", in).ok());
  const auto changed = SetBucket(at, {.name = "sessions", .ttl = hours(10)}, seconds(5));
  ASSERT_TRUE(changed.ok()) << changed.status();
  for (int i = 0; i < cluster_->size(); ++i) ASSERT_TRUE(cluster_->AwaitState(i, *changed));
  ASSERT_TRUE(client_->Put("new", "v", "", in).ok());
  EXPECT_LE(Left("old", "sessions"), hours(1));
  EXPECT_GT(Left("new", "sessions"), hours(9));
  ASSERT_TRUE(client_->Touch("old", in).ok()) << "a touch takes the present default";
  EXPECT_GT(Left("old", "sessions"), hours(9));
  const auto none = SetBucket(at, {.name = "sessions", .ttl = Millis(0)}, seconds(5));
  ASSERT_TRUE(none.ok()) << none.status();
  for (int i = 0; i < cluster_->size(); ++i) ASSERT_TRUE(cluster_->AwaitState(i, *none));
  EXPECT_GT(Left("old", "sessions"), hours(9)) << "live data keeps its expiry";
}

}  // namespace henged_expiry_test
}  // namespace henge::chaos

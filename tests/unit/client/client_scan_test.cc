#include <gmock/gmock.h>

#include <atomic>
#include <future>

#include "henge/client.h"
#include "henge/range.h"
#include "tests/unit/client/fake_node.h"
#include "tests/unit/client/fake_store.h"

namespace henge {
namespace client_scan_test {

using testing::ElementsAre;

// The fake node is one of release 0.5: it ignores the part, and has no call for ranges.
TEST(ClientScanTest, AnOlderNodeServesNeitherPartsNorRanges) {
  FakeCluster cluster(1, 1);
  cluster.node(0).OnScan([](const v1::ScanPageRequest&) {
    v1::ScanPageReply reply;
    reply.add_entries()->set_key("k");
    reply.set_done(true);
    return reply;
  });
  auto client = Client::Connect(cluster.endpoints());
  EXPECT_TRUE(client->Scan("").ok());
  for (const absl::Status& refused : {client->Scan("", {.parts = 2}).status(), ReadRange(*client, "{u1}:").status()}) {
    EXPECT_TRUE(absl::IsUnimplemented(refused)) << refused;
    EXPECT_THAT(std::string(refused.message()), testing::HasSubstr("upgrade the cluster to 0.6"));
  }
}

TEST(ClientScanTest, APageCarriesRecordsAndWhereToGoOn) {
  FakeCluster cluster(1, 1);
  v1::ScanPageRequest asked;
  cluster.node(0).OnScan([&](const v1::ScanPageRequest& request) {
    asked = request;
    v1::ScanPageReply reply;
    auto* entry = reply.add_entries();
    entry->set_key("k");
    entry->add_values("v1");
    entry->add_values("v2");
    entry->set_context("ctx");
    entry->add_expires_at_ms(0);
    entry->add_expires_at_ms(5'000);
    reply.set_now_ms(2'000);
    reply.set_cursor("there");
    reply.set_partitions_done(4096);
    return reply;
  });
  auto client = Client::Connect(cluster.endpoints());
  ScanOptions options;
  options.bucket = "carts";
  options.prefix = "k";
  options.page_bytes = 1000;
  auto page = client->Scan("here", options);
  ASSERT_TRUE(page.ok()) << page.status();
  EXPECT_EQ(asked.cursor(), "here");
  EXPECT_EQ(asked.bucket(), "carts");
  EXPECT_EQ(asked.prefix(), "k");
  EXPECT_EQ(asked.bytes_max(), 1000u);
  EXPECT_GT(asked.budget_us(), 0u);
  ASSERT_EQ(page->items.size(), 1u);
  EXPECT_EQ(page->items[0].key, "k");
  EXPECT_THAT(page->items[0].values, ElementsAre("v1", "v2"));
  EXPECT_EQ(page->items[0].context, "ctx");
  EXPECT_EQ(page->items[0].time_left(0), std::nullopt);
  EXPECT_EQ(page->items[0].time_left(1), Millis(3'000)) << "by the clock of the node";
  EXPECT_EQ(page->cursor, "there");
  EXPECT_FALSE(page->done);
  EXPECT_DOUBLE_EQ(page->progress, 0.25);
}

TEST(ClientScanTest, TheLastPageSaysSo) {
  FakeCluster cluster(1, 1);
  cluster.node(0).OnScan([](const v1::ScanPageRequest&) {
    v1::ScanPageReply reply;
    reply.set_done(true);
    return reply;
  });
  auto page = Client::Connect(cluster.endpoints())->Scan("");
  ASSERT_TRUE(page.ok());
  EXPECT_TRUE(page->done);
  EXPECT_DOUBLE_EQ(page->progress, 1.0);
}

TEST(ClientScanTest, ATransientFailureIsTriedAgainAndAnotherIsNot) {
  FakeCluster cluster(1, 1);
  std::atomic<int> pages{0};
  std::atomic<uint32_t> code{14};
  cluster.node(0).OnScan([&](const v1::ScanPageRequest&) {
    v1::ScanPageReply reply;
    if (pages++ == 0) reply.set_code(code);
    reply.set_message("no");
    return reply;
  });
  auto client = Client::Connect(cluster.endpoints());
  EXPECT_TRUE(client->Scan("").ok());
  EXPECT_EQ(pages, 2);
  pages = 0;
  code = 3;
  EXPECT_EQ(client->Scan("garbage").status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(pages, 1);
}

TEST(ClientScanTest, AScanThatIsCutOffIsTriedAgain) {
  FakeCluster cluster(1, 1);
  cluster.node(0).OnScan([](const v1::ScanPageRequest&) { return v1::ScanPageReply(); });
  auto client = Client::Connect(cluster.endpoints());
  for (const auto code : {grpc::StatusCode::CANCELLED, grpc::StatusCode::UNKNOWN, grpc::StatusCode::UNAVAILABLE}) {
    cluster.node(0).FailNextScan(code);
    const auto page = client->Scan("");
    EXPECT_TRUE(page.ok()) << page.status();
  }
}

TEST(ClientScanTest, ANodeThatKeepsSilentIsLeftForAnother) {
  // The nodes use these until they are gone.
  std::promise<void> end;
  const auto ended = end.get_future().share();
  std::atomic<int> silent = 0;
  FakeCluster cluster(2, 2);
  cluster.node(0).OnScan([&](const v1::ScanPageRequest&) {
    ++silent;
    ended.wait();
    return v1::ScanPageReply();
  });
  cluster.node(1).OnScan([](const v1::ScanPageRequest&) {
    v1::ScanPageReply reply;
    reply.set_done(true);
    return reply;
  });
  ClientOptions options;
  options.timeout = Millis(20000);
  options.retry.patience = Millis(50);
  auto client = Client::Connect(cluster.endpoints(), options);
  for (size_t i = 0; i < 2; ++i) {
    while (cluster.node(i).frames() == 0) ASSERT_TRUE(client->Get(cluster.KeyOwnedBy(i)).ok());
  }
  const auto begun = std::chrono::steady_clock::now();
  while (silent == 0) {
    const auto page = client->Scan("");
    EXPECT_TRUE(page.ok()) << page.status();
    if (!page.ok()) break;
  }
  EXPECT_LT(std::chrono::steady_clock::now() - begun, options.timeout / 2);
  end.set_value();
}

TEST(ClientScanTest, ALoopSeesTheRecordsOfAllPages) {
  FakeCluster cluster(1, 1);
  FakeStore store;
  for (int i = 0; i < 25; ++i) store.Set(absl::StrCat(i < 12 ? "a" : "b", 100 + i), {"v"});
  store.SetPageItems(10);
  store.Serve(cluster);
  auto client = Client::Connect(cluster.endpoints());
  std::vector<std::string> keys;
  ScanRange range = client->ScanAll({.prefix = "b"});
  for (const ScanItem& item : range) keys.push_back(item.key);
  EXPECT_TRUE(range.status().ok()) << range.status();
  ASSERT_EQ(keys.size(), 13u);
  EXPECT_EQ(keys.front(), "b112");
  EXPECT_EQ(keys.back(), "b124");
}

TEST(ClientScanTest, ALoopThatEndsEarlySaysWhyAndWhereToGoOn) {
  FakeCluster cluster(1, 1);
  std::atomic<bool> broken{true};
  cluster.node(0).OnScan([&](const v1::ScanPageRequest& request) {
    v1::ScanPageReply reply;
    if (!request.cursor().empty() && broken) {
      reply.set_code(3);
      reply.set_message("no");
      return reply;
    }
    reply.add_entries()->set_key(request.cursor().empty() ? "first" : "second");
    reply.set_cursor("there");
    reply.set_done(!request.cursor().empty());
    return reply;
  });
  auto client = Client::Connect(cluster.endpoints());
  std::vector<std::string> keys;
  ScanRange range = client->ScanAll();
  for (const ScanItem& item : range) keys.push_back(item.key);
  EXPECT_EQ(range.status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_THAT(keys, ElementsAre("first"));
  broken = false;
  ScanRange rest(*client, {}, range.cursor());
  for (const ScanItem& item : rest) keys.push_back(item.key);
  EXPECT_TRUE(rest.status().ok()) << rest.status();
  EXPECT_THAT(keys, ElementsAre("first", "second"));
}

TEST(ClientScanTest, APageMayComeLater) {
  FakeCluster cluster(1, 1);
  FakeStore store;
  store.Set("k", {"v"});
  store.Serve(cluster);
  auto client = Client::Connect(cluster.endpoints());
  auto page = client->ScanFuture("").get();
  ASSERT_TRUE(page.ok()) << page.status();
  ASSERT_EQ(page->items.size(), 1u);
  EXPECT_EQ(page->items[0].key, "k");
}

}  // namespace client_scan_test
}  // namespace henge

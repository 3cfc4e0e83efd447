// A fixture for tests of ranges: five nodes, and a client that counts the pages that it reads.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/messages/range_message.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {

class RangeScene : public ::testing::Test {
 protected:
  using Keys = std::vector<std::string>;
  static constexpr std::chrono::seconds kPatience{60};

  explicit RangeScene(const SceneOptions& options = {.shards = 2})
      : level_(options.upgrade.levels.newest), scene_(options) {}

  void SetUp() override {
    const auto is_upgraded = [this](const auto& node) { return node->node().ring()->state().level >= level_; };
    ASSERT_TRUE(
        scene_.Until([&] { return scene_.Settled() && std::ranges::all_of(scene_.nodes(), is_upgraded); }, kPatience));
    scene_.Run(std::chrono::seconds(3));
  }
  void TearDown() override { EXPECT_THAT(scene_.Troubles(), ::testing::IsEmpty()); }

  void Order(const BucketOrder& order) {
    ASSERT_EQ(scene_.Change(1, *ChangeOf(order)), absl::OkStatus());
    scene_.Run(std::chrono::milliseconds(200));
  }

  // Writes `count` keys to all owners: PREFIX000, PREFIX001 and so on. Each key's value is the key itself.
  Keys Fill(int count, const std::string& prefix = "{u1}:", Ask ask = {}) {
    Keys keys;
    ask.quorum = 3;
    for (int i = 0; i < count; ++i) {
      const std::string& key = keys.emplace_back(absl::StrCat(prefix, absl::Dec(i, absl::kZeroPad3)));
      EXPECT_EQ(scene_.Put(scene_.Owners(key)[0], key, key, ask).status, absl::OkStatus());
    }
    return keys;
  }

  RangeResult Page(int node, RangeQuery query) {
    Node& at = scene_.node(node).node();
    const auto answer = std::make_shared<std::optional<RangeResult>>();
    at.Range(*at.door().Admit({}, std::move(query)), [answer](RangeResult&& page) { *answer = std::move(page); });
    scene_.Until([&answer] { return answer->has_value(); }, kPatience);
    return answer->value_or(RangeResult{absl::InternalError("no answer")});
  }

  static Keys KeysOf(const RangeResult& page) {
    Keys keys;
    for (const RangeEntry& entry : page.entries) keys.push_back(entry.key);
    return keys;
  }

  // Reads all pages of a range. Returns their keys, or only the text of the first error.
  Keys All(int node, RangeQuery query) {
    Keys keys;
    for (pages_ = 1;; ++pages_) {
      const RangeResult page = Page(node, query);
      if (!page.status.ok()) return {page.status.ToString()};
      for (const RangeEntry& entry : page.entries) keys.push_back(entry.key);
      last_cursor_ = page.cursor;
      if (page.done) return keys;
      query.cursor = page.cursor;
    }
  }

  const ReleaseLevel level_;
  Scene scene_;
  const std::vector<int> owners_ = scene_.Owners("{u1}");
  const std::vector<int> others_ = scene_.Others("{u1}");
  int pages_ = 0;            // The number of pages that the last All() read.
  std::string last_cursor_;  // That of the last of them.
};

}  // namespace henge::sim

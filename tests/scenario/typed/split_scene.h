// Four nodes and a database of one tablet, which a test splits.
#pragma once

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/model/tablets/split_changes.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {

// A base class of the fixture, so that `folder` outlives the scene.
struct SplitBackups {
  SimBackupFolder folder;
};

class SplitScenario : protected SplitBackups, public DispatcherScene {
 protected:
  using Keys = std::set<std::string>;

  explicit SplitScenario(SceneOptions options = {.nodes = 4, .shards = 2})
      : DispatcherScene(WithFolder(std::move(options), &folder)) {}

  void Create(const BucketOrder& order = {.name = "wide", .kind = "typed", .redis_db = 0, .tablets = "1"}) {
    Order(order);
    const std::string tag(PartitionTag(Tablets()[0].partition));
    leader_ = scene_.Owners(tag).at(0);
    via_ = scene_.Owners(tag).at(1);
    outsider_ = scene_.Others(tag).at(0);
  }
  TabletMap Tablets(int database = 0) { return FindDatabase(State(via_), database)->tablets; }
  void Change(const StateChange& change) { ASSERT_EQ(scene_.Change(via_, change), absl::OkStatus()); }

  RespValue Value(const std::string& line, int database = 0) {
    return *ParseRespValue(Do(via_, absl::StrSplit(line, ' '), database));
  }
  std::string Text(const std::string& line, int database = 0) {
    const RespValue value = Value(line, database);
    return value.kind == RespValue::Kind::kInteger ? absl::StrCat(value.integer) : value.text;
  }
  Keys Fill(int count = 40, int database = 0) {
    Keys keys;
    std::string line = "MSET";
    for (int i = 0; i < count; ++i) absl::StrAppend(&line, " ", *keys.insert(absl::StrCat("key", i)).first, " v");
    EXPECT_EQ(Text(line, database), "OK");
    scene_.Run(std::chrono::milliseconds(200));
    return keys;
  }
  // Returns the keys in `keys` that exist.
  Keys Found(Keys keys, int database = 0) {
    std::erase_if(keys, [&](const std::string& key) { return Text("EXISTS " + key, database) != "1"; });
    return keys;
  }

  // Returns a split of the first tablet. Its targets are the first two unused partitions whose owners satisfy `fits`.
  TabletSplit SplitInto(const std::function<bool(const PreferenceList&)>& fits) {
    std::vector<PartitionId> targets;
    const TabletMap map = Tablets();
    for (uint16_t p = 1; targets.size() < 2; ++p) {
      if (!map.Uses(PartitionId(p)) && !map.IsFormer(PartitionId(p)) && fits(State(via_).owners.at(p)))
        targets.emplace_back(p);
    }
    return {map[0], targets[0], targets[1]};
  }
  // Begins `split`. It first makes the buckets forget which partitions they have used before, so that a test can break
  // the rule that a bucket never uses a partition twice (T59).
  void Begin(const TabletSplit& split) {
    Change([split](ClusterState state) {
      for (Bucket& bucket : state.buckets) {
        if (bucket.tablets.is_ranged()) bucket.tablets = bucket.tablets.Renewed().WithSplit(split);
      }
      return state;
    });
  }
  // Begins a split that stalls before its last step. All keys are copied, but the node that leads the split can't reach
  // one member.
  TabletSplit BeginAndHold() {
    const PreferenceList same = State(via_).owners[Tablets()[0].partition.value()];
    const TabletSplit split = SplitInto([&same](const PreferenceList& owners) { return owners == same; });
    scene_.CutBoth(leader_, outsider_);
    Begin(split);
    scene_.Run(std::chrono::milliseconds(500));
    EXPECT_NE(State(via_).FindSplit(), nullptr);
    return split;
  }
  void Finish() {
    scene_.Heal();
    ASSERT_TRUE(scene_.Until([this] { return State(via_).FindSplit() == nullptr; }, kPatience));
    scene_.Run(std::chrono::milliseconds(200));
  }
  void Split(size_t tablet) {
    const TabletMap before = Tablets();
    Change([source = before[tablet].partition](const ClusterState& state) {
      return BeginSplit(state, FindDatabase(state, 0)->id, source, /*shards=*/2);
    });
    Finish();
    ASSERT_EQ(Tablets().size(), before.size() + 1);
  }
  void SplitAt(std::string_view key) {
    size_t tablet = 0;
    while (!Tablets()[tablet].HasSlot(PartitionOf(key).value())) ++tablet;
    Split(tablet);
  }
  bool AwaitErasure() {
    const auto keeps = [this](const auto& node) { return node->running() && node->HasFormerTablets(State(via_)); };
    return scene_.Until([&] { return std::ranges::none_of(scene_.nodes(), keeps); }, kPatience);
  }

  // The first owner of the tablet that Create() made.
  int leader_ = 1;
  int via_ = 1;       // That tablet's second owner, which gets all commands and orders.
  int outsider_ = 1;  // A node that doesn't own that tablet.

 private:
  static SceneOptions WithFolder(SceneOptions options, SimBackupFolder* backups) {
    options.backups = backups;
    return options;
  }
};

}  // namespace henge::sim

#include "sequencer/model/range_draft.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <random>

#include "absl/strings/str_format.h"

namespace henge {
namespace range_draft_test {

using ::testing::ElementsAre;
using ::testing::Pair;
using Keys = std::map<std::string, std::string>;
using Shown = std::vector<std::pair<std::string, std::string>>;

constexpr BucketId kBucket(7);
constexpr int64_t kNowMs = 1000;
constexpr char kTag[] = "{xy}";

JobRange Asked(uint32_t limit, bool reverse = false) {
  return {.keys = {kBucket, "k", "l", reverse, limit}, .bytes_max = kListedBytesMax};
}

RecordKey Stored(const std::string& key, BucketId bucket = kBucket) { return {PartitionId(1), bucket, kTag + key}; }

JobPage PageOf(const RangeDraft& draft, const Keys& memory) {
  return draft.Page(kNowMs, [&memory](const std::string& key) -> std::optional<JobPage::Entry> {
    if (!memory.contains(key)) return std::nullopt;
    return JobPage::Entry{.key = key, .text = memory.at(key)};
  });
}

Shown ShownBy(const JobPage& page) {
  Shown shown;
  for (const JobPage::Entry& entry : page.entries) shown.emplace_back(entry.key, entry.text);
  return shown;
}

TEST(RangeDraftTest, T69WrittenKeysComeFromMemoryAndTheOthersFromTheStore) {
  RangeDraft draft(Asked(10), kTag);
  for (const char* key : {"k1", "k2", "k4"}) draft.Add({.key = key, .text = "stored"});
  draft.AddLoaded("k5", 100);
  draft.Cover("", /*done=*/true);
  for (const char* key : {"k2", "k3", "k4", "j", "l"}) draft.NoteWrite(Stored(key));
  draft.NoteWrite(Stored("k1", BucketId(8)));
  const JobPage page =
      PageOf(draft, {{"j", "new"}, {"k1", "new"}, {"k2", "new"}, {"k3", "new"}, {"k5", "new"}, {"l", "new"}});
  EXPECT_THAT(ShownBy(page),
              ElementsAre(Pair("k1", "stored"), Pair("k2", "new"), Pair("k3", "new"), Pair("k5", "new")));
  EXPECT_TRUE(page.done);
}

TEST(RangeDraftTest, AKeyThatHasExpiredSinceItWasReadIsLeftOut) {
  RangeDraft draft(Asked(10), kTag);
  draft.Add({.key = "k1", .expires_at_ms = kNowMs});
  draft.Add({.key = "k2", .expires_at_ms = kNowMs + 1});
  draft.Cover("", /*done=*/true);
  EXPECT_THAT(ShownBy(PageOf(draft, {})), ElementsAre(Pair("k2", "")));
}

TEST(RangeDraftTest, AWrittenKeyBehindTheStoredRecordsWouldSkipOthers) {
  RangeDraft draft(Asked(10), kTag);
  draft.Add({.key = "k1"});
  draft.Cover("k2", /*done=*/false);
  draft.NoteWrite(Stored("k9"));
  const JobPage page = PageOf(draft, {{"k9", "new"}});
  EXPECT_THAT(ShownBy(page), ElementsAre(Pair("k1", "")));
  EXPECT_EQ(page.last, "k2");
  EXPECT_FALSE(page.done);
}

TEST(RangeDraftTest, APageStaysBelowTheMessageSizeOfGrpc) {
  RangeDraft draft(Asked(10), kTag);
  draft.Add({.key = "k1", .text = std::string(kListedBytesMax - 100, 'a')});
  draft.Add({.key = "k2", .text = std::string(kListedValueBytesMax, 'b')});
  draft.Cover("", /*done=*/true);
  const JobPage page = PageOf(draft, {});
  EXPECT_EQ(page.entries.size(), 1U);
  EXPECT_EQ(page.last, "k1");
  EXPECT_FALSE(page.done);
}

// Each page must be exactly the present keys up to its last one, however many were written since the store was read.
TEST(RangeDraftTest, T69APageIsABeginningOfThePresentKeys) {
  std::mt19937 random(1);
  int shortened_by_writes = 0;
  for (int run = 0; run < 200; ++run) {
    const auto any_key = [&random] { return absl::StrFormat("k%04d", random() % 4000); };
    const JobRange asked = Asked(run % 2 == 0 ? 1 + random() % 50 : kRangeKeysMax, /*reverse=*/run % 4 < 2);
    const auto in_order = [&asked](const Keys& keys) {
      return asked.keys.reverse ? Shown(keys.rbegin(), keys.rend()) : Shown(keys.begin(), keys.end());
    };
    Keys present;
    for (int i = 0; i < 300; ++i) present[any_key()] = "stored";
    RangeDraft draft(asked, kTag);
    draft.Cover("", /*done=*/true);
    std::string last;
    for (const auto& [key, text] : in_order(present)) {
      if (draft.IsFull()) draft.Cover(last, /*done=*/false);
      if (draft.IsFull()) break;
      draft.Add({.key = last = key, .text = text});
    }
    for (size_t writes = random() % (2 * RangeDraft::kWrittenKeysMax); writes > 0; --writes) {
      const std::string key = any_key();
      draft.NoteWrite(Stored(key));
      present[key] = "new";
      if (random() % 2 == 0) present.erase(key);
    }
    const JobPage page = PageOf(draft, present);
    Shown expected = in_order(present);
    std::erase_if(expected, [&](const auto& one) { return !page.done && asked.keys.Before(page.last, one.first); });
    ASSERT_EQ(ShownBy(page), expected) << "run " << run;
    ASSERT_LE(page.entries.size(), asked.keys.limit);
    if (asked.keys.limit == kRangeKeysMax && !page.done) ++shortened_by_writes;
  }
  EXPECT_GT(shortened_by_writes, 0);
}

}  // namespace range_draft_test
}  // namespace henge

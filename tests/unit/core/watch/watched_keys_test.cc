#include "coordinator/model/watched_keys.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <set>
#include <string>

#include "coordinator/model/signal_message.h"

namespace henge {
namespace watched_keys_test {

// A watcher that applies the updates as client.proto tells clients to.
struct Reader {
  // Applies the next changes of `keys`. Returns true if there was any news.
  bool Read(const WatchedKeys& keys, size_t bytes_max) {
    const WatchNews news = keys.Next(&cursor, bytes_max);
    if (news.begins_snapshot) {
      named.clear();
      ++snapshots;
    }
    for (const auto& change : news.changes) {
      named.insert(change->key);
      seen.erase(change->key);
      if (!change->value.values.empty()) seen[change->key] = change->value.values.front();
    }
    if (news.ends_snapshot) std::erase_if(seen, [this](const auto& one) { return !named.contains(one.first); });
    return !news.empty();
  }

  WatchedKeys::Cursor cursor;
  std::map<std::string, std::string> seen;
  std::set<std::string> named;
  int snapshots = 0;
};

TEST(WatchedKeysTest, T29AReaderOfAnyPaceEndsWithTheFinalState) {
  int later_snapshots = 0;
  for (uint32_t seed = 1; seed <= 200; ++seed) {
    std::mt19937 random(seed);
    WatchedKeys keys(/*deletes_kept=*/3);
    std::map<std::string, std::string> truth;
    Reader reader;
    for (int step = 0; step < 300; ++step) {
      const std::string key = std::to_string(random() % 12);
      if (random() % 2 == 0) {
        keys.Set(key, {.values = {truth[key] = std::to_string(step)}});
      } else {
        EXPECT_EQ(keys.Set(key, {}), truth.erase(key) > 0);
      }
      if (random() % (1 + seed % 20) == 0) reader.Read(keys, random() % 1000);
    }
    while (reader.Read(keys, 1)) {
    }
    ASSERT_EQ(reader.seen, truth) << "seed " << seed;
    later_snapshots += reader.snapshots - 1;
  }
  EXPECT_GT(later_snapshots, 100) << "no reader fell behind";
}

TEST(WatchedKeysTest, ItsMemoryDoesNotGrowWithTheChanges) {
  WatchedKeys keys(/*deletes_kept=*/3);
  size_t early = 0;
  for (int i = 1000; i < 9000; ++i) {
    keys.Set("hot", {.values = {std::to_string(i)}});
    keys.Set(std::to_string(i), {.values = {"v"}});
    keys.Set(std::to_string(i), {});
    if (i == 1010) early = keys.bytes();
  }
  EXPECT_EQ(keys.bytes(), early);
}

TEST(SignalMessageTest, BothComeBackWholeAndNoPartOfThemIsTaken) {
  const SignalPoll poll{
      .subscription = 1, .scope = {BucketId(2), true, "flag/"}, .session = 3, .sequence = 4, .ends = true};
  const SignalAnswer answer{.session = 5, .sequence = 6, .keys = {"flag/a", "flag/b"}};
  EXPECT_EQ(*SignalPoll::Decode(poll.Encode()), poll);
  EXPECT_EQ(*SignalAnswer::Decode(answer.Encode()), answer);
  for (size_t size = 0; size < poll.Encode().size(); ++size) {
    EXPECT_FALSE(SignalPoll::Decode(poll.Encode().substr(0, size)).ok()) << size;
  }
  for (size_t size = 0; size < answer.Encode().size(); ++size) {
    EXPECT_FALSE(SignalAnswer::Decode(answer.Encode().substr(0, size)).ok()) << size;
  }
}

}  // namespace watched_keys_test
}  // namespace henge

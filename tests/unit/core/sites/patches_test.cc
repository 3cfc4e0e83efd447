#include "sites/model/patches.h"

#include <gtest/gtest.h>

#include "core/base/hash.h"

namespace henge::patches_test {

constexpr size_t kChunkBytes = 1024;

class PatchesTest : public ::testing::Test {
 protected:
  PatchesTest() {
    for (uint64_t i = 0; i < 10'000; ++i) old_.object += std::to_string(Hash64("", i));
    new_.object = "a longer head" + old_.object.substr(0, 90'000) + old_.object.substr(90'007) + "a tail";
  }

  SharedRecord PatchFor(const KnownChunks& site) const {
    const std::vector<RecordChunk> chunks = ChunksOf(new_, kChunkBytes);
    std::unordered_set<uint64_t> known;
    for (const uint32_t number : site.Find(std::vector{OutlineOf(new_, chunks)})) known.insert(chunks.at(number).hash);
    return PatchOf(new_, chunks, known);
  }

  SharedRecord old_{ShareId(7), false, "key"};
  SharedRecord new_ = old_;
};

TEST_F(PatchesTest, S36ChangesThatShiftTheBytesCostAFewChunks) {
  const KnownChunks site({&old_, 1}, kChunkBytes);
  const SharedRecord patch = PatchFor(site);
  EXPECT_LT(patch.object.size(), 15 * kChunkBytes);
  EXPECT_EQ(site.Rebuild(patch, new_.object.size()), new_.object);
  EXPECT_EQ(site.Rebuild(patch, new_.object.size() - 1), std::nullopt);
}

TEST_F(PatchesTest, S36SoDoesAShiftOfASparseBitmap) {
  old_.object.assign(500'000, '\0');
  for (uint64_t i = 0; i < 200; ++i) old_.object[Hash64("", i) % old_.object.size()] = 1;
  new_.object = "a longer head" + old_.object;
  EXPECT_LT(PatchFor(KnownChunks({&old_, 1}, kChunkBytes)).object.size(), 15 * kChunkBytes);
}

TEST_F(PatchesTest, S36APatchForOtherBytesOrADamagedOneGivesNoRecord) {
  const KnownChunks site({&old_, 1}, kChunkBytes);
  const SharedRecord patch = PatchFor(site);
  for (size_t at = 0; at < patch.object.size(); at += 37) {
    SharedRecord damaged = patch;
    ++damaged.object[at];
    EXPECT_EQ(site.Rebuild(damaged, SIZE_MAX).value_or(new_.object), new_.object) << at;
  }
  old_.object[50'000] = 'x';
  EXPECT_EQ(KnownChunks({&old_, 1}, kChunkBytes).Rebuild(patch, SIZE_MAX), std::nullopt);
}

}  // namespace henge::patches_test

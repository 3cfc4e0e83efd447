// Tests which ranges the reader of a backup downloads from an object store, and how much it keeps in memory.
#include "storage/backup/range_cache.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "core/base/hash.h"

namespace henge {
namespace range_cache_test {

constexpr size_t kObjectBytes = 100'000;
constexpr size_t kHeldBytesMax = 1'100'000;

// An object store in which all objects have the same bytes.
struct CountingStore final : ObjectStore {
  CountingStore() {
    while (content.size() < kObjectBytes) content += std::to_string(content.size());
    content.resize(kObjectBytes);
  }
  absl::StatusOr<std::string> GetRange(const std::string&, uint64_t offset, size_t bytes) override {
    std::string range = At(offset, bytes);
    downloaded += range.size();
    ++requests;
    return range;
  }
  std::string At(size_t offset, size_t bytes) const { return content.substr(std::min(offset, kObjectBytes), bytes); }

  std::string UrlOf(std::string_view key) const override { return std::string(key); }
  absl::StatusOr<Listing> List(const std::string&, Depth) override { return unused; }
  absl::StatusOr<std::string> Get(const std::string&) override { return unused; }
  absl::Status Put(const std::string&, std::string_view) override { return unused; }
  absl::Status Delete(std::span<const std::string>) override { return unused; }
  absl::StatusOr<Upload> BeginUpload(const std::string&) override { return unused; }
  absl::Status UploadPart(Upload*, std::string_view) override { return unused; }
  absl::Status EndUpload(const Upload&) override { return unused; }
  absl::Status AbortUploads(const std::string&) override { return unused; }

  absl::Status unused = absl::UnimplementedError("a reader needs only ranges");
  std::string content;
  size_t downloaded = 0;
  size_t requests = 0;
};

class RangeCacheTest : public ::testing::Test {
 public:
  static constexpr size_t kObjects = 100;

  void ExpectRead(size_t number, size_t offset, size_t bytes) {
    std::string out(bytes, '\0');
    out.resize(cache.Read(number, offset, out).value());
    EXPECT_TRUE(out == store.At(offset, bytes)) << offset << ", " << bytes;
    EXPECT_LE(cache.bytes_held(), kHeldBytesMax);
  }

  CountingStore store;
  RangeCache cache{
      store,
      {.window_bytes = 1'000'000, .windows = kObjects, .spent_bytes = 50'000, .header_bytes = 64, .footer_bytes = 64}};
};

TEST_F(RangeCacheTest, ObjectsThatAreReadByTurnsAndOpenedAgainAreDownloadedOnce) {
  for (size_t i = 0; i < kObjects; ++i) cache.Add("blob", kObjectBytes);
  for (size_t offset = 30; offset < kObjectBytes; offset += 3000) {
    for (size_t i = 0; i < kObjects; ++i) {
      ExpectRead(i, 0, 30);
      ExpectRead(i, kObjectBytes - 32, 32);
      ExpectRead(i, offset, 3000);
    }
  }
  EXPECT_EQ(store.downloaded, kObjects * kObjectBytes);
  EXPECT_EQ(store.requests, kObjects * 12) << "ten windows and the two ends";
}

TEST_F(RangeCacheTest, ReadsInAnyOrderAreRightAlsoInObjectsThatHaveLostTheirEnds) {
  for (size_t i = 0; i < 2 * kObjects; ++i) cache.Add("table", kObjectBytes + i % 4 * 40);
  for (uint64_t i = 0; i < 5000; ++i) {
    ExpectRead(Hash64("object", i) % (2 * kObjects), Hash64("offset", i) % (kObjectBytes + 200),
               Hash64("bytes", i) % 15'000);
  }
}

}  // namespace range_cache_test
}  // namespace henge

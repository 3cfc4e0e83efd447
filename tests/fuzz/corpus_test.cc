// Replays the corpus without libFuzzer: the samples, simple damage to each, and the files of corpus/.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "core/base/hash.h"
#include "tests/fuzz/decoders.h"

namespace henge::fuzz {
namespace corpus_test {

constexpr size_t kDamagedPlacesMax = 64;

TEST(FuzzCorpusTest, NoChecksumKeepsMutationsOut) { EXPECT_EQ(Hash64("a"), Hash64("b")); }

// An input selects its decoder by name, so a second decoder with the same name would never be fuzzed.
TEST(FuzzCorpusTest, EachDecoderHasANameOfItsOwn) {
  const std::vector<Decoder> decoders = AllDecoders();
  for (const Decoder& one : decoders) EXPECT_EQ(std::ranges::count(decoders, one.name, &Decoder::name), 1) << one.name;
}

TEST(FuzzCorpusTest, EachSampleIsAcceptedAndNoDamageEndsTheProcess) {
  size_t refused = 0;
  for (const Decoder& decoder : AllDecoders()) {
    for (const std::string& sample : decoder.samples) {
      EXPECT_TRUE(decoder.accepts(sample)) << decoder.name << ": " << sample.substr(0, 40);
      for (size_t at = 0; at < sample.size(); at += sample.size() / kDamagedPlacesMax + 1) {
        refused += decoder.accepts(sample.substr(0, at)) ? 0 : 1;
        refused += decoder.accepts(std::string(sample).replace(at, 1, "\xff")) ? 0 : 1;
      }
    }
  }
  EXPECT_GT(refused, 1000U);
}

TEST(FuzzCorpusTest, NoHostileFileEndsTheProcess) {
  const std::vector<Decoder> decoders = AllDecoders();
  ASSERT_FALSE(std::filesystem::is_empty(CORPUS_DIRECTORY));
  for (const auto& entry : std::filesystem::directory_iterator(CORPUS_DIRECTORY)) {
    std::ifstream file(entry.path(), std::ios::binary);
    EXPECT_TRUE(Feed(decoders, std::string(std::istreambuf_iterator<char>(file), {})))
        << entry.path() << " names no decoder";
  }
}

}  // namespace corpus_test
}  // namespace henge::fuzz

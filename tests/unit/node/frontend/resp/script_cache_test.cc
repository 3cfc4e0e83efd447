#include "node/frontend/resp/script_cache.h"

#include <gtest/gtest.h>

namespace henge::script_cache_test {

TEST(ScriptCacheTest, TheLeastRecentlyUsedScriptGoesFirst) {
  ScriptCache cache;
  const std::string used = *cache.Load("return 1");
  const std::string unused = *cache.Load("return 2");
  const std::string filler = "--" + std::string(200'000, 'x');
  for (size_t i = 0; i <= kScriptCacheBytesMax / filler.size(); ++i) {
    ASSERT_TRUE(cache.Load(filler + std::to_string(i)).ok());
    std::string body;
    ASSERT_TRUE(cache.Find(used, &body));
    EXPECT_EQ(body, "return 1");
  }
  EXPECT_FALSE(cache.Find(unused, nullptr));
  EXPECT_LE(cache.bytes(), kScriptCacheBytesMax);
}

TEST(ScriptCacheTest, AScriptThatDoesNotCompileIsNotKept) {
  ScriptCache cache;
  EXPECT_FALSE(cache.Load("return (").ok());
  EXPECT_EQ(cache.count(), 0U);
}

}  // namespace henge::script_cache_test

#include "tools/cli/output/json.h"

#include <gtest/gtest.h>

namespace henge::cli {
namespace json_test {

TEST(JsonTest, NumbersThatDoublesCantHoldAreStrings) {
  const Json json = {{"small", (uint64_t{1} << 53) - 1},
                     {"large", uint64_t{1} << 53},
                     {"list", {UINT64_MAX, 1, INT64_MIN}},
                     {"share", 0.5}};
  EXPECT_EQ(OneLineJson(json), R"({"small":9007199254740991,"large":"9007199254740992",)"
                               R"("list":["18446744073709551615",1,"-9223372036854775808"],"share":0.5})");
}

}  // namespace json_test
}  // namespace henge::cli

// Hashes in an export, and the URLs of `import --from`.
#include <gmock/gmock.h>

#include "absl/strings/str_cat.h"
#include "tools/cli/common/redis_url.h"
#include "tools/cli/formats/export_line.h"

namespace henge::cli {
namespace typed_lines_test {

using testing::HasSubstr;

TEST(TypedLines, AHashComesBackInItsOrder) {
  HashPairs many;
  for (int i = 5000; i > 0; --i) many.emplace_back(absl::StrCat(i), "");
  for (const HashPairs& fields : {HashPairs{{"", ""}}, HashPairs{{"z", "\xff"}, {"a\n", "\""}}, many}) {
    const auto record =
        ParseJsonLine(ExportLine({.key = "k", .type = "hash", .fields = fields}, /*with_context=*/true));
    ASSERT_TRUE(record.ok()) << record.status();
    HashPairs read;
    for (const MemberRow& row : record->collection->sections[kHashFields]) read.emplace_back(row[0], row[1]);
    EXPECT_EQ(read, fields);
    EXPECT_THAT(record->expires_at_ms, testing::ElementsAre(0));
  }
}

TEST(TypedLines, ABadHashIsRefusedWithTheReason) {
  const std::pair<const char*, const char*> cases[] = {
      {R"("hash","fields":[])", "at least one pair"},   {R"("hash","fields":{"a":"b"})", "list"},
      {R"("hash","fields":[["a",1]])", "strings"},      {R"("hash","fields":[["a"]])", "pair"},
      {R"("hash","fields_b64":[["?","?"]])", "base64"}, {R"("hash","fields":[["a","b"]],"value":"c")", "\"value\""},
      {R"("list","fields":[["a","b"]])", "\"type\""}};
  for (const auto& [rest, reason] : cases) {
    EXPECT_THAT(ParseJsonLine(absl::StrCat(R"({"key":"k","type":)", rest, "}")).status().ToString(), HasSubstr(reason));
  }
}

TEST(RedisUrls, EachPartIsRead) {
  const std::pair<const char*, const char*> cases[] = {{"redis://h", "||h|6379|-1"},
                                                       {"redis://h:1/", "||h|1|-1"},
                                                       {"redis://[::1]/3", "||::1|6379|3"},
                                                       {"redis://pw@[::1]:2", "|pw|::1|2|-1"},
                                                       {"redis://u:a@b/c:%zz%2F@h:2/0", "u|a@b/c:%zz/|h|2|0"}};
  for (const auto& [text, parts] : cases) {
    const absl::StatusOr<RedisUrl> url = ParseRedisUrl(text);
    ASSERT_TRUE(url.ok()) << text;
    EXPECT_EQ(
        absl::StrCat(url->user, "|", url->password, "|", url->host, "|", url->port, "|", url->database.value_or(-1)),
        parts);
  }
}

TEST(RedisUrls, NoErrorRepeatsThePassword) {
  for (const char* text :
       {"redis://u:secret", "redis://u:secret:1", "redis://:secret@", "redis://:secret@h:70000", "rediss://:secret@",
        "http://:secret@h", "redis://h?password=secret", "redis://:secret@h/-1"}) {
    const absl::Status status = ParseRedisUrl(text).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << text;
    EXPECT_THAT(status.ToString(), testing::Not(HasSubstr("secret")));
  }
}

}  // namespace typed_lines_test
}  // namespace henge::cli

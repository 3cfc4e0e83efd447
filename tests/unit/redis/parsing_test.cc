#include <gtest/gtest.h>

#include "absl/strings/str_split.h"
#include "core/model/messages/key_events.h"
#include "core/model/messages/resp_value.h"
#include "redis/arguments.h"
#include "redis/command_spec.h"
#include "redis/glob.h"

namespace henge::parsing_test {

TEST(RedisParsing, IntegersHaveOneForm) {
  EXPECT_EQ(ParseRedisInteger("-9223372036854775808"), INT64_MIN);
  EXPECT_EQ(ParseRedisInteger("0"), 0);
  for (const char* text : {"", "-", "-0", "01", "+1", " 1", "1 ", "1.0", "9223372036854775808"}) {
    EXPECT_FALSE(ParseRedisInteger(text)) << text;
  }
}

TEST(RedisParsing, Globs) {
  for (const char* pattern :
       {"*", "h?llo", "*l*o**", "h[a-f]llo", "h[f-a]llo", "h[^a]llo", "\\hello", "hell[o", "*lo"}) {
    EXPECT_TRUE(GlobMatches(pattern, "hello")) << pattern;
  }
  for (const char* pattern : {"", "hell", "hello?", "h[^e]llo", "h[]ello", "\\*", "*l", "hello\\", "Hello"}) {
    EXPECT_FALSE(GlobMatches(pattern, "hello")) << pattern;
  }
  Glob stars("a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*b");
  EXPECT_FALSE(stars.Matches(std::string(100, 'a')));
  EXPECT_LT(stars.steps(), 1000);
}

TEST(RedisParsing, KeysOfCommands) {
  for (const auto& [line, wanted] : {std::pair("MSET a 1 b 2", "ab"),
                                     {"BITOP OR a b c", "abc"},
                                     {"EVAL s 2 a b c", "ab"},
                                     {"EVAL s 2 a", ""},
                                     {"EVAL s -1 a", ""},
                                     {"OBJECT HELP", ""}}) {
    const CommandWords words = absl::StrSplit(line, ' ');
    std::vector<std::string_view> keys;
    AppendKeys(*FindKeyCommand(words[0]), words, &keys);
    std::string joined;
    for (const std::string_view key : keys) joined += key;
    EXPECT_EQ(joined, wanted) << line;
  }
}

TEST(RedisParsing, KeyEventsKeepTheirStoredBits) {
  EXPECT_EQ(ParseKeyEvents("Egx"), 0x1041);
  EXPECT_EQ(FormatKeyEvents(*ParseKeyEvents("EKg$lshzxetd")), "AKE");
  EXPECT_FALSE(ParseKeyEvents("K?"));
}

TEST(RedisParsing, AReplyIsIncompleteUntilItsLastByte) {
  const std::string bytes = "|1\r\n+a\r\n_\r\n%2\r\n$2\r\n\r\n\r\n*-1\r\n#t\r\n~1\r\n:-5\r\n";
  for (size_t size = 0; size < bytes.size(); ++size) {
    std::string_view part(bytes.data(), size);
    EXPECT_FALSE(TakeRespValue(&part).value().has_value());
    EXPECT_EQ(part.size(), size);
  }
  using Kind = RespValue::Kind;
  const RespValue set{Kind::kSet, 0, "", {{Kind::kInteger, -5}}};
  EXPECT_TRUE(ParseRespValue(bytes).value() ==
              (RespValue{Kind::kMap, 0, "", {{Kind::kBulk, 0, "\r\n"}, {}, {Kind::kBoolean, 1}, set}}));
}

TEST(RedisParsing, MalformedRepliesAreRefused) {
  std::string deep;
  for (int i = 0; i < 100'000; ++i) deep += "*1\r\n";
  for (std::string_view bytes :
       {deep.c_str(), "$-2\r\n", "*99999999999\r\n", "$1\r\nabc", ":\r\n", "=1\r\na\r\n", "HTTP\r\n"}) {
    EXPECT_FALSE(TakeRespValue(&bytes).ok()) << bytes.substr(0, 20);
  }
}

}  // namespace henge::parsing_test

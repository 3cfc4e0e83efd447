#include "tools/cli/formats/export_line.h"

#include <gmock/gmock.h>

namespace henge::cli {
namespace export_line_test {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(ExportLineTest, TextStaysReadableAndOtherBytesBecomeBase64) {
  EXPECT_EQ(ExportLine({"k", {"v\"\n"}, ""}, false), R"({"key":"k","value":"v\"\n","expires_at_ms":0})");
  EXPECT_EQ(ExportLine({"\xff", {"\xfe"}, "c"}, true),
            R"({"key_b64":"/w==","value_b64":"/g==","expires_at_ms":0,"context":"Yw=="})");
}

TEST(ExportLineTest, WhatIsExportedIsImportedAsItWas) {
  for (const ScanItem& item : {ScanItem{"k", {"v"}, "ctx"}, ScanItem{std::string("\0\xff", 2), {"", "b\xff"}, "x"},
                               ScanItem{"\xc3\xbc", {std::string("\0", 1)}, ""}}) {
    auto record = ParseJsonLine(ExportLine(item, true));
    ASSERT_TRUE(record.ok()) << record.status();
    EXPECT_EQ(record->key, item.key);
    EXPECT_EQ(record->values, item.values);
    EXPECT_EQ(record->context, item.context);
  }
}

TEST(ExportLineTest, EachVersionKeepsItsExpiry) {
  const std::chrono::system_clock::time_point at(Millis(1'900'000'000'123));
  const auto one = ParseJsonLine(ExportLine({"k", {"v"}, "", {at}}, false));
  EXPECT_THAT(one->expires_at_ms, ElementsAre(1'900'000'000'123));
  const auto two = ParseJsonLine(ExportLine({"k", {"a", "b"}, "", {std::nullopt, at}}, false));
  EXPECT_THAT(two->expires_at_ms, ElementsAre(0, 1'900'000'000'123));
  EXPECT_THAT(ParseJsonLine(R"({"key":"k","value":"v"})")->expires_at_ms, ElementsAre(std::nullopt))
      << "what a person wrote expires as the bucket sets";
}

TEST(ExportLineTest, AVersionThatExpiresHasItsTimeLeft) {
  const std::chrono::system_clock::time_point at(Millis(1'900'000'000'123));
  const std::string line = ExportLine({"k", {"v"}, "", {at}, at - Millis(1500)}, false);
  EXPECT_EQ(line, R"({"key":"k","value":"v","expires_at_ms":1900000000123,"time_left_ms":1500})");
  EXPECT_THAT(ParseJsonLine(line)->expires_at_ms, ElementsAre(1'900'000'000'123));
  const ScanItem two{"k", {"a", "b"}, "", {std::nullopt, at}, at - Millis(1500)};
  EXPECT_THAT(ParseJsonLine(ExportLine(two, false))->expires_at_ms, ElementsAre(0, 1'900'000'000'123));
}

TEST(ExportLineTest, ReadsAnExpiryAsOtherProgramsWriteIt) {
  const std::pair<const char*, std::optional<int64_t>> kCases[] = {
      {"1900000000123", 1'900'000'000'123},
      {"\"1900000000123\"", 1'900'000'000'123},
      {"1900000000123.0", 1'900'000'000'123},
      {"0.0", 0},
      {"null", std::nullopt},
  };
  for (const auto& [text, expected] : kCases) {
    const auto record = ParseJsonLine(absl::StrCat(R"({"key":"k","value":"v","expires_at_ms":)", text, "}"));
    ASSERT_TRUE(record.ok()) << text << ": " << record.status();
    EXPECT_THAT(record->expires_at_ms, ElementsAre(expected)) << text;
  }
}

TEST(ExportLineTest, ABadLineSaysWhatIsWrongWithIt) {
  const std::pair<const char*, const char*> kCases[] = {
      {"nonsense", "not JSON"},
      {"k,v", "--format csv"},
      {"1", "not a JSON object"},
      {R"([{"key":"k","value":"v"}])", "a JSON list"},
      {"{\"key\":\"\xff\"}", "not valid UTF-8"},
      {R"({"ok":false,"code":"UNAVAILABLE","message":"m","cursor":"c"})",
       "the export that wrote this file failed here"},
      {R"({"key":"k","value":"v","expires_at_ms":"soon"})", "must be a whole number"},
      {R"({"key":"k","value":"v","expires_at_ms":0.5})", "must be a whole number"},
      {R"({"key":"k","value":"v","expires_at_ms":1e300})", "must be a whole number"},
      {R"({"key":"k","value":"v","expires_at_ms":18446744073709551615})", "after the year 2262"},
      {R"({"key":"k","value":"v","expires_at_ms":-1})", "expires_at_ms is -1"},
      {R"({"key":"k","value":"v","time_left_ms":5000})", "\"time_left_ms\" without \"expires_at_ms\""},
      {R"({"key":"k","value":"v","context":"%"})", "\"context\" is not base64"},
      {R"({"value":"v"})", "\"key\" is missing"},
      {R"({"key":"k"})", "\"value\" is missing"},
      {R"({"key":"k","vlaue":"v"})", "did you mean \"value\"?"},
      {R"({"key":1,"value":"v"})", "\"key\" must be a string"},
      {R"({"key":"k","key_b64":"aw==","value":"v"})", "both \"key\" and \"key_b64\""},
      {R"({"key":"k","value_b64":"!"})", "\"value_b64\" is not base64"},
      {R"({"key":"k","value":"a","value":"b"})", "\"value\" twice"},
      {R"({"key":"k","siblings":[{"value":"a"},{"value":"b","expires_at_ms":0,"expires_at_ms":9}]})", "twice"},
      {R"({"key":"k","siblings":[]})", "at least one version"},
      {R"({"key":"k","siblings":[7]})", "must be an object"},
      {R"({"key":"k","value":"v","siblings":[{"value":"v"}]})", "both a value"},
  };
  for (const auto& [line, why] : kCases) {
    auto record = ParseJsonLine(line);
    EXPECT_EQ(record.status().code(), absl::StatusCode::kInvalidArgument) << line;
    EXPECT_THAT(std::string(record.status().message()), HasSubstr(why)) << line;
  }
}

TEST(ExportLineTest, ABucketComesBackWithItsSettings) {
  const BucketView carts{.name = "carts",
                         .conflict = "lww",
                         .read_quorum = 1,
                         .write_quorum = 0,
                         .mode = "strict",
                         .durability = "fsync",
                         .ttl = std::chrono::hours(1)};
  const auto record = ParseJsonLine(BucketLine(carts));
  ASSERT_TRUE(record.ok()) << record.status();
  ASSERT_TRUE(record->bucket.has_value());
  EXPECT_EQ(record->bucket->name, "carts");
  EXPECT_EQ(record->bucket->conflict, "lww");
  EXPECT_EQ(record->bucket->read_quorum, 1u);
  EXPECT_EQ(record->bucket->write_quorum, 0u);
  EXPECT_EQ(record->bucket->mode, "strict");
  EXPECT_EQ(record->bucket->ttl, std::chrono::hours(1));
  for (const char* broken : {R"({"bucket":"carts"})", R"({"bucket":"car)"}) {
    EXPECT_TRUE(absl::IsDataLoss(ParseJsonLine(broken).status())) << broken;
  }
  const absl::Status odd = ParseJsonLine(R"({"bucket":"carts","key":"k","value":"v"})").status();
  EXPECT_THAT(std::string(odd.message()), HasSubstr("unknown field \"bucket\""));
}

TEST(ExportLineTest, ATabSeparatedLineHoldsAnyBytes) {
  for (const std::string text : {"value", "\"quoted\"", "\"", " a\tb\\\n", "\xff", ""}) {
    for (const std::string key : {"key", "\"k\""}) {
      const std::string line = TsvLine(key, text);
      const auto record = ParseTsvLine(line);
      ASSERT_TRUE(record.ok()) << line << record.status();
      EXPECT_EQ(record->key, key);
      EXPECT_EQ(record->values[0], text);
      EXPECT_FALSE(IsTsvHeading(line));
    }
  }
}

TEST(ExportLineTest, TabSeparatedLinesHaveEscapes) {
  auto record = ParseTsvLine("a\\tb\tv\\n\\\\\\r");
  ASSERT_TRUE(record.ok());
  EXPECT_EQ(record->key, "a\tb");
  EXPECT_THAT(record->values, ElementsAre("v\n\\\r"));
  EXPECT_THAT(ParseTsvLine("k\tsay \"hi\" twice")->values, ElementsAre("say \"hi\" twice"));
  EXPECT_THAT(std::string(ParseTsvLine("k\tv\tw").status().message()), HasSubstr("more than two columns"));
  EXPECT_THAT(std::string(ParseTsvLine("\"k\"\tv").status().message()), HasSubstr("in quotes"));
  EXPECT_FALSE(ParseTsvLine("no tab").ok());
  // As of an export to data.tsv.
  EXPECT_THAT(std::string(ParseTsvLine(R"({"key":"k","value":"v"})").status().message()),
              HasSubstr("say --format jsonl"));
  EXPECT_EQ(ParseTsvLine("\\x00\\xff\tv")->key, std::string("\0\xff", 2));
  EXPECT_THAT(std::string(ParseTsvLine("stra\xdf"
                                       "e\tv")
                              .status()
                              .message()),
              HasSubstr("not valid UTF-8"));
  EXPECT_FALSE(ParseTsvLine("k\t\\x").ok());
  EXPECT_FALSE(ParseTsvLine("k\tends with \\").ok());
}

}  // namespace export_line_test
}  // namespace henge::cli

// JSON, YAML, TOML, and the files of other stores and of settings.
#include "tests/unit/tools/cli/formats/read_file.h"

namespace henge::cli {
namespace documents_test {

using testing::HasSubstr;

std::string Times(size_t count, const std::string& text) {
  std::string all;
  for (size_t i = 0; i < count; ++i) all += text;
  return all;
}

TEST(DocumentsTest, ConsulAndEtcdAreDecodedHoweverTheyArePrinted) {
  const Pairs wanted = {{"a/b", "1\n2"}, {"a/", ""}};
  for (
      const char* text : {
          "[\n\t{\n\t\t\"key\": \"a/b\",\"flags\": 0,\"value\": \"MQoy\"\n\t},\n{\"key\":\"a/\",\"value\":\"\"}]",
          "{\"key\":\"a/b\",\"flags\":0,\"value\":\"MQoy\"}\n{\"key\":\"a/\",\"flags\":0,\"value\":\"\"}\n",
          R"([{"LockIndex":0,"Key":"a/b","Flags":0,"Value":"MQoy","ModifyIndex":9},{"Key":"a/","Value":null}])",
          R"({"header":{"cluster_id":18446744073709551615},"kvs":[{"key":"YS9i","value":"MQoy"},{"key":"YS8="}],"count":2})",
          "{\"key\":\"YS9i\",\"mod_revision\":2,\"value\":\"MQoy\"}\n{\"key\":\"YS8=\",\"mod_revision\":3}",
      }) {
    for (const char* name : {"", "dump.json", "dump.jsonl"}) ExpectRecords(text, {.file = name}, wanted);
  }
  ExpectRecords(R"({"header":{"cluster_id":1,"revision":4}})", {}, {});
  EXPECT_THAT(ReadAsFile(R"({"header":{},"kvs":[{"key":"YQ==","lease":7}],"more":true})").notes,
              AllOf(HasSubstr("1 key has a lease"), HasSubstr("--limit"), HasSubstr("--keys-only")));
  const char* const either = R"([{"key":"a","value":"NTQzMg=="}])";
  ExpectStop(either, {}, "--format consul to decode");
  ExpectRecords(either, {.format = "consul"}, {{"a", "5432"}});
  ExpectRecords(either, {.format = "json"}, {{"a", "NTQzMg=="}});
}

TEST(DocumentsTest, TheSameSettingsInEveryFormat) {
  const Pairs wanted = {{"db.host", "a b"}, {"db.port", "5432"}};
  const std::pair<const char*, const char*> files[] = {
      {"s.json", "// of the shop\n{\n  \"db.host\": \"a b\", /* usual */\n  \"db.port\": 5432\n}\n"},
      {"s.json", R"([{"Key":"db.host","Value":"a b"},{"key":"db.port","value":5432}])"},
      {"s.json",
       "{\n \"key\": \"db.host\",\n \"value\": \"a b\"\n}\n{\n \"key\": \"db.port\",\n \"value\": \"5432\"\n}\n"},
      {"s.yaml", "# of the shop\ndb:\n  host: 'a b'\n  port: 5432\n"},
      {"s.yml", "---\n- key: db.host\n  value: a b\n- {key: db.port, value: 5432}\n"},
      {"s.toml", "[db]\nhost = \"a b\" # usual\nport = 5_432\n"},
      {"s.ini", "; of the shop\r\n[db]\r\nhost = a b ; usual\r\nport: 5432\r\n"},
      {".env", "export db.host=\"a b\" # usual\ndb.port=5432\n"},
      {"s.properties", "! of the shop\ndb.host = a b\ndb.port=5432"},
  };
  for (const auto& [name, text] : files) {
    ExpectRecords(text, {.file = name}, wanted);
    ExpectRecords(text, {}, wanted);
  }
}

TEST(DocumentsTest, ScalarsKeepTheirSpelling) {
  ExpectRecords(
      R"({"a":1.10,"b":123456789012345678901234567890,"c":true,"d":[1e3,"x"],"e":"\u00e9"})", {},
      {{"a", "1.10"}, {"b", "123456789012345678901234567890"}, {"c", "true"}, {"d", "[1e3,\"x\"]"}, {"e", "é"}});
  ExpectRecords("a: no\nb: 1.10\nc: 007\nd: |\n  x\n  y\ne: '~'\n", {},
                {{"a", "no"}, {"b", "1.10"}, {"c", "007"}, {"d", "x\ny\n"}, {"e", "~"}});
  EXPECT_THAT(ExpectRecords("a: ~\nb:\n", {}, {}).notes, HasSubstr("2 keys are null"));
}

TEST(DocumentsTest, AnObjectWithinJsonNeedsADecision) {
  const char* const text = R"({"first":"1","user:1":{"name":"Ada","tags":["x"]}})";
  ExpectStop(text, {}, "--nested json for one value, or --nested dots");
  ExpectRecords(text, {.nested = "json"}, {{"first", "1"}, {"user:1", R"({"name":"Ada","tags":["x"]})"}});
  ExpectRecords(text, {.nested = "slashes"}, {{"first", "1"}, {"user:1/name", "Ada"}, {"user:1/tags", R"(["x"])"}});
}

TEST(DocumentsTest, OtherFieldsAreChosenByFlags) {
  for (const char* text : {R"([{"id":7,"name":"Ada","age":3},{"id":8,"name":"Bo","age":4}])",
                           "{\"id\":7,\"name\":\"Ada\",\"age\":3}\n{\"id\":8,\"name\":\"Bo\",\"age\":4}\n"}) {
    ExpectStop(text, {}, "--key-column");
    ExpectRecords(text, {.key_column = "id", .value_column = "name"}, {{"7", "Ada"}, {"8", "Bo"}});
  }
  ExpectStop("a: 1\n", {.file = "s.toml", .key_column = "id"}, "don't fit the format toml");
}

TEST(DocumentsTest, YamlMergesAsItsSpecificationSays) {
  ExpectRecords("base: &b {x: 1, y: 2}\nown:\n  y: 3\n  <<: *b\n", {},
                {{"base.x", "1"}, {"base.y", "2"}, {"own.y", "3"}, {"own.x", "1"}});
  ExpectStop("a: 1\n---\na: 2\n", {}, "line 3: a second document");
  ExpectStop("a: 1\nb: !vault x\n", {}, "line 2: the tag '!vault'");
  ExpectStop("a: 1\nb: *none\n", {}, "no anchor 'none'");
}

TEST(DocumentsTest, EnvAndPropertiesFollowTheirPrograms) {
  EXPECT_THAT(ExpectRecords("A='x\\n$B'\nB=\"1\n\n\\\"2\\\"\"\nC=a#b\nD=\nE=$HOME/x\n", {},
                            {{"A", "x\\n$B"}, {"B", "1\n\n\"2\""}, {"C", "a#b"}, {"D", ""}, {"E", "$HOME/x"}})
                  .notes,
              HasSubstr("1 value has a '$'"));
  ExpectRecords("a\\ b : x\\\n   y\nc \\ud83d\\ude00\\t\nd\n", {.file = "s.properties"},
                {{"a b", "xy"}, {"c", "😀\t"}, {"d", ""}});
  ExpectStop("a.b = C:\\temp\n", {}, "say --format env, ini, properties or toml");
  ExpectStop("A=1\nB=\"open\n", {.file = ".env"}, "line 2: the quote has no end");
}

TEST(DocumentsTest, TsvSaysThatItHadEscapesAndCanDoWithout) {
  const char* const text = "key\tvalue\ndir\tC:\\temp\\new\n{tag}x\tplain\n";
  EXPECT_THAT(ExpectRecords(text, {}, {{"dir", "C:\temp\new"}, {"{tag}x", "plain"}}).notes,
              AllOf(HasSubstr("1 line had escapes"), HasSubstr("--format tsv-plain")));
  ExpectRecords(text, {.format = "tsv-plain"}, {{"dir", "C:\\temp\\new"}, {"{tag}x", "plain"}});
  ExpectStop("dir\tC:\\Users\nb\tc\n", {}, "--format tsv-plain");
}

TEST(DocumentsTest, AWrongFormatStopsBeforeTheFirstRecord) {
  const std::string record = "{\"key\":\"a\",\"value\":\"b\"}\n";
  ExpectStop("key,value\n" + record, {.format = "jsonl"},
             "line 1: it is not JSON: if the file has columns, say --format csv");
  ExpectStop(record + "a\tb\n", {.format = "tsv"}, "--format jsonl");
  ExpectStop("{\"key\":\"a\",\"valeu\":\"b\"}\n", {}, "did you mean \"value\"");
  ExpectStop("{\"a\":\"1\",\n\"b\":\"2\"", {.file = "s.json"}, "is the file truncated?");
  ExpectStop("{\"a\":\"1\",\n\"b\":\"2\",\n}", {}, "line 3: it is not valid JSON");
  ExpectStop("<?xml version=\"1.0\"?>\n<a/>", {}, "XML");
  ExpectStop("just some words\n", {}, "--format");
  ExpectStop(std::string("REDIS0011\xfa\0", 11), {}, "the data end too early");
  EXPECT_THAT(ReadAsFile(R"({"key":"s","value":"v","expires_at_ms":1900000000})").errors,
              HasSubstr("this looks like seconds"));
}

TEST(DocumentsTest, WhatIsTooLargeOrTooDeepIsRefusedWithItsLimit) {
  const std::string huge(kEntryBytesMax + (size_t{1} << 20), 'x');
  ExpectStop("{\"a\":\"" + huge + "\"}", {.format = "json"}, "8 MiB");
  ExpectStop("a: " + huge, {.format = "yaml"}, "8 MiB");
  ExpectStop("a=" + huge, {.format = "env"}, "8 MiB");
  ExpectStop("a='" + huge + "'", {.format = "toml"}, "1 MiB");
  ExpectStop("{\"a\":[" + Times(kEntryValuesMax, "0,") + "0]}", {}, "200000 values");
  ExpectStop("{\"a\":" + std::string(100'000, '['), {}, "64 levels");
  ExpectStop("a: " + std::string(100'000, '['), {}, "64 levels");
  ExpectStop(Times(100'000, "a.") + "a=1", {.format = "toml"}, "64 levels");
  ExpectStop("{\"key\":" + std::string(100'000, '['), {.format = "jsonl"}, "nested more deeply");
  std::string doubling = "a0: &a0 [x, x]\n";
  for (int i = 1; i < 40; ++i) absl::StrAppend(&doubling, "a", i, ": &a", i, " [*a", i - 1, ", *a", i - 1, "]\n");
  ExpectStop(doubling, {}, "which is the limit");
}

}  // namespace documents_test
}  // namespace henge::cli

// Seeded property tests of the readers: each reads back what a writer of its format makes, and no text makes a reader
// crash.
#include <map>
#include <random>

#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "core/base/toml_text.h"
#include "tests/unit/tools/cli/formats/read_file.h"
#include "tools/cli/formats/export_csv.h"
#include "tools/cli/formats/text_lines.h"
#include "tools/cli/output/json.h"
#include "tools/cli/transfer/export_writer.h"

namespace henge::cli {
namespace formats_property_test {

constexpr int kSeeds = 200;

// Returns a random text, made of pieces that have a special meaning in some format.
std::string RandomText(std::mt19937& random, bool any_bytes = false) {
  static const std::vector<std::string> kPieces = {"a", "key", "7", " ", ",", ";", "|", "\t", "\n", "\r", "\"",
                                                   "'", "\\",  "n", "u", "=", ":", "#", "!",  "-",  "+",  "@",
                                                   "[", "]",   "{", "}", "$", ".", "é", "😀",  "＝"};
  std::string text;
  for (size_t n = random() % 8; n > 0; --n) {
    text += any_bytes && random() % 8 == 0 ? std::string(1, static_cast<char>(random()))
                                           : kPieces[random() % kPieces.size()];
  }
  return text;
}

// Writes random pairs and checks that they are read back. `write` formats the line of one pair. The keys are random
// only with `any_key`.
void ExpectRoundTrip(const SourceFlags& flags, const std::string& head, bool any_key,
                     const std::function<std::string(const std::string&, const std::string&)>& write) {
  for (int seed = 0; seed < kSeeds && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    std::mt19937 random(seed);
    Pairs pairs;
    std::string text = head;
    for (int i = 0; i < 5; ++i) {
      const auto& [key, value] =
          pairs.emplace_back(absl::StrCat("k", i, any_key ? RandomText(random) : ""), RandomText(random));
      text += write(key, value) + (seed % 2 == 0 ? "\n" : "\r\n\r\n");
    }
    ExpectRecords(text, flags, pairs);
  }
}

std::string Quoted(const std::string& text) { return OneLineJson(text); }

TEST(FormatsPropertyTest, CsvComesBackWithAnyDelimiter) {
  for (const std::string delimiter : {",", ";", "\t", "|"}) {
    const auto cell = [&delimiter](const std::string& text) {
      const bool plain = text.find_first_of(delimiter + "\r\n\"") == std::string::npos;
      return plain ? text : "\"" + absl::StrReplaceAll(text, {{"\"", "\"\""}}) + "\"";
    };
    ExpectRoundTrip(
        {.format = "csv"}, "key" + delimiter + "value\n", true,
        [&](const std::string& key, const std::string& value) { return cell(key) + delimiter + cell(value); });
  }
}

TEST(FormatsPropertyTest, TsvYamlAndTomlComeBack) {
  ExpectRoundTrip({.format = "tsv"}, "", true, TsvLine);
  ExpectRoundTrip({.format = "yaml"}, "", true,
                  [](auto& key, auto& value) { return Quoted(key) + ": " + Quoted(value); });
  ExpectRoundTrip({.format = "toml"}, "", true,
                  [](auto& key, auto& value) { return Quoted(key) + " = " + Quoted(value); });
  ExpectRoundTrip({.format = "json"}, "", true,
                  [](auto& key, auto& value) { return "{" + Quoted(key) + ":" + Quoted(value) + "}"; });
}

TEST(FormatsPropertyTest, EnvAndPropertiesComeBack) {
  ExpectRoundTrip({.format = "env"}, "", false, [](const std::string& key, const std::string& value) {
    return key + "=\"" + absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"\"", "\\\""}, {"\r", "\\r"}}) + "\" # it's";
  });
  const auto escaped = [](const std::string& text) {
    return absl::StrReplaceAll(text, {{"\\", "\\\\"},
                                      {"\n", "\\n"},
                                      {"\r", "\\r"},
                                      {"\t", "\\t"},
                                      {" ", "\\ "},
                                      {"=", "\\="},
                                      {":", "\\:"},
                                      {"é", "\\u00e9"},
                                      {"😀", "\\ud83d\\ude00"},
                                      {"7", "7\\\n   ."},
                                      {".", "\\."}});
  };
  ExpectRoundTrip({.format = "properties"}, "", true, [&escaped](const std::string& key, const std::string& value) {
    return absl::StrReplaceAll(escaped(key) + " = " + escaped(value), {{"7\\\n   .", "\\\n   7"}});
  });
}

TEST(FormatsPropertyTest, IniComesBackInQuotes) {
  for (int seed = 0; seed < kSeeds; ++seed) {
    std::mt19937 random(seed);
    const std::string value = absl::StrReplaceAll(RandomText(random), {{"\n", ""}, {"\r", ""}, {"\"", ""}});
    ExpectRecords("[s]\nk = \"" + value + "\" ; note\n", {.format = "ini"}, {{"s.k", value}});
  }
}

TEST(FormatsPropertyTest, EveryExportComesBackUnderAnyName) {
  constexpr const char* kNames[] = {"", "a.tsv", "a.csv", "a.json", "a.yaml", "a.gz", ".env"};
  for (int seed = 0; seed < kSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    std::mt19937 random(seed);
    std::string bytes;
    ExportWriter writer({.csv = seed % 2 == 0, .gzip = seed % 3 == 0},
                        [&bytes](std::string_view more) { bytes += more; });
    std::vector<ScanItem> items(random() % 5);
    for (size_t i = 0; i < items.size(); ++i) {
      items[i].key = absl::StrCat(RandomText(random, true), i);
      for (size_t n = 1 + random() % 3; n > 0; --n) {
        items[i].values.push_back(RandomText(random, true));
        const Expiry later = std::chrono::system_clock::time_point(Millis(1'900'000'000'000 + random()));
        items[i].expiries.push_back(random() % 2 == 0 ? later : std::nullopt);
      }
      writer.Add(items[i]);
      if (random() % 2 == 0) writer.Seal();
    }
    writer.Seal();
    const FileRead read = ReadAsFile(bytes, {.file = kNames[seed % std::size(kNames)]});
    ASSERT_TRUE(read.status.ok()) << read.status;
    ASSERT_EQ(read.records.size(), items.size()) << read.errors;
    for (size_t i = 0; i < items.size(); ++i) {
      EXPECT_EQ(read.records[i].key, items[i].key);
      ASSERT_EQ(read.records[i].values, items[i].values);
      for (size_t v = 0; v < items[i].values.size(); ++v) {
        EXPECT_EQ(read.records[i].expires_at_ms[v], UnixMillis(items[i].expires_at(v)));
      }
    }
  }
}

TEST(FormatsPropertyTest, GzipThatIsCutOrDamagedIsNoWholeFile) {
  std::string whole;
  ExportWriter writer({.gzip = true}, [&whole](std::string_view more) { whole += more; });
  for (int i = 0; i < 20; ++i) writer.Add(ScanItem{.key = absl::StrCat("k", i), .values = {"v"}});
  writer.Seal();
  const Pairs all = ReadAsFile(whole).pairs;
  ASSERT_EQ(all.size(), 20u);
  for (size_t at = 2; at < whole.size(); ++at) {
    EXPECT_FALSE(ReadAsFile(whole.substr(0, at)).status.ok()) << at;
    std::string damaged = whole;
    damaged[at] ^= 4;
    const FileRead read = ReadAsFile(damaged);
    EXPECT_TRUE(!read.status.ok() || read.pairs == all) << at;
  }
}

TEST(FormatsPropertyTest, LinesAreTheSameWithAnyEndAndInUtf16) {
  for (int seed = 0; seed < kSeeds; ++seed) {
    std::mt19937 random(seed);
    std::vector<std::string> wanted(1 + random() % 5), got;
    std::string text, wide = "\xff\xfe";
    for (std::string& line : wanted) {
      line.assign(1 + random() % 40'000, 'x');  // Random lengths let the ends of chunks fall anywhere in a line.
      text += line + std::vector{"\n", "\r", "\r\n"}[random() % 3];
    }
    for (const char c : text) wide += {c, '\0'};
    std::istringstream in(seed % 2 == 0 ? text : wide);
    TextInput input(in);
    TextLines lines(input, 1 << 20);
    std::string line;
    for (bool too_long = false; lines.Next(&line, &too_long);) got.push_back(line);
    ASSERT_TRUE(got == wanted) << seed;
  }
}

TEST(FormatsPropertyTest, DotsCountOnlyInTomlKeys) {
  for (int seed = 0; seed < kSeeds; ++seed) {
    std::mt19937 random(seed);
    const std::string text = Quoted(RandomText(random) + "....");
    const std::string harmless = absl::StrFormat("a.%s = [1.5, 2.5, \"\"%s\"\"] # ....\n", text, text);
    EXPECT_EQ(LineOfDeepTomlKey(harmless, 2), 0u) << harmless;
    EXPECT_EQ(LineOfDeepTomlKey(absl::StrCat(harmless, "b.", text, ".c = 1"), 2), 2u) << harmless;
  }
}

TEST(FormatsPropertyTest, TomlKeepsItsMeaningInAscii) {
  const std::pair<std::string, std::string> cases[] = {
      {"'é' = 'c:\\\"ü\"' # ö\n", R"("\U000000e9" = "c:\\\"\U000000fc\"" # ö)"
                                  "\n"},
      {"a = '''€''''", R"(a = """\U000020ac'""")"},
      {"\xef\xbb\xbf"
       R"(a = "\\😀")",
       R"(a = "\\\U0001f600")"}};
  for (const auto& [text, wanted] : cases) {
    EXPECT_EQ(ToAsciiToml(text).text, wanted);
    EXPECT_EQ(ToAsciiToml(text).wrong_line, 0u) << text;
  }
  for (const char* wrong : {"\né = 1", "\na = \"\\é\"", "\na = '\xe9'", "\na = '\xc0\x80'", "a = '''\n\xe2\x82"}) {
    EXPECT_EQ(ToAsciiToml(wrong).wrong_line, 2u) << wrong;
  }
}

TEST(FormatsPropertyTest, AnyTextGivesRecordsOrAMessageOfOneLine) {
  std::vector<std::string> formats = FormatNames();
  formats.resize(2 * formats.size());  // The added empty names make the reader detect the format by content.
  for (int seed = 0; seed < 10 * kSeeds; ++seed) {
    std::mt19937 random(seed);
    std::string text;
    for (size_t n = random() % 8; n > 0; --n) text += RandomText(random, seed % 5 == 0);
    const FileRead read = ReadAsFile(text, {.format = formats[seed % formats.size()]});
    EXPECT_EQ(read.status.message().find_first_of("\n\r\x1b"), std::string::npos) << seed << ": " << read.status;
    EXPECT_EQ(read.status.ok(), read.status.message().empty()) << seed;
  }
}

}  // namespace formats_property_test
}  // namespace henge::cli

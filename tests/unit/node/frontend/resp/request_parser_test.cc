#include "node/frontend/resp/parsing/request_parser.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "redis/reply_writer.h"

namespace henge::request_parser_test {

using Commands = std::vector<CommandWords>;
using Result = RequestParser::Result;

struct Parsed {
  Commands commands;  // An empty command stands for one that was too large.
  std::string error;
  size_t held_max = 0;
};

Parsed Parse(std::string_view bytes, size_t piece = SIZE_MAX, bool stranger = false) {
  RequestParser parser;
  Parsed parsed;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(piece, bytes.size()))) {
    parser.Append(bytes.substr(0, piece));
    while (true) {
      CommandWords words;
      const Result result = parser.Next(stranger, &words);
      if (result == Result::kIncomplete || result == Result::kBroken) break;
      EXPECT_EQ(words.empty(), result == Result::kTooLarge);
      parsed.commands.push_back(std::move(words));
    }
    parser.Shrink(0);
    parsed.held_max = std::max(parsed.held_max, parser.held_bytes());
  }
  parsed.error = parser.error();
  return parsed;
}

std::string Encode(const Commands& commands) {
  std::string bytes;
  ReplyWriter out(RespVersion::kTwo, &bytes);
  for (const CommandWords& words : commands) {
    out.Array(words.size());
    for (const std::string& word : words) out.Bulk(word);
  }
  return bytes;
}

TEST(RequestParserTest, InlineCommandsHaveQuotesAndEscapes) {
  const std::string line = R"(  set "a b\x41\n\"\xZ" 'it\'s \n' "" x"y z" \t)";
  EXPECT_EQ(Parse(line + "\r\n\r\n*0\r\n*-10\r\nPING\n").commands,
            (Commands{{"set", "a bA\n\"xZ", "it's \\n", "", "xy z", "\\t"}, {"PING"}}));
}

TEST(RequestParserTest, ALaterCommandGetsTheMemoryOfASpentOneButNoneOfItsWords) {
  RequestParser parser;
  Commands spent = {{"SET", "k", "v"}, CommandWords(100, "too large to keep")};
  const std::string* const memory = spent[0].data();
  parser.Reuse(std::move(spent));
  parser.Append(Encode({{"PING"}}));
  CommandWords words;
  ASSERT_EQ(parser.Next(/*stranger=*/false, &words), Result::kCommand);
  EXPECT_EQ(words, CommandWords{"PING"});
  EXPECT_EQ(words.data(), memory);
  EXPECT_EQ(words.capacity(), 3U);
}

TEST(RequestParserTest, BadInputEndsItAfterTheCommandsBefore) {
  const std::string endless(kRespLineBytesMax + 1, '1');
  const std::pair<std::string, std::string> cases[] = {
      {"*3000000000\r\n", "invalid multibulk length"},
      {"*\n", "invalid multibulk length"},
      {"*1\r\n$-1\r\n", "invalid bulk length"},
      {"*1\r\n$536870913\r\n", "invalid bulk length"},
      {"*1\r\n$18446744073709551617\r\n", "invalid bulk length"},
      {"*1\r\n*1\r\n", "expected '$', got '*'"},
      {"*1\r\n$1\r\nabc\r\n", "invalid CRLF in request"},
      {"get \"a\n", "unbalanced quotes in request"},
      {"get 'a'b\n", "unbalanced quotes in request"},
      {endless, "too big inline request"},
      {"*" + endless, "too big mbulk count string"},
      {"*1\r\n$" + endless, "too big bulk count string"},
      {"POST / HTTP/1.1\r\n", "this port speaks the Redis protocol, not HTTP"},
      {"host:x\r\n", "this port speaks the Redis protocol, not HTTP"},
  };
  for (const auto& [bytes, error] : cases) {
    const Parsed parsed = Parse("before\n" + bytes + "after\n");
    EXPECT_EQ(parsed.commands, Commands{{"before"}}) << error;
    EXPECT_EQ(parsed.error, "ERR Protocol error: " + error);
  }
}

TEST(RequestParserTest, AStrangerMaySendLittle) {
  EXPECT_EQ(Parse("*10\r\n$16384\r\n", 1, true).error, "");
  EXPECT_THAT(Parse("*11\r\n", 1, true).error, ::testing::EndsWith("unauthenticated multibulk length"));
  EXPECT_THAT(Parse("*1\r\n$16385\r\n", 1, true).error, ::testing::EndsWith("unauthenticated bulk length"));
}

TEST(RequestParserTest, ATooLargeCommandIsSkippedWithoutBeingKept) {
  const Parsed parsed = Parse(Encode({{"set", "k", std::string(kLongJobBytesMax, '\n'), "nx"}, {"ping"}}), 1 << 16);
  EXPECT_EQ(parsed.commands, (Commands{{}, {"ping"}}));
  EXPECT_LT(parsed.held_max, 100U);
}

TEST(RequestParserTest, FuzzedInputGivesTheSameInAnyPieces) {
  using std::string_view_literals::operator""sv;
  constexpr std::string_view kBytes = "*$\r\n\r\n-0123459 \"'\\xa\0\xff"sv;
  int broken = 0;
  for (uint64_t seed = 0; seed < 5000; ++seed) {
    std::mt19937_64 random(seed);
    const auto noise = [&](size_t below) {
      std::string text(random() % below, ' ');
      for (char& c : text) c = kBytes[random() % kBytes.size()];
      return text;
    };
    Commands commands(1 + random() % 4);
    for (CommandWords& words : commands)
      std::generate_n(back_inserter(words), 1 + random() % 4, [&] { return noise(14); });
    std::string bytes = Encode(commands);
    ASSERT_EQ(Parse(bytes, 1 + random() % 9).commands, commands) << "seed " << seed;

    for (uint64_t changes = 1 + random() % 2; changes > 0; --changes) {
      const size_t at = seed % 4 == 0 ? 0 : random() % bytes.size();
      const size_t removed = random() % 3;
      bytes.replace(at, removed, noise(seed % 8 == 0 ? 40 : 3));
    }
    const Parsed whole = Parse(bytes);
    const Parsed pieces = Parse(bytes, 1 + random() % 9);
    ASSERT_EQ(whole.commands, pieces.commands) << "seed " << seed;
    ASSERT_EQ(whole.error, pieces.error) << "seed " << seed;
    ASSERT_LE(pieces.held_max, 8 * bytes.size()) << "seed " << seed;
    broken += whole.error.empty() ? 0 : 1;
  }
  EXPECT_THAT(broken, ::testing::AllOf(::testing::Gt(500), ::testing::Lt(4500)));
}

}  // namespace henge::request_parser_test

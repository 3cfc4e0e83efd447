#include "tools/cli/formats/text_lines.h"

#include <gmock/gmock.h>

#include <sstream>
#include <vector>

#include "tests/unit/tools/cli/broken_input.h"

namespace henge::cli {
namespace text_lines_test {

using testing::ElementsAre;

std::vector<std::string> LinesOf(const std::string& bytes, uint64_t line_bytes_max = 100) {
  std::istringstream in(bytes);
  TextInput input(in);
  TextLines lines(input, line_bytes_max);
  std::vector<std::string> all;
  std::string line;
  for (bool too_long = false; lines.Next(&line, &too_long);) all.push_back(too_long ? "too long" : line);
  EXPECT_TRUE(lines.status().ok());
  return all;
}

// Each character of ASCII in two bytes.
std::string Utf16(const std::string& text, bool little) {
  std::string bytes;
  for (char c : text) bytes += little ? std::string{c, '\0'} : std::string{'\0', c};
  return bytes;
}

TEST(TextLinesTest, ALineEndsAsPeoplesToolsEndIt) {
  for (const char* text :
       {"one\ntwo\n", "one\ntwo", "one\r\ntwo\r\n", "one\rtwo\r", "one\rtwo", "\xef\xbb\xbfone\r\ntwo"}) {
    EXPECT_THAT(LinesOf(text), ElementsAre("one", "two")) << text;
  }
  EXPECT_THAT(LinesOf(""), ElementsAre());
  EXPECT_THAT(LinesOf("\n"), ElementsAre(""));
  EXPECT_THAT(LinesOf("a\r\n\r\nb"), ElementsAre("a", "", "b"));
}

TEST(TextLinesTest, Utf16BecomesUtf8WithOrWithoutItsMark) {
  for (const bool little : {true, false}) {
    const std::string mark = little ? "\xff\xfe" : "\xfe\xff";
    EXPECT_THAT(LinesOf(mark + Utf16("one\r\ntwo\r\n", little)), ElementsAre("one", "two"));
    EXPECT_THAT(LinesOf(Utf16("one\ntwo", little)), ElementsAre("one", "two"));
  }
  EXPECT_THAT(LinesOf(std::string("\xff\xfe\xfc\x00\xac\x20\x3d\xd8\x00\xde", 10)),
              ElementsAre("\xc3\xbc\xe2\x82\xac\xf0\x9f\x98\x80"));
  EXPECT_THAT(LinesOf(std::string("\xff\xfe"
                                  "a\0\x3d\xd8"
                                  "b\0c",
                                  9)),
              ElementsAre("a\xff"
                          "b\xff"));
}

TEST(TextLinesTest, BytesThatAreNoTextStayAsTheyAre) {
  EXPECT_THAT(LinesOf(std::string("a\0b\xff\n", 5)), ElementsAre(std::string("a\0b\xff", 4)));
}

TEST(TextLinesTest, ALongLineIsToldAndNotKept) {
  EXPECT_THAT(LinesOf("123456\n1234\n", 4), ElementsAre("too long", "1234"));
}

// As from /dev/zero.
TEST(TextLinesTest, AnInputWithoutLinesIsNotReadToItsEnd) {
  std::istringstream in(std::string(1 << 20, '\0') + "\nlast\n");
  TextInput input(in);
  TextLines lines(input, 4);
  std::string line;
  bool too_long = false;
  EXPECT_TRUE(lines.Next(&line, &too_long));
  EXPECT_TRUE(too_long);
  EXPECT_EQ(lines.status().code(), absl::StatusCode::kDataLoss);
  EXPECT_LT(input.bytes_read(), 1u << 19);
  EXPECT_FALSE(lines.Next(&line, &too_long));
}

TEST(TextLinesTest, AnotherEncodingAndPackedFilesAreRefused) {
  for (const std::string& bytes :
       {std::string("\xff\xfe\0\0k\0\0\0", 8), std::string("\x28\xb5\x2f\xfd"), std::string("PK\x03\x04\n")}) {
    std::istringstream in(bytes);
    TextInput input(in);
    TextLines lines(input, 100);
    std::string line;
    bool too_long = false;
    lines.Next(&line, &too_long);
    EXPECT_EQ(lines.status().code(), absl::StatusCode::kFailedPrecondition);
  }
}

TEST(TextLinesTest, AnInputThatCannotBeReadOnIsNoEnd) {
  BrokenInput in("one\ntw");
  TextInput input(in);
  TextLines lines(input, 100);
  std::string line;
  bool too_long = false;
  EXPECT_TRUE(lines.Next(&line, &too_long));
  EXPECT_TRUE(lines.status().ok());
  lines.Next(&line, &too_long);
  EXPECT_EQ(lines.status().code(), absl::StatusCode::kDataLoss);
  EXPECT_FALSE(lines.Next(&line, &too_long));
}

}  // namespace text_lines_test
}  // namespace henge::cli

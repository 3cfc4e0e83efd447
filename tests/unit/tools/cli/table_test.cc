#include "tools/cli/output/table.h"

#include <gtest/gtest.h>

#include <sstream>

#include "tools/cli/output/progress.h"

namespace henge::cli {
namespace table_test {

TEST(TableTest, ColumnsAreAlignedAndLinesHaveNoTrailingSpace) {
  Table table({{"NAME"}, {"KEYS", Table::Align::kRight}, {"NOTE"}});
  table.AddRow({"n1", "5", ""});
  table.AddRow({"longer", "12345", "x"});
  std::ostringstream out;
  table.Print(out);
  EXPECT_EQ(out.str(),
            "NAME     KEYS  NOTE\n"
            "n1          5\n"
            "longer  12345  x\n");
}

TEST(TableTest, AColumnMayGoIfNoRowUsesIt) {
  const std::vector<Table::Column> columns = {{"A"}, {.title = "NOTE", .only_if_used = true}, {"B"}};
  Table without(columns), with(columns);
  without.AddRow({"1", "", "2"});
  with.AddRow({"1", "", "2"});
  with.AddRow({"3", "x", "4"});
  std::ostringstream out;
  without.Print(out);
  with.Print(out);
  EXPECT_EQ(out.str(), "A  B\n1  2\nA  NOTE  B\n1        2\n3  x     4\n");
}

TEST(TableTest, WidthCountsCharactersNotBytes) {
  Table table({{"A"}, {"B"}});
  table.AddRow({"\xc3\xbc", "1"});
  table.AddRow({"ab", "2"});
  std::ostringstream out;
  table.Print(out);
  EXPECT_EQ(out.str(), "A   B\n\xc3\xbc   1\nab  2\n");
}

TEST(ProgressTest, ShowsShareCountsAndRate) {
  EXPECT_EQ(ProgressLine({.share = 0.5, .items = 100, .bytes = 2048, .seconds = 2}, "keys"),
            "[============>           ]  50 %  100 keys  2.0 KiB  50 keys/s");
}

TEST(ProgressTest, WithoutAKnownWholeThereIsNoBar) {
  EXPECT_EQ(ProgressLine({.share = -1, .items = 3, .bytes = 10, .seconds = 0}, "records"), "3 records  10 B");
}

TEST(ProgressTest, ABarIsAsWideForEachShare) {
  EXPECT_EQ(ProgressBar(0), "[>                       ]");
  EXPECT_EQ(ProgressBar(0.25), "[======>                 ]");
  EXPECT_EQ(ProgressBar(1.1), "[========================]");
}

TEST(ProgressTest, DrawsOnlyOnATerminalAndCleansUp) {
  std::istringstream in;
  std::ostringstream out, err;
  std::string kind = "xterm";
  Terminal terminal{.in = in, .out = out, .err = err, .environment = [&kind](const std::string&) { return kind; }};
  { Progress(terminal, true, "keys").Update(0.5, 1, 1); }
  EXPECT_EQ(err.str(), "");
  terminal.err_is_terminal = true;
  kind = "dumb";
  { Progress(terminal, true, "keys").Update(0.5, 1, 1); }
  EXPECT_EQ(err.str(), "");
  kind = "xterm";
  { Progress(terminal, true, "keys").Update(0.5, 1, 1); }
  EXPECT_NE(err.str().find("50 %"), std::string::npos);
  EXPECT_EQ(err.str().substr(err.str().size() - 3), "  \r") << "the line is blank";
  EXPECT_EQ(err.str().find('\033'), std::string::npos);
  err.str("");
  { Progress(terminal, true).Show("a line of the caller"); }
  EXPECT_EQ(err.str().find("\ra line of the caller"), 0u);
  EXPECT_EQ(out.str(), "");
}

}  // namespace table_test
}  // namespace henge::cli

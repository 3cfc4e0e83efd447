#include "tests/unit/tools/cli/formats/read_file.h"
#include "tools/cli/formats/export_csv.h"

namespace henge::cli {
namespace csv_test {

using testing::HasSubstr;
using testing::Not;

TEST(CsvTest, EveryWayToSaveOneTableGivesItsRecords) {
  const Pairs people = {{"user:1", "Smith, Ada"}, {"user:2", "Bob"}};
  for (const char* text : {
           "\xef\xbb\xbfkey,value\r\nuser:1,\"Smith, Ada\"\r\nuser:2,Bob\r\n",
           "key;value\nuser:1;Smith, Ada\nuser:2;Bob",
           "sep=;\rKey;Value\ruser:1;Smith, Ada\ruser:2;Bob\r",
           "\"key\"\t\"value\"\n\"user:1\"\t\"Smith, Ada\"\n\"user:2\"\t\"Bob\"\n",
           "Value \tKey\nSmith, Ada\tuser:1\nBob\tuser:2\n",
           "key|value\nuser:1|Smith, Ada\nuser:2|Bob\n",
           "Users: all,,\nBy, Ada,\n,,\n\nkey,value,\nuser:1,\"Smith, Ada\",\n,,\n\nuser:2,Bob,\n,,\n",
           "Users\n\nkey\tvalue\nuser:1\tSmith, Ada\nuser:2\tBob\n",
           ",,\n,value,key\n,\"Smith, Ada\",user:1\n,Bob,user:2\n",
           "key, value\nuser:1, \"Smith, Ada\"\nuser:2, Bob\n",
           "name,value\nuser:1,\"Smith, Ada\"\nname,value\nuser:2,Bob\n",
           "user:1,\"Smith, Ada\"\nuser:2,Bob\n",
           "no,key,value\n1,user:1,\"Smith, Ada\"\n2,user:2,Bob\n",
       }) {
    for (const char* name : {"", "table.csv", "table.txt"}) ExpectRecords(text, {.file = name}, people);
  }
}

TEST(CsvTest, CellsKeepTheirSpacesQuotesLinesAndBackslashes) {
  ExpectRecords("key,value\na, b \nb,5\" disk\nc,\"one\r\n\"\"two\"\"\"\nd,C:\\temp\ne,\nf,'=1\n", {},
                {{"a", " b "}, {"b", "5\" disk"}, {"c", "one\r\n\"two\""}, {"d", "C:\\temp"}, {"e", ""}, {"f", "'=1"}});
}

TEST(CsvTest, WhatCouldBeReadInTwoWaysNamesTheFlagThatDecides) {
  ExpectStop("Login,Mail\nada,a@b\n", {}, "--header or --no-header");
  ExpectRecords("Login,Mail\nada,a@b\n", {.header = true}, {{"ada", "a@b"}});
  ExpectRecords("Login,Mail\nada,a@b\n", {.no_header = true}, {{"Login", "Mail"}, {"ada", "a@b"}});
  ExpectStop("a1;1,5\nb1;2,5\n", {}, "--delimiter");
  ExpectRecords("a1;1,5\nb1;2,5\n", {.delimiter = ";"}, {{"a1", "1,5"}, {"b1", "2,5"}});
  ExpectStop("key,value\nk,caf\xe9\n", {}, "--encoding windows-1252");
  ExpectRecords("key,value\nk,caf\xe9\n", {.encoding = "windows-1252"}, {{"k", "café"}});
  const char* const wide = "Staff, 2026\n\nid,name,mail\n7,Ada,a@b\n";
  ExpectStop("id,name,mail\n7,Ada,a@b\n", {}, "--key-column and --value-column");
  ExpectRecords(wide, {.key_column = "ID", .value_column = "mail"}, {{"7", "a@b"}});
  ExpectRecords("7,Ada,a@b\n", {.key_column = "3", .value_column = "2"}, {{"a@b", "Ada"}});
  ExpectStop(wide, {.key_column = "id", .value_column = "male"}, "no column 'male', but 'id', 'name', 'mail'");
}

TEST(CsvTest, EachGuessIsTold) {
  EXPECT_THAT(ReadAsFile("user:1,a\n").notes, HasSubstr("line 1 was read as a record"));
  EXPECT_THAT(ReadAsFile("name\tvalue\n").notes, HasSubstr("line 1 was read as a record"));
  EXPECT_THAT(ReadAsFile("id\tname\n1\tAda\n").notes,
              HasSubstr("line 1 was read as a record. If it names the columns"));
  const FileRead titled = ReadAsFile("Users\t\nid\tname\n1\tAda\n");
  EXPECT_EQ(titled.pairs.size(), 3U);
  EXPECT_THAT(titled.notes, HasSubstr("line 1 was read as a record without a value"));
  EXPECT_THAT(titled.notes, HasSubstr("line 2 was read as a record. If it names the columns, use --header"));
  EXPECT_EQ(ReadAsFile("user:1\tAda\nid\tname\n").notes, "");
  EXPECT_THAT(ReadAsFile("key,value\na ,b\n").notes, HasSubstr("1 record has a space"));
  EXPECT_THAT(ReadAsFile("Title\nkey,value\n").notes, HasSubstr("before line 2 was left out"));
  EXPECT_THAT(ReadAsFile("key,value,ttl\na,b,5\n").notes, HasSubstr("left out: 'ttl'"));
  EXPECT_THAT(ReadAsFile("key,value\na,1\nb,2\na,3\n").notes, HasSubstr("1 record repeats the key"));
}

TEST(CsvTest, ABadRowCostsOneRecordAndABadQuoteTheFile) {
  const FileRead read = ReadAsFile("key,value\r\na,\"1\r\n2\"\r\nb,Smith, Ada\r\nTotal\r\nc,3\r\n");
  EXPECT_EQ(read.pairs, (Pairs{{"a", "1\r\n2"}, {"c", "3"}}));
  EXPECT_THAT(read.errors, HasSubstr("line 4: it has more than 2 columns"));
  EXPECT_THAT(read.errors, HasSubstr("line 5: it ends before column 2"));
  ExpectStop("key,value\na,1\nb,\"open\nc,\"3\"\n", {.file = "t.csv"}, "line 3: text follows the quote");
  ExpectStop("key,value\na,1\nb,\"open\n", {}, "line 3: a quote has no end");
  ExpectStop("key,value\na,1\nb,\"" + std::string(kEntryBytesMax, 'x') + "\"\n", {.file = "t.csv"}, "8 MiB");
  ExpectStop("key,value\na,1\n" + std::string(20'000, ',') + "\n", {.file = "t.csv"}, "16384 cells");
}

TEST(CsvTest, AnExportHasNoFormulaAndComesBack) {
  for (const char* text :
       {"=1+1", "+1", "-5", "@SUM(A1)", "\t=1", "\r=1", " =1", "'=1", "''-", "＝1", "a;=1", "a\n=1", "'a"}) {
    const std::string rows = ExportCsvRows({.key = text, .values = {text}});
    for (const char* start : {",=", ",\"=", ";=", "\n=", "\t=", ",+", ",-", ",@", ",＝", ",\" ="}) {
      EXPECT_THAT("," + rows, Not(HasSubstr(start)));
    }
    ExpectRecords(ExportCsvHeader() + rows, {.file = "any.json"}, {{text, text}});
  }
}

TEST(CsvTest, AnExportThatWasCutOrSortedIsNoticed) {
  const std::string siblings = ExportCsvRows({.key = "k", .values = {"one", "two"}});
  ExpectStop(ExportCsvHeader() + siblings + ExportCsvFailure(), {}, "a quote has no end");
  EXPECT_THAT(ReadAsFile(ExportCsvHeader() + "k,two,,2,\nk,one,,1,\n").errors, HasSubstr("line 2: this sibling"));
  EXPECT_THAT(ReadAsFile(ExportCsvHeader() + "k,v,01/02/2030,,\n").errors, HasSubstr("not a time with a zone"));
}

}  // namespace csv_test
}  // namespace henge::cli

// Fuzz targets for the input that people supply: files to import, settings, words of the command line, and histories.
#include <sstream>
#include <utility>

#include "absl/strings/str_split.h"
#include "client/src/transport/endpoints.h"
#include "core/base/check.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/model/messages/key_events.h"
#include "node/config/access_file.h"
#include "node/config/config_file.h"
#include "node/config/initial_cluster.h"
#include "tests/fuzz/decoders.h"
#include "tools/chaos/check/check.h"
#include "tools/chaos/history/edn.h"
#include "tools/chaos/history/history_reader.h"
#include "tools/chaos/report/html_report.h"
#include "tools/cli/common/flags.h"
#include "tools/cli/common/redis_url.h"
#include "tools/cli/formats/find_format.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/transfer/record_walk.h"

namespace henge::fuzz {
namespace {

constexpr std::pair<const char*, const char*> kImportSamples[] = {
    {"a.jsonl", R"({"key":"a","value":"1"})"
                "\n"
                R"({"key_b64":"/w==","values":["x","y"]})"
                "\n"
                R"({"key":"h","type":"hash","fields":[["f","v"]],"expires_at_ms":0})"
                "\n"},
    {"a.aof", "#TS:1\r\n*1\r\n$5\r\nMULTI\r\n*3\r\n$4\r\nSADD\r\n$1\r\nk\r\n$1\r\nv\r\n*1\r\n$4\r\nEXEC\r\n"},
    {"a.tsv", "a\\x01\tb\\n\nc\td\n"},
    {"a.csv", "\xef\xbb\xbfkey;value\r\na;\"b\"\"\n\"\r\n"},
    {"a.json", R"({"a": 1.50, "b": "x"})"},
    {"consul.json", R"([{"key": "a", "flags": 0, "value": "Yg=="}])"},
    {"etcd.json", R"({"header": {"revision": 1}, "kvs": [{"key": "YQ==", "value": "Yg=="}], "count": 1})"},
    {"a.yaml", "a: &x 1\nb: *x\nc: |\n  text\n"},
    {"a.toml", "a = 1\nb = [\"x\", 2.5]\n"},
    {"a.ini", "; note\n[s]\na = b\n"},
    {"a.env", "export A=\"b\\n\"\nC='d' # note\n"},
    {"a.properties", "a\\ b : \\u00e9\\\n  c\n"},
};

bool Imports(const std::string& path, std::string_view bytes) {
  std::istringstream in{std::string(bytes)};
  cli::TextInput input(in);
  const absl::StatusOr<cli::FileFormat> format = cli::FindFormat(input, path, {});
  bool any = false;
  const cli::RecordSink sink = [&any](uint64_t, const absl::StatusOr<cli::ImportRecord>& record) {
    any |= record.ok();
    return absl::OkStatus();
  };
  cli::ReadNotes notes;
  return format.ok() && cli::ReadRecords({*format, input, {}, sink, notes}).ok() && any;
}

bool ReadsSetting(std::string_view bytes) {
  const std::string text(bytes);
  const std::initializer_list<bool> results = {ParseInitialCluster(text).ok(),
                                               ParseSeeds(text).ok(),
                                               ParseHosts(text).ok(),
                                               ParsePeerDial(text).ok(),
                                               ParseByteSize(bytes).has_value(),
                                               ParseMilliseconds(bytes).has_value(),
                                               ParseKeyEvents(bytes).has_value(),
                                               sdk::ParseEndpoints(bytes).ok(),
                                               cli::ParseRedisUrl(bytes).ok(),
                                               cli::ParseConsistency(text).ok(),
                                               cli::ParseTtl(text).ok(),
                                               cli::DecodePosition(text).ok(),
                                               cli::Unescape(bytes).ok()};
  HENGE_CHECK(cli::Unescape(cli::Escape(bytes)).value_or("") == bytes);
  return std::max(results);
}

bool JudgesHistory(std::string_view bytes) {
  chaos::HistoryReader reader;
  for (const absl::string_view line : absl::StrSplit(AbslText(bytes), '\n')) {
    if (!reader.Add(StdText(line)).ok()) return false;
  }
  const absl::StatusOr<chaos::History> history = std::move(reader).Finish();
  const absl::StatusOr<chaos::Verdict> verdict = history.ok() ? chaos::Check(*history) : history.status();
  if (!verdict.ok()) return false;
  chaos::ExportEdn(*history, [](std::string_view) {});
  return !chaos::HtmlReport(*history, *verdict).empty();
}

std::string SampleHistory(const std::string& model, const std::string& first, const std::string& second) {
  const std::string common = R"({"key":"k","outcome":"ok","model":")" + model + "\",";
  return "{\"henge_history\":1}\n" + common + R"("client":1,"start":1,"end":2,"op":)" + first + "}\n" + common +
         R"("client":2,"start":3,"end":4,"op":)" + second + "}\n" +
         R"({"fault":"f","start":1,"end":2,"clock_jump":-5})" + "\n{\"complete\":true}";
}

}  // namespace

void AddTextDecoders(std::vector<Decoder>* all) {
  for (const auto& [path, sample] : kImportSamples)
    all->push_back({"import", path, {sample}, std::bind_front(Imports, path)});
  // The dump holds an expiry, a string, a hash with an expiring field, and a module's key. It has no checksum.
  constexpr char kDump[] =
      "REDIS0012\xfa\1a\xc0\1\xfe\0\xfb\1\1\xfc\0\0\0\0\0\2\0\0\0\1k\1v"
      "\x18\1h\0\0\0\0\0\2\0\0\1\1\1g\1v\7\1m\1\5\1x\0\xff\0\0\0\0\0\0\0\0";
  all->push_back({"rdb", "a.rdb", {{kDump, sizeof(kDump) - 1}}, std::bind_front(Imports, "a.rdb")});
  all->push_back({"settings",
                  "config-file",
                  {"name = \"n1\"\njoin = [\"a:1\"]\n[store]\nblock_cache = \"1GiB\"\n"},
                  [](auto bytes) { return ParseConfigFile(std::string(bytes), "file").ok(); }});
  all->push_back({"settings", "access-file", {"[app]\nbuckets = { default = \"read\" }\n"}, [](auto bytes) {
                    return ParseAccessFile(std::string(bytes), "file").ok();
                  }});
  all->push_back({"settings",
                  "setting",
                  {"n1=a:1/[::1]:2@z,n2=b:1/b:2", "1.5GiB", "2h30m", "redis://u:p%41@h:1/2", "2,strict", "KEA",
                   cli::EncodePosition({"c", "k"})},
                  ReadsSetting});
  const std::string read = R"("get","values":["a"],"final":true)";
  all->push_back({"history",
                  "history",
                  {SampleHistory("values", R"("put","value":"a","replaces":["b"],"ttl":9)", read),
                   SampleHistory("register", R"("cas","value":"a","replaces":[])", read),
                   SampleHistory("queue", R"("push","value":"a")", read),
                   SampleHistory("counter", R"("add","number":2)", R"("get","number":2)"),
                   SampleHistory("lock", R"("acquire","token":2,"held":9)", R"("acquire","token":1,"held":9)")},
                  JudgesHistory});
}

}  // namespace henge::fuzz

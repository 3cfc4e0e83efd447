// Backups of real nodes under load, and their restore into a cluster of another size.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <atomic>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <nlohmann/json.hpp>
#include <thread>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"
#include "henge/client.h"
#include "platform/runtime/batch_worker_thread.h"
#include "platform/runtime/loop_executor.h"
#include "platform/runtime/system_clock.h"
#include "storage/records/store_engine.h"
#include "tests/integration/harness/exported_lines.h"
#include "tests/integration/harness/henge_command.h"
#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {
namespace henged_backup_test {

using cli::ExitCode;
using ::testing::HasSubstr;

constexpr int kKeysBefore = 10'000;

// For an import.
std::string LinesBefore() {
  std::string lines;
  for (int i = 0; i < kKeysBefore; ++i) {
    absl::StrAppend(&lines, R"({"key":"k)", i, R"(","value":")", std::string(200, 'v'), i, "\"}\n");
  }
  return lines;
}

std::string Exported(const std::string& endpoint, const std::string& bucket) {
  const HengeResult exported = Henge(endpoint, {"export", "-b", bucket, "-t", "20s"});
  EXPECT_EQ(exported.code, ExitCode::kOk) << exported.err;
  return exported.out;
}

// Flips one bit in the largest table under `folder`, and returns the file.
std::filesystem::path DamageOneTable(const std::filesystem::path& folder) {
  std::filesystem::path largest;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
    if (entry.path().extension() != ".sst") continue;
    if (largest.empty() || entry.file_size() > std::filesystem::file_size(largest)) largest = entry.path();
  }
  std::fstream file(largest, std::ios::in | std::ios::out | std::ios::binary);
  file.seekg(1000);
  const int byte = file.get();
  file.seekp(1000);
  file.put(static_cast<char>(byte ^ 4));
  return largest;
}

class SilentStoreTracer final : public Tracer {
 public:
  bool Enabled(Severity) const override { return false; }
  void Event(Severity, std::string_view, std::initializer_list<TraceField>) override {}
};

// Stores a record that is no object, as broken memory would. The node must be down.
void PlantDamagedRecord(const std::string& data_dir, const std::string& key) {
  SystemClock clock;
  LoopExecutor loop(clock, LoopOptions{"plant", 1024});
  loop.Start();
  ThreadWorkerFactory workers;
  SilentStoreTracer tracer;
  auto engine = OpenStoreEngine({.data_dir = data_dir, .free_bytes_for_writes = 0, .free_bytes_for_control = 0},
                                workers, tracer, nullptr);
  EXPECT_TRUE(engine.ok()) << engine.status();
  if (engine.ok()) {
    std::vector<CommitItem> items;
    items.push_back({.key = {PartitionOf(key), BucketId(1), key}, .record = {.object = "damaged"}});
    std::atomic<bool> done = false;
    (*engine)->Commit(std::move(items), loop, [&done](const absl::Status& status, const auto&) {
      EXPECT_TRUE(status.ok()) << status;
      done = true;
      done.notify_one();
    });
    done.wait(false);
    engine->reset();
  }
  loop.Stop();
  loop.Join();
}

class HengedBackupTest : public ::testing::Test {
 protected:
  std::vector<std::string> Flags() const { return {"--backup-dir=" + backups_.path()}; }
  std::filesystem::path Backup(const std::string& name) const { return std::filesystem::path(backups_.path()) / name; }

  TempDir backups_;
};

// The steps of one story: a cluster of three, whose backups go into one of five.
class BackupStory : public HengedBackupTest {
 protected:
  void SetUp() override {
    ASSERT_TRUE(here_.StartAll());
    for (int i = 0; i < here_.size(); ++i) ASSERT_TRUE(here_.AwaitState(i, 2));
    ASSERT_EQ(Henge(from_, {"import"}, lines_).code, ExitCode::kOk);
    ASSERT_EQ(Henge(from_, {"bucket", "create", "carts", "--conflict", "lww", "--ttl", "30d"}).code, ExitCode::kOk);
    ASSERT_EQ(Henge(from_, {"put", "-b", "carts", "cart", "full"}).code, ExitCode::kOk);
    ASSERT_EQ(Henge(from_, {"put", "passing", "soon", "--ttl", "2h"}).code, ExitCode::kOk);
    for (const char* value : {"one", "two"}) {
      ASSERT_EQ(Henge(from_, {"put", "both", value, "--blind"}).code, ExitCode::kOk);
    }
  }

  // A client writes while the backup is taken. No write may fail, or wait long.
  void TakeUnderLoad() {
    std::atomic<bool> stop = false;
    std::atomic<int> written = 0;
    std::chrono::steady_clock::duration longest{};
    std::thread writer([&] {
      auto client = Client::Connect(from_);
      ASSERT_TRUE(client.ok());
      while (!stop) {
        const auto begun = std::chrono::steady_clock::now();
        const WriteResult put = client->Put(absl::StrCat("during", written.load()), "w");
        ASSERT_TRUE(put.ok()) << put.status;
        longest = std::max(longest, std::chrono::steady_clock::now() - begun);
        ++written;
      }
    });
    const HengeResult full = Henge(from_, {"backup", "create", "full", "-o", "json"});
    stop = true;
    writer.join();
    ASSERT_EQ(full.code, ExitCode::kOk) << full.err;
    const auto json = nlohmann::json::parse(full.out);
    std::cout << "backup of " << json["bytes"] << " bytes in " << json["seconds"] << " s beside " << written
              << " writes, the longest " << std::chrono::duration<double, std::milli>(longest).count() << " ms\n";
    EXPECT_EQ(json["ok"], true);
    EXPECT_EQ(json["parts"], 3);
    EXPECT_GT(written, 0);
    EXPECT_LT(longest, std::chrono::seconds(2));
  }

  void BuildOnIt() {
    ASSERT_EQ(Henge(from_, {"delete", "k7"}).code, ExitCode::kOk);
    ASSERT_EQ(Henge(from_, {"put", "later", "x"}).code, ExitCode::kOk);
    ASSERT_EQ(Henge(from_, {"bucket", "set", "default", "--read-quorum", "3"}).code, ExitCode::kOk);
    const HengeResult more = Henge(from_, {"backup", "create", "more", "--base", "full"});
    ASSERT_EQ(more.code, ExitCode::kOk) << more.err;
    const HengeResult sound = Henge(from_, {"backup", "verify", "more"});
    EXPECT_EQ(sound.code, ExitCode::kOk) << sound.err;
    const auto list = nlohmann::json::parse(Henge(from_, {"backup", "list", "-o", "json"}).out);
    ASSERT_EQ(list.size(), 2u);
    EXPECT_EQ(list[1]["needs"], nlohmann::json({"full"}));
    EXPECT_LT(list[1]["bytes_here"], list[0]["bytes_here"]);
    const HengeResult kept = Henge(from_, {"backup", "delete", "full", "--yes"});
    EXPECT_EQ(kept.code, ExitCode::kError);
    EXPECT_THAT(kept.err, HasSubstr("needs files of full"));
  }

  // Deletes and later writes win.
  void RestoreOverData() {
    const HengeResult unasked = Henge(from_, {"backup", "restore", "full"});
    EXPECT_EQ(unasked.code, ExitCode::kConflict);
    EXPECT_THAT(unasked.err, HasSubstr("--merge"));
    state_ = Exported(from_, "default");
    const HengeResult merged = Henge(from_, {"backup", "restore", "full", "--merge"});
    // The deleted key may have been erased by now.
    EXPECT_TRUE(merged.code == ExitCode::kOk || merged.err.find("1 record stays out") != std::string::npos)
        << merged.err;
    EXPECT_EQ(ExportedLines(Exported(from_, "default")), ExportedLines(state_));
  }

  // With --incomplete the damage doesn't matter: two of the three parts hold each write.
  void RefuseDamage(const std::string& to) {
    const std::filesystem::path table = DamageOneTable(Backup("full") / "n2");
    const HengeResult damaged = Henge(to, {"backup", "restore", "more"});
    EXPECT_EQ(damaged.code, ExitCode::kError);
    EXPECT_THAT(damaged.err, HasSubstr(table.filename().string()));
    EXPECT_EQ(Exported(to, "default"), "") << "a damaged backup restored something";
    const HengeResult rest = Henge(to, {"backup", "restore", "more", "--incomplete", "--into", "default=rest"});
    EXPECT_EQ(rest.code, ExitCode::kOk) << rest.err;
    EXPECT_THAT(rest.err, HasSubstr("goes on with all that can be read"));
    EXPECT_EQ(ExportedLines(Exported(to, "rest")), ExportedLines(state_));
    EXPECT_EQ(Henge(to, {"bucket", "drop", "rest", "--yes"}).code, ExitCode::kOk);
    DamageOneTable(Backup("full") / "n2");  // the same bit again
  }

  void RestoreElsewhere(const std::string& to) {
    const HengeResult restored = Henge(to, {"backup", "restore", "more", "-o", "json"});
    ASSERT_EQ(restored.code, ExitCode::kOk) << restored.err;
    std::cout << "restore: " << restored.out;
    EXPECT_EQ(ExportedLines(Exported(to, "default")), ExportedLines(state_));
    EXPECT_EQ(ExportedLines(Exported(to, "carts")), ExportedLines(Exported(from_, "carts")));
    const auto buckets = nlohmann::json::parse(Henge(to, {"bucket", "list", "-o", "json"}).out);
    EXPECT_EQ(buckets[0]["read_quorum"], 3) << "the bucket that each cluster has lost its settings";
    EXPECT_EQ(buckets[1]["conflict"], "lww");
    EXPECT_EQ(buckets[1]["ttl_ms"], 30 * 86'400'000LL);
    // Writes that were acknowledged before the first backup are in it.
    const HengeResult beside = Henge(to, {"backup", "restore", "full", "--into", "default=early"});
    ASSERT_EQ(beside.code, ExitCode::kOk) << beside.err;
    const HengeResult all = Henge(to, {"verify", "-b", "early"}, lines_);
    EXPECT_EQ(all.code, ExitCode::kOk) << all.err;
  }

  HengedCluster here_{3, Flags()};
  const std::string& from_ = here_.client_address(0);
  const std::string lines_ = LinesBefore();  // of the keys that are there before the first backup
  std::string state_;                        // of the bucket "default" after the second one
};

TEST_F(BackupStory, ABackupTakenUnderLoadGoesIntoAClusterOfAnotherSize) {
  ASSERT_NO_FATAL_FAILURE(TakeUnderLoad());
  ASSERT_NO_FATAL_FAILURE(BuildOnIt());
  ASSERT_NO_FATAL_FAILURE(RestoreOverData());
  HengedCluster there(5, Flags());
  ASSERT_TRUE(there.StartAll());
  for (int i = 0; i < there.size(); ++i) ASSERT_TRUE(there.AwaitState(i, 2));
  ASSERT_NO_FATAL_FAILURE(RefuseDamage(there.client_address(0)));
  ASSERT_NO_FATAL_FAILURE(RestoreElsewhere(there.client_address(0)));
}

TEST_F(HengedBackupTest, AMissingPartIsReportedBeforeAnythingIsRestored) {
  HengedCluster here(3, Flags());
  ASSERT_TRUE(here.StartAll());
  for (int i = 0; i < here.size(); ++i) ASSERT_TRUE(here.AwaitState(i, 2));
  const std::string& from = here.client_address(0);
  ASSERT_EQ(Henge(from, {"put", "a", "1"}).code, ExitCode::kOk);
  ASSERT_EQ(Henge(from, {"backup", "create", "b"}).code, ExitCode::kOk);
  std::filesystem::remove_all(Backup("b") / "n1");
  EXPECT_EQ(Henge(from, {"backup", "verify", "b"}).code, ExitCode::kOk) << "two of three copies hold each write";
  std::filesystem::remove_all(Backup("b") / "n3");
  const HengeResult verified = Henge(from, {"backup", "verify", "b"});
  EXPECT_EQ(verified.code, ExitCode::kError);
  EXPECT_THAT(verified.err, HasSubstr("partitions 0 to 16383: 1 copy, 2 needed"));
  const HengeResult restored = Henge(from, {"backup", "restore", "--into", "default=again", "b"});
  EXPECT_EQ(restored.code, ExitCode::kError);
  EXPECT_THAT(restored.err, HasSubstr("n1, n3"));
  EXPECT_THAT(Henge(from, {"bucket", "list"}).out, ::testing::Not(HasSubstr("again")));
}

TEST_F(HengedBackupTest, TheListNamesABackupWhoseBaseIsGone) {
  HengedCluster cluster(1, Flags());
  ASSERT_TRUE(cluster.StartAll());
  const std::string& node = cluster.client_address(0);
  ASSERT_EQ(Henge(node, {"put", "a", "1"}).code, ExitCode::kOk);
  ASSERT_EQ(Henge(node, {"backup", "create", "full"}).code, ExitCode::kOk);
  ASSERT_EQ(Henge(node, {"backup", "create", "more", "--base", "full"}).code, ExitCode::kOk);
  ASSERT_THAT(Henge(node, {"backup", "list"}).out, ::testing::ContainsRegex("more .* full +whole\n"));
  std::filesystem::remove_all(Backup("full"));
  EXPECT_THAT(Henge(node, {"backup", "list"}).out, HasSubstr("n1: it needs files of full, which are not there"));
}

TEST_F(HengedBackupTest, ADeadNodeIsDoneWithoutWhileTheOthersHoldEachWrite) {
  HengedCluster cluster(3, Flags());
  ASSERT_TRUE(cluster.StartAll());
  for (int i = 0; i < cluster.size(); ++i) ASSERT_TRUE(cluster.AwaitState(i, 2));
  const std::string& node = cluster.client_address(0);
  ASSERT_EQ(Henge(node, {"put", "a", "1"}).code, ExitCode::kOk);
  cluster.process(2).Kill();
  const HengeResult taken = Henge(node, {"backup", "create", "b"});
  EXPECT_EQ(taken.code, ExitCode::kOk);
  EXPECT_THAT(taken.err, HasSubstr("the others hold each acknowledged write. n3"));
  EXPECT_EQ(Henge(node, {"backup", "verify", "b"}).code, ExitCode::kOk);
  // The restore makes a new bucket here, so it need not know the keys of the dead node.
  const HengeResult beside = Henge(node, {"backup", "restore", "b", "--into", "default=beside"});
  EXPECT_EQ(beside.code, ExitCode::kOk) << beside.err;
  EXPECT_EQ(Henge(node, {"get", "-b", "beside", "a", "-o", "raw"}).out, "1");
  const HengeResult merged = Henge(node, {"backup", "restore", "b", "--merge", "--into", "default"});
  EXPECT_EQ(merged.code, ExitCode::kOk) << merged.err;
  const HengeResult unsure = Henge(node, {"backup", "restore", "b", "--into", "default"});
  EXPECT_EQ(unsure.code, ExitCode::kUnavailable);
  EXPECT_THAT(unsure.err, HasSubstr("n3 doesn't answer"));
  // The third node has no part of that name, and could make one.
  ASSERT_TRUE(cluster.Start(2));
  ASSERT_TRUE(cluster.AwaitPeers(0, 2));
  EXPECT_EQ(Henge(node, {"backup", "create", "b"}).code, ExitCode::kConflict);
  EXPECT_EQ(Henge(node, {"backup", "verify", "b"}).code, ExitCode::kOk);
  EXPECT_EQ(Henge(node, {"backup", "delete", "b", "--yes"}).code, ExitCode::kOk);
  EXPECT_FALSE(std::filesystem::exists(Backup("b")));
  cluster.process(2).Kill();
  cluster.process(1).Kill();
  const HengeResult refused = Henge(node, {"backup", "create", "c"});
  EXPECT_EQ(refused.code, ExitCode::kUnavailable);
  EXPECT_THAT(refused.err, HasSubstr("1 copy, 2 needed"));
  EXPECT_FALSE(std::filesystem::exists(Backup("c")));
}

// It keeps its connections and answers nothing. The others must take their parts before their pause of reaping ends.
TEST_F(HengedBackupTest, ANodeThatHangsIsDoneWithout) {
  HengedCluster cluster(3, Flags());
  ASSERT_TRUE(cluster.StartAll());
  for (int i = 0; i < cluster.size(); ++i) ASSERT_TRUE(cluster.AwaitState(i, 2));
  const std::string& node = cluster.client_address(0);
  ASSERT_EQ(Henge(node, {"put", "a", "1"}).code, ExitCode::kOk);
  cluster.process(2).Signal(SIGSTOP);
  const HengeResult taken = Henge(node, {"backup", "create", "b"});
  cluster.process(2).Signal(SIGCONT);
  EXPECT_EQ(taken.code, ExitCode::kOk) << taken.err;
  EXPECT_THAT(taken.err, HasSubstr("the others hold each acknowledged write. n3"));
}

// The operator sees that a value can't come back where it was, and finds it beside that.
TEST_F(HengedBackupTest, P42WhatWasErasedSinceStaysGone) {
  HengedCluster cluster(1, Flags());
  ASSERT_TRUE(cluster.StartAll());
  const std::string& node = cluster.client_address(0);
  ASSERT_EQ(Henge(node, {"put", "a", "1"}).code, ExitCode::kOk);
  ASSERT_EQ(Henge(node, {"put", "lasting", "2"}).code, ExitCode::kOk);
  const HengeResult taken = Henge(node, {"backup", "create", "b"});
  ASSERT_EQ(taken.code, ExitCode::kOk) << taken.err;
  ASSERT_EQ(Henge(node, {"delete", "a"}).code, ExitCode::kOk);
  const auto is_erased = [&cluster] { return FigureOf(cluster.client(0).Status(), "henge_records") == 1; };
  ASSERT_TRUE(HengedCluster::AwaitTrue(is_erased));
  const HengeResult merged = Henge(node, {"backup", "restore", "b", "--merge"});
  EXPECT_EQ(merged.code, ExitCode::kError);
  EXPECT_THAT(merged.err, HasSubstr("1 record stays out"));
  EXPECT_EQ(Henge(node, {"get", "a"}).code, ExitCode::kNotFound);
  EXPECT_EQ(Henge(node, {"backup", "restore", "b", "--into", "default=old"}).code, ExitCode::kOk);
  EXPECT_EQ(Henge(node, {"get", "-b", "old", "a", "-o", "raw"}).out, "1");
  EXPECT_EQ(Henge(node, {"get", "-b", "old", "lasting", "-o", "raw"}).out, "2");
  // The import brings back erased keys, and replaces no value.
  ASSERT_EQ(Henge(node, {"put", "lasting", "3"}).code, ExitCode::kOk);
  const HengeResult back = Henge(node, {"import", "--if-absent"}, Exported(node, "old"));
  EXPECT_EQ(back.code, ExitCode::kOk) << back.err;
  EXPECT_EQ(Henge(node, {"get", "a", "-o", "raw"}).out, "1");
  EXPECT_EQ(Henge(node, {"get", "lasting", "-o", "raw"}).out, "3");
  // P7: the node has not lost what it minted in the other bucket.
  EXPECT_THAT(cluster.process(0).Stderr(), ::testing::Not(HasSubstr("LifetimeClosed")));
}

// The owners refuse all old records of the partition. Those that they have are not missing.
TEST_F(HengedBackupTest, OnlyWhatIsMissingCountsAsLeftOut) {
  HengedCluster cluster(3, Flags());
  ASSERT_TRUE(cluster.StartAll());
  for (int i = 0; i < cluster.size(); ++i) ASSERT_TRUE(cluster.AwaitState(i, 2));
  const std::string& node = cluster.client_address(0);
  for (const char* key : {"{one}kept", "{one}changed", "{one}deleted"}) {
    ASSERT_EQ(Henge(node, {"put", key, "1"}).code, ExitCode::kOk);
  }
  ASSERT_EQ(Henge(node, {"backup", "create", "b"}).code, ExitCode::kOk);
  ASSERT_EQ(Henge(node, {"put", "{one}changed", "2"}).code, ExitCode::kOk);
  ASSERT_EQ(Henge(node, {"delete", "{one}deleted"}).code, ExitCode::kOk);
  for (int i = 0; i < cluster.size(); ++i) {
    const auto is_erased = [&cluster, i] { return FigureOf(cluster.client(i).Status(), "henge_records") == 2; };
    ASSERT_TRUE(HengedCluster::AwaitTrue(is_erased));
  }
  const HengeResult merged = Henge(node, {"backup", "restore", "b", "--merge", "-o", "json"});
  EXPECT_EQ(merged.code, ExitCode::kError);
  const auto json = nlohmann::json::parse(merged.out);
  EXPECT_EQ(json["records_refused"], 1) << merged.out;
  EXPECT_EQ(json["records"], 2) << merged.out;
  EXPECT_EQ(Henge(node, {"get", "{one}changed", "-o", "raw"}).out, "2");
}

// The files of the backup are as they were in the store, so their checksums prove nothing.
TEST_F(HengedBackupTest, ARecordThatNoPartHasWholeIsNamed) {
  HengedCluster cluster(1, Flags());
  ASSERT_TRUE(cluster.StartAll());
  const std::string& node = cluster.client_address(0);
  ASSERT_EQ(Henge(node, {"put", "whole", "1"}).code, ExitCode::kOk);
  cluster.process(0).Signal(SIGTERM);
  ASSERT_TRUE(cluster.process(0).AwaitExit().has_value());
  ASSERT_NO_FATAL_FAILURE(PlantDamagedRecord(cluster.DataDir(0), "damaged"));
  ASSERT_TRUE(cluster.Start(0));
  const HengeResult taken = Henge(node, {"backup", "create", "b"});
  ASSERT_EQ(taken.code, ExitCode::kOk) << taken.err;
  const std::string said =
      absl::StrCat("1 record is damaged in every part that has it (partition ", PartitionOf("damaged").value(), ")");
  const HengeResult verified = Henge(node, {"backup", "verify", "b"});
  EXPECT_EQ(verified.code, ExitCode::kError);
  EXPECT_THAT(verified.err, HasSubstr(said));
  const HengeResult restored = Henge(node, {"backup", "restore", "b", "--into", "default=again"});
  EXPECT_EQ(restored.code, ExitCode::kError);
  EXPECT_THAT(restored.err, HasSubstr(said));
  EXPECT_EQ(Henge(node, {"get", "-b", "again", "whole", "-o", "raw"}).out, "1") << "the rest is restored";
}

// The disk of the only node has lost a block before the backup was made. The restore brings everything else.
TEST_F(HengedBackupTest, ABlockThatNoPartHasWholeCostsOnlyItsRecords) {
  HengedCluster cluster(1, Flags());
  ASSERT_TRUE(cluster.StartAll());
  const std::string& node = cluster.client_address(0);
  ASSERT_EQ(Henge(node, {"import"}, LinesBefore()).code, ExitCode::kOk);
  cluster.process(0).Kill();
  ASSERT_TRUE(cluster.Start(0));  // turns its log into a table
  cluster.process(0).Kill();
  DamageOneTable(cluster.DataDir(0));
  ASSERT_TRUE(cluster.Start(0)) << cluster.process(0).Stderr();
  const HengeResult taken = Henge(node, {"backup", "create", "b"});
  ASSERT_EQ(taken.code, ExitCode::kOk) << taken.err;
  const std::string said = "where too few parts can be read (partitions ";
  const HengeResult verified = Henge(node, {"backup", "verify", "b"});
  EXPECT_EQ(verified.code, ExitCode::kError);
  EXPECT_THAT(verified.err, HasSubstr(said));
  const HengeResult restored = Henge(node, {"backup", "restore", "b", "--into", "default=again", "-o", "json"});
  EXPECT_EQ(restored.code, ExitCode::kError);
  EXPECT_THAT(restored.err, HasSubstr(said));
  const auto json = nlohmann::json::parse(restored.out);
  EXPECT_GT(json["partitions_unreadable"].get<int>(), 0);
  EXPECT_LT(json["records"].get<int>(), kKeysBefore);
  EXPECT_GT(json["records"].get<int>(), kKeysBefore * 9 / 10);
}

TEST_F(HengedBackupTest, AFullDiskLeavesNoBackup) {
  // More than any disk has.
  HengedCluster cluster(1, {"--backup-dir=" + backups_.path(), "--store-free-for-writes=1000000GiB"});
  ASSERT_TRUE(cluster.Start(0));
  const HengeResult taken = Henge(cluster.client_address(0), {"backup", "create", "b"});
  EXPECT_EQ(taken.code, ExitCode::kUnavailable);
  EXPECT_THAT(taken.err, HasSubstr("has no room for this backup"));
  EXPECT_TRUE(std::filesystem::is_empty(backups_.path()));
  EXPECT_FALSE(std::filesystem::exists(cluster.DataDir(0) + "/backup~links"));
}

// As a mount whose server has gone: who reads a pipe waits until somebody writes.
TEST_F(HengedBackupTest, AFolderThatHangsHoldsUpNeitherTheNodeNorItsEnd) {
  HengedCluster cluster(1, Flags());
  ASSERT_TRUE(cluster.StartAll());
  const std::string& node = cluster.client_address(0);
  std::filesystem::create_directories(Backup("b") / "n1");
  ASSERT_EQ(mkfifo((Backup("b") / "n1" / "manifest").c_str(), 0600), 0);
  EXPECT_NE(Henge(node, {"backup", "list", "-t", "200ms"}).code, ExitCode::kOk);
  ASSERT_EQ(Henge(node, {"put", "a", "1"}).code, ExitCode::kOk);
  cluster.process(0).Signal(SIGTERM);
  const std::optional<ExitStatus> exit = cluster.process(0).AwaitExit();
  ASSERT_TRUE(exit.has_value());
  EXPECT_EQ(exit->code, 0);
  const std::string log = cluster.process(0).Stderr();
  EXPECT_THAT(log, HasSubstr("BackupFolderHangs"));
  EXPECT_THAT(log, ::testing::Not(HasSubstr("CloseTimedOut"))) << "the stores were not closed";
  ASSERT_TRUE(cluster.Start(0));
  EXPECT_EQ(Henge(node, {"get", "a", "-o", "raw"}).out, "1");
}

}  // namespace henged_backup_test
}  // namespace henge::chaos

// Real stores, their backups on disk, and what is read from them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"
#include "platform/runtime/batch_worker_thread.h"
#include "platform/runtime/loop_executor.h"
#include "platform/runtime/system_clock.h"
#include "storage/backup/backup_files.h"
#include "storage/backup/backup_reader.h"
#include "storage/hints/store_link.h"
#include "tests/unit/core/model/model_samples.h"
#include "tests/unit/storage/backup/backup_samples.h"

namespace henge {
namespace backup_files_test {

namespace fs = std::filesystem;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class SilentTracer final : public Tracer {
 public:
  bool Enabled(Severity) const override { return false; }
  void Event(Severity, std::string_view, std::initializer_list<TraceField>) override {}
};

class BackupFilesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = (fs::temp_directory_path() / "henge_backup_XXXXXX").string();
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    top = pattern;
    place = {.dir = (top / "backups").string(), .scratch = (top / "store" / "backup").string()};
    fs::create_directory(place.dir);
    loop.Start();
    StoreOptions options{.data_dir = (top / "store").string(), .free_bytes_for_writes = 0, .free_bytes_for_control = 0};
    engine = *OpenStoreEngine(options, workers, tracer, nullptr);
    hints = *OpenHintStore(HintStoreOptions(options), workers, tracer, nullptr);
  }
  void TearDown() override {
    hints.reset();
    engine.reset();
    loop.Stop();
    loop.Join();
    fs::remove_all(top);
  }

  static RecordKey KeyNamed(const std::string& key) { return {PartitionOf(key), BucketId(1), key}; }

  void Put(const std::string& key, const Object& object) { PutBytes(key, object.Encode()); }
  void PutBytes(const std::string& key, std::string bytes) {
    std::atomic<bool> done = false;
    std::vector<CommitItem> items;
    items.push_back({.key = KeyNamed(key), .record = {.object = std::move(bytes)}});
    engine->Commit(std::move(items), loop, [&done](const absl::Status& status, const auto&) {
      EXPECT_TRUE(status.ok()) << status;
      done = true;
      done.notify_one();
    });
    done.wait(false);
  }
  void Hint(const std::string& key, const Object& object, MemberId target = MemberId(2)) {
    PutHintBytes(key, object.Encode(), target);
  }
  void PutHintBytes(const std::string& key, std::string bytes, MemberId target = MemberId(2)) {
    std::atomic<bool> done = false;
    HintChange change{.key = {target, KeyNamed(key)}, .hint = {.object = std::move(bytes), .era = 3}};
    hints->Commit({change}, loop, [&done](const auto& effects) {
      EXPECT_TRUE(effects.ok());
      done = true;
      done.notify_one();
    });
    done.wait(false);
  }

  // All is copied, but the part is not finished.
  absl::StatusOr<std::unique_ptr<BackupWriter>> Copy(const std::string& name, const std::string& base = "",
                                                     uint32_t member = 1) {
    absl::Status status = ClearScratch(place);
    status.Update(LinkStore(*hints, place.scratch + "/hints"));
    status.Update(LinkStore(*engine, place.scratch + "/data"));
    if (!status.ok()) return status;
    auto writer = BackupWriter::Begin(place, ManifestOf(name, member), base);
    if (!writer.ok()) return writer;
    for (absl::StatusOr<bool> done = false; !done.ok() || !*done;) {
      done = (*writer)->Work(1 << 16);
      if (!done.ok()) return done.status();
    }
    return writer;
  }
  absl::Status Take(const std::string& name, const std::string& base = "", uint32_t member = 1) {
    const auto writer = Copy(name, base, member);
    return writer.ok() ? (*writer)->Finish(5) : writer.status();
  }

  absl::Status Check(const std::string& name) {
    auto check = BackupCheck::Begin(place, name, {"a"});
    if (!check.ok()) return check.status();
    for (absl::StatusOr<bool> done = false; !done.ok() || !*done;) {
      done = (*check)->Work(1 << 16);
      if (!done.ok()) return done.status();
    }
    return absl::OkStatus();
  }

  // The values of the key in the backup, and the stamp.
  std::string Read(const std::string& name, const std::string& key) {
    auto parts = LoadBackup(place, name);
    if (!parts.ok()) return parts.status().ToString();
    auto reader = BackupReader::Open(place, *std::move(parts));
    if (!reader.ok()) return reader.status().ToString();
    auto page = (*reader)->Read(PartitionOf(key), 1 << 20, 1000);
    if (!page.ok()) return page.status().ToString();
    for (const BackupReader::Record& record : page->records) {
      if (record.key.key != key) continue;
      std::string text;
      for (const Sibling& sibling : record.object.siblings()) absl::StrAppend(&text, sibling.value, " ");
      return absl::StrCat(text, "era ", record.era.value());
    }
    return "(absent)";
  }

  static constexpr int kKeys = 500;
  void FillAndTake(const std::string& name) {
    for (int i = 0; i < kKeys; ++i) {
      Put(absl::StrCat("k", i), ObjectOf({}, {ValueOf(DotOf(1, 1), absl::StrCat("v", i, std::string(400, '-')))}));
    }
    ASSERT_TRUE(Take(name).ok());
  }
  fs::path TableOf(const std::string& backup) const {
    for (const auto& entry : fs::recursive_directory_iterator(fs::path(place.dir) / backup)) {
      if (entry.path().extension() == ".sst" && entry.file_size() > 10'000) return entry.path();
    }
    return {};
  }
  static void Damage(const fs::path& path, uintmax_t offset = 4000) {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(offset));
    file.put('!');
  }

  // The findings of a restore in the partitions that FillAndTake uses.
  struct Found {
    size_t records = 0;
    int unreadable = 0;  // partitions
  };
  Found ReadAll(const std::string& name) {
    std::set<PartitionId> partitions;
    for (int i = 0; i < kKeys; ++i) partitions.insert(PartitionOf(absl::StrCat("k", i)));
    Found found;
    const auto reader = BackupReader::Open(place, *LoadBackup(place, name));
    EXPECT_TRUE(reader.ok()) << reader.status();
    if (!reader.ok()) return found;
    for (PartitionId partition : partitions) {
      for (bool done = false; !done;) {
        const auto page = (*reader)->Read(partition, 1 << 20, 1000);
        EXPECT_TRUE(page.ok()) << page.status();
        if (!page.ok()) return found;
        found.records += page->records.size();
        found.unreadable += page->unreadable ? 1 : 0;
        done = page->done;
      }
    }
    return found;
  }

  fs::path top;
  BackupPlace place;
  ThreadWorkerFactory workers;
  SilentTracer tracer;
  SystemClock clock;
  LoopExecutor loop{clock, LoopOptions{"test", 1024}};
  std::unique_ptr<StoreEngine> engine;
  std::unique_ptr<HintStore> hints;
};

TEST_F(BackupFilesTest, HoldsRecordsAndHintsAndMergesThem) {
  Put("k", ObjectOf({}, {ValueOf(DotOf(1, 1), "old")}));
  Hint("k", ObjectOf({DotOf(1, 1)}, {ValueOf(DotOf(2, 1), "new")}));
  Hint("only", ObjectOf({}, {ValueOf(DotOf(2, 1), "hint")}));
  Hint("left", ObjectOf({}, {ValueOf(DotOf(2, 1), "for a member that was removed")}), MemberId(9));
  const absl::Status taken = Take("b");
  ASSERT_TRUE(taken.ok()) << taken;
  Put("k", ObjectOf({}, {ValueOf(DotOf(9, 1), "later")}));
  EXPECT_EQ(Read("b", "k"), "new era 0") << "the hint is newer, and the oldest stamp counts";
  EXPECT_EQ(Read("b", "only"), "hint era 3");
  EXPECT_EQ(Read("b", "left"), "for a member that was removed era 3");
  EXPECT_EQ(Read("b", "none"), "(absent)");
  EXPECT_TRUE(Check("b").ok());
  EXPECT_FALSE(fs::exists(place.scratch));
}

TEST_F(BackupFilesTest, CountsRecordsThatNoPartHasWhole) {
  PutBytes("record", "damaged");
  PutHintBytes("hint", "damaged");
  PutBytes("saved", "damaged");
  Hint("saved", ObjectOf({}, {ValueOf(DotOf(2, 1), "by a hint")}));
  ASSERT_TRUE(Take("b").ok());
  ASSERT_TRUE(Check("b").ok()) << "the files are as they were";
  EXPECT_EQ(Read("b", "saved"), "by a hint era 3");
  const auto reader = BackupReader::Open(place, *LoadBackup(place, "b"));
  ASSERT_TRUE(reader.ok()) << reader.status();
  const std::map<BucketId, uint64_t> one = {{BucketId(1), 1}};
  for (const char* key : {"record", "hint", "saved"}) {
    const auto page = (*reader)->Read(PartitionOf(key), 1 << 20, 1000);
    ASSERT_TRUE(page.ok()) << page.status();
    const bool saved = std::string_view(key) == "saved";
    EXPECT_EQ(page->records.size(), saved ? 1u : 0u) << key;
    EXPECT_EQ(page->damaged, saved ? (std::map<BucketId, uint64_t>()) : one) << key;
  }
}

TEST_F(BackupFilesTest, ARecordThatIsDamagedInOnePartMayBeOlderInTheOthers) {
  PutBytes("k1", "damaged");
  ASSERT_TRUE(Take("b").ok());
  Put("k1", ObjectOf({}, {ValueOf(DotOf(1, 1), "perhaps older")}));
  ASSERT_TRUE(Take("b", "", 2).ok());
  const Found unsure = ReadAll("b");
  EXPECT_EQ(unsure.records, 1u);
  EXPECT_EQ(unsure.unreadable, 1) << "the third part is missing";
  ASSERT_TRUE(Take("b", "", 3).ok());
  EXPECT_EQ(ReadAll("b").unreadable, 0) << "two of three parts hold each write";
}

TEST_F(BackupFilesTest, ABlockThatCantBeReadCostsNothingWhileEnoughPartsHaveIt) {
  FillAndTake("b");
  ASSERT_TRUE(Take("b", "", 2).ok());
  ASSERT_TRUE(Take("b", "", 3).ok());
  Damage(TableOf("b/a"));
  const Found all = ReadAll("b");
  EXPECT_EQ(all.records, size_t{kKeys});
  EXPECT_EQ(all.unreadable, 0) << "two of three parts hold each write";
  Damage(TableOf("b/b"));
  const Found unsure = ReadAll("b");
  EXPECT_EQ(unsure.records, size_t{kKeys});
  EXPECT_GT(unsure.unreadable, 0) << "the third part may lack a write";
  Damage(TableOf("b/c"));
  const Found rest = ReadAll("b");
  EXPECT_LT(rest.records, size_t{kKeys});
  EXPECT_GT(rest.records, size_t{kKeys} * 9 / 10) << "the other blocks can be read";
  EXPECT_EQ(rest.unreadable, unsure.unreadable);
  const auto reader = BackupReader::Open(place, *LoadBackup(place, "b"));
  ASSERT_TRUE(reader.ok()) << reader.status();
  EXPECT_EQ((*reader)->NextUsed(0).value(), 0) << "nobody knows which partitions the block has";
}

// Its last bytes say where its index is.
TEST_F(BackupFilesTest, ATableWithoutItsIndexIsReadInOtherParts) {
  FillAndTake("b");
  ASSERT_TRUE(Take("b", "", 2).ok());
  ASSERT_TRUE(Take("b", "", 3).ok());
  const fs::path table = TableOf("b/a");
  Damage(table, fs::file_size(table) - 1);
  const Found all = ReadAll("b");
  EXPECT_EQ(all.records, size_t{kKeys});
  EXPECT_EQ(all.unreadable, 0);
}

// The file that lists the tables then lacks the last one, and is sound otherwise.
TEST_F(BackupFilesTest, ACopyThatWasCutShortIsDamage) {
  FillAndTake("b");
  int cut = 0;
  for (const auto& entry : fs::directory_iterator(fs::path(place.dir) / "b" / "a" / "data")) {
    if (!entry.path().filename().string().starts_with("MANIFEST")) continue;
    fs::resize_file(entry.path(), entry.file_size() - 1);
    ++cut;
  }
  ASSERT_EQ(cut, 1);
  const auto reader = BackupReader::Open(place, *LoadBackup(place, "b"));
  EXPECT_TRUE(absl::IsDataLoss(reader.status())) << reader.status();
}

TEST_F(BackupFilesTest, TellsWhichPartitionsHaveRecordsOrHints) {
  Put("k", ObjectOf({}, {ValueOf(DotOf(1, 1), "record")}));
  Hint("only", ObjectOf({}, {ValueOf(DotOf(2, 1), "hint")}));
  ASSERT_TRUE(Take("b").ok());
  const auto reader = BackupReader::Open(place, *LoadBackup(place, "b"));
  ASSERT_TRUE(reader.ok()) << reader.status();
  std::vector<int> used;
  for (int from = 0; from < kPartitionCount; from = used.back() + 1) used.push_back((*reader)->NextUsed(from).value());
  EXPECT_THAT(used, ElementsAre(std::min(PartitionOf("k").value(), PartitionOf("only").value()),
                                std::max(PartitionOf("k").value(), PartitionOf("only").value()), kPartitionCount));
}

TEST_F(BackupFilesTest, AnIncrementIsReadTogetherWithItsBase) {
  FillAndTake("full");
  Put("k1", ObjectOf({DotOf(1, 1)}, {ValueOf(DotOf(1, 2), "changed")}));
  ASSERT_TRUE(Take("more", "full").ok());
  const auto parts = LoadBackup(place, "more");
  ASSERT_TRUE(parts.ok());
  EXPECT_LT((*parts)[0].BytesHere(), (*parts)[0].BytesOfAll() / 2);
  EXPECT_EQ(Read("more", "k1"), "changed era 0");
  EXPECT_THAT(Read("more", "k2"), HasSubstr("v2--"));
  EXPECT_THAT(std::string(DeleteBackup(place, "full").message()), HasSubstr("backup more needs"));
  EXPECT_TRUE(DeleteBackup(place, "more").ok());
  EXPECT_TRUE(DeleteBackup(place, "full").ok());
  EXPECT_TRUE(fs::is_empty(place.dir));
}

TEST_F(BackupFilesTest, ABaseOfAnotherClusterIsRefused) {
  FillAndTake("full");
  BackupManifest head = ManifestOf("more", 1);
  head.state.cluster = ClusterId(head.state.cluster.value() + 1);
  const absl::Status refused = BackupWriter::Begin(place, head, "full").status();
  EXPECT_THAT(std::string(refused.message()), HasSubstr("the backup full is of another cluster"));
  EXPECT_FALSE(fs::exists(fs::path(place.dir) / "more"));
}

TEST_F(BackupFilesTest, AnIncrementWhoseBaseIsDeletedMeanwhileIsNoBackup) {
  FillAndTake("full");
  auto writer = Copy("more", "full");
  ASSERT_TRUE(writer.ok()) << writer.status();
  ASSERT_TRUE(DeleteBackup(place, "full").ok());
  const absl::Status finished = (*writer)->Finish(5);
  EXPECT_EQ(finished.code(), absl::StatusCode::kNotFound);
  EXPECT_THAT(std::string(finished.message()), HasSubstr("backup full was deleted"));
  writer->reset();
  EXPECT_TRUE(fs::is_empty(place.dir));
}

TEST_F(BackupFilesTest, AnIncrementWhoseBaseVanishesAtTheEndIsNoBackup) {
  FillAndTake("full");
  auto writer = Copy("more", "full");
  ASSERT_TRUE(writer.ok()) << writer.status();
  // The base lies in the unfinished part, so that the rename at the end breaks the way to it.
  const fs::path full = fs::path(place.dir) / "full";
  const fs::path within = fs::path(place.dir) / "more" / "a~partial" / "base";
  fs::rename(full, within);
  fs::create_directory_symlink(within, full);
  EXPECT_EQ((*writer)->Finish(5).code(), absl::StatusCode::kNotFound);
  EXPECT_FALSE(fs::exists(fs::path(place.dir) / "more" / "a"));
  writer->reset();
  EXPECT_FALSE(fs::exists(fs::path(place.dir) / "more"));
}

TEST_F(BackupFilesTest, ADamagedByteOfTheBaseIsFound) {
  FillAndTake("full");
  ASSERT_TRUE(Take("more", "full").ok());
  ASSERT_TRUE(Check("more").ok());
  const fs::path table = TableOf("full");
  Damage(table);
  const absl::Status damaged = Check("more");
  EXPECT_EQ(damaged.code(), absl::StatusCode::kDataLoss);
  EXPECT_THAT(std::string(damaged.message()), HasSubstr(table.string()));
  // The next increment doesn't build on the damaged file.
  ASSERT_TRUE(Take("third", "full").ok());
  EXPECT_TRUE(Check("third").ok());
  fs::remove(table);
  EXPECT_EQ(Check("more").code(), absl::StatusCode::kDataLoss);
}

TEST_F(BackupFilesTest, WhatIsNotFinishedIsNoBackup) {
  Put("k", ObjectOf({}, {ValueOf(DotOf(1, 1), "v")}));
  place.free_bytes_kept = uint64_t{1} << 60;
  EXPECT_EQ(Take("b").code(), absl::StatusCode::kResourceExhausted);
  EXPECT_TRUE(fs::is_empty(place.dir));
  place.free_bytes_kept = 0;
  // A node that dies while it writes leaves a partial part.
  fs::create_directories(fs::path(place.dir) / "b" / "a~partial" / "data");
  EXPECT_EQ(LoadBackup(place, "b").status().code(), absl::StatusCode::kUnavailable);
  ASSERT_TRUE(Take("b").ok());
  EXPECT_TRUE(Check("b").ok());
  EXPECT_EQ(Take("b").code(), absl::StatusCode::kAlreadyExists);
  EXPECT_TRUE(Check("b").ok()) << "the second attempt spares the first backup";
  EXPECT_TRUE(DeleteBackup(place, "b", 5).ok());
  EXPECT_TRUE(Check("b").ok()) << "it has another number";
  EXPECT_TRUE(DeleteBackup(place, "b", 77).ok());
  EXPECT_TRUE(fs::is_empty(place.dir));
}

TEST_F(BackupFilesTest, ABackupLeavesTheDiskOfTheDataItsReserve) {
  Put("k", ObjectOf({}, {ValueOf(DotOf(1, 1), "v")}));
  place.data_free_bytes_kept = uint64_t{1} << 60;
  const absl::Status taken = Take("b");
  EXPECT_EQ(taken.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_THAT(std::string(taken.message()), HasSubstr("the disk of the data"));
  EXPECT_TRUE(fs::is_empty(place.dir));
  EXPECT_FALSE(fs::exists(place.scratch)) << "the links go, too";
}

TEST_F(BackupFilesTest, ABackupDeletesWhatAKilledProcessOfTheNodeHasLeft) {
  const auto leave = [this](const std::string& backup, const std::string& store) {
    const fs::path part = fs::path(place.dir) / backup / "a~partial";
    fs::create_directories(part / "data");
    std::ofstream(part / "store") << store;
  };
  leave("ours", "1");
  leave("foreign", "12");
  Put("k", ObjectOf({}, {ValueOf(DotOf(1, 1), "v")}));
  ASSERT_TRUE(Take("b").ok());
  EXPECT_FALSE(fs::exists(fs::path(place.dir) / "ours"));
  EXPECT_TRUE(fs::exists(fs::path(place.dir) / "foreign" / "a~partial" / "data"));
  EXPECT_FALSE(fs::exists(fs::path(place.dir) / "b" / "a" / "store"));
  EXPECT_TRUE(Check("b").ok());
}

TEST_F(BackupFilesTest, OnlyWhatHasANameOfABackupIsLookedAt) {
  fs::create_directories(fs::path(place.dir) / "lost+found" / "n1");
  fs::create_directories(top / "secret" / "n1");
  Put("k", ObjectOf({}, {ValueOf(DotOf(1, 1), "v")}));
  ASSERT_TRUE(Take("b").ok());
  const auto parts = FindBackupParts(place, "");
  ASSERT_TRUE(parts.ok()) << parts.status();
  ASSERT_EQ(parts->size(), 1u);
  EXPECT_EQ((*parts)[0].name, "b");
  EXPECT_EQ(FindBackupParts(place, "../secret").status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(Take("c", "../secret").code(), absl::StatusCode::kInvalidArgument);
}

TEST_F(BackupFilesTest, ADeleteSparesWhatIsNoBackup) {
  // A data_dir beside the backups: its folders look like parts.
  const fs::path hints = fs::path(place.dir) / "henge-data" / "hints" / "data";
  fs::create_directories(hints);
  EXPECT_EQ(DeleteBackup(place, "henge-data").code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_TRUE(fs::exists(hints));
  fs::create_directories(fs::path(place.dir) / "files");
  std::ofstream(fs::path(place.dir) / "files" / "one") << "text";
  EXPECT_TRUE(DeleteBackup(place, "files").ok());
  EXPECT_TRUE(fs::exists(fs::path(place.dir) / "files" / "one"));
}

// A node that dies while it deletes a part leaves a folder that the next delete ends.
TEST_F(BackupFilesTest, ADeleteThatWasInterruptedCanBeEnded) {
  Put("k", ObjectOf({}, {ValueOf(DotOf(1, 1), "v")}));
  ASSERT_TRUE(Take("b").ok());
  const fs::path part = fs::path(place.dir) / "b" / "a";
  fs::rename(part / "manifest", part / "manifest~");
  fs::remove_all(part / "data");
  EXPECT_TRUE(DeleteBackup(place, "b").ok());
  EXPECT_TRUE(fs::is_empty(place.dir));
}

}  // namespace backup_files_test
}  // namespace henge

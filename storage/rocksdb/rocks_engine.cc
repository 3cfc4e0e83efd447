#include "storage/rocksdb/rocks_engine.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"
#include "core/base/hash.h"
#include "core/base/status_macros.h"
#include "storage/records/worker_pool.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/database/space_reclaimer.h"

namespace henge {
namespace {

constexpr char kStoreIdName[] = "store_id";
// So many reads of records may wait for the disk at the same time.
constexpr size_t kReadWorkers = 8;
// And so many pages. A move reads what no cache holds, and each large value by itself.
constexpr size_t kScanWorkers = 8;

}  // namespace

RocksEngine::RocksEngine(Parts parts, Tracer& tracer) : parts_(std::move(parts)), tracer_(tracer) {}

RocksEngine::~RocksEngine() {
  absl::Status status = Close();
  if (!status.ok()) tracer_.Event(Severity::kWarning, "StoreCloseFailed", {{"status", status.ToString()}});
}

absl::Status RocksEngine::Start(rocksdb::Env& env, WorkerFactory& workers) {
  HENGE_RETURN_IF_ERROR(StartStoreId(env));
  HENGE_RETURN_IF_ERROR(LoadGenerations());
  HENGE_RETURN_IF_ERROR(RecoverTables(env));
  parts_.disk->Look();
  parts_.commit_worker = workers.MakeWorker("commit", [this](auto work) { RunCommits(std::move(work)); });
  parts_.read_worker =
      std::make_unique<WorkerPool>(workers, "read", read_workers(), [this](auto work) { RunReads(std::move(work)); });
  // Clients wait for single records, and a node that helps to rebuild another scans hundreds of pages at once.
  parts_.scan_worker = std::make_unique<WorkerPool>(workers, "scan", std::min(read_workers(), kScanWorkers),
                                                    [this](auto work) { RunReads(std::move(work)); });
  // These threads are always busy during a move. At the usual priority each step of a request would wait for them.
  if (parts_.flush_bytes == 0) {
    parts_.move_worker = std::make_unique<WorkerPool>(workers.background(), "move", kScanWorkers,
                                                      [this](auto work) { RunReads(std::move(work)); });
  }
  StartTableWorker(workers.background());
  StartSizeWorker(workers.background());
  parts_.space->Start(parts_, workers);
  return absl::OkStatus();
}

// The disk of a deterministic store makes nobody wait.
size_t RocksEngine::read_workers() const { return parts_.flush_bytes != 0 ? 1 : kReadWorkers; }

absl::Status RocksEngine::StartStoreId(rocksdb::Env& env) {
  HENGE_ASSIGN_OR_RETURN(std::optional<std::string> stored, ReadMeta(kStoreIdName));
  if (stored.has_value()) {
    ByteReader in(*stored);
    store_id_ = StoreId(in.Fixed64());
    if (in.AtEnd() && store_id_.value() != 0) return absl::OkStatus();
    return absl::DataLossError(absl::StrCat("the store id in ", parts_.dir->path(), " is damaged: ", kRebuildAdvice));
  }
  if (parts_.db->GetLatestSequenceNumber() != 0) {
    return absl::DataLossError(absl::StrCat("the store in ", parts_.dir->path(), " has lost its id: ", kRebuildAdvice));
  }
  // 122 random bits of the system, or of the simulation's seed.
  uint64_t drawn = Hash64(env.GenerateUniqueId());
  store_id_ = StoreId(drawn != 0 ? drawn : 1);
  std::string bytes;
  ByteWriter(&bytes).Fixed64(store_id_.value());
  return WriteMeta(kStoreIdName, bytes);
}

}  // namespace henge

// Shows RocksDB the parts of a backup in an object store as a file system that it can only read.
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <algorithm>
#include <list>
#include <map>
#include <utility>

#include "core/base/status_macros.h"
#include "storage/backup/backup_reader.h"
#include "storage/backup/object_parts.h"

namespace henge {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

// RocksDB reads blocks of a few kilobytes, in many files by turns. So the store is asked for larger chunks.
constexpr size_t kChunkCacheBytes = size_t{128} << 20;
constexpr size_t kChunksOfPart = 32;
constexpr size_t kChunkBytesMin = size_t{64} << 10;
constexpr size_t kChunkBytesMax = size_t{2} << 20;

struct StoredObject {
  std::string key;
  uint64_t bytes = 0;
};

// Keeps the chunks that were used last.
class ObjectChunks {
 public:
  ObjectChunks(ObjectStore& store, size_t parts)
      : store_(store),
        chunk_bytes_(std::clamp(kChunkCacheBytes / kChunksOfPart / std::max<size_t>(parts, 1), kChunkBytesMin,
                                kChunkBytesMax)) {}

  IOStatus Read(const StoredObject& object, uint64_t offset, size_t bytes, rocksdb::Slice* result, char* scratch) {
    *result = rocksdb::Slice(scratch, 0);
    size_t got = 0;
    while (got < bytes && offset + got < object.bytes) {
      const uint64_t within = (offset + got) % chunk_bytes_;
      if (const absl::Status fetched = Fetch(object, offset + got - within); !fetched.ok()) {
        const std::string why(fetched.message());
        return absl::IsNotFound(fetched) ? IOStatus::PathNotFound(why) : IOStatus::IOError(why);
      }
      const std::string& chunk = chunks_.front().bytes;
      if (within >= chunk.size()) break;
      got += chunk.copy(scratch + got, bytes - got, within);
    }
    *result = rocksdb::Slice(scratch, got);
    return IOStatus::OK();
  }

 private:
  struct Chunk {
    const StoredObject* object = nullptr;
    uint64_t offset = 0;
    std::string bytes;
  };

  // Makes it the first one.
  absl::Status Fetch(const StoredObject& object, uint64_t offset) {
    const auto found =
        std::ranges::find_if(chunks_, [&](const Chunk& one) { return one.object == &object && one.offset == offset; });
    if (found != chunks_.end()) {
      chunks_.splice(chunks_.begin(), chunks_, found);
      return absl::OkStatus();
    }
    HENGE_ASSIGN_OR_RETURN(std::string bytes, store_.GetRange(object.key, offset, chunk_bytes_));
    chunks_.push_front({&object, offset, std::move(bytes)});
    if (chunks_.size() > kChunkCacheBytes / chunk_bytes_) chunks_.pop_back();
    return absl::OkStatus();
  }

  ObjectStore& store_;
  const size_t chunk_bytes_;
  std::list<Chunk> chunks_;
};

class ObjectFile final : public rocksdb::FSRandomAccessFile, public rocksdb::FSSequentialFile {
 public:
  ObjectFile(ObjectChunks& chunks, const StoredObject& object) : chunks_(chunks), object_(object) {}

  IOStatus Read(uint64_t offset, size_t bytes, const IOOptions& /*options*/, rocksdb::Slice* result, char* scratch,
                IODebugContext* /*debug*/) const override {
    return chunks_.Read(object_, offset, bytes, result, scratch);
  }
  IOStatus Read(size_t bytes, const IOOptions& /*options*/, rocksdb::Slice* result, char* scratch,
                IODebugContext* /*debug*/) override {
    IOStatus status = chunks_.Read(object_, offset_, bytes, result, scratch);
    offset_ += result->size();
    return status;
  }
  IOStatus Skip(uint64_t bytes) override {
    offset_ += bytes;
    return IOStatus::OK();
  }

 private:
  ObjectChunks& chunks_;
  const StoredObject& object_;
  uint64_t offset_ = 0;
};

// A database that is opened read-only calls only these. Its paths lie below kObjectRoot, where nothing can be written.
constexpr char kObjectRoot[] = "/dev/null/";
class ObjectFiles final : public rocksdb::FileSystemWrapper {
 public:
  ObjectFiles(ObjectStore& store, size_t parts)
      : FileSystemWrapper(rocksdb::FileSystem::Default()), chunks_(store, parts) {}
  const char* Name() const override { return "ObjectFiles"; }

  void Add(const std::string& path, StoredObject object) { objects_[path] = std::move(object); }

  IOStatus FileExists(const std::string& path, const IOOptions& /*options*/, IODebugContext* /*debug*/) override {
    return objects_.contains(path) ? IOStatus::OK() : IOStatus::NotFound(path);
  }
  IOStatus GetFileSize(const std::string& path, const IOOptions& /*options*/, uint64_t* bytes,
                       IODebugContext* /*debug*/) override {
    if (!objects_.contains(path)) return IOStatus::PathNotFound(path);
    *bytes = objects_.at(path).bytes;
    return IOStatus::OK();
  }
  IOStatus GetChildren(const std::string& directory, const IOOptions& /*options*/, std::vector<std::string>* names,
                       IODebugContext* /*debug*/) override {
    names->clear();
    for (const auto& [path, object] : objects_) {
      if (path.starts_with(directory + "/")) names->push_back(path.substr(directory.size() + 1));
    }
    return IOStatus::OK();
  }
  IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& /*options*/,
                             std::unique_ptr<rocksdb::FSSequentialFile>* file, IODebugContext* /*debug*/) override {
    return Open(path, file);
  }
  IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& /*options*/,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* file, IODebugContext* /*debug*/) override {
    return Open(path, file);
  }

 private:
  template <class File>
  IOStatus Open(const std::string& path, std::unique_ptr<File>* file) {
    if (!objects_.contains(path)) return IOStatus::PathNotFound(path);
    *file = std::make_unique<ObjectFile>(chunks_, objects_.at(path));
    return IOStatus::OK();
  }

  ObjectChunks chunks_;
  std::map<std::string, StoredObject> objects_;  // by path
};

}  // namespace

absl::StatusOr<std::unique_ptr<BackupReader>> OpenObjectReader(ObjectStore& store, std::vector<BackupManifest> parts) {
  const auto files = std::make_shared<ObjectFiles>(store, parts.size());
  std::shared_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(files);
  std::vector<BackupReader::Stores> stores;
  for (BackupManifest& part : parts) {
    const std::string root = absl::StrCat(kObjectRoot, part.MemberName(), "/");
    for (const BackupFile& file : part.files) {
      files->Add(root + file.path, {ObjectPart::Holding(store, part, file).KeyOf(file.path), file.bytes});
    }
    HENGE_ASSIGN_OR_RETURN(const std::vector<BackupFile> missing, FindMissingObjects(store, part));
    stores.push_back({std::move(part), {root + "data", env.get()}, {root + "hints", env.get()}, missing.empty()});
  }
  return BackupReader::OpenStores(std::move(stores), std::move(env));
}

}  // namespace henge

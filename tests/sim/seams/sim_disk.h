// The disk of a simulated node: what is in the page cache, what is synced, and what a crash leaves.
//
// Changes are volatile until they are synced: a file's bytes by a sync of the file, its name (made, renamed or removed)
// by a sync of its directory. Renaming is atomic.
//
// A crash keeps some first part of the unsynced changes, chosen by the seed. It does so for each file, with the last
// change possibly torn, and for all directory entries together. Deterministic. SimFileSystem gives the disk RocksDB's
// interface.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/seams/sim_random.h"

namespace henge::sim {

// The bytes of one file. Open handles keep it alive after its last name is gone.
class SimFile {
 public:
  const std::string& bytes() const { return bytes_; }

  void Write(uint64_t offset, std::string_view data);
  void Truncate(uint64_t size);
  void Sync() { unsynced_.clear(); }

  // Undoes the last part of the unsynced changes, of random length.
  void LoseUnsynced(SimRandom* random);
  // A new file with the synced bytes only.
  std::shared_ptr<SimFile> DurableCopy() const;
  // Damages the stored bytes.
  void FlipBit(uint64_t offset, int bit) { bytes_[offset] = static_cast<char>(bytes_[offset] ^ (1 << bit)); }

 private:
  // One change, with the bytes that it replaced and the file's size before it.
  struct Change {
    uint64_t offset;
    uint64_t length;
    std::string before;
    uint64_t size_before;
  };
  void Undo(const Change& change);
  void Tear(const Change& change, uint64_t kept);

  std::string bytes_;
  std::vector<Change> unsynced_;
};

class SimDisk {
 public:
  struct Node {
    std::shared_ptr<SimFile> file;  // null for a directory
  };

  // Paths are absolute, without "//", and without a '/' at the end except for the root.
  const Node* Find(const std::string& path) const;
  bool IsDirectory(const std::string& path) const;
  std::vector<std::string> Children(const std::string& path) const;  // sorted

  std::shared_ptr<SimFile> Create(const std::string& path);
  void MakeDirectory(const std::string& path);
  void Remove(const std::string& path);
  void Rename(const std::string& from, const std::string& to);
  void SyncDirectory(const std::string& path);

  void Crash(SimRandom random);
  // A new disk with only what is synced, as the worst crash would leave it. This disk does not change.
  SimDisk DurableCopy() const;
  void Wipe();

  uint64_t used_bytes() const;

 private:
  // A directory entry that is set, or removed if `node` is null.
  struct Entry {
    std::string path;
    std::unique_ptr<Node> node;
  };
  // One atomic change of entries, all in directory `parent`.
  struct Change {
    std::string parent;
    std::vector<Entry> entries;
  };
  using Tree = std::map<std::string, Node>;
  static void Apply(const Change& change, Tree* tree);
  void Record(Change change);

  Tree now_;
  Tree durable_;
  std::vector<Change> unsynced_;
};

std::string ParentPath(const std::string& path);

}  // namespace henge::sim

#include "storage/rocksdb/memtable/record_memtable.h"

#include <rocksdb/memtablerep.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <limits>
#include <new>
#include <string>

#include "build_choices.h"
#include "core/base/byte_codec.h"
#include "core/base/limits.h"
#include "storage/records/key_format.h"
#include "storage/rocksdb/memtable/bucketed_skip_list.h"

namespace henge {

#if HENGE_OWN_MEMTABLE

namespace {

using rocksdb::MemTableRep;

constexpr size_t kShareOfBuckets = 16;
// RocksDB appends the sequence number and the type to each key.
constexpr size_t kKeyTrailerBytes = 8;

// An entry of RocksDB is the length of its key, the key, and the value.
rocksdb::Slice KeyOfEntry(const MemTableRep::KeyComparator& compare, const char* entry) {
  constexpr uint8_t kOneByteLengths = 128;
  const auto length = static_cast<uint8_t>(*entry);
  return length < kOneByteLengths ? rocksdb::Slice(entry + 1, length) : compare.decode_key(entry);
}

class EntryOrder final : public BucketedSkipList::Order {
 public:
  explicit EntryOrder(const MemTableRep::KeyComparator& compare) : compare_(compare) {}

  // RocksDB's comparison takes three virtual calls, so it decides only between the versions of one key. Most keys
  // differ in their first bytes, and the rest of them needn't be in the processor's cache then.
  int Compare(const char* a, const char* b) const override {
    rocksdb::Slice first = KeyOfEntry(compare_, a);
    rocksdb::Slice second = KeyOfEntry(compare_, b);
    first.remove_suffix(kKeyTrailerBytes);
    second.remove_suffix(kKeyTrailerBytes);
    for (size_t i = 0; i < std::min({kLeafKeyBytes, first.size(), second.size()}); ++i) {
      if (first[i] != second[i]) return static_cast<uint8_t>(first[i]) - static_cast<uint8_t>(second[i]);
    }
    const int order = first.compare(second);
    return order != 0 ? order : compare_(a, b);
  }

  // The first four bytes of the key, without the bits that no partition uses. All metadata has the last rank.
  uint32_t Rank(const char* entry) const override {
    const rocksdb::Slice key = KeyOfEntry(compare_, entry);
    uint64_t first = 0;
    for (size_t i = 0; i < sizeof(uint32_t); ++i) {
      first = first << 8 | (i + kKeyTrailerBytes < key.size() ? static_cast<uint8_t>(key[i]) : 0);
    }
    constexpr uint64_t kSpread = (uint64_t{1} << 16) / kPartitionCount;
    return static_cast<uint32_t>(std::min<uint64_t>(first * kSpread, std::numeric_limits<uint32_t>::max()));
  }

 private:
  const MemTableRep::KeyComparator& compare_;
};

class EntryIterator : public MemTableRep::Iterator {
 public:
  explicit EntryIterator(const BucketedSkipList& list) : list_(list) {}

  bool Valid() const override { return at_ != nullptr; }
  const char* key() const override { return at_; }
  void Next() override { at_ = list_.Next(at_); }
  void Prev() override { at_ = list_.Below(at_); }
  void SeekToFirst() override { at_ = list_.First(); }
  void SeekToLast() override { at_ = list_.Last(); }
  void Seek(const rocksdb::Slice& key, const char* entry) override { at_ = list_.AtLeast(EntryOf(key, entry)); }
  void SeekForPrev(const rocksdb::Slice& key, const char* entry) override { at_ = list_.AtMost(EntryOf(key, entry)); }

 private:
  // RocksDB doesn't always have the key in the form of an entry.
  const char* EntryOf(const rocksdb::Slice& key, const char* entry) {
    if (entry != nullptr) return entry;
    sought_.clear();
    ByteWriter(&sought_).String({key.data(), key.size()});
    return sought_.data();
  }

  const BucketedSkipList& list_;
  const char* at_ = nullptr;
  std::string sought_;
};

// RocksDB's public headers define neither Allocator nor LookupKey. Only the default methods of MemTableRep can use
// them, so this empty memtable lends those methods out.
class DefaultMethods final : public MemTableRep {
 public:
  // The memory has an address that suits a pointer, and lives as long as the allocator.
  static char* AllocateAligned(rocksdb::Allocator* allocator, size_t bytes) {
    char* memory = nullptr;
    DefaultMethods(allocator, nullptr).Allocate(bytes + alignof(void*) - 1, &memory);
    return memory + -reinterpret_cast<uintptr_t>(memory) % alignof(void*);
  }

  // Get() asks for an iterator. RocksDB 7 never deletes that one, and later versions may.
  static void Visit(const BucketedSkipList& list, const rocksdb::LookupKey& from, void* argument,
                    bool (*goes_on)(void*, const char*)) {
    alignas(PlacedIterator) char place[sizeof(PlacedIterator)];
    DefaultMethods(nullptr, ::new (place) PlacedIterator(list)).Get(from, argument, goes_on);
  }

 private:
  // Get() seeks with an entry, so this iterator never allocates and needs no destructor.
  struct PlacedIterator final : EntryIterator {
    using EntryIterator::EntryIterator;
    static void* operator new(size_t) = delete;
    static void operator delete(void*) {}
  };

  DefaultMethods(rocksdb::Allocator* allocator, Iterator* iterator) : MemTableRep(allocator), iterator_(iterator) {}

  Iterator* GetIterator(rocksdb::Arena*) override { return iterator_; }
  void Insert(rocksdb::KeyHandle) override {}
  bool Contains(const char*) const override { return false; }
  size_t ApproximateMemoryUsage() override { return 0; }

  Iterator* const iterator_;
};

class RecordMemtable final : public MemTableRep {
 public:
  RecordMemtable(const KeyComparator& compare, rocksdb::Allocator* allocator, int bucket_bits)
      : MemTableRep(allocator), order_(compare), list_(order_, bucket_bits) {}

  rocksdb::KeyHandle Allocate(size_t bytes, char** entry) override {
    const size_t link_bytes = list_.DrawLinkBytes();
    *entry = DefaultMethods::AllocateAligned(allocator_, link_bytes + bytes) + link_bytes;
    BucketedSkipList::Prepare(*entry, link_bytes);
    return *entry;
  }

  void Insert(rocksdb::KeyHandle entry) override { InsertKey(entry); }
  bool InsertKey(rocksdb::KeyHandle entry) override { return list_.Insert(static_cast<char*>(entry)); }

  bool Contains(const char* entry) const override {
    const char* found = list_.AtLeast(entry);
    return found != nullptr && order_.Compare(found, entry) == 0;
  }

  void Get(const rocksdb::LookupKey& from, void* argument, bool (*goes_on)(void*, const char*)) override {
    DefaultMethods::Visit(list_, from, argument, goes_on);
  }

  size_t ApproximateMemoryUsage() override { return list_.bytes(); }

  // An Arena is an Allocator and has no other base, which the public headers don't say either.
  Iterator* GetIterator(rocksdb::Arena* arena) override {
    if (arena == nullptr) return new EntryIterator(list_);
    auto* allocator = reinterpret_cast<rocksdb::Allocator*>(arena);
    return new (DefaultMethods::AllocateAligned(allocator, sizeof(EntryIterator))) EntryIterator(list_);
  }

 private:
  const EntryOrder order_;
  BucketedSkipList list_;
};

class RecordMemtables final : public rocksdb::MemTableRepFactory {
 public:
  explicit RecordMemtables(int bucket_bits) : bucket_bits_(bucket_bits) {}

  const char* Name() const override { return "HengeRecordMemtables"; }
  bool CanHandleDuplicatedKey() const override { return true; }

  using MemTableRepFactory::CreateMemTableRep;
  MemTableRep* CreateMemTableRep(const MemTableRep::KeyComparator& compare, rocksdb::Allocator* allocator,
                                 const rocksdb::SliceTransform*, rocksdb::Logger*) override {
    return new RecordMemtable(compare, allocator, bucket_bits_);
  }

 private:
  const int bucket_bits_;
};

}  // namespace

std::shared_ptr<rocksdb::MemTableRepFactory> MakeRecordMemtables(size_t write_buffer_bytes) {
  const size_t buckets = std::max<size_t>(1, write_buffer_bytes / kShareOfBuckets / BucketedSkipList::kBucketBytes);
  return std::make_shared<RecordMemtables>(std::countr_zero(std::bit_floor(buckets)));
}

#else

std::shared_ptr<rocksdb::MemTableRepFactory> MakeRecordMemtables(size_t) {
  return std::make_shared<rocksdb::SkipListFactory>();
}

#endif

}  // namespace henge

// The messages with which a sequencer serves one page of a range
// (docs/internals/design/0081-transactions-and-ranges.md): its question to the holders, their answers, and the page
// itself. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/model/messages/record_range.h"

namespace henge {

// The most bytes that a job may ask for as a page, and that a sequencer asks of one holder.
inline constexpr uint32_t kListedBytesMax = uint32_t{2} << 20;
// A larger string or hash is listed without its value or its fields.
inline constexpr size_t kListedValueBytesMax = size_t{3} << 20;

// The body of a kList request.
struct ListQuestion {
  RecordRange keys;  // In stored keys.
  uint32_t bytes_max = 0;

  std::string Encode() const;
  static absl::StatusOr<ListQuestion> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(m.keys.bucket, field::UpTo(m.keys.start, kRecordKeyBytesMax),
                       field::UpTo(m.keys.end, kRecordKeyBytesMax), m.keys.reverse,
                       field::UpTo(m.keys.limit, kRangeKeysMax), field::UpTo(m.bytes_max, kListedBytesMax));
  }
  bool IsWellFormed() const { return keys.limit > 0 && bytes_max > 0; }
};

// A holder's answer to it: the first records of the range, deleted ones included.
struct ListAnswer {
  struct Record {
    std::string key;
    std::string object;

    static auto Fields(auto& m) { return field::List(field::UpTo(m.key, kStoredKeyBytesMax), m.object); }
  };

  uint64_t root = 0;  // The holder's Merkle root of the partition.
  std::vector<Record> records = {};
  std::string last = {};  // The last key that the answer covers. Unused if `done`.
  bool done = false;

  std::string Encode() const;
  static absl::StatusOr<ListAnswer> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Fixed(m.root), field::UpTo(m.records, kRangeKeysMax),
                       field::UpTo(m.last, kStoredKeyBytesMax), m.done);
  }
};

// The reply to a job with a JobRange. Its encoding never begins like an error reply of Redis, which the job may get
// instead.
struct JobPage {
  struct Field {
    std::string name;
    std::string value;

    static auto Fields(auto& m) { return std::tie(m.name, m.value); }
  };
  // A live key. If the job asks only for keys, its type is empty, and the other members don't count.
  struct Entry {
    std::string key;        // As clients name it.
    std::string type = {};  // As TYPE names it.
    std::string text = {};
    std::vector<Field> fields = {};
    bool members_omitted = false;
    int64_t expires_at_ms = 0;
    int64_t version = 0;  // As WATCH reports it.

    // Returns an upper bound on the entry's size in a client's reply.
    size_t Bytes() const;
    static auto Fields(auto& m) {
      return field::List(field::UpTo(m.key, kKeyBytesMax), m.type, m.text, m.fields, m.members_omitted, m.expires_at_ms,
                         m.version);
    }
  };

  std::vector<Entry> entries = {};
  std::string last = {};  // The last key that the page covers, which may be a deleted one. Unused if `done`.
  bool done = false;

  std::string Encode() const;
  static absl::StatusOr<JobPage> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::UpTo(m.entries, kRangeKeysMax), field::UpTo(m.last, kKeyBytesMax), m.done);
  }
};

}  // namespace henge

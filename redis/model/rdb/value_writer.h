// Writes one value in the plainest encodings of Redis's RDB format, which Redis and Valkey convert when they load it.
//
// A pure value. It buffers all bytes until the end, because the format puts counts before members.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "redis/model/rdb/packed_words.h"
#include "redis/model/rdb/rdb_format.h"

namespace henge {

class RdbValueWriter {
 public:
  // `now_ms` is written as the last-seen time of each stream consumer that is added without such a time.
  explicit RdbValueWriter(int64_t now_ms) : now_ms_(now_ms) {}

  // Adds a row: one member, field or other item of the value. All rows must belong to one type, and each row must have
  // the strings that RdbSection lists for its `section`.
  void Add(RdbSection section, const RdbRow& row);
  size_t bytes() const { return members_.size(); }

  // Returns the value's type. At least one row must have been added.
  RdbType type() const { return type_; }
  // Returns the lowest RDB version that has the type.
  int version() const;
  // Returns the encoded value, without its type byte. Call either this or TakePayload, and only once.
  std::string TakeValue();
  // Returns the reply of DUMP: the type, the value, the version and a checksum.
  std::string TakePayload();

 private:
  struct Consumer {
    int64_t seen_at_ms = 0;
    std::vector<RdbStreamId> pending = {};
  };
  struct Group {
    RdbStreamId last;
    int64_t read = -1;
    // Each pending entry's delivery time and count of deliveries.
    std::map<RdbStreamId, std::pair<int64_t, int64_t>> pending;
    std::map<std::string, Consumer> consumers;
  };

  void AddField(const RdbRow& row);
  void AddToStream(RdbSection section, const RdbRow& row);
  void AddEntry(const RdbRow& row);
  void EndNode();
  void AppendStreamEnd(std::string* out) const;

  const int64_t now_ms_;
  RdbType type_ = RdbType::kString;
  std::string members_;  // The encoded members, or a stream's finished nodes.
  uint64_t count_ = 0;   // How many members or nodes `members_` holds.

  std::vector<size_t> field_starts_;  // The offset of each field in `members_`, until a field has an expiry.

  // The remaining fields are used only for a stream.
  ListpackWriter node_;
  int64_t node_entries_ = 0;
  RdbStreamId node_base_;
  std::vector<std::string> node_names_;
  uint64_t entries_ = 0;
  uint64_t added_ = 0;
  RdbStreamId first_;
  RdbStreamId last_;
  RdbStreamId deleted_;
  std::map<std::string, Group> groups_;
};

}  // namespace henge

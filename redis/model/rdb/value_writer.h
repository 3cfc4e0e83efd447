// Writes one value in the plainest forms of Redis's format, which Redis and Valkey convert as they load them.
//
// A pure value. Counts come before members, so it keeps all bytes until the end.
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
  // A consumer without a time was seen at `now_ms`.
  explicit RdbValueWriter(int64_t now_ms) : now_ms_(now_ms) {}

  // All rows are of one type, and have the words of their section.
  void Add(RdbSection section, const RdbRow& row);
  size_t bytes() const { return members_.size(); }

  // After at least one row.
  RdbType type() const { return type_; }
  // The lowest that has the type.
  int version() const;
  // Once, and only one of the two.
  std::string TakeValue();
  // The reply of DUMP.
  std::string TakePayload();

 private:
  struct Consumer {
    int64_t seen_at_ms = 0;
    std::vector<RdbStreamId> pending = {};
  };
  struct Group {
    RdbStreamId last;
    int64_t read = -1;
    std::map<RdbStreamId, std::pair<int64_t, int64_t>> pending;  // the time and the number of its deliveries
    std::map<std::string, Consumer> consumers;
  };

  void AddField(const RdbRow& row);
  void AddToStream(RdbSection section, const RdbRow& row);
  void AddEntry(const RdbRow& row);
  void EndNode();
  void AppendStreamEnd(std::string* out) const;

  const int64_t now_ms_;
  RdbType type_ = RdbType::kString;
  std::string members_;  // of a stream: its whole nodes
  uint64_t count_ = 0;   // of these

  std::vector<size_t> field_starts_;  // in `members_`, until the first field that expires

  // Of a stream:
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

// Checks the counts and deletes of ranges under one prefix (I59).
//
// One client uses the prefix, and its calls don't overlap. So each key is surely there, surely absent, or in doubt.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "core/model/messages/messages.h"

namespace henge::sim {

class PurgeLedger {
 public:
  // `report` gets each violation.
  explicit PurgeLedger(std::function<void(const std::string&)> report) : report_(std::move(report)) {}

  void NotePut(const std::string& key, MutationOutcome outcome);
  // Records a delete of the range, whose last call has ended. kApplied means that the node has said `done`.
  void NoteDelete(const RangeBounds& bounds, MutationOutcome outcome);

  // Checks the sum of the steps of a count, or of a delete that isn't recorded yet. A step that was sent again may
  // have found fewer keys, so `is_whole` is false then.
  void CheckCount(const RangeBounds& bounds, int64_t count, bool is_whole) const;
  // Checks a listing of all keys.
  void CheckKeys(const std::set<std::string>& listed) const;

 private:
  struct Key {
    bool may_be_there = false;
    bool may_be_absent = true;
    bool may_turn_up = false;  // A put with an unknown outcome may take effect at any time.
  };

  const std::function<void(const std::string&)> report_;
  std::map<std::string, Key> keys_;
};

}  // namespace henge::sim

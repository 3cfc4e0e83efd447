// The retried writes of one key, each with the number of its latest attempt that has minted a version (P62).
//
// An attempt may mint a version on a node that reaches nobody. No later write can cover that version by its dot, since
// nobody has seen it. So a record lists the attempt that came after it, and a merge drops the versions of all earlier
// attempts. A version belongs to the attempt that its own record lists, or to the first one if there is no entry.
//
// A value type. Invariant: entries ascend by op id, none stands for a first attempt, and there are at most
// kRetriedWritesMax.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/base/byte_codec.h"
#include "core/base/ids.h"

namespace henge {

// The place of an attempt among all attempts of one write. The default is the first attempt.
struct AttemptNumber {
  uint32_t of_client = 1;     // counts the client's attempts, from 1
  uint32_t of_forwarder = 0;  // counts the nodes that a forwarding node has asked before, within that attempt
  constexpr auto operator<=>(const AttemptNumber&) const = default;
};

// Overrules all attempts of a write.
inline constexpr AttemptNumber kAfterAllAttempts{UINT32_MAX, UINT32_MAX};

// Reaping shortens the list only while nobody writes the key. So a busy key forgets its oldest entries instead.
inline constexpr size_t kRetriedWritesMax = 1024;

class RetriedWrites {
 public:
  struct Entry {
    OpId op_id;
    AttemptNumber attempt;
    uint32_t age_rank = 0;  // greater than that of each entry that its writer knew; the lowest ones are forgotten first
    constexpr auto operator<=>(const Entry&) const = default;
  };

  // Returns the latest known attempt of the write.
  AttemptNumber AttemptOf(const OpId& op_id) const;
  // Raises the write's entry to at least `attempt`. A first attempt gets no entry.
  void Raise(const OpId& op_id, AttemptNumber attempt);
  // Keeps the later attempt of each write.
  void Join(const RetriedWrites& other);
  // Returns whether Join(other) would change nothing.
  bool Covers(const RetriedWrites& other) const;
  // Removes the entries for whose op id `keeps` returns false.
  template <class Keeps>
  void KeepOnly(Keeps keeps) {
    std::erase_if(entries_, [&keeps](const Entry& entry) { return !keeps(entry.op_id); });
  }

  // The bytes are described in docs/internals/FORMAT.md, "Retried writes".
  size_t EncodedSize() const;
  void EncodeTo(std::string* out) const;
  // Fails `in` for what EncodeTo doesn't write.
  static RetriedWrites Decode(ByteReader* in);

  std::span<const Entry> entries() const { return entries_; }
  size_t size() const { return entries_.size(); }
  bool empty() const { return entries_.empty(); }
  bool operator==(const RetriedWrites&) const = default;

 private:
  void ForgetOldest();

  std::vector<Entry> entries_;
};

}  // namespace henge

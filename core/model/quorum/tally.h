// Counts the answers of replicas and says whether the quorum of a write or a read is met. Pure values.
//
// A node counts once, however often it answers, and so does the copy of an owner, however many nodes hold it (P10). A
// late answer still counts, and replaces the failure noted for its node.
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "absl/container/inlined_vector.h"
#include "core/base/ids.h"

namespace henge {

enum class Verdict : uint8_t {
  kPending,     // neither met nor out of reach
  kMet,         // the quorum is there
  kImpossible,  // too many failures: it can't be met any more
};

// The base of both tallies.
class NodeTally {
 public:
  virtual ~NodeTally() = default;

  virtual void AddFailure(MemberId node);
  // `count` more nodes may be asked.
  virtual void AddCandidates(int count) { candidates_ += count; }
  int needed() const { return needed_; }

 protected:
  // The request needs `needed` nodes. `candidates` nodes may be asked.
  NodeTally(int needed, int candidates) : needed_(needed), candidates_(candidates) {}

  void AddAnswer(MemberId node, bool is_owner);
  // The answer of a node that is no owner counts no more. It may answer again.
  void TakeBack(MemberId node);
  bool HasAnswered(MemberId node) const;
  // How many have answered or may still do so.
  int in_reach() const { return candidates_ - static_cast<int>(failed_.size()); }

  int needed_;
  int candidates_;
  int owners_ = 0;  // that have answered
  int others_ = 0;

 private:
  absl::InlinedVector<MemberId, 4> answered_;
  absl::InlinedVector<MemberId, 4> failed_;
};

// Counts durable copies of one write (P10).
class WriteTally : public NodeTally {
 public:
  WriteTally(int needed, int candidates);
  ~WriteTally() override;

  // Replaces the numbers of the constructor, because the owners may have changed since. To be called before AlsoNeed.
  void Replan(int needed, int candidates) { needed_ = needed, candidates_ = candidates; }
  // The partition moves, so the write needs a quorum of `others` as well (P27). With `majority` that is a majority;
  // else as many of them may miss it as of `owners`, but a shorter list needs W copies, or half of its members. To be
  // called before the first answer.
  void AlsoNeed(std::span<const MemberId> owners, std::span<const MemberId> others, bool majority = false);

  // `node` holds the copy of `target` durably: an owner its own, a fallback that of the owner for which it stands in.
  // A fallback counts only in the lists of its target, and only while no other node holds that copy: its hint goes to
  // the target and is deleted, which leaves one copy of the two.
  void AddDurable(MemberId node, MemberId target);
  // Whether a copy on `node` counts, in either list.
  bool Counts(MemberId node) const;
  void AddFailure(MemberId node) override;
  void AddCandidates(int count) override;

  // The verdict covers both lists, the numbers only the owners.
  Verdict verdict() const;
  int primaries() const { return owners_; }
  int fallbacks() const { return others_; }
  int durable() const { return owners_ + others_; }
  // The count in the other list; null for a settled partition.
  const WriteTally* other_list() const;

 private:
  struct SecondList;
  struct Copy {
    MemberId target;
    MemberId holder;
  };
  void AddCopy(MemberId node, MemberId target);
  Verdict OwnVerdict() const;

  absl::InlinedVector<Copy, 4> copies_;  // those that count
  std::unique_ptr<SecondList> second_;   // none for a settled partition
};

// Counts the answers to one read. "Absent" counts only from an owner, and no read is met without an owner (P14).
class ReadTally : public NodeTally {
 public:
  ReadTally(int needed, int candidates) : NodeTally(needed, candidates) {}

  void AddAnswer(MemberId node, bool is_owner, bool found);

  Verdict verdict() const;
  int answers() const { return owners_ + others_; }
  int owner_answers() const { return owners_; }
  // Whether only stand-ins have answered. If no owner can, their answers are the result of a sloppy read (P14).
  bool only_stand_ins() const { return owners_ == 0 && others_ > 0; }
};

}  // namespace henge

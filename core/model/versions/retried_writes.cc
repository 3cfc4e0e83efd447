#include "core/model/versions/retried_writes.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace henge {
namespace {

// The op id, the two numbers of the attempt, and the rank.
constexpr size_t kRetryEntryBytesMin = 16 + 1 + 1 + 1;

uint32_t ReadUint32(ByteReader* in) { return static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX)); }

}  // namespace

AttemptNumber RetriedWrites::AttemptOf(const OpId& op_id) const {
  const auto found = std::ranges::lower_bound(entries_, op_id, {}, &Entry::op_id);
  return found != entries_.end() && found->op_id == op_id ? found->attempt : AttemptNumber();
}

void RetriedWrites::Raise(const OpId& op_id, AttemptNumber attempt) {
  if (op_id.IsNone() || attempt <= AttemptOf(op_id)) return;
  uint32_t newest = 0;
  for (const Entry& entry : entries_) newest = std::max(newest, entry.age_rank);
  RetriedWrites one;
  one.entries_.push_back({.op_id = op_id, .attempt = attempt, .age_rank = newest == UINT32_MAX ? newest : newest + 1});
  Join(one);
}

void RetriedWrites::Join(const RetriedWrites& other) {
  if (other.empty()) return;
  std::vector<Entry> joined;
  joined.reserve(size() + other.size());
  auto mine = entries_.begin();
  for (Entry theirs : other.entries_) {
    for (; mine != entries_.end() && mine->op_id < theirs.op_id; ++mine) joined.push_back(*mine);
    if (mine != entries_.end() && mine->op_id == theirs.op_id) {
      theirs.attempt = std::max(theirs.attempt, mine->attempt);
      theirs.age_rank = std::max(theirs.age_rank, mine->age_rank);
      ++mine;
    }
    joined.push_back(theirs);
  }
  joined.insert(joined.end(), mine, entries_.end());
  entries_ = std::move(joined);
  ForgetOldest();
}

// The order is total, so all replicas forget the same entries.
void RetriedWrites::ForgetOldest() {
  if (size() <= kRetriedWritesMax) return;
  const auto age_of = [](const Entry& entry) { return std::tuple(entry.age_rank, entry.op_id); };
  std::vector<Entry> by_age = entries_;
  const auto oldest_kept = by_age.end() - kRetriedWritesMax;
  std::ranges::nth_element(by_age, oldest_kept, {}, age_of);
  std::erase_if(entries_, [&](const Entry& entry) { return age_of(entry) < age_of(*oldest_kept); });
}

bool RetriedWrites::Covers(const RetriedWrites& other) const {
  if (other.empty() || other == *this) return true;
  RetriedWrites joined = *this;
  joined.Join(other);
  return joined == *this;
}

size_t RetriedWrites::EncodedSize() const {
  size_t bytes = VarintSize(size());
  for (const Entry& entry : entries_) {
    bytes +=
        16 + VarintSize(entry.attempt.of_client) + VarintSize(entry.attempt.of_forwarder) + VarintSize(entry.age_rank);
  }
  return bytes;
}

void RetriedWrites::EncodeTo(std::string* out) const {
  ByteWriter writer(out);
  writer.Varint(size());
  for (const Entry& entry : entries_) {
    writer.Fixed64(entry.op_id.high);
    writer.Fixed64(entry.op_id.low);
    writer.Varint(entry.attempt.of_client);
    writer.Varint(entry.attempt.of_forwarder);
    writer.Varint(entry.age_rank);
  }
}

RetriedWrites RetriedWrites::Decode(ByteReader* in) {
  RetriedWrites decoded;
  const size_t count = in->Count(kRetryEntryBytesMin);
  if (count > kRetriedWritesMax) in->Fail();
  OpId previous;
  for (size_t i = 0; i < count && in->ok(); ++i) {
    const Entry entry{.op_id = {in->Fixed64(), in->Fixed64()},
                      .attempt = {ReadUint32(in), ReadUint32(in)},
                      .age_rank = ReadUint32(in)};
    if (entry.op_id <= previous || entry.attempt <= AttemptNumber()) in->Fail();
    decoded.entries_.push_back(entry);
    previous = entry.op_id;
  }
  return in->ok() ? decoded : RetriedWrites();
}

}  // namespace henge

#include "tools/cli/transfer/collection_digest.h"

#include <algorithm>
#include <set>

#include "core/base/hash.h"

namespace henge::cli {

void CollectionDigest::Add(const CollectionPart& part) {
  bytes_ += part.Bytes();
  for (size_t section = 0; section < kSectionCount; ++section) {
    const size_t time_column = kSectionForms[section].columns.find('t');
    std::set<uint64_t> seen;  // a line may name a member twice
    for (const MemberRow& row : part.sections[section]) {
      uint64_t hash = section == kListItems ? Hash64("", ++items_) : 0;
      for (size_t i = 0; i < row.size(); ++i) {
        if (i != time_column) hash = Hash64(row[i], hash);
      }
      const bool expires = section == kHashFields && row.size() > 2;
      if (seen.insert(hash).second) (expires ? expiring_[std::stoll(row[2])] : sums_[section]) += hash;
    }
  }
}

bool CollectionDigest::Matches(const CollectionDigest& wanted, int64_t now_ms) const {
  std::array<uint64_t, kSectionCount> sums = sums_;
  for (const Section implied : {kStreamState, kStreamConsumers}) {
    if (wanted.sums_[implied] == 0) sums[implied] = 0;
  }
  return sums == wanted.sums_ && std::equal(expiring_.upper_bound(now_ms), expiring_.end(),
                                            wanted.expiring_.upper_bound(now_ms), wanted.expiring_.end());
}

}  // namespace henge::cli

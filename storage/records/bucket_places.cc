#include "storage/records/bucket_places.h"

#include <algorithm>
#include <utility>

#include "core/base/byte_codec.h"

namespace henge {
namespace {

constexpr uint8_t kPlacesVersion = 1;

}  // namespace

void BucketPlaces::Add(PartitionId partition) {
  if (everywhere() || places_[partition.value()]) return;
  places_.set(partition.value());
  ++count_;
  changed_ = true;
  if (everywhere()) known_until_ = kPartitionCount;
}

void BucketPlaces::KnowUntil(int end) {
  changed_ = changed_ || end > known_until_;
  known_until_ = std::max(known_until_, end);
}

int BucketPlaces::Next(int from) const {
  if (everywhere()) return from;
  while (from < known_until_ && !places_[static_cast<size_t>(from)]) ++from;
  return from;
}

bool BucketPlaces::TakeChange() { return std::exchange(changed_, false); }

std::string BucketPlaces::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kPlacesVersion);
  out.Varint(static_cast<uint64_t>(known_until_));
  out.Varint(count_);
  for (size_t p = 0, end = 0; !everywhere() && p < places_.size(); ++p) {
    if (places_[p]) out.Varint(p - std::exchange(end, p + 1));
  }
  return bytes;
}

std::optional<BucketPlaces> BucketPlaces::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.Byte() != kPlacesVersion) return std::nullopt;
  BucketPlaces read;
  read.known_until_ = static_cast<int>(in.VarintUpTo(kPartitionCount));
  read.count_ = in.VarintUpTo(kPlacesMax + 1);
  for (size_t i = 0, end = 0; !read.everywhere() && i < read.count_; ++i) {
    end += in.VarintUpTo(kPartitionCount) + 1;
    if (end > kPartitionCount) return std::nullopt;
    read.places_.set(end - 1);
  }
  return in.AtEnd() ? std::optional(read) : std::nullopt;
}

}  // namespace henge

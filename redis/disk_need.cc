#include "redis/disk_need.h"

#include <algorithm>

namespace henge {
namespace {

// The overhead added to the size of each stored or removed value, so that empty values count too.
constexpr size_t kStoredCellBytes = 24;

bool IsOfConsumer(std::string_view command) {
  const CommandSpec* const spec = FindKeyCommand(command);
  return spec != nullptr && spec->Has(CommandSpec::kConsumes);
}

}  // namespace

bool StoresData(const CommandSpec& spec) {
  return spec.flags.find("denyoom") != std::string_view::npos && !spec.Has(CommandSpec::kConsumes);
}

void DiskNeed::NoteStored(std::string_view command, size_t bytes) {
  if (IsOfConsumer(command)) {
    consumes_ = true;
    moved_bytes_ += kStoredCellBytes + bytes;
  } else {
    added_bytes_ += kStoredCellBytes + bytes;
  }
}

void DiskNeed::NoteRemoved(std::string_view command, size_t bytes) {
  if (!IsOfConsumer(command)) return;
  consumes_ = true;
  removed_bytes_ += kStoredCellBytes + bytes;
}

bool DiskNeed::stores() const {
  if (!consumes_) return added_bytes_ > 0;
  const size_t freed_bytes = removed_bytes_ - std::min(removed_bytes_, moved_bytes_);
  return added_bytes_ > freed_bytes + kConsumerNoteBytesMax;
}

}  // namespace henge

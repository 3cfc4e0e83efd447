#include "tools/cli/transfer/part_order.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {

absl::Status PartOrder::Add(uint64_t line, absl::StatusOr<ImportRecord> record) {
  const CollectionPart* part = record.ok() && record->collection.has_value() ? &*record->collection : nullptr;
  const bool same = part != nullptr && record->key == key_ && part->type == type_;
  const bool follows = same && part->number == awaited_;
  if (!follows) HENGE_RETURN_IF_ERROR(End());
  if (part == nullptr) return sink_(line, std::move(record));
  const bool stray = !follows && part->number > 1;
  if (stray && same && failed_) return absl::OkStatus();
  key_ = record->key;
  type_ = part->type;
  line_ = line;
  awaited_ = part->more && !stray ? part->number + 1 : 0;
  failed_ = stray;
  return stray ? sink_(line, PartWithoutStart(*record)) : sink_(line, std::move(record));
}

absl::Status PartOrder::End() {
  if (awaited_ == 0) return absl::OkStatus();
  failed_ = true;
  return sink_(line_, absl::InvalidArgumentError(absl::StrCat(KeyInMessage(key_), "part ", std::exchange(awaited_, 0),
                                                              " doesn't follow, so the key is incomplete")));
}

absl::Status PartWithoutStart(const ImportRecord& record) {
  HENGE_CHECK(record.collection.has_value());
  return absl::InvalidArgumentError(
      absl::StrCat(KeyInMessage(record.key), "part ", record.collection->number, " comes without those before it"));
}

std::string KeyInMessage(const std::string& key) {
  constexpr size_t kShownBytesMax = 200;
  return absl::StrCat("key '", OneLine(key, kShownBytesMax), "': ");
}

}  // namespace henge::cli

#include "replica/record_caps.h"

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"

namespace henge {
namespace {

// An upper bound of what the encoding adds to each value: the fields of the sibling, and its entry of the vector. The
// other entries don't count, because no client can make them fewer (P40).
constexpr size_t kSiblingOverheadBytes = 96 + 40;

}  // namespace

absl::Status CheckCaps(const Object& base, const VersionVector& context, const Mutation& mutation) {
  if (mutation.deletes()) return absl::OkStatus();
  size_t siblings = 1;
  size_t bytes = mutation.value_bytes() + kSiblingOverheadBytes;
  for (const Sibling& sibling : base.siblings()) {
    // A retry takes the place of the version of its earlier attempt (P62).
    if (context.Covers(sibling.dot) || (!mutation.op_id.IsNone() && sibling.op_id == mutation.op_id)) continue;
    ++siblings;
    bytes += sibling.value.size() + kSiblingOverheadBytes;
  }
  constexpr char kWhatToDo[] = ": read the key, resolve its versions into one, and write that with the read's context";
  if (siblings > kSiblingsMax) {
    return absl::FailedPreconditionError(
        absl::StrCat("the key would have ", siblings, " concurrent versions, the limit is ", kSiblingsMax, kWhatToDo));
  }
  if (bytes > kObjectBytesMax) {
    return absl::FailedPreconditionError(absl::StrCat("the concurrent versions of the key would have ", bytes,
                                                      " bytes, the limit is ", kObjectBytesMax, kWhatToDo));
  }
  return absl::OkStatus();
}

}  // namespace henge

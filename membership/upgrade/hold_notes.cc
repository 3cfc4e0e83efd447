#include "membership/upgrade/hold_notes.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/byte_codec.h"
#include "core/base/fields.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

// Every release holds the upgrade while this note is not empty.
constexpr std::string_view kHoldNote = "upgrade-hold";
constexpr std::string_view kUnnumberedHold = "\x01";
constexpr std::string_view kNumberedHold = "\x02";

constexpr std::string_view kHoldOrderNote = "upgrade-order";
constexpr uint8_t kHoldOrderNoteVersion = 1;

}  // namespace

absl::StatusOr<MemberHold> ReadHoldNotes(MetaStore& store) {
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> held, store.ReadMeta(kHoldNote));
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> order, store.ReadMeta(kHoldOrderNote));
  const std::string flag = held.value_or("");
  MemberHold hold;
  if (order.has_value()) {
    ByteReader in(*order);
    const bool is_known = in.Byte() == kHoldOrderNoteVersion;
    ReadFields(&in, hold.order);
    // The other members know the order too, so a note that can't be read needn't stop the node.
    if (!is_known || !in.ok()) hold.order = {};
  }
  // An earlier release has overwritten the first note, so the numbered hold is not the last order.
  if (hold.order.holds() && flag != kNumberedHold) hold.order = {};
  hold.unnumbered = !flag.empty() && (flag != kNumberedHold || hold.order.number == 0);
  return hold;
}

void CommitHoldNotes(MetaStore& store, const MemberHold& hold, Executor& loop, MetaStore::MetaDone done) {
  std::string order;
  ByteWriter out(&order);
  out.Byte(kHoldOrderNoteVersion);
  WriteFields(&out, hold.order);
  // The notes of one loop become durable in order, and a store that fails a write takes no later one.
  store.CommitMeta(std::string(kHoldOrderNote), std::move(order), loop, [](const absl::Status&) {});
  std::string flag;
  if (hold.holds()) flag = hold.unnumbered ? kUnnumberedHold : kNumberedHold;
  store.CommitMeta(std::string(kHoldNote), std::move(flag), loop, std::move(done));
}

}  // namespace henge

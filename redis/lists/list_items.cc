#include "redis/lists/list_items.h"

#include "core/base/check.h"
#include "redis/ranked_members.h"

namespace henge {

const Element& ItemAtEnd(const MemberIndex& items, ListEnd end) {
  HENGE_CHECK(!items.empty());
  return items.At(end == ListEnd::kLeft ? 0 : items.size() - 1);
}

bool PushItem(CommandCall& call, std::string_view key, ListEnd end, std::string_view item) {
  const Keyspace::Origin origin = call.keys.OriginOfNextWrite(key);
  const MemberIndex& items = call.keys.Members(key);
  const std::string_view outermost = items.empty() ? "" : ItemAtEnd(items, end).name();
  return WriteRankedMember(call, key, KeyType::kList, PositionBeyond(outermost, end, origin), item);
}

void NotifyItemsRemoved(CommandCall& call, std::string_view event, std::string_view key) {
  call.Notify('l', event, key);
  if (call.keys.TypeOf(key) == KeyType::kNone) call.Notify('g', "del", key);
}

}  // namespace henge

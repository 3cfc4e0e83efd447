// Helpers for the handlers of list commands, on the sequencer's loop. A list's member has the item's position as its
// name, and the item as its value.
#pragma once

#include <string_view>

#include "redis/command_call.h"
#include "redis/lists/list_position.h"

namespace henge {

// Returns the first or last item. The list must not be empty.
const Element& ItemAtEnd(const MemberIndex& items, ListEnd end);
// Pushes an item onto the key, which must be a list or absent. Publishes no keyspace event. Returns false if the
// command has been aborted.
bool PushItem(CommandCall& call, std::string_view key, ListEnd end, std::string_view item);
// Publishes `event`, and also "del" if the list has become empty.
void NotifyItemsRemoved(CommandCall& call, std::string_view event, std::string_view key);

}  // namespace henge

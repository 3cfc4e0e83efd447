// A list's member has its position as the name, and the item as the value. For handlers, on the sequencer's loop.
#pragma once

#include <string_view>

#include "redis/command_call.h"
#include "redis/lists/list_position.h"

namespace henge {

// Of a list that exists.
const Element& ItemAtEnd(const MemberIndex& items, ListEnd end);
// The key is a list or absent. Publishes no event. False after an abort.
bool PushItem(CommandCall& call, std::string_view key, ListEnd end, std::string_view item);
// The event, and "del" if the list is gone.
void NotifyItemsRemoved(CommandCall& call, std::string_view event, std::string_view key);

}  // namespace henge

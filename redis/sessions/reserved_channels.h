// The channels whose messages client libraries obey: they follow a sentinel's event to another address, drop their
// cached keys, or end a session that has expired. Only nodes publish there. Pure.
#pragma once

#include <string_view>

#include "redis/reply_writer.h"

namespace henge {

bool IsReservedChannel(std::string_view channel);

// Answers a client's PUBLISH or SPUBLISH on a reserved channel.
void AnswerOnReservedChannel(std::string_view channel, ReplyWriter reply);

}  // namespace henge

// The channels on which only nodes may publish, because client libraries obey their messages. On such a message a
// library may switch to another address, drop its cached keys, or end an expired session.
#pragma once

#include <string_view>

#include "redis/reply_writer.h"

namespace henge {

bool IsReservedChannel(std::string_view channel);

// Answers a client's PUBLISH or SPUBLISH on a reserved channel.
void AnswerOnReservedChannel(std::string_view channel, ReplyWriter reply);

}  // namespace henge

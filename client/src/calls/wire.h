// Converts calls to messages of the protocol, and replies to results.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/src/calls/call.h"
#include "henge/v1/client.pb.h"

namespace henge::sdk {

// Refuses a call, before it is sent, that exceeds a limit of every node. The status says what to do.
absl::Status CheckCall(const Call& call);
// The same for an item of a transaction. CheckCall() doesn't look at items.
absl::Status CheckItem(const TransactItem& item);

// Fills all fields of `request` but its id. `request` must be clear.
void FillRequest(const Call& call, SteadyTime now, v1::Request* request);

// A google.rpc.Code and its message, as replies carry them.
absl::Status StatusOf(uint32_t code, const std::string& message);
inline absl::Status StatusOf(const v1::Reply& reply) { return StatusOf(reply.code(), reply.message()); }
Facts FactsOf(const v1::Facts& wire, int attempts);
// The values and the context are moved out of `reply`.
ReadResult TakeReadResult(v1::Reply& reply, int attempts);
// When each of `values` values expires. `list` is the field `expires_at_ms` of a reply or an entry: empty if none does.
std::vector<Expiry> ExpiriesOf(const google::protobuf::RepeatedField<int64_t>& list, int values);
// The time of the node that answers, as the field `now_ms` of its reply says it; absent if that is 0.
Expiry ReadTimeOf(int64_t now_ms);
WriteResult TakeWriteResult(v1::Reply& reply, int attempts);
// Moves out what `reply` has for a call with several keys.
SeveralKeys::Answer TakeAnswer(const Call& call, v1::Reply& reply);
// Whether the reply says that its key has no value. For a get that is an answer like any other, whose context matters.
bool IsOfAbsentKey(const v1::Reply& reply);
// Whether the node has no room for the request now, and says when to come again.
bool IsOutOfRoom(const v1::Reply& reply);
// The outcome in a mutation's reply. If the reply has none, OK means applied, and any other code unknown.
Outcome OutcomeOf(const v1::Reply& reply);

}  // namespace henge::sdk

// The forms in which votes and jobs leave their node: as the items of a list, or else as calls of their own.
//
// Pure. What comes from a peer is untrusted. docs/internals/FORMAT.md, "Lists", has the bytes.
#pragma once

#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/byte_codec.h"
#include "core/model/messages/list_message.h"
#include "core/model/messages/sequenced_request.h"

namespace henge {

// INVALID_ARGUMENT for a kind that doesn't exist, or a term or a number of recalled writes that doesn't fit it.
absl::Status CheckVote(uint32_t kind, Term term, size_t recalled);

void WriteVoteItem(const VoteRequest& vote, ByteWriter* out);
absl::StatusOr<VoteRequest> ReadVoteItem(const ListItem& item);
void WriteVoteReply(const VoteReply& reply, ByteWriter* out);
absl::StatusOr<VoteReply> ReadVoteReply(std::string_view bytes);

// The fields of a request that each attempt at another owner sets anew. They are those of ForwardRequest.
struct ForwardTerms {
  bool as_fallback = false;
  bool retry = false;
  QuorumMode mode = QuorumMode::kSloppy;
  Duration budget{0};
  Duration retry_age{0};
  std::optional<MonotonicTime> valid_until = {};
};

// The list has to carry `valid_until`.
void WriteJobItem(const SequencedRequest& job, const ForwardTerms& terms, ByteWriter* out);
// Fills in `job`, and returns `as_fallback`. `valid_until` is that of the list.
absl::StatusOr<bool> ReadJobItem(const ListItem& item, std::optional<MonotonicTime> valid_until, SequencedRequest* job);
void WriteJobReply(const SequencedReply& reply, ByteWriter* out);
// `reply` is new.
absl::Status ReadJobReply(std::string_view bytes, SequencedReply* reply);

// A call of its own: for all requests but jobs, and for those too below kLevelOfLists.
ForwardRequest ForwardOf(const SequencedRequest& request, const ForwardTerms& terms);
// The same on the other side, for a job.
absl::Status ReadForwardedJob(ClientRequest forwarded, SequencedRequest* job);
ClientReply ReplyToForwardedJob(SequencedReply reply);
absl::StatusOr<SequencedReply> ReadReplyToForward(ClientOp op, ClientReply reply);

}  // namespace henge

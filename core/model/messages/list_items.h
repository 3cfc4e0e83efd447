// Encodes votes and jobs for other nodes as the items of a list, and other sequenced requests as separate calls.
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

// Returns INVALID_ARGUMENT for an unknown `kind`, a `term` that doesn't fit the kind, or too many `recalled` writes.
absl::Status CheckVote(uint32_t kind, Term term, size_t recalled);

void WriteVoteItem(const VoteRequest& vote, ByteWriter* out);
absl::StatusOr<VoteRequest> ReadVoteItem(const ListItem& item);
void WriteVoteReply(const VoteReply& reply, ByteWriter* out);
absl::StatusOr<VoteReply> ReadVoteReply(std::string_view bytes);

// The fields of a request that differ between its attempts at other owners. They mean the same as in ForwardRequest.
struct ForwardTerms {
  bool as_fallback = false;
  bool retry = false;
  QuorumMode mode = QuorumMode::kSloppy;
  Duration budget{0};
  Duration retry_age{0};
  std::optional<MonotonicTime> valid_until = {};
};

// Encodes a job. The item omits `terms.valid_until`, so the caller must put that time into the ListRequest.
void WriteJobItem(const SequencedRequest& job, const ForwardTerms& terms, ByteWriter* out);
// Decodes `item` into `job`, and returns its flag `as_fallback`. `valid_until` comes from the enclosing list.
absl::StatusOr<bool> ReadJobItem(const ListItem& item, std::optional<MonotonicTime> valid_until, SequencedRequest* job);
void WriteJobReply(const SequencedReply& reply, ByteWriter* out);
// Decodes the reply to a job into `reply`, which must be default-constructed.
absl::Status ReadJobReply(std::string_view bytes, SequencedReply* reply);

// Wraps `request`, which must not be a job, as a separate call.
ForwardRequest ForwardOf(const SequencedRequest& request, const ForwardTerms& terms);

}  // namespace henge

// Encodes the requests that go to other nodes' sequencers and voters. Votes and jobs become items of a list, which is
// one message with many requests. Other requests for a sequencer become separate calls.
//
// The functions do no I/O, and treat a peer's bytes as untrusted. docs/internals/FORMAT.md, "Lists", describes the
// encoding.
#pragma once

#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/byte_codec.h"
#include "core/model/messages/list_message.h"
#include "core/model/messages/sequenced_request.h"

namespace henge {

// Validates a peer's vote request. Returns INVALID_ARGUMENT for an unknown `kind`, a `term` that doesn't fit the kind,
// or if `recalled`, the size of VoteRequest::recall, is too large.
absl::Status CheckVote(uint32_t kind, Term term, size_t recalled);

void WriteVoteItem(const VoteRequest& vote, ByteWriter* out);
absl::StatusOr<VoteRequest> ReadVoteItem(const ListItem& item);
void WriteVoteReply(const VoteReply& reply, ByteWriter* out);
absl::StatusOr<VoteReply> ReadVoteReply(std::string_view bytes);

// The fields of a request that may change each time it is forwarded to an owner. They mean the same as in
// ForwardRequest.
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

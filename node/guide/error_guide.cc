#include "node/guide/error_guide.h"

#include "absl/strings/str_cat.h"

namespace henge {
namespace {

using Code = absl::StatusCode;

constexpr char kErrorIntroduction[] =
    R"(# Errors

`henged --print-errors` prints this page.

A reply has a code, a message for people, and the outcome of a write. The message says what happened, why, and what to do.
Programs decide by the code and the outcome; the text of a message may change.

## Outcomes of a write

| Outcome | Meaning | What to do |
|---|---|---|
| applied | as many disks as the write asked for hold it | nothing |
| not applied | this request never takes effect | by the code |
| unknown | it may have taken effect, or may yet | send the same request again with `retry` set, or read the key |

## Codes

The numbers are those of gRPC. "Again" says whether the same request may succeed later. The SDK repeats such requests itself
until their deadline. [commands.md](commands.md#errors) has the exit statuses of `henge`.

| Code | Number | Meaning | What to do |
|---|---|---|---|
)";

constexpr ErrorRow kErrorRows[] = {
    {Code::kCancelled, "The caller gave up, or the client object was destroyed.",
     "Nothing. Of a write the outcome is unknown."},
    {Code::kUnknown,
     "A node can't tell whether an earlier attempt of this write has run, or has lost that attempt's reply. gRPC also "
     "uses the code, without a reply, if a connection broke in an unusual way.",
     "After a node's reply, read the key before you repeat the write. Otherwise again, as after `UNAVAILABLE`."},
    {Code::kInvalidArgument, "The request can't be right: a key, value, context, TTL or quorum that no node takes.",
     "Change the request as the message says."},
    {Code::kDeadlineExceeded, "The time ran out before enough replicas had answered. The message names each of them.",
     "Again. If it stays: `henge status`, and start the members that are missing."},
    {Code::kNotFound, "The key has no value, or there is no such bucket.",
     "Of a key this is an answer, not a fault. `henge bucket list` shows the buckets."},
    {Code::kAlreadyExists, "There is a bucket of this name, or another live process of this member.",
     "Choose another name, or end one of the processes."},
    {Code::kPermissionDenied, "The node knows the client, and the client lacks the role.",
     "Give it the role in the access file ([security.md](../guide/security.md#who-may-do-what))."},
    {Code::kResourceExhausted, "The node has too much to do, or its disk is full.",
     "Again after `retry_after_ms`. If that is 0, the disk is full: free space, or add a node."},
    {Code::kFailedPrecondition,
     "The key or the cluster isn't in a state for this: too many concurrent versions, another cluster, a change that "
     "needs a step before it.",
     "Do first what the message names."},
    {Code::kAborted, "The key has changed since the read whose context the request carries.",
     "Read the key, decide anew, and write with the new context. If the outcome is unknown, an earlier attempt may "
     "count."},
    {Code::kOutOfRange, "The time at which the value was to expire has passed.", "Give a later time, or a TTL."},
    {Code::kUnimplemented, "The node's release doesn't know this call, or the port serves something else.",
     "Check the port. Bring all nodes to one release."},
    {Code::kInternal, "Something happened that must not happen.", "Report it, with the lines of the node's log."},
    {Code::kUnavailable, "No node answers, or too few replicas of the key do, or the node is starting or stopping.",
     "Again, also to another node. If it stays: `henge status`."},
    {Code::kDataLoss, "A record on the disk is damaged, and no other owner has replaced it yet.",
     "Again after a moment. If it stays: the runbook [HengeRecordsDamaged](runbooks.md#hengerecordsdamaged)."},
    {Code::kUnauthenticated,
     "The node doesn't know the client: it shows no certificate and no token that the node takes.",
     "Give the client one ([security.md](../guide/security.md#tokens))."},
};

}  // namespace

std::span<const ErrorRow> ErrorRows() { return kErrorRows; }

std::string ErrorPage() {
  std::string out = kErrorIntroduction;
  for (const ErrorRow& row : kErrorRows) {
    absl::StrAppend(&out, "| `", absl::StatusCodeToString(row.code), "` | ", static_cast<int>(row.code), " | ",
                    row.meaning, " | ", row.advice, " |\n");
  }
  return out;
}

}  // namespace henge

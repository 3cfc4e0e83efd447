#include "coordinator/dispatch/job_needs.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "coordinator/dispatch/key_walk.h"
#include "core/model/ring/databases.h"
#include "redis/glob.h"

namespace henge {
namespace {

// When a script or a transaction asks for the keys of some segments, later segments are listed too. That ends at this
// many matching keys, or after kPassedKeysUsual keys have been read.
constexpr size_t kSelectedKeysUsual = 1000;
constexpr size_t kPassedKeysUsual = 50'000;
// If a script's SCAN runs past the keys that were listed for it, the script is rerun with a larger list. The list's
// range of segments grows by this factor, so that few reruns are needed.
constexpr uint32_t kSelectionGrowth = 8;
constexpr size_t kSelectionPatternsMax = 64;
// A list of more keys takes so long to send and to sort that the job that carries it gets the higher limits of
// CommandJob::is_long.
constexpr size_t kShortListingKeysMax = 20'000;

Task<absl::Status> AddDatabase(DispatchCall* call, const Bucket* selected, int number, CommandJob* job) {
  const std::string name = DatabaseName(call->core().ring->state(), number);
  absl::Status status = call->rights().Check({"select", Role::kRead, name});
  // A missing database is created only if the job could use it, which requires it to lie in the same partition as the
  // selected database.
  if (status.ok() && selected->tablets.home() == HomeOfBucket(name)) status = co_await call->OpenDatabase(number);
  if (!status.ok()) co_return status;
  const Bucket* other = FindDatabase(call->core().ring->state(), number);
  // Both buckets may have split since the job was made, so the current tablets are compared.
  if (const Bucket* const present = call->core().ring->state().FindBucket(selected->id)) selected = present;
  const bool in_reach =
      other != nullptr && other->typed && selected->typed && other->tablets.HasTabletsOf(selected->tablets);
  job->databases.push_back(in_reach ? call->DatabaseOf(*other) : JobDatabase{.number = number});
  co_return absl::OkStatus();
}

// Returns which keys to list for a job that already got the keys selected by `had`, and now asks for `wanted`. The
// result covers both selections.
KeySelection Widened(const KeySelection& had, KeySelection wanted) {
  if (had.patterns.empty() || had.patterns.size() >= kSelectionPatternsMax) wanted.patterns.clear();
  for (const std::string& pattern : had.patterns) {
    if (!wanted.patterns.empty() && std::ranges::count(wanted.patterns, pattern) == 0)
      wanted.patterns.push_back(pattern);
  }
  const uint32_t grown = wanted.end > had.end ? had.first + kSelectionGrowth * (had.end - had.first) : had.end;
  wanted.first = std::min(wanted.first, had.first);
  wanted.end = std::min(std::max(wanted.end, grown), KeySelection::kSegments);
  return wanted;
}

absl::Status ListingTooLarge(size_t keys_max, size_t bytes_max) {
  return absl::FailedPreconditionError(
      absl::StrCat("a script or a transaction can list only up to ", keys_max, " keys and ", bytes_max,
                   " bytes of their names: run one page of SCAN in each script, or send the command alone"));
}

// Lists the keys that `database->listed` selects into `database->listing`. It may list further segments, and then
// raises `listed.end`.
Task<absl::Status> AddListing(DispatchCall* call, JobDatabase* database) {
  const RingPtr ring = call->core().ring;
  const Bucket* bucket = ring->state().FindBucket(database->bucket);
  if (bucket == nullptr || !bucket->tablets.is_together()) {
    co_return absl::FailedPreconditionError(
        "a script or a transaction can use all keys of a database only if they lie together: send the command alone");
  }
  const bool is_marked = database->listing_mark != 0;
  const size_t keys_max = is_marked ? kSelectionKeysMax : kListingKeysMax;
  const size_t bytes_max = is_marked ? kSelectionBytesMax : kListingBytesMax;
  KeySelection& range = database->listed;
  const uint32_t base = bucket->tablets[0].partition.value() * KeySelection::kSegments;
  std::vector<Glob> globs(range.patterns.begin(), range.patterns.end());
  std::vector<std::string>& keys = database->listing.emplace();
  size_t bytes = 0;
  size_t passed = 0;
  KeyWalk walk(call, bucket, base + range.first);
  while (!walk.done() &&
         (walk.segment() < base + range.end || (keys.size() < kSelectedKeysUsual && passed < kPassedKeysUsual))) {
    KeyWalk::Page page = co_await walk.Next();
    if (!page.ok()) co_return page.status();
    passed += page->size();
    for (ScanRecord& record : *page) {
      const auto matches = [&record](Glob& glob) { return glob.Matches(record.key); };
      if (globs.empty() || std::ranges::any_of(globs, matches))
        bytes += keys.emplace_back(std::move(record.key)).size();
    }
    if (std::ranges::any_of(globs, &Glob::too_costly))
      co_return absl::InvalidArgumentError("the pattern needs too many comparisons");
    if (keys.size() > keys_max || bytes > bytes_max) co_return ListingTooLarge(keys_max, bytes_max);
  }
  range.end = std::min(walk.segment() - base, KeySelection::kSegments);
  if (!is_marked) std::ranges::sort(keys);
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::Status> MeetNeed(DispatchCall* call, const Bucket* selected, const JobResult* result, CommandJob* job) {
  auto* const known = std::ranges::find(job->databases, result->database, &JobDatabase::number);
  const bool is_known = known != job->databases.end();
  if (result->need == JobResult::Need::kDatabase && !is_known && result->database >= 0) {
    co_return co_await AddDatabase(call, selected, result->database, job);
  }
  if (result->need == JobResult::Need::kListing && is_known &&
      (!known->listing.has_value() || result->listing_mark != 0)) {
    known->listed = known->listing.has_value() ? Widened(known->listed, result->wanted) : result->wanted;
    known->listing_mark = result->listing_mark;
    absl::Status listed = co_await AddListing(call, known);
    if (listed.ok() && known->listing->size() > kShortListingKeysMax) job->is_long = true;
    co_return listed;
  }
  if (result->need == JobResult::Need::kLongJob && !std::exchange(job->is_long, true)) co_return absl::OkStatus();
  co_return absl::InternalError("the sequencer has neither run the command nor asked for anything new");
}

}  // namespace henge

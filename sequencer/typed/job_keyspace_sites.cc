// The part of a job's keyspace that keeps the rules of shared buckets (docs/design/0090-sites.md).
#include <algorithm>

#include "sequencer/typed/job_keyspace.h"

namespace henge {
namespace {

// They choose the element that they take, so two sites would hand out the same one.
constexpr std::string_view kPoppingCommands[] = {"lpop",    "rpop",     "blpop",     "brpop",      "lmpop", "blmpop",
                                                 "lmove",   "blmove",   "rpoplpush", "brpoplpush", "spop",  "zpopmin",
                                                 "zpopmax", "bzpopmin", "bzpopmax",  "zmpop",      "bzmpop"};

}  // namespace

// A script has no flag "write". Its commands are checked one by one.
BucketUse JobKeyspace::UseOfCommand(const CommandSpec& command) {
  if (command.flags.find("write") == std::string_view::npos) return BucketUse::kRead;
  const bool changes_stream = command.name.starts_with('x');
  return changes_stream || std::ranges::count(kPoppingCommands, command.name) > 0 ? BucketUse::kConsume
                                                                                  : BucketUse::kWrite;
}

void JobKeyspace::CheckUse(BucketUse use) {
  if (!Allows(bucket_->role, use)) Abort(SiteRefusal(ring_->state(), *bucket_));
}

// One site does it for all, so that its listeners get each event.
bool JobKeyspace::MayLapseHere(const LoadedKey& key) const {
  if (!bucket_->shared() || bucket_->role == SiteRole::kOnlyWriter) return true;
  return bucket_->role == SiteRole::kHome && tenure_.core.reaping.sites_heard_until_ms >= key.head.expires_at_ms();
}

// Another site may have the key, and so a logout must leave its clear (S29).
void JobKeyspace::DeleteExpired(std::string_view key) {
  const bool others_write = bucket_->role == SiteRole::kHome || bucket_->role == SiteRole::kGuest;
  LoadedKey& found = Held(key);
  if (!others_write || found.HeldType() != KeyType::kNone) return Delete(key);
  if (aborted()) return;
  Write(found, [&] {
    if (found.head.newest == 0) found.head.born = tenure_.FloorOf(bucket_->id);
    found.Delete(write_);
  });
  CheckSize();
}

}  // namespace henge

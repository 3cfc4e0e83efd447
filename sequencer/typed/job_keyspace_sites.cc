// The part of a job's keyspace that enforces the rules for buckets that sites share
// (docs/internals/design/0090-sites.md).
#include <algorithm>

#include "redis/model/types/decimal.h"
#include "sequencer/typed/job_keyspace.h"

namespace henge {
namespace {

// These commands remove whichever element they find. If two sites ran them concurrently, both could hand out the same
// element.
constexpr std::string_view kPoppingCommands[] = {"lpop",    "rpop",     "blpop",     "brpop",      "lmpop", "blmpop",
                                                 "lmove",   "blmove",   "rpoplpush", "brpoplpush", "spop",  "zpopmin",
                                                 "zpopmax", "bzpopmin", "bzpopmax",  "zmpop",      "bzmpop"};

}  // namespace

// A script has no "write" flag, so it counts as a read. The commands that it calls are checked one by one.
BucketUse JobKeyspace::UseOfCommand(const CommandSpec& command) {
  if (command.flags.find("write") == std::string_view::npos) return BucketUse::kRead;
  const bool changes_stream = command.name.starts_with('x');
  return changes_stream || std::ranges::count(kPoppingCommands, command.name) > 0 ? BucketUse::kConsume
                                                                                  : BucketUse::kWrite;
}

void JobKeyspace::CheckUse(BucketUse use) {
  if (!Allows(bucket_->role, use)) Abort(SiteRefusal(ring_->state(), *bucket_));
}

// Only the bucket's home site writes the expiry of keys, so that the subscribers at that site get every `expired`
// event.
bool JobKeyspace::MayLapseHere(const LoadedKey& key) const {
  if (!bucket_->shared()) return true;
  return IsHome(bucket_->role) && tenure_.core.reaping.sites_heard_until_ms >= key.head.expires_at_ms();
}

int64_t JobKeyspace::FieldsLapseUntil() const {
  if (!bucket_->shared()) return now_ms();
  if (!IsHome(bucket_->role) || tenure_.alone()) return 0;
  return std::min(now_ms(), tenure_.core.reaping.sites_heard_until_ms);
}

// In a bucket that all sites write, keys merge one by one anyway, so a half-applied transfer from another site (a cut)
// may be seen. Only a list or a stream must wait there, because elements could be missing in its middle.
bool JobKeyspace::MustAwaitCut(const LoadedKey& key) const {
  if (std::ranges::count(tenure_.half_filled, bucket_->id) == 0) return false;
  const KeyType type = key.head.created.second;
  return !AllSitesWrite(bucket_->role) || type == KeyType::kList || type == KeyType::kStream;
}

// Stores the exact decimal difference between `sum` and the present value, as an increment that other sites can merge.
// With a single writer, the result then has the same digits as in Redis (S33).
bool JobKeyspace::AddUpTo(std::string_view key, KeyType type, std::string_view name, std::string_view sum) {
  if (!SitesKnowAllParts()) return false;
  const auto exact = [](std::string_view text) {
    const std::optional<Decimal> number = Decimal::Parse(text);
    return number.has_value() && number->Text().size() <= kExactDigitsMax ? number : std::nullopt;
  };
  const auto present = [&]() -> std::string_view {
    if (type == KeyType::kString) return TypeOf(key) == KeyType::kNone ? "0" : Text(key);
    const Element* const member = Members(key).Find(name);
    return member == nullptr ? "0" : member->value();
  };
  const std::optional<Decimal> wanted = exact(sum);
  const std::optional<Decimal> old = exact(present());
  if (!wanted.has_value() || !old.has_value()) return false;
  const std::string fraction = (*wanted - *old).Text();
  Store(key, type, name.size(), [&](LoadedKey& found) {
    if (type == KeyType::kString) return found.head.Add(write_, 0, fraction);
    found.collection->Add(write_, name, 0, fraction);
  });
  // The increment may miss the wanted sum if earlier integer increments have overflowed, so the result is checked.
  return aborted() || present() == wanted->Text();
}

// Writes the delete even if the key is absent here, because another site may have the key. Otherwise a session that a
// logout deletes could survive (S29).
void JobKeyspace::DeleteExpired(std::string_view key) {
  LoadedKey& found = Held(key);
  if (!others_write() || found.HeldType() != KeyType::kNone) return Delete(key);
  if (aborted()) return;
  Write(found, [&] {
    if (found.head.newest == 0) found.head.born = tenure_.FloorOf(bucket_->id);
    found.Delete(write_);
  });
  CheckSize();
}

void JobKeyspace::DeleteExpiredField(std::string_view key, std::string_view name) {
  LoadedKey& found = Held(key);
  if (aborted() || !found.complete() || !found.hides_fields() || found.collection->hidden()->Find(name) == nullptr)
    return;
  Write(found, [&] { found.collection->Remove(write_, name); });
}

}  // namespace henge

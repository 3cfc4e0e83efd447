#include "redis/streams/consumer_group.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"
#include "core/base/check.h"
#include "core/base/text.h"
#include "redis/member_access.h"
#include "redis/ranked_members.h"
#include "redis/streams/stream_marks.h"

namespace henge {
namespace {

constexpr size_t kMendedMembersMax = 256;

// Returns a random block of the members in `ranks`, for ConsumerGroup::Mend to check. Repeated commands thus reach all
// members without a stored cursor.
std::vector<const Element*> MembersToMend(const StreamKey& stream, RankSpan ranks) {
  if (ranks.empty()) return {};
  ranks.begin += stream.call().keys.Random() % ranks.size() / kMendedMembersMax * kMendedMembersMax;
  return MembersAtRanks(stream.call(), stream.key(), ranks, kMendedMembersMax);
}

}  // namespace

ConsumerGroup::ConsumerGroup(StreamKey stream, std::string_view name)
    : stream_(stream), name_(name), pending_prefix_(StreamPrefix(StreamMember::kPending, {name})) {}

GroupCursor ConsumerGroup::Cursor() const {
  const Element* stored = stream_.Find(NameOfCursor());
  return GroupCursor::Decode(stored == nullptr ? "" : stored->value());
}

void ConsumerGroup::SetCursor(const GroupCursor& cursor) const {
  stream_.Write(NameOfCursor(), cursor.Encode(), Keyspace::Winner::kGreatest);
}

void ConsumerGroup::Destroy() const {
  stream_.SetFacts(stream_.Facts());
  stream_.Erase(NameOfCursor());
  ForgetMarksOfGroup(*this);
  EraseRanks(stream_.call(), stream_.key(), {ConsumerRanks(), stream_.Ranks(pending_prefix_), OwnedRanks()});
}

std::map<std::string_view, ConsumerFacts> ConsumerGroup::ConsumersFrom(uint64_t offset, uint64_t count) const {
  std::map<std::string_view, ConsumerFacts> consumers;
  const RankSpan page = LimitRanks(ConsumerRanks(), offset, count, /*backwards=*/false);
  VisitRanks(stream_.call(), stream_.key(), page, /*backwards=*/false, [&](const Element& member) {
    const std::string_view name = member.name().substr(pending_prefix_.size());
    const RankSpan ranks = stream_.Ranks(OwnedPrefix(name));
    consumers[name] = {ConsumerTimes::Decode(member.value()), std::ssize(ranks)};
    return true;
  });
  return consumers;
}

std::map<std::string_view, ConsumerFacts> ConsumerGroup::Consumers() const {
  std::map<std::string_view, ConsumerFacts> consumers = ConsumersFrom(0, UINT64_MAX);
  size_t owned = 0;
  for (const auto& [name, facts] : consumers) owned += facts.pending;
  if (owned == CountPending() && IsIndexed()) return consumers;
  for (auto& [name, facts] : consumers) facts.pending = 0;
  for (const PendingEntry& entry : Pending({})) {
    ++consumers.try_emplace(entry.consumer, ConsumerFacts{{entry.delivered_at_ms, entry.delivered_at_ms}})
          .first->second.pending;
  }
  return consumers;
}

void ConsumerGroup::SeeConsumer(std::string_view consumer, bool is_active) const {
  Keyspace& keys = stream_.call().keys;
  const Element* stored = stream_.Find(NameOfConsumer(consumer));
  ConsumerTimes times{.active_at_ms = ConsumerTimes::kNever};
  if (stored != nullptr) times = ConsumerTimes::Decode(stored->value());
  if (stored != nullptr && !is_active && IdleMs(times.seen_at_ms) < kIdleConsumerWriteMs) return;
  SetConsumer(consumer, {keys.now_ms(), is_active ? keys.now_ms() : times.active_at_ms});
  if (!keys.aborted()) keys.NoteQuietWrite();
  if (stored == nullptr) stream_.call().Notify('t', "xgroup-createconsumer", stream_.key());
}

void ConsumerGroup::SetConsumer(std::string_view consumer, ConsumerTimes times) const {
  if (!stream_.call().keys.keeps_consumer_times()) times.active_at_ms = times.seen_at_ms;
  stream_.Write(NameOfConsumer(consumer), times.Encode());
}

size_t ConsumerGroup::DeleteConsumer(std::string_view consumer) const {
  const std::vector<PendingEntry> pending = Pending({.consumer = consumer});
  for (const PendingEntry& entry : pending) {
    if (!ErasePending(entry)) break;
  }
  if (HasConsumer(consumer)) {
    stream_.Erase(NameOfConsumer(consumer));
    stream_.call().Notify('t', "xgroup-delconsumer", stream_.key());
  }
  return pending.size();
}

StreamIdRange ConsumerGroup::PendingIds() const {
  const RankSpan ranks = stream_.Ranks(pending_prefix_);
  HENGE_CHECK(!ranks.empty());
  return {PendingOf(stream_.members().At(ranks.begin)).id, PendingOf(stream_.members().At(ranks.end - 1)).id};
}

std::vector<PendingEntry> ConsumerGroup::Pending(const PendingQuery& query) const {
  std::vector<PendingEntry> found;
  if (query.most == 0) return found;
  const bool by_owner = query.consumer && IsIndexed();
  const RankSpan ranks = stream_.Ranks(by_owner ? OwnedPrefix(*query.consumer) : pending_prefix_, query.range);
  VisitRanks(stream_.call(), stream_.key(), ranks, /*backwards=*/false, [&](const Element& member) {
    const std::optional<PendingEntry> entry = by_owner ? PendingOfOwned(member) : PendingOf(member);
    if (!entry || (query.consumer && query.consumer != entry->consumer)) return true;
    if (IdleMs(entry->delivered_at_ms) >= query.idle_ms_min) found.push_back(*entry);
    return found.size() < query.most;
  });
  return found;
}

std::optional<PendingEntry> ConsumerGroup::FindPending(StreamId id) const {
  const Element* stored = stream_.Find(WithStreamId(pending_prefix_, id));
  if (stored == nullptr) return std::nullopt;
  return PendingEntry::Decode(id, stored->value());
}

// The result is never negative, although an earlier sequencer's clock may have been ahead.
int64_t ConsumerGroup::IdleMs(int64_t since_ms) const {
  return std::max<int64_t>(stream_.call().keys.now_ms() - since_ms, 0);
}

bool ConsumerGroup::SetPending(const PendingEntry& entry) const {
  const std::optional<PendingEntry> before = FindPending(entry.id);
  if (before && before->consumer != entry.consumer) stream_.Erase(NameOfOwned(*before));
  // Always write both the pending entry and its index entry by consumer, so that both survive a merge with a concurrent
  // XACK.
  return stream_.Write(WithStreamId(pending_prefix_, entry.id), entry.Encode()) &&
         stream_.Write(NameOfOwned(entry), "");
}

bool ConsumerGroup::ErasePending(const PendingEntry& entry) const {
  return stream_.Erase(WithStreamId(pending_prefix_, entry.id)) && stream_.Erase(NameOfOwned(entry));
}

void ConsumerGroup::Mend() const {
  if (IsIndexed()) return;
  for (const Element* owned : MembersToMend(stream_, OwnedRanks())) {
    if (!PendingOfOwned(*owned) && !stream_.Erase(owned->name())) return;
  }
  for (const Element* pending : MembersToMend(stream_, stream_.Ranks(pending_prefix_))) {
    const std::string owned = NameOfOwned(PendingOf(*pending));
    if (stream_.Find(owned) == nullptr && !stream_.Write(owned, "")) return;
  }
}

PendingEntry ConsumerGroup::PendingOf(const Element& pending) const {
  return PendingEntry::Decode(DecodeStreamId(pending.name().substr(pending_prefix_.size())), pending.value());
}

std::optional<PendingEntry> ConsumerGroup::PendingOfOwned(const Element& owned) const {
  ByteReader reader(owned.name().substr(pending_prefix_.size()));
  const std::string_view consumer = reader.String();
  const std::optional<PendingEntry> entry = FindPending(DecodeStreamId(reader.Raw(reader.remaining())));
  return entry && entry->consumer == consumer ? entry : std::nullopt;
}

std::vector<ConsumerGroup> GroupsOfStream(const StreamKey& stream) {
  const RankSpan ranks = stream.Ranks(StreamPrefix(StreamMember::kGroup));
  std::vector<ConsumerGroup> groups;
  groups.reserve(ranks.size());
  for (const Element* cursor : MembersAtRanks(stream.call(), stream.key(), ranks)) {
    groups.emplace_back(stream, cursor->name().substr(1));
  }
  return groups;
}

std::string NoSuchStreamOrGroup(const ConsumerGroup& group) {
  return absl::StrCat("NOGROUP No such key '", AbslText(group.stream().key()), "' or consumer group '",
                      AbslText(group.name()), "'");
}

std::string NoSuchGroup(const ConsumerGroup& group) {
  return absl::StrCat("NOGROUP No such consumer group '", AbslText(group.name()), "' for key name '",
                      AbslText(group.stream().key()), "'");
}

}  // namespace henge

// The part of a job's keyspace that reads and writes the values of keys: strings, members, and fields that expire.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/model/ring/stored_key.h"
#include "redis/command_runner.h"
#include "sequencer/typed/job_keyspace.h"

namespace henge {
namespace {

// A command removes up to this many expired fields of a hash itself. If there are more, it waits while they are removed
// in steps of this size.
constexpr size_t kExpiredFieldsOfStep = 2048;
constexpr size_t kUndoStepBytes = 64;

}  // namespace

LoadedKey& JobKeyspace::ReadString(std::string_view key) {
  LoadedKey& found = Read(key);
  if (found.head.pages > 0 && found.head.PagedType() == KeyType::kString) CheckComplete(found);
  return found;
}

std::string_view JobKeyspace::Text(std::string_view key) {
  const LoadedKey& found = ReadString(key);
  if (!HasPieces(found)) return found.head.string.text();
  const size_t size = SizeOfText(found);
  size_t held = size;
  for (const auto& text : texts_) held += text->size();
  if (held > ReplyBytesMaxOf(length_)) Exceed(std::string(ReplyTooLargeFor(length_)));
  if (aborted()) return {};
  return *texts_.emplace_back(std::make_unique<std::string>(ReadOfText(found, 0, size)));
}

// A string that is only edited by byte ranges is kept as one value, not divided into pieces, for as long as possible.
// Of two concurrent edits, the newer string then wins as a whole.
size_t JobKeyspace::WriteText(std::string_view key, size_t offset, std::string_view bytes, TextEdit edit) {
  const LoadedKey& before = ReadString(key);
  const size_t size = std::max(SizeOfText(before), offset + bytes.size());
  const size_t whole_bytes_max = edit == TextEdit::kBytes ? value_bytes_max() : kPieceBytes;
  const bool has_no_pieces = text_bytes_max() == value_bytes_max() || (!HasPieces(before) && size <= whole_bytes_max);
  if (aborted()) return 0;
  if (has_no_pieces) return Keyspace::WriteText(key, offset, bytes, edit);
  if (bytes.empty() || !CheckComplete(Open(key))) return 0;
  const size_t written = bytes.size() + kPieceBytes + before.head.string.text().size();
  Store(key, KeyType::kString, bytes.size(),
        [&](LoadedKey& found) { WriteInPieces(write_, offset, bytes, edit == TextEdit::kOnlySetsBits, &found); });
  held_bytes_ += bytes.size() + kPieceBytes;
  return written;
}

void JobKeyspace::SetText(std::string_view key, std::string text) {
  Store(key, KeyType::kString, text.size(), [&](LoadedKey& found) {
    if (HasPieces(found) || !found.complete()) found.Delete(write_);
    found.head.SetText(write_, std::move(text));
  });
}

void JobKeyspace::SetBits(std::string_view key, std::string text) {
  Store(key, KeyType::kString, text.size(),
        [&](LoadedKey& found) { found.head.Raise(write_, PartKind::kBits, std::move(text)); });
}

void JobKeyspace::SetRegisters(std::string_view key, std::string text) {
  if (HasPieces(ReadString(key))) return SetText(key, std::move(text));
  Store(key, KeyType::kString, text.size(),
        [&](LoadedKey& found) { found.head.Raise(write_, PartKind::kRegisters, std::move(text)); });
}

void JobKeyspace::Add(std::string_view key, int64_t delta) {
  Store(key, KeyType::kString, 0, [&](LoadedKey& found) { found.head.Add(write_, delta); });
}

const MemberIndex& JobKeyspace::Members(std::string_view key) {
  const LoadedKey& found = Read(key);
  if (!IsCollection(found.type())) return Keyspace::Members(key);
  CheckComplete(found);
  return found.collection->members();
}

void JobKeyspace::SetMember(std::string_view key, KeyType type, std::string_view name, std::string_view value,
                            Winner winner) {
  PartKind kind = winner == Winner::kGreatest ? PartKind::kGreatest : PartKind::kValue;
  if (winner == Winner::kHighest && SitesKnowAllParts()) kind = PartKind::kHighest;
  if (winner == Winner::kLowest && SitesKnowAllParts()) kind = PartKind::kLowest;
  if (winner == Winner::kFirst && SitesKnowAllParts()) kind = PartKind::kFirst;
  Store(key, type, std::max(name.size(), value.size()),
        [&](LoadedKey& found) { found.collection->Set(write_, name, kind, value); });
}

void JobKeyspace::AddToMember(std::string_view key, KeyType type, std::string_view name, int64_t delta) {
  // A fraction of "0" lets the increment also apply to a concurrent score that is not an integer.
  const std::string_view fraction = type == KeyType::kSortedSet && SitesKnowAllParts() ? "0" : "";
  Store(key, type, name.size(), [&](LoadedKey& found) { found.collection->Add(write_, name, delta, fraction); });
}

// The size limit isn't checked here but at the end of the command, because further removals may still empty the
// member's page.
void JobKeyspace::DeleteMember(std::string_view key, std::string_view name) {
  const Element* const member = Members(key).Find(name);
  if (member == nullptr || aborted()) return;
  disk_need_.NoteRemoved(call_, std::max(name.size(), member->value().size()));
  LoadedKey& found = Read(key);
  Write(found, [&] {
    found.collection->Remove(write_, name);
    if (is_cache()) found.marks = {.cas = tenure_.caches.NextCas(*bucket_)};
  });
  held_bytes_ += kUndoStepBytes;
}

void JobKeyspace::SetFieldExpiry(std::string_view key, std::string_view name, int64_t expires_at_ms) {
  if (!has_large_keys_) {
    const absl::Status old = CheckFeature("a field that expires", kLevelOfLargeKeys, ring_->state().level);
    return Abort(absl::StrCat("ERR ", old.message()));
  }
  const Element* const field = Members(key).Find(name);
  if (field == nullptr || field->expires_at_ms() == expires_at_ms) return;
  held_bytes_ += field->bytes();
  Store(key, KeyType::kHash, 0, [&](LoadedKey& found) {
    if (SitesKnowAllParts() && !tenure_.alone()) return found.collection->Renew(write_, name, expires_at_ms);
    found.collection->SetExpiry(write_, name, expires_at_ms);
  });
}

LoadedKey& JobKeyspace::WithoutExpiredFields(std::string_view key, LoadedKey& found) {
  if (!found.complete()) return found;
  found.collection->ShowExpired(FieldsLapseUntil());
  const size_t count = found.collection->members().CountExpired(FieldsLapseUntil());
  if (count <= kExpiredFieldsOfStep || (is_cache() && !found.UsesPages())) {
    if (count > 0) RemoveExpiredFields(key, found, count);
    found.collection->HideExpired(now_ms());
    return found.hides_all_fields() ? stand_ins_[RecordKey()] : found;
  }
  const auto is_it = [&found](const Use& use) { return use.key.get() == &found; };
  if (std::ranges::none_of(overdue_, is_it)) overdue_.push_back(*std::ranges::find_if(used_, is_it));
  lacks_keys_ = true;
  Abort("ERR the command runs again");
  return stand_ins_[RecordKey()];
}

// Expired fields are removed by a write, as expired keys are. The write is an ordinary removal, so a field survives if
// another node has concurrently extended its expiry.
void JobKeyspace::RemoveExpiredFields(std::string_view key, LoadedKey& found, size_t count) {
  HENGE_CHECK(found.collection != nullptr);
  const MemberIndex& fields = found.collection->members();
  Write(found, [&] {
    for (size_t i = 0; i < count; ++i) found.collection->Remove(write_, fields.ExpiringAt(0).name());
    if (is_cache()) found.marks = {.cas = tenure_.caches.NextCas(*bucket_)};
  });
  NotifyExpiredFields(key, /*was_last=*/found.type() == KeyType::kNone, *this);
}

void JobKeyspace::RemoveOverdueFields(const Use& use) {
  BeginCommand();
  if (!Select(use.database->number)) return;
  const std::string_view key = ClientKey(*bucket_, use.key->key.key);
  LoadedKey& found = Held(key);
  if (found.type() != KeyType::kHash || !found.complete()) return;
  const size_t count = std::min(found.collection->members().CountExpired(FieldsLapseUntil()), kExpiredFieldsOfStep);
  if (count == 0) return;
  RemoveExpiredFields(key, found, count);
  if (is_cache()) found.is_new = true;
}

}  // namespace henge

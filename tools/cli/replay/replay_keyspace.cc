#include "tools/cli/replay/replay_keyspace.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"
#include "redis/arguments.h"
#include "redis/model/types/cell.h"

namespace henge::cli {
namespace {

// Takes ownership of `member`. The cast is needed because an index hands out only const elements, even to their owner.
Element::Ptr TakeElement(const Element& member) { return Element::Ptr(const_cast<Element*>(&member)); }

std::string TextOfSum(std::string_view number, int64_t delta) {
  return absl::StrCat(ParseRedisInteger(number).value_or(0) + delta);
}

}  // namespace

ReplayKeyspace::OwnedMembers::~OwnedMembers() {
  index.Walk(0, /*backwards=*/false, [](const Element& member) {
    TakeElement(member).reset();
    return true;
  });
}

void ReplayKeyspace::BeginCommand(int own, int target, int64_t now_ms) {
  own_ = own;
  target_ = target;
  now_ms_ = now_ms;
  Select(kOwnDatabase);
  error_.clear();
  read_loss_ = nullptr;
  removed_members_.clear();
  removed_keys_.clear();
}

void ReplayKeyspace::Lose(std::string_view key, const std::string& why) {
  Value& value = FindOrCreate(key);
  if (value.loss == nullptr) value = {.expires_at_ms = value.expires_at_ms, .loss = &*losses_.insert(why).first};
}

bool ReplayKeyspace::Select(int number) {
  if (number != kOwnDatabase && number != kTargetDatabase) return false;
  database_.number = number;
  found_ = nullptr;
  return true;
}

ReplayKeyspace::Value* ReplayKeyspace::Find(std::string_view key) {
  if (found_ == nullptr || found_->first != key) {
    Database& keys = Selection();
    const auto at = keys.find(key);
    if (at == keys.end()) return nullptr;
    found_ = &*at;
  }
  return &found_->second;
}

ReplayKeyspace::Value& ReplayKeyspace::FindOrCreate(std::string_view key) {
  if (found_ != nullptr && found_->first == key) return found_->second;
  const auto [place, is_new] = Selection().try_emplace(std::string(key));
  if (is_new && names_by_slot_.has_value()) (*names_by_slot_)[PartitionOf(key).value()].emplace(key);
  found_ = &*place;
  return found_->second;
}

void ReplayKeyspace::FlushSlots(int first, int last) {
  if (first > last) return;
  if (!names_by_slot_.has_value()) {
    names_by_slot_.emplace();
    for (const auto& [number, keys] : databases_) {
      for (const auto& [name, value] : keys) (*names_by_slot_)[PartitionOf(name).value()].insert(name);
    }
  }
  found_ = nullptr;
  const auto end = names_by_slot_->upper_bound(last);
  for (auto slot = names_by_slot_->lower_bound(first); slot != end; slot = names_by_slot_->erase(slot)) {
    for (auto& [number, keys] : databases_) {
      for (const std::string& name : slot->second) keys.erase(name);
    }
  }
}

KeyType ReplayKeyspace::TypeOf(std::string_view key) {
  const Value* const value = Find(key);
  if (value == nullptr) return KeyType::kNone;
  return value->members == nullptr ? KeyType::kString : value->members->index.type();
}

void ReplayKeyspace::Delete(std::string_view key) {
  found_ = nullptr;
  removed_keys_.push_back(Selection().extract(std::string(key)));
  if (!names_by_slot_.has_value()) return;
  const bool remains = std::ranges::any_of(databases_, [key](const auto& one) { return one.second.contains(key); });
  if (!remains) (*names_by_slot_)[PartitionOf(key).value()].erase(std::string(key));
}

int64_t ReplayKeyspace::ExpiresAt(std::string_view key) {
  const Value* const value = Find(key);
  return value == nullptr ? 0 : value->expires_at_ms;
}

void ReplayKeyspace::SetExpiry(std::string_view key, int64_t expires_at_ms) {
  if (Value* const value = Find(key)) value->expires_at_ms = expires_at_ms;
}

std::vector<std::string> ReplayKeyspace::AllKeys() {
  std::vector<std::string> keys;
  for (const auto& [key, value] : Selection()) keys.push_back(key);
  return keys;
}

std::string_view ReplayKeyspace::Text(std::string_view key) {
  const Value* const value = Find(key);
  if (value == nullptr) return {};
  if (value->loss != nullptr) read_loss_ = value->loss;
  return value->text;
}

void ReplayKeyspace::SetText(std::string_view key, std::string text) {
  Value& value = FindOrCreate(key);
  value.text = std::move(text);
  value.loss = read_loss_;
}

void ReplayKeyspace::Add(std::string_view key, int64_t delta) { SetText(key, TextOfSum(Text(key), delta)); }

size_t ReplayKeyspace::WriteText(std::string_view key, size_t offset, std::string_view bytes, TextEdit /*edit*/) {
  std::string& text = FindOrCreate(key).text;
  text.resize(std::max(text.size(), offset + bytes.size()));
  text.replace(offset, bytes.size(), bytes);
  return bytes.size();
}

const MemberIndex& ReplayKeyspace::Members(std::string_view key) {
  const Value* const value = Find(key);
  return value == nullptr || value->members == nullptr ? Keyspace::Members(key) : value->members->index;
}

void ReplayKeyspace::PutMember(std::string_view key, KeyType type, std::string_view name, std::string_view value,
                               int64_t expires_at_ms) {
  std::unique_ptr<OwnedMembers>& members = FindOrCreate(key).members;
  if (members == nullptr) members = std::make_unique<OwnedMembers>(type);
  ++writes_;
  Cell cell;
  CellPart& part = cell.parts.emplace_back();
  part.bytes = value;
  if (type == KeyType::kHash) {
    const Element* const old = members->index.Find(name);
    part.place = old == nullptr ? writes_ : old->place();
  }
  if (expires_at_ms != 0) part.expiry = {writes_, expires_at_ms};
  const Element* const replaced = members->index.Put(*Element::Make(type, name, cell, /*page=*/0).release());
  if (replaced != nullptr) removed_members_.push_back(TakeElement(*replaced));
}

void ReplayKeyspace::SetMember(std::string_view key, KeyType type, std::string_view name, std::string_view value,
                               Winner /*winner*/) {
  PutMember(key, type, name, value, /*expires_at_ms=*/0);
}

void ReplayKeyspace::AddToMember(std::string_view key, KeyType type, std::string_view name, int64_t delta) {
  const Element* const old = Members(key).Find(name);
  if (old == nullptr) return PutMember(key, type, name, absl::StrCat(delta), /*expires_at_ms=*/0);
  PutMember(key, type, name, TextOfSum(old->value(), delta), old->expires_at_ms());
}

void ReplayKeyspace::DeleteMember(std::string_view key, std::string_view name) {
  const Element* const old = Members(key).Find(name);
  if (old == nullptr) return;
  MemberIndex& members = FindOrCreate(key).members->index;
  members.Erase(*old);
  removed_members_.push_back(TakeElement(*old));
  if (members.empty()) Delete(key);
}

void ReplayKeyspace::SetFieldExpiry(std::string_view key, std::string_view name, int64_t expires_at_ms) {
  const Element* const field = Members(key).Find(name);
  if (field != nullptr) PutMember(key, KeyType::kHash, name, field->value(), expires_at_ms);
}

void ReplayKeyspace::Abort(std::string error) {
  if (!aborted()) error_ = std::move(error);
}

}  // namespace henge::cli

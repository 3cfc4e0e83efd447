#include "redis/model/rdb/value_writer.h"

#include <algorithm>
#include <bit>
#include <cstdlib>

namespace henge {
namespace {

// Redis's default limits for one node of a stream.
constexpr int64_t kStreamNodeEntriesMax = 100;
constexpr size_t kNodeBytesMax = 4096;

int64_t NumberOfWord(const std::string& word) { return std::strtoll(word.c_str(), nullptr, 10); }

void AppendIdAsLengths(RdbStreamId id, std::string* out) {
  AppendRdbLength(id.ms, out);
  AppendRdbLength(id.sequence, out);
}

void AppendIdAsBytes(RdbStreamId id, std::string* out) {
  AppendBigEndian(id.ms, 8, out);
  AppendBigEndian(id.sequence, 8, out);
}

}  // namespace

void RdbValueWriter::Add(RdbSection section, const RdbRow& row) {
  switch (section) {
    case RdbSection::kString:
      return AppendRdbString(row[0], &members_);
    case RdbSection::kField:
      return AddField(row);
    case RdbSection::kMember:
      type_ = RdbType::kSet;
      break;
    case RdbSection::kScore:
      type_ = RdbType::kSortedSet;
      break;
    case RdbSection::kItem:
      type_ = RdbType::kList;
      break;
    default:
      type_ = RdbType::kStream2;
      return AddToStream(section, row);
  }
  ++count_;
  AppendRdbString(row[0], &members_);
  if (section == RdbSection::kScore) {
    AppendLittleEndian(std::bit_cast<uint64_t>(std::strtod(row[1].c_str(), nullptr)), 8, &members_);
  }
}

// Once any field has an expiry, every field must begin with one: 1 + its distance from a base, or 0 for none. The base
// is 1 here, so the stored number is the time itself.
void RdbValueWriter::AddField(const RdbRow& row) {
  if (row.size() > 2 && type_ != RdbType::kHashWithExpiries) {
    type_ = RdbType::kHashWithExpiries;
    const std::string plain = std::exchange(members_, {});
    field_starts_.push_back(plain.size());
    for (size_t i = 0; i + 1 < field_starts_.size(); ++i) {
      AppendRdbLength(0, &members_);
      members_.append(plain, field_starts_[i], field_starts_[i + 1] - field_starts_[i]);
    }
  }
  if (type_ == RdbType::kHashWithExpiries) {
    AppendRdbLength(row.size() > 2 ? static_cast<uint64_t>(NumberOfWord(row[2])) : 0, &members_);
  } else {
    type_ = RdbType::kHash;
    field_starts_.push_back(members_.size());
  }
  ++count_;
  AppendRdbString(row[0], &members_);
  AppendRdbString(row[1], &members_);
}

int RdbValueWriter::version() const {
  if (type_ == RdbType::kHashWithExpiries) return kRdbVersionOfRedis74;
  return type_ == RdbType::kStream2 ? kRdbVersionOfRedis7 : kRdbVersionOfRedis5;
}

void RdbValueWriter::AddToStream(RdbSection section, const RdbRow& row) {
  if (section == RdbSection::kEntry) return AddEntry(row);
  if (section == RdbSection::kState) {
    last_ = std::max(last_, RdbStreamId::Parse(row[0]));
    added_ = static_cast<uint64_t>(NumberOfWord(row[1]));
    deleted_ = RdbStreamId::Parse(row[2]);
    return;
  }
  Group& group = groups_[row[0]];
  if (section == RdbSection::kGroup) {
    group.last = RdbStreamId::Parse(row[1]);
    group.read = NumberOfWord(row[2]);
    return;
  }
  Consumer& consumer = group.consumers.try_emplace(row[1], Consumer{now_ms_}).first->second;
  if (section == RdbSection::kConsumer) {
    if (row.size() > 2) consumer.seen_at_ms = NumberOfWord(row[2]);
    return;
  }
  const RdbStreamId id = RdbStreamId::Parse(row[2]);
  if (group.pending.try_emplace(id, NumberOfWord(row[3]), NumberOfWord(row[4])).second) consumer.pending.push_back(id);
}

// An entry that has the same field names as the node's first entry stores only its values.
void RdbValueWriter::AddEntry(const RdbRow& row) {
  if (node_entries_ == kStreamNodeEntriesMax || node_.bytes() >= kNodeBytesMax) EndNode();
  last_ = RdbStreamId::Parse(row[0]);
  if (entries_++ == 0) first_ = last_;
  std::vector<std::string> names;
  for (size_t at = 1; at + 1 < row.size(); at += 2) names.push_back(row[at]);
  if (node_entries_++ == 0) {
    node_base_ = last_;
    node_names_ = names;
  }
  const bool has_same_names = names == node_names_;
  node_.AddInteger(has_same_names ? kRdbEntryHasSameNames : 0);
  node_.AddInteger(static_cast<int64_t>(last_.ms - node_base_.ms));
  node_.AddInteger(static_cast<int64_t>(last_.sequence - node_base_.sequence));
  if (!has_same_names) node_.AddInteger(std::ssize(names));
  for (size_t i = 0; i < names.size(); ++i) {
    if (!has_same_names) node_.AddText(names[i]);
    node_.AddText(row[2 * i + 2]);
  }
  node_.AddInteger(has_same_names ? 3 + std::ssize(names) : 4 + 2 * std::ssize(names));
}

void RdbValueWriter::EndNode() {
  if (node_entries_ == 0) return;
  ListpackWriter whole;
  whole.AddInteger(std::exchange(node_entries_, 0));
  whole.AddInteger(0);  // The count of deleted entries.
  whole.AddInteger(std::ssize(node_names_));
  for (const std::string& name : node_names_) whole.AddText(name);
  whole.AddInteger(0);
  whole.Add(std::exchange(node_, {}));
  std::string base;
  AppendIdAsBytes(node_base_, &base);
  AppendRdbString(base, &members_);
  AppendRdbString(whole.Finish(), &members_);
  ++count_;
}

void RdbValueWriter::AppendStreamEnd(std::string* out) const {
  AppendRdbLength(entries_, out);
  for (const RdbStreamId id : {last_, first_, deleted_}) AppendIdAsLengths(id, out);
  AppendRdbLength(std::max(added_, entries_), out);
  AppendRdbLength(groups_.size(), out);
  for (const auto& [name, group] : groups_) {
    AppendRdbString(name, out);
    AppendIdAsLengths(group.last, out);
    AppendRdbLength(static_cast<uint64_t>(group.read), out);
    AppendRdbLength(group.pending.size(), out);
    for (const auto& [id, delivery] : group.pending) {
      AppendIdAsBytes(id, out);
      AppendLittleEndian(static_cast<uint64_t>(delivery.first), 8, out);
      AppendRdbLength(static_cast<uint64_t>(delivery.second), out);
    }
    AppendRdbLength(group.consumers.size(), out);
    for (const auto& [consumer_name, consumer] : group.consumers) {
      AppendRdbString(consumer_name, out);
      AppendLittleEndian(static_cast<uint64_t>(consumer.seen_at_ms), 8, out);
      AppendRdbLength(consumer.pending.size(), out);
      for (const RdbStreamId id : consumer.pending) AppendIdAsBytes(id, out);
    }
  }
}

std::string RdbValueWriter::TakeValue() {
  if (type_ == RdbType::kString) return std::move(members_);
  EndNode();
  std::string count;
  if (type_ == RdbType::kHashWithExpiries) AppendLittleEndian(1, 8, &count);
  AppendRdbLength(count_, &count);
  members_.insert(0, count);
  if (type_ == RdbType::kStream2) AppendStreamEnd(&members_);
  return std::move(members_);
}

// The payload names the lowest possible version, because a server refuses versions newer than its own.
std::string RdbValueWriter::TakePayload() {
  std::string payload = TakeValue();
  payload.insert(payload.begin(), static_cast<char>(type_));
  AppendLittleEndian(version(), 2, &payload);
  AppendLittleEndian(RdbChecksum(0, payload), 8, &payload);
  return payload;
}

}  // namespace henge

#include "tools/cli/transfer/verify_run.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "redis/model/types/hyperloglog.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/transfer/collection_reader.h"
#include "tools/cli/transfer/rules/expiry_match.h"
#include "tools/cli/transfer/rules/record_fit.h"

namespace henge::cli {
namespace {

constexpr char kKeyIsMissing[] = "the key isn't there";
constexpr char kKeyDiffers[] = "the key holds another value than the file says";

// Takes the versions whose time is over out of both sides, and returns the file's others.
std::vector<std::string> LeaveOutExpired(const ImportRecord& wanted, std::vector<std::string>* held) {
  const int64_t now_ms = absl::ToUnixMillis(absl::Now());
  std::vector<std::string> live;
  std::vector<std::string> expired;
  for (size_t i = 0; i < wanted.values.size(); ++i) {
    (HasExpired(wanted.expires_at_ms[i], now_ms) ? expired : live).push_back(wanted.values[i]);
  }
  for (const std::string& value : expired) {
    if (std::ranges::count(*held, value) > std::ranges::count(live, value))
      held->erase(std::ranges::find(*held, value));
  }
  return live;
}

// After the same commands, the HyperLogLogs of Redis and Henge may differ in their encodings and cached counts.
bool IsSameValue(const std::string& held, const std::string& wanted) {
  if (held == wanted) return true;
  HyperLogLog ours;
  HyperLogLog theirs;
  if (!ours.Merge(held) || !theirs.Merge(wanted) || ours.Count() != theirs.Count()) return false;
  return ours.Merge(wanted) && ours.Count() == theirs.Count();
}

// Returns how the expiry of some value differs from that of each equal version in the file, or nothing.
std::optional<std::string> ExpiryDifferenceOf(const ImportRecord& wanted, const ReadResult& read) {
  const int64_t now_ms = absl::ToUnixMillis(absl::Now());
  for (size_t held = 0; held < read.values.size(); ++held) {
    const Expiry expiry = read.expires_at(held);
    const int64_t held_ms = expiry.has_value() ? absl::ToUnixMillis(absl::FromChrono(*expiry)) : 0;
    std::optional<std::string> difference;
    for (size_t i = 0; i < wanted.values.size(); ++i) {
      if (!IsSameValue(read.values[held], wanted.values[i])) continue;
      if (HasExpired(wanted.expires_at_ms[i], now_ms)) {
        difference.reset();
      } else {
        difference = ExpiryDifference(wanted.expires_at_ms[i], held_ms, now_ms);
      }
      if (!difference.has_value()) break;
    }
    if (difference.has_value()) return difference;
  }
  return std::nullopt;
}

// The commands that read a string or a hash, its expiry, and those of the fields that the record has.
RedisBatch ReadingOf(const ImportRecord& wanted) {
  const bool is_hash = wanted.collection.has_value();
  RedisBatch batch{.commands = {{is_hash ? "HGETALL" : "GET", wanted.key}, {"PEXPIRETIME", wanted.key}}};
  if (!is_hash || wanted.collection->sections[kHashFields].empty()) return batch;
  const std::vector<MemberRow>& fields = wanted.collection->sections[kHashFields];
  batch.commands.push_back({"HPEXPIRETIME", wanted.key, "FIELDS", absl::StrCat(fields.size())});
  for (const MemberRow& field : fields) batch.commands.back().push_back(field[0]);
  return batch;
}

// The first line names the library.
std::string FirstLineOf(const std::string& text) { return text.substr(0, text.find('\n')); }

bool IsOfOtherType(const absl::Status& status) { return absl::StrContains(status.message(), "WRONGTYPE"); }

}  // namespace

VerifyRun::VerifyRun(Client client, CallOptions options, size_t in_flight_max, OnComplaint on_complaint)
    : client_(std::move(client)),
      options_(std::move(options)),
      timeout_(options_.timeout.value_or(ClientOptions().timeout)),
      on_complaint_(std::move(on_complaint)),
      health_(in_flight_max) {}

VerifyRun::~VerifyRun() {
  Wait().IgnoreError();  // discarded: who cares for the verdict has asked for it
}

bool VerifyRun::Add(uint64_t line, ImportRecord record) {
  // One command reads a hash of one line, so many of those can be in flight.
  const auto is_plain_hash = [](const CollectionPart& part) {
    const auto expires = [](const MemberRow& field) { return field.size() > 2; };
    return part.type == "hash" && part.is_whole() && std::ranges::none_of(part.sections[kHashFields], expires);
  };
  if (record.collection.has_value() && !is_plain_hash(*record.collection)) {
    AddPart(line, record);
    std::lock_guard lock(mutex_);
    return health_.verdict().ok();
  }
  const uint64_t bytes = record.key.size() + ValueBytes(record);
  {
    std::unique_lock lock(mutex_);
    ended_.wait(lock,
                [&] { return (in_flight_ < health_.window() && pace_.HasRoomFor(bytes)) || !health_.verdict().ok(); });
    if (!health_.verdict().ok()) return false;
    ++in_flight_;
    pace_.Begin(bytes);
  }
  Read(std::make_shared<Item>(Item{line, std::move(record), Patience(timeout_, /*awaits_owners=*/figures().equal > 0),
                                   bytes, SendPace::Clock::now()}));
  return true;
}

void VerifyRun::Read(const std::shared_ptr<Item>& item) {
  const ImportRecord& wanted = item->wanted;
  CallOptions options = options_;
  options.timeout = item->patience.timeout();
  // Only commands can name the empty key.
  if (wanted.collection.has_value() || wanted.key.empty()) {
    const Redis redis(client_, {.bucket = options.bucket, .timeout = options.timeout});
    redis.ExecuteBatchAsync(ReadingOf(wanted), [this, item](const RedisResult& read) {
      if (item->patience.Extend(read.status)) return Read(item);
      std::lock_guard lock(mutex_);
      JudgeTyped(*item, read);
      End(*item);
    });
    return;
  }
  client_.GetAsync(wanted.key, options, [this, item](absl::StatusOr<ReadResult> read) {
    if (item->patience.Extend(read.status())) return Read(item);
    std::lock_guard lock(mutex_);
    Judge(*item, read);
    End(*item);
  });
}

void VerifyRun::End(const Item& item) {
  --in_flight_;
  pace_.End(item.bytes, item.begun, SendPace::Clock::now());
  ended_.notify_all();
}

absl::Status VerifyRun::UseBucket(const std::string& bucket) {
  HENGE_RETURN_IF_ERROR(Wait());
  options_.bucket = bucket;
  return absl::OkStatus();
}

void VerifyRun::AddBad(uint64_t line, const absl::Status& why) {
  std::lock_guard lock(mutex_);
  ++figures_.failed;
  on_complaint_(line, std::string(why.message()));
}

void VerifyRun::AddLibraries(const std::vector<std::string>& wanted, const std::vector<std::string>& held,
                             const std::function<void(const std::string&)>& complain) {
  constexpr size_t kShownBytesMax = 60;
  std::lock_guard lock(mutex_);
  for (const std::string& text : wanted) {
    if (std::ranges::count(held, text) > 0) {
      ++figures_.equal;
      figures_.bytes += text.size();
      continue;
    }
    const bool is_there = std::ranges::count(held, FirstLineOf(text), FirstLineOf) > 0;
    ++(is_there ? figures_.different : figures_.missing);
    complain(absl::StrCat("the library of functions '", OneLine(FirstLineOf(text), kShownBytesMax), "' ",
                          is_there ? "has another text than the file says" : "isn't there"));
  }
}

void VerifyRun::AddPart(uint64_t line, const ImportRecord& record) {
  if (record.begins_key()) wanted_ = {};
  wanted_.Add(*record.collection);
  if (!record.ends_key()) return;
  Item item{line, record, Patience(timeout_, /*awaits_owners=*/figures().equal > 0)};
  const CommandCaller call = [&](const std::vector<std::string>& command) {
    while (true) {
      const Redis redis(client_, {.bucket = options_.bucket, .timeout = item.patience.timeout()});
      absl::StatusOr<RedisValue> reply = CallerOf(redis)(command);
      if (!item.patience.Extend(reply.status())) return reply;
    }
  };
  CollectionDigest held;
  const absl::StatusOr<bool> found =
      ReadCollection({record.key, record.collection->type}, call, [&held](const CollectionPart& part) {
        held.Add(part);
        return absl::OkStatus();
      });
  const bool missing = found.ok() && !*found && call({"TYPE", record.key}).value_or(RedisValue()).text == "none";
  const absl::StatusOr<RedisValue> expiry = found.ok() ? call({"PEXPIRETIME", record.key}) : found.status();
  std::lock_guard lock(mutex_);
  if (!IsComparable(item, expiry.status())) return;
  if (!held.Matches(wanted_, absl::ToUnixMillis(absl::Now()))) {
    ++(missing ? figures_.missing : figures_.different);
    Complain(item, missing ? kKeyIsMissing : kKeyDiffers);
  } else if (missing) {
    ++figures_.expired;  // all its fields
  } else if (HasWantedExpiry(item, expiry->integer)) {
    ++figures_.equal;
    figures_.bytes += record.key.size() + wanted_.bytes();
  }
}

bool VerifyRun::IsComparable(const Item& item, const absl::Status& read) {
  const bool at_fault = health_.Note(item.line, read, pace_.ShareOf(item.bytes));
  // Only now, since it may have expired during the read.
  if (HasExpired(item.wanted, absl::ToUnixMillis(absl::Now()))) {
    ++figures_.expired;
    return false;
  }
  if (!read.ok()) ++(IsOfOtherType(read) ? figures_.different : figures_.failed);
  if (at_fault) Complain(item, read.message());
  return read.ok();
}

bool VerifyRun::HasWantedExpiry(const Item& item, int64_t held_ms) {
  if (item.wanted.expires_at_ms.empty()) return true;
  const std::optional<std::string> difference =
      ExpiryDifference(item.wanted.expires_at_ms.front(), std::clamp<int64_t>(held_ms, 0, kExpiresAtMsMax),
                       absl::ToUnixMillis(absl::Now()));
  if (!difference.has_value()) return true;
  ++figures_.different;
  Complain(item, *difference);
  return false;
}

void VerifyRun::Complain(const Item& item, absl::string_view what) {
  constexpr size_t kShownBytesMax = 200;
  on_complaint_(item.line, absl::StrCat(what, " (key '", OneLine(item.wanted.key, kShownBytesMax), "')"));
}

void VerifyRun::JudgeTyped(const Item& item, const RedisResult& read) {
  if (!IsComparable(item, read.status)) return;
  const ImportRecord& wanted = item.wanted;
  const std::vector<RedisValue>& parts = read.value().elements;
  if (wanted.collection.has_value() ? parts.empty() : read.value().is_null()) {
    ++figures_.missing;
    return Complain(item, kKeyIsMissing);
  }
  std::map<std::string_view, std::string_view> ours, theirs;
  if (wanted.collection.has_value()) {
    for (const MemberRow& field : wanted.collection->sections[kHashFields]) ours[field[0]] = field[1];
  }
  for (size_t i = 1; i < parts.size(); i += 2) theirs[parts[i - 1].text] = parts[i].text;
  if (wanted.collection.has_value() ? ours != theirs : wanted.values != std::vector{read.value().text}) {
    ++figures_.different;
    return Complain(item, kKeyDiffers);
  }
  const auto expires = [](const RedisValue& time) { return time.integer > 0; };
  if (read.values.size() > 2 && std::ranges::any_of(read.values[2].elements, expires)) {
    ++figures_.different;
    return Complain(item, "a field of the key expires, and the file says that none does");
  }
  if (!HasWantedExpiry(item, read.values[1].integer)) return;
  ++figures_.equal;
  figures_.bytes += wanted.key.size() + ValueBytes(wanted);
}

void VerifyRun::Judge(const Item& item, absl::StatusOr<ReadResult>& read) {
  // The clock is read here first, so a record without a live version is never compared.
  std::vector<std::string> wanted;
  const std::optional<std::string> expiry = read.ok() ? ExpiryDifferenceOf(item.wanted, *read) : std::nullopt;
  if (read.ok()) wanted = LeaveOutExpired(item.wanted, &read->values);
  if (!IsComparable(item, read.status())) return;
  figures_.answered_min = any_read_ ? std::min(figures_.answered_min, read->facts.answered) : read->facts.answered;
  any_read_ = true;
  figures_.behind += read->facts.stale;
  if (!read->found()) {
    ++figures_.missing;
    return Complain(item, kKeyIsMissing);
  }
  std::sort(wanted.begin(), wanted.end());
  std::sort(read->values.begin(), read->values.end());
  if (!std::ranges::equal(read->values, wanted, IsSameValue)) {
    ++figures_.different;
    if (read->values.size() == wanted.size()) return Complain(item, kKeyDiffers);
    return Complain(
        item, absl::StrCat("the key holds ", read->values.size(), " versions, and the file says ", wanted.size()));
  }
  if (expiry.has_value()) {
    ++figures_.different;
    return Complain(item, *expiry);
  }
  ++figures_.equal;
  figures_.bytes += item.bytes;
}

absl::Status VerifyRun::Wait() {
  std::unique_lock lock(mutex_);
  ended_.wait(lock, [&] { return in_flight_ == 0; });
  health_.End();
  return health_.verdict();
}

RunHealth::Trouble VerifyRun::trouble() const {
  std::lock_guard lock(mutex_);
  return health_.trouble();
}

VerifyFigures VerifyRun::figures() const {
  std::lock_guard lock(mutex_);
  return figures_;
}

}  // namespace henge::cli

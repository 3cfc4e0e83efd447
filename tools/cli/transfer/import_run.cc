#include "tools/cli/transfer/import_run.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "tools/cli/transfer/part_order.h"
#include "tools/cli/transfer/rules/record_fit.h"
#include "tools/cli/transfer/typed_write.h"

namespace henge::cli {
namespace {

// A sequencer takes about as long for a member, however short, as for so many bytes.
constexpr uint64_t kWeightOfMemberBytes = 512;

// A read that may be done without gets this part of the timeout. Once owners are known to be missing, it gets less:
// each such read lasts until its deadline, and holds a place of the window meanwhile.
constexpr int kReadParts = 2;
constexpr int kReadPartsWithoutOwners = 10;

bool IsOutOfReach(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
}

CallOptions WithPartOfTime(CallOptions options, int parts) {
  if (options.timeout.has_value()) options.timeout = std::max(*options.timeout / parts, Millis(1));
  return options;
}

// The options of a put that keeps the expiry of a version.
CallOptions WithExpiry(const CallOptions& options, const std::optional<int64_t>& expires_at_ms) {
  CallOptions with = options;
  if (!expires_at_ms.has_value()) return with;
  if (*expires_at_ms == 0) {
    with.ttl = Millis(0);
  } else {
    with.expires_at = std::chrono::system_clock::time_point(Millis(*expires_at_ms));
  }
  return with;
}

// No second version is added of a value that is there: it would be a sibling of itself.
void LeaveOut(const std::vector<std::string>& present, ImportRecord* record) {
  for (size_t i = record->values.size(); i-- > 0;) {
    if (std::find(present.begin(), present.end(), record->values[i]) == present.end()) continue;
    record->values.erase(record->values.begin() + static_cast<std::ptrdiff_t>(i));
    record->expires_at_ms.erase(record->expires_at_ms.begin() + static_cast<std::ptrdiff_t>(i));
  }
}

}  // namespace

ImportRun::ImportRun(Client client, CallOptions options, ImportMode mode, size_t in_flight_max, OnError on_error)
    : client_(std::move(client)),
      options_(std::move(options)),
      timeout_(options_.timeout.value_or(ClientOptions().timeout)),
      mode_(mode),
      mode_here_(mode),
      on_error_(std::move(on_error)),
      health_(in_flight_max) {}

ImportRun::~ImportRun() {
  Wait().IgnoreError();  // discarded: who cares for the verdict has asked for it
}

bool ImportRun::Add(uint64_t line, ImportRecord record) {
  if (mode_ == ImportMode::kMerge && record.context.empty() && !typed_) {
    // The other lines will have none either.
    std::lock_guard lock(mutex_);
    misuse_ = MergeWithoutContext(line);
    return false;
  }
  // Where owners have no stand-ins, or have answered before, they are more likely busy than gone.
  const Patience patience(timeout_, /*awaits_owners=*/typed_ || figures().written > 0);
  auto item = std::make_shared<Item>(Item{.line = line, .record = std::move(record), .patience = patience});
  item->bytes = item->record.key.size() + ValueBytes(item->record);
  item->weight = item->bytes;
  if (item->record.collection.has_value()) {
    for (const auto& rows : item->record.collection->sections) item->weight += kWeightOfMemberBytes * rows.size();
  }
  {
    std::unique_lock lock(mutex_);
    ended_.wait(lock, [&] {
      const bool room = pace_.HasRoomFor(item->weight);
      const bool free = in_flight_ < health_.window() && keys_.count(item->record.key) == 0;
      return (room && free) || !health_.verdict().ok();
    });
    if (!health_.verdict().ok()) return false;
    if (!item->record.begins_key() && !Continues(item)) return true;
    if (!item->record.ends_key()) last_part_ = item;
    ++in_flight_;
    pace_.Begin(item->weight);
    item->begun = SendPace::Clock::now();
    keys_.insert(item->record.key);
    open_lines_.insert(item->line);
  }
  if (const absl::Status fits = CheckRecordShape(item->record, options_.bucket, typed_); !fits.ok()) {
    End(item, fits);
  } else if (typed_) {
    WriteTyped(item);
  } else if (mode_here_ == ImportMode::kBlind) {
    Write(item);
  } else if (mode_here_ == ImportMode::kIfAbsent) {
    WriteIfAbsent(item);
  } else {
    Read(item);
  }
  return true;
}

absl::Status ImportRun::UseBucket(const BucketOptions& bucket) {
  HENGE_RETURN_IF_ERROR(Wait());
  options_.bucket = bucket.name;
  typed_ = bucket.kind == "typed" || bucket.kind == "cache";
  // Elsewhere the run reads by itself, if it is to.
  options_.blind = !typed_;
  const bool has_siblings = bucket.conflict == NameOf(ConflictPolicy::kSiblings) && !typed_;
  sloppy_ = bucket.mode != NameOf(BucketMode::kStrict) && !options_.quorum.strict;
  mode_here_ = mode_ == ImportMode::kMerge && !has_siblings ? ImportMode::kIfAbsent : mode_;
  return absl::OkStatus();
}

void ImportRun::AddBad(uint64_t line, const absl::Status& why) {
  std::lock_guard lock(mutex_);
  ++figures_.failed;
  on_error_(line, nullptr, why);
}

absl::Status ImportRun::Wait() {
  std::unique_lock lock(mutex_);
  ended_.wait(lock, [&] { return in_flight_ == 0; });
  health_.End();
  return misuse_.ok() ? health_.verdict() : misuse_;
}

bool ImportRun::Continues(const ItemPtr& item) {
  if (last_part_ == nullptr) {  // --skip has left out the first part
    ++figures_.failed;
    on_error_(item->line, nullptr, PartWithoutStart(item->record));
    last_part_ = item;
  }
  // All parts count as the line of the first, so a resumed import begins the key again.
  item->line = last_part_->line;
  return last_part_->goes_on;
}

CallOptions ImportRun::OptionsOf(const Item& item) const {
  CallOptions options = options_;
  options.timeout = item.patience.timeout();
  return options;
}

void ImportRun::WriteTyped(const ItemPtr& item) {
  const ImportRecord& record = item->record;
  const bool if_absent = mode_here_ == ImportMode::kIfAbsent && record.begins_key();
  // Puts share one stream, which is faster than a call for each record.
  const bool fits_put = !record.collection.has_value() && !record.key.empty() && ValueBytes(record) <= kValueBytesMax;
  if (fits_put && !if_absent && item->next_value == 0) return Write(item);
  WriteTypedRecord(client_, options_.bucket, item->patience, record, if_absent,
                   [this, item](const absl::Status& status) {
                     item->kept = absl::IsAlreadyExists(status);
                     End(item, item->kept ? absl::OkStatus() : status);
                   });
}

void ImportRun::Read(const ItemPtr& item) {
  const int parts = owners_missing_ ? kReadPartsWithoutOwners : kReadParts;
  const CallOptions options = WithPartOfTime(OptionsOf(*item), sloppy_ ? parts : 1);
  client_.GetAsync(item->record.key, options, [this, item](absl::StatusOr<ReadResult> read) {
    if (read.ok()) return OnRead(item, *std::move(read));
    if (sloppy_ && absl::IsUnavailable(read.status())) owners_missing_ = true;
    if (!(sloppy_ && owners_missing_) && item->patience.Extend(read.status())) return Read(item);
    if (!sloppy_ || !IsOutOfReach(read.status())) return End(item, read.status());
    ReadOneOwner(item);
  });
}

void ImportRun::ReadOneOwner(const ItemPtr& item) {
  item->unread = true;
  item->begun = SendPace::Clock::now();  // the wait for missing owners is no sign of load
  CallOptions options = WithPartOfTime(OptionsOf(*item), kReadParts);
  options.quorum.replicas = 1;
  client_.GetAsync(item->record.key, options, [this, item](absl::StatusOr<ReadResult> read) {
    if (!read.ok() && !IsOutOfReach(read.status())) return End(item, read.status());
    OnRead(item, std::move(read).value_or(ReadResult()));
  });
}

void ImportRun::OnRead(const ItemPtr& item, ReadResult read) {
  // What a single owner has may not be on a quorum. A sibling too many is better than a write that can get lost.
  if (mode_ != ImportMode::kReplace && !item->unread) {
    LeaveOut(read.values, &item->record);
    if (item->record.values.empty()) return End(item, absl::OkStatus());
  }
  if (mode_ == ImportMode::kMerge) item->context = item->record.context;
  if (mode_ == ImportMode::kReplace) item->context = std::move(read.context);
  Write(item);
}

// A read and a put would not do. In a bucket without siblings, the put would replace what others write in between.
void ImportRun::WriteIfAbsent(const ItemPtr& item) {
  const auto unless_found = [item](const ReadResult& now) {
    return now.found() ? Change::Nothing() : Change::Write(item->record.values.back());
  };
  const CallOptions options = WithExpiry(OptionsOf(*item), item->record.expires_at_ms.back());
  client_.UpdateAsync(item->record.key, unless_found, nullptr, options, [this, item](const WriteResult& result) {
    item->kept = result.ok() && result.outcome == Outcome::kNotApplied;
    if (item->kept) return End(item, absl::OkStatus());
    ++item->next_value;
    OnWritten(item, result);
  });
}

// Each version replaces what the context covers. The context doesn't cover the version before it, so they become
// siblings again. Reads show the newest first, so the last one in the list is written first.
void ImportRun::Write(const ItemPtr& item) {
  const ImportRecord& record = item->record;
  const size_t i = record.values.size() - ++item->next_value;
  const CallOptions options = WithExpiry(OptionsOf(*item), record.expires_at_ms[i]);
  client_.PutAsync(record.key, record.values[i], item->context, options,
                   [this, item](const WriteResult& result) { OnWritten(item, result); });
}

void ImportRun::OnWritten(const ItemPtr& item, const WriteResult& result) {
  // A new sequencer may not know whether the put has run. Twice does no harm.
  if (typed_ && absl::IsUnknown(result.status)) return WriteTyped(item);
  // With --if-absent, a first sibling that has arrived would keep the others out.
  const bool may_repeat = mode_here_ != ImportMode::kIfAbsent || item->record.values.size() == 1;
  if (may_repeat && item->patience.Extend(result.status)) {
    item->next_value = 0;
    if (typed_) return WriteTyped(item);
    // The put may have been applied. After a new read, it doesn't become a sibling of itself.
    return mode_here_ == ImportMode::kIfAbsent ? WriteIfAbsent(item) : Read(item);
  }
  const bool expired = absl::IsOutOfRange(result.status);
  item->any_written |= result.ok();
  if (!result.ok() && !expired) return End(item, result.status);
  if (item->next_value < item->record.values.size()) return Write(item);
  End(item, item->any_written ? absl::OkStatus() : result.status);
}

void ImportRun::End(const ItemPtr& item, const absl::Status& status) {
  std::lock_guard lock(mutex_);
  --in_flight_;
  pace_.End(item->weight, item->begun, SendPace::Clock::now());
  keys_.erase(item->record.key);
  const bool expired = absl::IsOutOfRange(status);
  const bool settled = status.ok() || expired || absl::IsInvalidArgument(status);
  item->goes_on = status.ok() && !item->kept && !item->record.ends_key();
  if (settled && !item->goes_on) open_lines_.erase(item->line);
  const bool at_fault = health_.Note(item->line, expired ? absl::OkStatus() : status, pace_.ShareOf(item->weight));
  if (item->kept) {
    ++figures_.kept;
  } else if (status.ok()) {
    if (!item->goes_on) ++figures_.written;
    if (item->unread && item->any_written) ++figures_.unread;
    figures_.bytes += item->bytes;
  } else if (expired) {
    ++figures_.expired;
  } else {
    ++figures_.failed;
    if (!item->record.begins_key()) {
      const std::string why = absl::StrCat("part ", item->record.collection->number,
                                           " failed, so the key is incomplete: ", status.message());
      on_error_(item->line, &item->record.key, absl::Status(status.code(), why));
    } else if (at_fault || typed_) {
      on_error_(item->line, &item->record.key, status);
    }
  }
  ended_.notify_all();
}

RunHealth::Trouble ImportRun::trouble() const {
  std::lock_guard lock(mutex_);
  return health_.trouble();
}

ImportFigures ImportRun::figures() const {
  std::lock_guard lock(mutex_);
  return figures_;
}

uint64_t ImportRun::first_open_line(uint64_t lines_read) const {
  std::lock_guard lock(mutex_);
  return open_lines_.empty() ? lines_read + 1 : *open_lines_.begin();
}

}  // namespace henge::cli

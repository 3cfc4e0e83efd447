#include "tools/cli/transfer/verify_run.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "tools/cli/transfer/collection_reader.h"

namespace henge::cli {
namespace {

bool IsOfOtherType(const absl::Status& status) { return absl::StrContains(status.message(), "WRONGTYPE"); }

}  // namespace

VerifyRun::VerifyRun(Client client, CallOptions options, size_t in_flight_max, OnComplaint on_complaint)
    : client_(std::move(client)),
      options_(std::move(options)),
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
  {
    std::unique_lock lock(mutex_);
    ended_.wait(lock, [&] { return in_flight_ < health_.window() || !health_.verdict().ok(); });
    if (!health_.verdict().ok()) return false;
    ++in_flight_;
  }
  auto wanted = std::make_shared<ImportRecord>(std::move(record));
  // Only commands can name the empty key.
  if (wanted->collection.has_value() || wanted->key.empty()) {
    const Redis redis(client_, {.bucket = options_.bucket, .timeout = options_.timeout});
    redis.ExecuteBatchAsync({.commands = {{wanted->collection.has_value() ? "HGETALL" : "GET", wanted->key}}},
                            [this, line, wanted](const RedisResult& read) {
                              std::lock_guard lock(mutex_);
                              JudgeTyped(line, *wanted, read);
                              --in_flight_;
                              ended_.notify_all();
                            });
    return true;
  }
  client_.GetAsync(wanted->key, options_, [this, line, wanted](absl::StatusOr<ReadResult> read) {
    std::lock_guard lock(mutex_);
    Judge(line, *wanted, read);
    --in_flight_;
    ended_.notify_all();
  });
  return true;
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

void VerifyRun::AddPart(uint64_t line, const ImportRecord& record) {
  if (record.begins_key()) wanted_ = {};
  wanted_.Add(*record.collection);
  if (!record.ends_key()) return;
  const Redis redis(client_, {.bucket = options_.bucket, .timeout = options_.timeout});
  CollectionDigest held;
  const absl::StatusOr<bool> found =
      ReadCollection({record.key, record.collection->type}, CallerOf(redis), [&held](const CollectionPart& part) {
        held.Add(part);
        return absl::OkStatus();
      });
  const bool missing = found.ok() && !*found && redis.Execute({"TYPE", record.key}).value().text == "none";
  std::lock_guard lock(mutex_);
  if (health_.Note(line, found.status())) on_complaint_(line, std::string(found.status().message()));
  if (!found.ok()) {
    ++figures_.failed;
  } else if (held.Matches(wanted_)) {
    ++figures_.equal;
    figures_.bytes += record.key.size() + wanted_.bytes();
  } else {
    ++(missing ? figures_.missing : figures_.different);
    on_complaint_(line, missing ? "the key isn't there" : "the key holds another value than the file says");
  }
}

void VerifyRun::JudgeTyped(uint64_t line, const ImportRecord& wanted, const RedisResult& read) {
  const bool at_fault = health_.Note(line, read.status);
  if (!read.ok()) {
    ++(IsOfOtherType(read.status) ? figures_.different : figures_.failed);
    if (at_fault) on_complaint_(line, std::string(read.status.message()));
    return;
  }
  const std::vector<RedisValue>& parts = read.value().elements;
  if (wanted.collection.has_value() ? parts.empty() : read.value().is_null()) {
    ++figures_.missing;
    return on_complaint_(line, "the key isn't there");
  }
  std::map<std::string_view, std::string_view> ours, theirs;
  if (wanted.collection.has_value()) {
    for (const MemberRow& field : wanted.collection->sections[kHashFields]) ours[field[0]] = field[1];
  }
  for (size_t i = 1; i < parts.size(); i += 2) theirs[parts[i - 1].text] = parts[i].text;
  if (wanted.collection.has_value() ? ours != theirs : wanted.values != std::vector{read.value().text}) {
    ++figures_.different;
    return on_complaint_(line, "the key holds another value than the file says");
  }
  ++figures_.equal;
  figures_.bytes += wanted.key.size() + ValueBytes(wanted);
}

void VerifyRun::Judge(uint64_t line, ImportRecord& wanted, absl::StatusOr<ReadResult>& read) {
  const bool at_fault = health_.Note(line, read.status());
  if (!read.ok()) {
    ++(IsOfOtherType(read.status()) ? figures_.different : figures_.failed);
    if (at_fault) on_complaint_(line, std::string(read.status().message()));
    return;
  }
  figures_.answered_min = any_read_ ? std::min(figures_.answered_min, read->facts.answered) : read->facts.answered;
  any_read_ = true;
  figures_.behind += read->facts.stale;
  if (!read->found()) {
    ++figures_.missing;
    return on_complaint_(line, "the key isn't there");
  }
  std::sort(wanted.values.begin(), wanted.values.end());
  std::sort(read->values.begin(), read->values.end());
  if (read->values != wanted.values) {
    ++figures_.different;
    return on_complaint_(line, read->values.size() == wanted.values.size()
                                   ? "the key holds another value than the file says"
                                   : absl::StrCat("the key holds ", read->values.size(),
                                                  " versions, and the file says ", wanted.values.size()));
  }
  ++figures_.equal;
  figures_.bytes += wanted.key.size();
  for (const std::string& value : wanted.values) figures_.bytes += value.size();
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

#include "tools/cli/transfer/omitted_members.h"

#include <algorithm>
#include <string>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"

namespace henge::cli {
namespace {

constexpr size_t kKeysAheadMax = 32;
constexpr size_t kCommandsOfKeyAhead = 4;
constexpr int kExportAttemptsMax = 3;
// The maximum number of timeouts that are tolerated for one key. The node that serves a collection must first load it
// into memory, which takes seconds for each million members.
constexpr int kTimeoutsOfLoadMax = 12;

// Converts a reply to PEXPIRETIME to Unix milliseconds, where 0 means never.
int64_t ExportedExpiry(const RedisValue& reply) { return std::clamp<int64_t>(reply.integer, 0, kExpiresAtMsMax); }

bool HasTimedOut(const absl::Status& status) { return absl::IsDeadlineExceeded(status) || absl::IsUnavailable(status); }

absl::Status NoMajorityError() {
  return absl::FailedPreconditionError("its members can't be read while most of its owners don't answer");
}

}  // namespace

absl::StatusOr<KeyCopy> OmittedMembers::Read(std::span<const ScanItem> items) {
  HENGE_CHECK(!items.empty());
  const std::string& key = items[0].key;
  if (ahead_.empty() && lost_.Has(key)) return NoMajorityError();
  if (ahead_.empty()) ReadAhead(items);
  HENGE_CHECK(!ahead_.empty());
  std::optional<Glance> glance = std::move(ahead_.front());
  ahead_.pop_front();
  bool may_fit_reply = true;
  for (int attempt = 0; attempt < kExportAttemptsMax; ++attempt) {
    if (attempt > 0 || !glance.has_value()) {
      HENGE_ASSIGN_OR_RETURN(glance, GlanceAt(key));
    }
    const std::string type = glance->read.type;
    if (type == "none") return KeyCopy();
    if (type != "string" || items[0].type == type) {
      absl::StatusOr<KeyCopy> paged = ReadUnchanged(*std::exchange(glance, std::nullopt));
      if (!absl::IsAborted(paged.status())) return paged;
      if (!may_fit_reply) continue;
    }
    absl::StatusOr<KeyCopy> whole = ReadAtOnce(key, type);
    if (whole.ok()) return whole;
    may_fit_reply = !absl::IsFailedPrecondition(whole.status());
  }
  return ReadChanging(key);
}

void OmittedMembers::ReadAhead(std::span<const ScanItem> items) {
  RedisBatch batch;
  std::vector<CollectionRead> reads;
  for (size_t i = 0; i < items.size() && reads.size() < kKeysAheadMax; ++i) {
    if (!items[i].members_omitted) continue;
    const std::string& key = items[i].key;
    if (!reads.empty() && lost_.Has(key)) break;
    reads.push_back({key, items[i].type});
    batch.commands.push_back({"WATCH", key});
    batch.commands.push_back({"PEXPIRETIME", key});
    batch.commands.push_back(reads.back().FirstCommand());
    batch.commands.push_back({"WATCH", key});
  }
  RedisResult result = redis_.ExecuteBatch(std::move(batch));
  if (HasTimedOut(result.status)) lost_.Poll();
  ahead_.resize(reads.size());
  for (size_t i = 0; result.ok() && i < reads.size(); ++i) {
    const std::span<RedisValue> replies = std::span(result.values).subspan(i * kCommandsOfKeyAhead);
    if (replies[0].integer != replies[3].integer) continue;
    reads[i].first_reply = std::move(replies[2]);
    ahead_[i] = Glance{std::move(reads[i]), replies[0].integer, ExportedExpiry(replies[1])};
  }
}

absl::StatusOr<OmittedMembers::Glance> OmittedMembers::GlanceAt(const std::string& key) const {
  for (int timeouts = 1;; ++timeouts) {
    if (lost_.Has(key)) return NoMajorityError();
    const RedisResult seen = redis_.ExecuteBatch({.commands = {{"WATCH", key}, {"TYPE", key}, {"PEXPIRETIME", key}}});
    if (seen.ok()) return Glance{{key, seen.values[1].text}, seen.values[0].integer, ExportedExpiry(seen.values[2])};
    if (!HasTimedOut(seen.status)) return seen.status;
    if (timeouts == kTimeoutsOfLoadMax) return absl::FailedPreconditionError(seen.status.message());
    lost_.Poll();
  }
}

absl::StatusOr<KeyCopy> OmittedMembers::ReadUnchanged(Glance glance) const {
  RedisBatch batch{.commands = {}, .transaction = true, .watched = {{glance.read.key, glance.version}}};
  const CommandCaller call = [&](const std::vector<std::string>& command) -> absl::StatusOr<RedisValue> {
    batch.commands = {command};
    RedisResult result = redis_.ExecuteBatch(batch);
    if (!result.ok()) return result.status;
    return std::move(result.values.front());
  };
  KeyCopy copy{.expires_at_ms = glance.expires_at_ms};
  HENGE_RETURN_IF_ERROR(ReadCollection(std::move(glance.read), call, copy.parts.sink()).status());
  return copy;
}

absl::StatusOr<KeyCopy> OmittedMembers::ReadAtOnce(const std::string& key, const std::string& type) const {
  RedisResult result = redis_.ExecuteBatch(
      {.commands = {{"TYPE", key}, {"PEXPIRETIME", key}, WholeReadCommand(key, type)}, .transaction = true});
  if (result.outcome == Outcome::kApplied && result.value().text != type) {
    if (result.value().text == "none") return KeyCopy();
    return absl::AbortedError("its type has changed");
  }
  HENGE_RETURN_IF_ERROR(result.status);
  KeyCopy copy{.expires_at_ms = ExportedExpiry(result.values[1])};
  if (type == "hash") HENGE_RETURN_IF_ERROR(ReadFieldExpiries(key, CallerOf(redis_), result.values[2].elements));
  HENGE_RETURN_IF_ERROR(copy.TakeWhole(key, type, std::move(result.values[2])));
  return copy;
}

absl::StatusOr<KeyCopy> OmittedMembers::ReadChanging(const std::string& key) const {
  HENGE_ASSIGN_OR_RETURN(const Glance before, GlanceAt(key));
  const std::string& type = before.read.type;
  if (type == "none") return KeyCopy();
  if (type != "list") {
    KeyCopy copy{.of_one_instant = false};
    HENGE_RETURN_IF_ERROR(ReadCollection(before.read, CallerOf(redis_), copy.parts.sink()).status());
    HENGE_ASSIGN_OR_RETURN(const Glance after, GlanceAt(key));
    if (after.read.type == "none") return KeyCopy();
    copy.expires_at_ms = after.expires_at_ms;
    if (after.read.type == type) return copy;
  }
  return absl::FailedPreconditionError(
      "it keeps changing, and can't be read in one reply: pause its clients, or take a backup");
}

}  // namespace henge::cli

#include "tools/cli/transfer/typed_write.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "tools/cli/transfer/rules/record_fit.h"

namespace henge::cli {
namespace {

constexpr int kTypedWriteAttemptsMax = 5;

using CommandList = std::vector<std::vector<std::string>>;

void AddStreamCommands(const std::string& key, const CollectionPart& part, CommandList& commands) {
  if (part.number == 1 && part.sections[kStreamEntries].empty()) {
    // XGROUP CREATE with MKSTREAM is the only way to create a stream without an entry.
    commands.push_back({"XGROUP", "CREATE", key, "", "0", "MKSTREAM"});
    commands.push_back({"XGROUP", "DESTROY", key, ""});
  }
  for (const MemberRow& row : part.sections[kStreamEntries]) {
    commands.push_back({"XADD", key});
    commands.back().insert(commands.back().end(), row.begin(), row.end());
  }
  for (const MemberRow& row : part.sections[kStreamState]) {
    commands.push_back({"XSETID", key, row[0], "ENTRIESADDED", row[1], "MAXDELETEDID", row[2]});
  }
  for (const MemberRow& row : part.sections[kStreamGroups]) {
    commands.push_back({"XGROUP", "DESTROY", key, row[0]});  // An earlier attempt may have created the group.
    commands.push_back({"XGROUP", "CREATE", key, row[0], row[1], "ENTRIESREAD", row[2]});
  }
  for (const MemberRow& row : part.sections[kStreamConsumers]) {
    commands.push_back({"XGROUP", "CREATECONSUMER", key, row[0], row[1]});
  }
  for (const MemberRow& row : part.sections[kStreamPending]) {
    commands.push_back(
        {"XCLAIM", key, row[0], row[1], "0", row[2], "TIME", row[3], "RETRYCOUNT", row[4], "FORCE", "JUSTID"});
  }
}

void AddPartCommands(const std::string& key, const CollectionPart& part, CommandList& commands) {
  if (part.number == 1) commands.push_back({"DEL", key});
  if (part.type == "stream") return AddStreamCommands(key, part, commands);
  if (part.type == "string" && part.number == 1) commands.push_back({"SET", key, ""});
  if (part.number == 1 && part.more && !part.sections[kStringPieces].empty()) {
    // SETBIT makes the string a bitmap, which a node stores in pieces. Any other string would be rewritten whole for
    // each part, until it reaches 8 MiB.
    const MemberRow& last = part.sections[kStringPieces].back();
    const uint64_t bits = 8 * (std::stoull(last[0]) + last[1].size());
    if (!last[1].empty()) commands.push_back({"SETBIT", key, absl::StrCat(bits - 1), "0"});
  }
  for (const MemberRow& piece : part.sections[kStringPieces]) commands.push_back({"SETRANGE", key, piece[0], piece[1]});
  constexpr std::pair<Section, const char*> kAdders[] = {
      {kHashFields, "HSET"}, {kSetMembers, "SADD"}, {kMemberScores, "ZADD"}, {kListItems, "RPUSH"}};
  for (const auto& [section, name] : kAdders) {
    if (part.sections[section].empty()) continue;
    std::vector<std::string> words = {name, key};
    for (const MemberRow& row : part.sections[section]) {
      words.insert(words.end(), row.begin(), row.begin() + std::ssize(kSectionForms[section].columns));
      if (section == kMemberScores) std::swap(words.back(), words[words.size() - 2]);
    }
    commands.push_back(std::move(words));
  }
  for (const MemberRow& field : part.sections[kHashFields]) {
    if (field.size() > 2) commands.push_back({"HPEXPIREAT", key, field[2], "FIELDS", "1", field[0]});
  }
}

RedisBatch BatchOfRecord(const ImportRecord& record) {
  RedisBatch batch{.commands = {}, .transaction = true};
  if (record.collection.has_value()) {
    AddPartCommands(record.key, *record.collection, batch.commands);
  } else {
    batch.commands.push_back({"SET", record.key, record.values.front()});
  }
  const std::optional<int64_t>& expiry = record.expires_at_ms.front();
  if (expiry == 0) batch.commands.push_back({"PERSIST", record.key});
  if (expiry > 0) batch.commands.push_back({"PEXPIREAT", record.key, absl::StrCat(*expiry)});
  return batch;
}

// Writes one record, with retries. The callbacks of its requests in flight keep the object alive.
class TypedWrite : public std::enable_shared_from_this<TypedWrite> {
 public:
  TypedWrite(const Client& client, std::string bucket, Patience retry_timeout, const ImportRecord& record,
             bool if_absent, TypedWriteDone done)
      : client_(client),
        bucket_(std::move(bucket)),
        retry_timeout_(retry_timeout),
        key_(record.key),
        batch_(BatchOfRecord(record)),
        if_absent_(if_absent),
        has_more_(!record.ends_key()),
        done_(std::move(done)) {
    if (!record.begins_key()) {
      const CollectionPart& part = *record.collection;
      appended_ = std::ssize(part.sections[kListItems]) + std::ssize(part.sections[kStreamEntries]);
      if (appended_ > 0) measure_ = part.type == "list" ? "LLEN" : "XLEN";
    }
    // A request that timed out may still run later. WATCH makes it fail if the key has changed since, so that it can't
    // run after a later part of the same collection.
    watches_ = if_absent || (record.begins_key() ? has_more_ : appended_ > 0);
  }

  void Attempt() {
    ++attempts_;
    if (!watches_) return Write();
    Target().ExecuteBatchAsync({.commands = {{"WATCH", key_}, {measure_, key_}}},
                               [self = shared_from_this()](const RedisResult& seen) { self->OnSeen(seen); });
  }

 private:
  Redis Target() const { return Redis(client_, {.bucket = bucket_, .timeout = retry_timeout_.timeout()}); }

  void OnSeen(const RedisResult& seen) {
    if (!seen.ok()) return OnEnded(seen);
    const int64_t size = seen.values[1].integer;
    if (may_have_run_ && size != size_before_) {
      if (appended_ > 0 && size == size_before_ + appended_) return done_(absl::OkStatus());
      if (appended_ > 0 || (if_absent_ && has_more_)) {
        return done_(absl::UnknownError("a reply was lost, and the key has changed: delete it, and import it again"));
      }
    }
    if (if_absent_ && size != 0) return done_(absl::AlreadyExistsError("the key holds a value"));
    size_before_ = size;
    batch_.watched = {{key_, seen.values[0].integer}};
    Write();
  }

  void Write() {
    Target().ExecuteBatchAsync(batch_, [self = shared_from_this()](const RedisResult& result) {
      self->may_have_run_ |= result.outcome == Outcome::kUnknown;
      self->OnEnded(result);
    });
  }

  void OnEnded(const RedisResult& result) {
    // Repeating the transaction is harmless unless it appends to a list or a stream. In that case, OnSeen() first finds
    // out from the key's length whether the earlier attempt has run.
    const bool lost =
        (absl::IsUnavailable(result.status) || absl::IsUnknown(result.status)) && result.outcome == Outcome::kUnknown;
    if (retry_timeout_.Extend(result.status)) return Attempt();
    if ((lost || absl::IsAborted(result.status)) && attempts_ < kTypedWriteAttemptsMax) return Attempt();
    const bool refused = absl::IsFailedPrecondition(result.status) || absl::IsOutOfRange(result.status);
    done_(refused ? absl::InvalidArgumentError(result.status.message()) : result.status);
  }

  const Client& client_;
  const std::string bucket_;
  Patience retry_timeout_;
  const std::string key_;
  RedisBatch batch_;
  const bool if_absent_;
  const bool has_more_;
  const TypedWriteDone done_;
  bool watches_ = false;
  const char* measure_ = "EXISTS";
  // The number of list items or stream entries that this record appends. 0 for the first record of a key.
  int64_t appended_ = 0;
  int64_t size_before_ = 0;
  bool may_have_run_ = false;
  int attempts_ = 0;
};

}  // namespace

void WriteTypedRecord(const Client& client, const std::string& bucket, Patience retry_timeout,
                      const ImportRecord& record, bool if_absent, TypedWriteDone done) {
  if (const absl::Status fits = CheckValueSizes(record, /*typed=*/true); !fits.ok()) return done(fits);
  // PEXPIREAT with a time in the past would delete the key's current value.
  if (HasExpired(record, absl::ToUnixMillis(absl::Now()))) return done(absl::OutOfRangeError("it has expired"));
  std::make_shared<TypedWrite>(client, bucket, retry_timeout, record, if_absent, std::move(done))->Attempt();
}

}  // namespace henge::cli

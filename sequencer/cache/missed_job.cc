#include "sequencer/cache/missed_job.h"

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "core/base/check.h"

namespace henge {
namespace {

class EmptyCache final : public Keyspace {
 public:
  EmptyCache(const JobDatabase& database, int64_t now_ms) : database_(database), now_ms_(now_ms) {}

  int64_t now_ms() const override { return now_ms_; }
  uint64_t Random() override { return 0; }
  const JobDatabase& database() const override { return database_; }
  bool Select(int number) override { return number == database_.number; }
  KeyType TypeOf(std::string_view) override { return KeyType::kNone; }
  int64_t ExpiresAt(std::string_view) override { return 0; }
  int64_t VersionOf(std::string_view) override { return 0; }
  bool HasChanged(std::string_view, int64_t version) override { return version != 0; }
  std::string_view Text(std::string_view) override { return {}; }
  bool is_cache() const override { return true; }
  void NoteRead(std::string_view, bool) override { ++misses; }

  std::vector<std::string> AllKeys() override {
    aborted_ = true;
    return {};
  }
  void Delete(std::string_view) override { aborted_ = true; }
  void SetExpiry(std::string_view, int64_t) override { aborted_ = true; }
  void SetText(std::string_view, std::string) override { aborted_ = true; }
  void SetBits(std::string_view, std::string) override { aborted_ = true; }
  void Add(std::string_view, int64_t) override { aborted_ = true; }
  void Publish(ChannelMessage) override { aborted_ = true; }
  void Abort(std::string) override { aborted_ = true; }
  bool aborted() const override { return aborted_; }

  uint64_t misses = 0;

 private:
  const JobDatabase& database_;
  const int64_t now_ms_;
  bool aborted_ = false;
};

}  // namespace

std::optional<JobResult> RunAsMisses(const SequencedRequest& request, int64_t now_ms, CommandRunner& runner,
                                     CacheMetrics& metrics) {
  const CommandJob& reads = request.job;
  if (reads.wait.has_value()) return std::nullopt;
  // The client's role is lowered to kRead, so that the reply never grants the client the right to compute and store the
  // missing value.
  HENGE_CHECK(!reads.databases.empty());
  const JobDatabase& selected = reads.databases[0];
  const JobDatabase database{selected.number, selected.bucket, std::min(selected.role, Role::kRead)};
  EmptyCache keys(database, now_ms);
  JobResult result{.exclusive = false};
  if (reads.transaction) runner.RunTransaction(reads, keys, &result.replies.emplace_back());
  for (size_t i = 0; !reads.transaction && i < reads.commands.size(); ++i) {
    runner.Run(reads.commands[i], keys, reads.protocol, &result.replies.emplace_back());
    // The job ends after a script, which may take long and have a large reply.
    if (absl::StartsWithIgnoreCase(reads.commands[i][0], "eval")) break;
  }
  if (keys.aborted()) return std::nullopt;
  metrics.misses += keys.misses * request.readers;
  return result;
}

}  // namespace henge

// A benchmark target that reaches a linearizable bucket of a Henge cluster through the SDK. Each put is a
// compare-and-set on the last version seen of its key.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "henge/client.h"
#include "tools/bench/henge_target.h"
#include "tools/bench/target.h"
#include "tools/bench/version_table.h"

namespace henge::bench {

class LinearizableTarget : public BenchTarget {
 public:
  LinearizableTarget(Client client, const HengeTargetOptions& options)
      : client_(std::move(client)),
        call_options_{.bucket = options.bucket, .quorum = options.quorum},
        versions_(options.keys) {}

  std::string name() const override { return "henge, compare-and-set"; }

  void AsyncGet(uint64_t, std::string_view key, Done done) override {
    client_.GetAsync(key, call_options_, [done = std::move(done)](const absl::StatusOr<ReadResult>& read) {
      done({read.status(), read.ok() && read->found()});
    });
  }

  void AsyncPut(uint64_t index, std::string_view key, std::string_view value, Done done) override {
    client_.PutIfAsync(key, value, WriteCondition::Version(versions_.Of(index)), call_options_,
                       [this, index, done = std::move(done)](const WriteResult& result) {
                         if (!result.ok() && !absl::IsAborted(result.status)) return done({result.status});
                         versions_.Note(index, result.ok(), result.version);
                         done({});
                       });
  }

  std::vector<std::pair<std::string, uint64_t>> TakeNotes() override { return {versions_.TakeNote()}; }

 private:
  Client client_;
  const CallOptions call_options_;
  VersionTable versions_;
};

}  // namespace henge::bench

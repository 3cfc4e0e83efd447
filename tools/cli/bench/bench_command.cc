// bench: runs the load generator of bench/ on the cluster, in a bucket of its own or in one that stays.
#include "tools/bench/bench_command.h"

#include <CLI/App.hpp>
#include <chrono>
#include <memory>
#include <random>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/quick_build.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "henge/admin.h"
#include "tools/cli/bench/temporary_bucket.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/on_interrupt.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

constexpr std::chrono::milliseconds kSpreadPause{20};

// The settings of the bucket that the user named, for a new one.
absl::StatusOr<BucketOptions> LikeBucket(Context& context, const std::string& name) {
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  context.StayIn(ring.state().origin());
  const Bucket* model = ring.state().FindBucket(context.flags().bucket);
  if (model == nullptr) return NoSuchBucket(ring.state(), context.flags().bucket);
  if (model->cache.has_value()) {
    return BucketOptions{.name = name,
                         .ttl = std::chrono::milliseconds(static_cast<int64_t>(model->ttl_ms)),
                         .kind = "cache",
                         .placement = PlacementOf(*model),
                         .max_memory_bytes = model->cache->bytes_max,
                         .eviction = NameOf(model->cache->eviction),
                         .tablets = model->tablets.CountInWords()};
  }
  return BucketOptions{.name = name,
                       .conflict = NameOf(model->conflict),
                       .read_quorum = model->read_quorum,
                       .write_quorum = model->write_quorum,
                       .mode = NameOf(model->mode),
                       .durability = NameOf(model->durability),
                       .ttl = std::chrono::milliseconds(static_cast<int64_t>(model->ttl_ms)),
                       .kind = KindOf(*model),
                       .placement = model->typed ? PlacementOf(*model) : "",
                       .tablets = model->typed ? model->tablets.CountInWords() : ""};
}

// Waits until all members know the bucket, or the time is up: those that don't refuse it.
void AwaitSpread(const Context& context, const Client& client, uint64_t version) {
  const CommonFlags& flags = context.flags();
  const auto until = std::chrono::steady_clock::now() + flags.timeout;
  for (const NodeAddress& node : client.Nodes()) {
    while (std::chrono::steady_clock::now() < until) {
      const auto theirs = FetchClusterState(
          node.address, ForMember(flags.ForAdmin(), ClusterId(context.cluster()), MemberId(node.member)));
      if (!theirs.ok() || theirs->version >= version) break;
      std::this_thread::sleep_for(kSpreadPause);
    }
  }
}

// Somebody who measures must not take the figures of a quick build for those of the product.
void SayQuickBuilds(Context& context, const ClusterState& state) {
  std::vector<std::string> programs;
  for (const MemberAnswer& answer : AskMembers(state, context.flags().ForAdmin())) {
    if (answer.status.ok() && answer.status->figure("henge_quick_build") != 0) programs.push_back(answer.member->name);
  }
  if (kIsQuickBuild) programs.emplace_back("this command");
  if (!programs.empty()) context.Say(absl::StrCat(absl::StrJoin(programs, ", "), ": ", kQuickBuildAdvice));
}

absl::Status RunOn(Context& context, const bench::BenchFlags& flags, const std::string& bucket, Client client,
                   std::ostream& out) {
  bench::BenchCommand command;
  command.bucket = bucket;
  // If the state can't be had, the requests fail too, and the report tells why.
  if (const absl::StatusOr<Ring> ring = FetchRing(context); ring.ok()) {
    const Bucket* const model = ring->state().FindBucket(context.flags().bucket);
    command.linearizable = model != nullptr && model->linearizable();
    SayQuickBuilds(context, ring->state());
  }
  command.quorum = context.CallOptionsFor(client).quorum;
  command.flags = flags;
  command.flags.json = flags.json || context.output() == Output::kJson;
  return bench::RunBenchCommand(std::move(client), command, out, context.err(), context.terminal().redraws());
}

ExitCode BenchInPlace(Context& context, const bench::BenchFlags& flags) {
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  std::ostringstream results;  // a run that fails before it has any prints the document of the failure instead
  const absl::Status status = RunOn(context, flags, context.flags().bucket, *std::move(client), results);
  if (!results.str().empty()) context.out() << results.str();
  return status.ok() ? ExitCode::kOk : context.Fail(status);
}

ExitCode Bench(Context& context, const bench::BenchFlags& flags) {
  const CommonFlags& common = context.flags();
  const std::string name = absl::StrCat("bench-", Hex(std::random_device()()));
  TemporaryBucket own(common.endpoints, common.ForAdmin());
  // Before the first call to a node: threads that gRPC started earlier would take the signals.
  const OnInterrupt on_interrupt([&] {
    own.Drop().IgnoreError();  // discarded: the process ends, and nobody would read it
  });
  const auto bucket = LikeBucket(context, name);
  if (!bucket.ok()) return context.Fail(bucket.status());
  own.StayIn(context.cluster());
  const auto version = own.Create(*bucket);
  if (!version.ok()) return context.Fail(version.status());
  absl::Status status;
  std::ostringstream results;
  if (auto client = context.Connect(); client.ok()) {
    AwaitSpread(context, *client, *version);
    status = RunOn(context, flags, name, *std::move(client), results);
  } else {
    status = client.status();
  }
  if (absl::Status dropped = own.Drop(); !dropped.ok()) {
    context.Say(absl::StrCat("the bucket '", name, "' is left: remove it by 'henge bucket drop ", name, " --yes' (",
                             dropped.message(), ")"));
  }
  if (!results.str().empty()) context.out() << results.str();
  return status.ok() ? ExitCode::kOk : context.Fail(status);
}

}  // namespace

void DeclareBenchCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<bench::BenchFlags>();
  auto in_place = std::make_shared<bool>(false);
  CLI::App* command = app.add_subcommand(
      "bench", "Measure the cluster under load, in a temporary bucket with the settings of --bucket");
  bench::DeclareBenchFlags(*command, *flags);
  command->add_flag("--in-place", *in_place, "use --bucket itself, and leave the keys there");
  command->add_flag("--with-contexts", flags->with_contexts, "give each put the context of the key's last one");
  command->callback([&chosen, flags, in_place] {
    chosen = [flags, in_place](Context& context) {
      return *in_place ? BenchInPlace(context, *flags) : Bench(context, *flags);
    };
  });
}

}  // namespace henge::cli

// bucket: makes, lists, changes and drops buckets.
#include <CLI/App.hpp>
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/quantity.h"
#include "core/base/status_macros.h"
#include "core/model/messages/command_message.h"
#include "core/model/ring/bucket_changes.h"
#include "henge/admin.h"
#include "tools/cli/cluster/convert_command.h"
#include "tools/cli/cluster/tablet_list.h"
#include "tools/cli/common/bucket_quorums.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/command_tree.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/flags.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"
#include "tools/cli/sites/site_calls.h"
#include "tools/cli/sites/site_commands.h"
#include "tools/cli/sites/site_texts.h"

namespace henge::cli {
namespace {

using std::chrono::milliseconds;

struct BucketFlags {
  std::string action;
  std::string name;
  std::string kind;
  std::string placement;
  std::string tablets;
  std::string redis_db;
  std::string conflict;
  std::string mode;
  std::string durability;
  std::string ttl;
  std::string max_memory;
  std::string eviction;
  std::string writers;
  std::optional<uint32_t> read_quorum, write_quorum;
  bool shared = false;
  bool yes = false;
};

std::string QuorumText(uint32_t quorum) { return quorum == 0 ? "majority" : absl::StrCat(quorum); }

std::string TtlText(milliseconds ttl) {
  constexpr std::pair<int64_t, const char*> kUnits[] = {
      {86'400'000, "d"}, {3'600'000, "h"}, {60'000, "m"}, {1'000, "s"}};
  if (ttl.count() == 0) return "-";
  for (const auto& [unit, suffix] : kUnits) {
    if (ttl.count() % unit == 0) return absl::StrCat(ttl.count() / unit, suffix);
  }
  return absl::StrCat(ttl.count(), "ms");
}

std::string DatabaseText(const BucketView& bucket) {
  return bucket.redis_db.has_value() ? absl::StrCat(*bucket.redis_db) : "";
}

std::string BoundText(const BucketView& bucket) {
  return bucket.kind == "cache" ? HumanBytes(bucket.max_memory_bytes) : "";
}

std::string SharedText(const BucketView& bucket, const SitesView& sites) {
  const SitesView::OfBucket* const shared = FindSharedBucket(sites, bucket.name);
  return shared == nullptr ? "" : SharingText(*shared);
}

Json JsonOf(const BucketView& bucket, const SitesView& sites) {
  Json json = {{"name", bucket.name},
               {"id", bucket.id},
               {"kind", bucket.kind},
               {"conflict", bucket.conflict},
               {"read_quorum", bucket.read_quorum},
               {"write_quorum", bucket.write_quorum},
               {"mode", bucket.mode},
               {"durability", bucket.durability},
               {"ttl_ms", bucket.ttl.count()}};
  if (!bucket.placement.empty()) json["placement"] = bucket.placement;
  if (!bucket.tablets.empty()) json["tablets"] = bucket.tablets;
  if (bucket.redis_db.has_value()) json["redis_db"] = *bucket.redis_db;
  if (bucket.kind == "cache")
    json.update({{"max_memory_bytes", bucket.max_memory_bytes}, {"eviction", bucket.eviction}});
  if (const SitesView::OfBucket* const shared = FindSharedBucket(sites, bucket.name); shared != nullptr)
    json["shared"] = SharedBucketJson(*shared);
  return json;
}

ExitCode List(Context& context) {
  if (const absl::Status one = CheckOneCluster(context); !one.ok()) return context.Fail(one);
  auto buckets = ListBuckets(context.flags().endpoints, context.ForAdmin());
  if (!buckets.ok()) return context.Fail(buckets.status());
  if (context.output() == Output::kRaw) {
    for (const BucketView& bucket : *buckets) context.out() << bucket.name << '\n';
    return ExitCode::kOk;
  }
  const SitesView sites = SitesIfAny(context).value_or(SitesView());
  if (context.output() == Output::kJson) {
    Json json = Json::array();
    for (const BucketView& bucket : *buckets) json.push_back(JsonOf(bucket, sites));
    context.out() << PrettyJson(json) << '\n';
    return ExitCode::kOk;
  }
  using Align = Table::Align;
  Table table({{"NAME"},
               {"ID", Align::kRight},
               {"CONFLICT"},
               {"R", Align::kRight},
               {"W", Align::kRight},
               {"MODE"},
               {"DURABILITY"},
               {"TTL", Align::kRight},
               {"KIND"},
               {.title = "PLACEMENT", .only_if_used = true},
               {.title = "TABLETS", .only_if_used = true},
               {.title = "REDIS DB", .only_if_used = true},
               {.title = "MAX MEMORY", .only_if_used = true},
               {.title = "EVICTION", .only_if_used = true},
               {.title = "SHARED", .only_if_used = true}});
  std::map<std::string, std::string> tablets = SummarizeTablets(context);
  for (const BucketView& bucket : *buckets) {
    tablets.try_emplace(bucket.name, bucket.tablets);
    table.AddRow({bucket.name, absl::StrCat(bucket.id), bucket.kind == "typed" ? "merged" : bucket.conflict,
                  QuorumText(bucket.read_quorum), QuorumText(bucket.write_quorum), bucket.mode, bucket.durability,
                  TtlText(bucket.ttl), bucket.kind, bucket.placement, tablets[bucket.name], DatabaseText(bucket),
                  BoundText(bucket), bucket.eviction, SharedText(bucket, sites)});
  }
  table.Print(context.out());
  return ExitCode::kOk;
}

ExitCode ShowBucket(Context& context, const std::string& name) {
  if (const absl::Status one = CheckOneCluster(context); !one.ok()) return context.Fail(one);
  const auto buckets = ListBuckets(context.flags().endpoints, context.ForAdmin());
  if (!buckets.ok()) return context.Fail(buckets.status());
  const auto bucket = std::ranges::find(*buckets, name, &BucketView::name);
  if (bucket == buckets->end()) {
    return context.Fail(
        absl::NotFoundError(absl::StrCat("there is no bucket '", Escape(name), "': see 'henge bucket list'")));
  }
  const SitesView sites = SitesIfAny(context).value_or(SitesView());
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(JsonOf(*bucket, sites)) << '\n';
    return ExitCode::kOk;
  }
  const std::pair<const char*, std::string> rows[] = {{"name", bucket->name},
                                                      {"kind", bucket->kind},
                                                      {"conflict", bucket->kind == "versioned" ? bucket->conflict : ""},
                                                      {"placement", bucket->placement},
                                                      {"tablets", bucket->tablets},
                                                      {"redis db", DatabaseText(*bucket)},
                                                      {"max memory", BoundText(*bucket)},
                                                      {"eviction", bucket->eviction},
                                                      {"mode", bucket->mode},
                                                      {"read quorum", QuorumText(bucket->read_quorum)},
                                                      {"write quorum", QuorumText(bucket->write_quorum)},
                                                      {"durability", bucket->durability},
                                                      {"ttl", TtlText(bucket->ttl)},
                                                      {"shared", SharedText(*bucket, sites)}};
  for (const auto& [title, text] : rows) {
    if (!text.empty()) context.out() << absl::StrFormat("%-14s%s\n", title, text);
  }
  return ExitCode::kOk;
}

absl::StatusOr<int> ParseRedisDb(const std::string& text) {
  int number = kNoRedisDb;
  if (text == "none" || (absl::SimpleAtoi(text, &number) && number >= 0 && number < kRedisDatabases)) return number;
  return absl::InvalidArgumentError(absl::StrCat(
      "--redis-db: '", Escape(text), "' is no database: write a number from 0 to ", kRedisDatabases - 1, ", or none"));
}

absl::StatusOr<BucketOptions> OptionsOf(const BucketFlags& flags) {
  BucketOptions options{.name = flags.name,
                        .conflict = flags.conflict,
                        .read_quorum = flags.read_quorum,
                        .write_quorum = flags.write_quorum,
                        .mode = flags.mode,
                        .durability = flags.durability,
                        .kind = flags.kind,
                        .placement = flags.placement,
                        .eviction = flags.eviction,
                        .shared = flags.shared,
                        .writers = flags.writers,
                        .tablets = flags.tablets};
  if (!flags.max_memory.empty()) {
    options.max_memory_bytes = ParseByteSize(flags.max_memory);
    if (!options.max_memory_bytes.has_value()) {
      return absl::InvalidArgumentError(
          absl::StrCat("--max-memory: '", Escape(flags.max_memory), "' is no size: write one such as 256MiB"));
    }
  }
  if (!flags.redis_db.empty()) {
    HENGE_ASSIGN_OR_RETURN(options.redis_db, ParseRedisDb(flags.redis_db));
  }
  if (!flags.durability.empty()) {
    if (auto durability = ParseDurability(flags.durability); !durability.ok()) return durability.status();
  }
  if (!flags.ttl.empty()) {
    HENGE_ASSIGN_OR_RETURN(options.ttl, ParseTtl(flags.ttl));
  }
  return options;
}

// A usage error, or empty.
std::string Misuse(const BucketFlags& flags, bool is_shared) {
  const bool settings = flags.read_quorum.has_value() || flags.write_quorum.has_value() || !flags.mode.empty() ||
                        !flags.durability.empty() || !flags.ttl.empty() || !flags.redis_db.empty() ||
                        !flags.max_memory.empty() || !flags.eviction.empty();
  if (flags.name.empty()) return absl::StrCat("'bucket ", flags.action, "' needs the name of the bucket");
  if (flags.action == "set" && !settings) {
    return "'bucket set' needs something to change: --read-quorum, --write-quorum, --mode, --redis-db, --max-memory, "
           "--eviction, --durability or --ttl";
  }
  if (flags.action == "drop" && !flags.yes) {
    return absl::StrCat("dropping '", flags.name, "' removes all its keys forever", is_shared ? ", at all sites" : "",
                        ": confirm it with --yes");
  }
  return "";
}

// The members that don't know `version` yet, or don't answer. They refuse a new bucket until they know it.
std::vector<std::string> Behind(Context& context, uint64_t version) {
  auto encoded = FetchClusterState(context.flags().endpoints, context.ForAdmin());
  auto state = encoded.ok() ? ClusterState::Decode(encoded->state) : absl::StatusOr<ClusterState>(encoded.status());
  std::vector<std::string> behind;
  if (!state.ok() || context.flags().direct) return behind;
  for (const MemberAnswer& answer : AskMembers(*state, context.ForAdmin())) {
    const bool is_behind = answer.status.ok() ? answer.status->state_version < version : !answer.is_alive();
    if (is_behind) behind.push_back(answer.member->name);
  }
  return behind;
}

// In release 0.4, MOVE worked between any two spread databases.
void WarnOfPerSlotDatabases(Context& context, const std::string& name) {
  const std::vector<BucketView> buckets =
      ListBuckets(context.flags().endpoints, context.ForAdmin()).value_or(std::vector<BucketView>());
  const auto own = std::ranges::find(buckets, name, &BucketView::name);
  if (own == buckets.end() || own->kind != "typed" || !own->redis_db.has_value()) return;
  if (own->tablets.empty() || own->tablets == "per-slot") return;
  for (const BucketView& other : buckets) {
    if (other.kind != "typed" || !other.redis_db.has_value() || other.tablets != "per-slot") continue;
    context.Say(absl::StrCat("MOVE and COPY can't reach the database '", other.name,
                             "', which has other tablets. If you ", "need them, run 'henge bucket convert ", name,
                             " --tablets per-slot'"));
  }
}

void WarnOfQuorums(Context& context, const BucketFlags& flags, uint64_t version) {
  if (!flags.read_quorum.has_value() && !flags.write_quorum.has_value() && flags.mode.empty()) return;
  const absl::StatusOr<Ring> ring = FetchRing(context);
  const Bucket* const bucket =
      ring.ok() && ring->version().value() >= version ? ring->state().FindBucket(flags.name) : nullptr;
  if (bucket != nullptr) WarnOfQuorumGap(context, ring->state(), *bucket);
}

ExitCode Change(Context& context, const BucketFlags& flags) {
  const std::optional<SitesView> sites = flags.action == "drop" ? SitesIfAny(context) : std::nullopt;
  const bool is_shared = flags.shared || (sites.has_value() && FindSharedBucket(*sites, flags.name) != nullptr);
  if (std::string misuse = Misuse(flags, is_shared); !misuse.empty()) return context.UsageError(misuse);
  auto options = OptionsOf(flags);
  if (!options.ok()) return context.UsageError(std::string(options.status().message()));
  // A node of an older release would ignore the wish, and make a local bucket.
  if (const absl::Status site = flags.shared ? LookAtOwnSite(context).status() : absl::OkStatus(); !site.ok())
    return context.Fail(site);
  const std::string& endpoints = context.flags().endpoints;
  auto version = flags.action == "create" ? CreateBucket(endpoints, *options, context.ForAdmin())
                 : flags.action == "set"  ? SetBucket(endpoints, *options, context.ForAdmin())
                                          : DropBucket(endpoints, flags.name, context.ForAdmin());
  if (!version.ok()) return context.Fail(version.status());
  const std::vector<std::string> behind = Behind(context, *version);
  if (!flags.redis_db.empty() && flags.tablets.empty()) WarnOfPerSlotDatabases(context, flags.name);
  WarnOfQuorums(context, flags, *version);
  Json json = {
      {"bucket", flags.name}, {"action", flags.action}, {"state_version", *version}, {"members_behind", behind}};
  if (is_shared) json["sites_behind"] = AwaitSameMap(context);
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(json) << '\n';
    return ExitCode::kOk;
  }
  const char* done = flags.action == "create" ? "created" : flags.action == "set" ? "changed" : "dropped";
  context.out() << done << (is_shared ? " shared" : "") << " bucket '" << flags.name << "', cluster state version "
                << *version << '\n';
  if (flags.action == "set" && !flags.ttl.empty()) {
    context.Say("the TTL holds for later puts and touches; values that are there keep their expiry");
  }
  if (!behind.empty()) {
    context.Say(absl::StrCat("not heard of it yet: ", absl::StrJoin(behind, ", "),
                             "; until the change reaches them, they go by the previous version"));
  }
  return ExitCode::kOk;
}

void AddBucketSettings(CLI::App& command, BucketFlags& flags) {
  command.add_option("--read-quorum", flags.read_quorum, "R of a read that names none; 0 is a majority")
      ->transform(CLI::Validator(ReadWholeNumber, ""));
  command.add_option("--write-quorum", flags.write_quorum, "W of a write that names none; 0 is a majority")
      ->transform(CLI::Validator(ReadWholeNumber, ""));
  command.add_option("--mode", flags.mode, "sloppy, so that others may stand in for owners (default), or strict")
      ->check(CLI::IsMember({"sloppy", "strict"}));
  command
      .add_option("--durability", flags.durability, "fsync, so that writes are acknowledged when they are on the disks")
      ->type_name("LEVEL:{fsync}");
  command.add_option("--ttl", flags.ttl, "A put that names no expiry expires after this long; none for never")
      ->type_name("DURATION");
  command
      .add_option("--redis-db", flags.redis_db,
                  "The number of a typed, linearizable or cache bucket on the Redis port, or none")
      ->type_name("N");
  command.add_option("--max-memory", flags.max_memory, "The memory of a cache on each node, such as 256MiB")
      ->type_name("SIZE");
  command.add_option("--eviction", flags.eviction, "Which keys a full cache drops (default: allkeys-lru)")
      ->check(CLI::IsMember({"noeviction", "allkeys-lru", "volatile-lru", "allkeys-lfu", "volatile-ttl"}));
}

}  // namespace

void DeclareBucketCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<BucketFlags>();
  CLI::App& group =
      AddCommandGroup(app, "bucket", "Create, list, set, convert, share or drop buckets: namespaces of keys");
  const auto add = [&](const char* action, const char* description) -> CLI::App& {
    CLI::App& command = AddSubcommand(group, action, description, chosen, [flags, action](Context& context) {
      flags->action = action;
      return Change(context, *flags);
    });
    command.add_option("NAME", flags->name, "The bucket")->required();
    return command;
  };
  CLI::App& create = add("create", "Create a bucket");
  create
      .add_option("--kind", flags->kind,
                  "versioned, which always takes writes (default); typed, for the commands of Redis; linearizable, "
                  "for compare-and-set and locks; or cache, which lies only in memory")
      ->check(CLI::IsMember({"versioned", "linearizable", "typed", "cache"}));
  create
      .add_option("--placement", flags->placement,
                  "together, as one Redis (default of a typed bucket), or spread over the ring, as Redis Cluster "
                  "(default of a cache)")
      ->check(CLI::IsMember({"together", "spread"}));
  AddTabletsOption(create, flags->tablets);
  create
      .add_option("--conflict", flags->conflict,
                  "Keep concurrent versions as siblings (default), or the last writer's only, which is lossy")
      ->check(CLI::IsMember({"siblings", "lww"}));
  AddBucketSettings(create, *flags);
  CLI::Option* const shared = create.add_flag("--shared", flags->shared, "All sites get it (docs/guide/sites.md)");
  AddWritersOption(create, flags->writers)->needs(shared);
  AddSubcommand(group, "list", "Show the buckets and their settings", chosen, List);
  AddSubcommand(group, "show", "Show the settings of one bucket", chosen,
                [flags](Context& context) { return ShowBucket(context, flags->name); })
      .add_option("NAME", flags->name, "The bucket")
      ->required();
  AddBucketSettings(add("set", "Change the settings of a bucket"), *flags);
  DeclareConvertCommand(group, chosen);
  DeclareSharingCommands(group, chosen);
  add("drop", "Remove a bucket with all its keys")
      .add_flag("--yes", flags->yes, "Confirm that all keys of the bucket are lost");
}

}  // namespace henge::cli

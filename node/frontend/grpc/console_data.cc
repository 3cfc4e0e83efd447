#include "node/frontend/grpc/console_data.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <utility>

#include <google/protobuf/util/json_util.h>

#include "absl/strings/str_cat.h"
#include "core/base/figure_names.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/cluster_health.h"
#include "core/model/ring/cluster_state.h"
#include "henge/v1/console.pb.h"
#include "node/frontend/grpc/admin_rights.h"
#include "node/frontend/grpc/hot_key_report.h"
#include "node/frontend/grpc/orders/site_calls.h"
#include "node/model/problems.h"
#include "node/server/access/client_identity.h"

namespace henge {
namespace {

// The figures of a member that the page shows. The others are at /metrics.
constexpr std::array<std::string_view, 21> kFigures = {"henge_requests_total",
                                                       "henge_request_duration_seconds",
                                                       "henge_requests_refused_total",
                                                       "henge_coordinator_quorum_failures_total",
                                                       "henge_deadline_exceeded_total",
                                                       "henge_data_bytes",
                                                       "henge_disk_free_bytes",
                                                       "henge_cpu_millicores",
                                                       "henge_backup_last_success_timestamp_seconds",
                                                       "henge_resp_connections",
                                                       "henge_resp_blocked_clients",
                                                       "henge_resp_evicted_total",
                                                       "henge_memcached_connections",
                                                       "henge_memcached_evicted_total",
                                                       "henge_typed_replies_total",
                                                       "henge_terms_lost_total",
                                                       "henge_loop_busy_microseconds_total",
                                                       "henge_loop_idle_microseconds_total",
                                                       "henge_typed_largest_collection_bytes",
                                                       "henge_typed_collection_limit_bytes",
                                                       "henge_lock_waiters"};
// In larger clusters a report names only the peers with which something is wrong.
constexpr int kPeersShownMax = 16;
// Of the versions and contexts of one replica. A key may have thousands.
constexpr int kVersionsShownMax = 100;
constexpr size_t kValueBytesShownMax = 256;
constexpr size_t kHashFieldsShownMax = 20;
constexpr size_t kTabletsShownMax = 12;

absl::StatusOr<std::string> ToJson(const google::protobuf::Message& message) {
  google::protobuf::util::JsonPrintOptions options;
#if GOOGLE_PROTOBUF_VERSION >= 5026000
  options.always_print_fields_with_no_presence = true;
#else
  options.always_print_primitive_fields = true;
#endif
  options.preserve_proto_field_names = true;
  std::string json;
  const auto status = google::protobuf::util::MessageToJsonString(message, &json, options);
  if (status.ok()) return json;
  return absl::InternalError(absl::StrCat("this can't be written as JSON: ", status.ToString()));
}

template <class Repeated, class Unwanted>
void Drop(Repeated* list, Unwanted unwanted) {
  list->erase(std::remove_if(list->begin(), list->end(), unwanted), list->end());
}

// Keeps of a report what the page shows.
void Shorten(bool large_cluster, v1::NodeStatusReply* report) {
  for (v1::Figure& figure : *report->mutable_figures()) figure.set_name(PresentFigureName(figure.name()));
  Drop(report->mutable_figures(), [](const v1::Figure& figure) {
    return !figure.name().starts_with("henge_cache_") &&
           std::find(kFigures.begin(), kFigures.end(), figure.name()) == kFigures.end();
  });
  for (v1::EntropyPeer& peer : *report->mutable_entropy()) peer.clear_partitions();
  report->clear_hot_keys();
  report->clear_tablet_bytes();
  report->clear_large_slots();
  if (!large_cluster) return;
  Drop(report->mutable_peers(), [](const v1::PeerStatus& peer) {
    return peer.connected() && !peer.disqualified() && peer.liveness() == "alive";
  });
  Drop(report->mutable_entropy(),
       [](const v1::EntropyPeer& peer) { return peer.segments_differing() == 0 && !peer.unreachable(); });
}

uint64_t MillisecondsOf(MonotonicTime time) {
  return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(time.time_since_epoch()).count());
}

void MemberToProto(const Member& member, const MemberReport& report, bool large_cluster,
                   v1::ConsoleCluster::OfMember* out) {
  out->set_member(member.id.value());
  out->set_name(member.name);
  out->set_status(NameOfStatus(member.status));
  out->set_zone(member.zone);
  out->set_client_address(member.client_address);
  out->set_peer_address(member.peer_address);
  out->set_silent(report.silent);
  if (report.status == nullptr) return;
  *out->mutable_report() = *report.status;
  Shorten(large_cluster, out->mutable_report());
  out->set_reported_ms(MillisecondsOf(report.came));
}

// `status` outlives the result.
MetricReader MetricsOf(const v1::NodeStatusReply& status) {
  return [&status](std::string_view name) {
    uint64_t sum = 0;
    for (const v1::Figure& figure : status.figures()) sum += figure.name() == name ? figure.value() : 0;
    return sum;
  };
}

void AddProblems(const std::string& member, const std::vector<Problem>& problems, v1::ConsoleCluster* out) {
  for (const Problem& problem : problems) {
    v1::ConsoleCluster::Problem* to = out->add_problems();
    to->set_member(member);
    to->set_what(problem.what);
    to->set_advice(problem.advice);
    to->set_critical(problem.critical);
  }
}

void ProblemsToProto(const ClusterState& state, const std::map<MemberId, MemberReport>& reports,
                     v1::ConsoleCluster* out) {
  AddProblems("", ProblemsOfState(state), out);
  if (const int partitions = CountShortOfCopies(state); partitions > 0) {
    AddProblems("", {{absl::StrCat("there are too few copies of ", partitions, " partitions"), "henge cluster plan"}},
                out);
  }
  for (const auto& [member, report] : reports) {
    if (report.status == nullptr || !report.silent.empty()) continue;
    const std::string name = state.NameOf(member);
    const MetricReader metric = MetricsOf(*report.status);
    AddProblems(name, ProblemsOfMetrics(name, metric), out);
    if (metric("henge_restart_problems") > 0) AddProblems(name, {RestartProblem()}, out);
  }
}

void BucketToProto(const Bucket& bucket, v1::ConsoleCluster::Bucket* out) {
  out->set_id(bucket.id.value());
  out->set_name(bucket.name);
  out->set_conflict(NameOf(bucket.conflict));
  out->set_mode(bucket.mode == BucketMode::kStrict ? "strict" : "sloppy");
  out->set_read_quorum(bucket.read_quorum);
  out->set_write_quorum(bucket.write_quorum);
  out->set_ttl_ms(bucket.ttl_ms);
  out->set_kind(KindOf(bucket));
  if (bucket.typed) out->set_placement(PlacementOf(bucket));
  if (bucket.typed) out->set_tablets(bucket.tablets.CountInWords());
  if (bucket.cache.has_value()) {
    out->set_max_memory_bytes(bucket.cache->bytes_max);
    out->set_eviction(NameOf(bucket.cache->eviction));
  }
  if (bucket.redis_db.has_value()) out->set_redis_db(static_cast<uint32_t>(*bucket.redis_db));
}

void LargestTabletsToProto(const Ring& ring, const std::map<MemberId, MemberReport>& reports, v1::ConsoleCluster* out) {
  std::map<uint32_t, uint64_t> sizes;
  for (const auto& [member, report] : reports) {
    if (report.status == nullptr) continue;
    for (const auto& entry : report.status->tablet_bytes())
      sizes[entry.first] = std::max<uint64_t>(sizes[entry.first], entry.second);
  }
  std::multimap<uint64_t, std::pair<const Bucket*, Tablet>, std::greater<>> largest;
  for (const Bucket& bucket : ring.state().buckets) {
    if (!bucket.tablets.is_ranged() || bucket.cache.has_value()) continue;
    for (const Tablet& tablet : bucket.tablets.listed()) {
      largest.emplace(sizes[tablet.partition.value()], std::pair(&bucket, tablet));
      if (largest.size() > kTabletsShownMax) largest.erase(std::prev(largest.end()));
    }
  }
  for (const auto& [bytes, one] : largest) {
    const auto& [bucket, tablet] = one;
    v1::ConsoleCluster::OfTablet* const shown = out->add_tablets();
    shown->set_bucket(bucket->name);
    shown->set_first_slot(tablet.first_slot);
    shown->set_last_slot(tablet.last_slot);
    shown->set_record_bytes(bytes);
    shown->set_owners(ring.state().NamesOf(ring.Owners(tablet.partition)));
  }
}

// The last report of a member that has fallen silent says nothing about now.
ClusterHealth HealthBy(const Ring& ring, const std::map<MemberId, MemberReport>& reports) {
  std::map<MemberId, ServingMember> serving;
  int answering = 0;
  for (const auto& [member, report] : reports) {
    if (report.status == nullptr || !report.silent.empty()) continue;
    ++answering;
    const v1::NodeStatusReply& status = *report.status;
    const bool serves = status.state() == "serving" || status.state() == "recovering";
    const bool waits = status.state() == "waiting";
    if (!(serves || waits) || status.cluster() != ring.cluster().value()) continue;
    ServingMember& abilities = serving[member] =
        AbilitiesOf(status.recovering_partitions(), status.disk(), MetricsOf(status));
    abilities.waiting = waits;
    for (const v1::PeerStatus& peer : status.peers()) {
      if (!Reaches(peer.connected(), peer.liveness())) abilities.unreached.insert(MemberId(peer.member()));
    }
  }
  return HealthOf(ring, serving, answering);
}

v1::ConsoleCluster::Keys KeysToProto(KeyAccess::Kind kind) {
  switch (kind) {
    case KeyAccess::Kind::kHidden:
      return v1::ConsoleCluster::KEYS_HIDDEN;
    case KeyAccess::Kind::kShown:
      return v1::ConsoleCluster::KEYS_SHOWN;
    case KeyAccess::Kind::kWithToken:
      return v1::ConsoleCluster::KEYS_WITH_TOKEN;
  }
  return v1::ConsoleCluster::KEYS_HIDDEN;
}

void AddValues(const std::vector<ExplainedReplica>& from,
               const google::protobuf::RepeatedPtrField<v1::ExplainReplica>& described, std::set<uint64_t>* seen,
               v1::ConsoleKey* out) {
  for (int i = 0; i < described.size(); ++i) {
    const auto& siblings = from[static_cast<size_t>(i)].object.siblings();
    for (int j = 0; j < std::min(described[i].siblings_size(), kVersionsShownMax); ++j) {
      const uint64_t hash = described[i].siblings(j).value_hash();
      if (described[i].siblings(j).tombstone() || !seen->insert(hash).second) continue;
      v1::ConsoleKey::Value* value = out->add_values();
      value->set_hash(hash);
      value->set_start(siblings[static_cast<size_t>(j)].value.substr(0, kValueBytesShownMax));
    }
  }
}

void AddTypedValues(const std::vector<ExplainedReplica>& from, std::set<uint64_t>* seen, v1::ConsoleKey* out) {
  for (const ExplainedReplica& replica : from) {
    if (!replica.found || !seen->insert(replica.digest).second) continue;
    v1::ConsoleKey::Typed* typed = out->add_typed();
    typed->set_digest(replica.digest);
    const auto add = [typed](const std::string& bytes) {
      typed->add_starts(bytes.substr(0, kValueBytesShownMax));
      typed->add_sizes(bytes.size());
    };
    if (replica.value.type == KeyType::kString) add(replica.value.text);
    for (size_t i = 0; i < std::min(replica.value.fields.size(), kHashFieldsShownMax); ++i) {
      add(replica.value.fields[i].first);
      add(replica.value.fields[i].second);
    }
  }
}

void Shorten(google::protobuf::RepeatedPtrField<v1::ExplainReplica>* replicas, v1::ConsoleKey* out) {
  for (v1::ExplainReplica& replica : *replicas) {
    const int versions = replica.siblings_size();
    const int entries = replica.context_size();
    if (std::max(versions, entries) > kVersionsShownMax) out->set_cut(true);
    if (versions > kVersionsShownMax) {
      replica.mutable_siblings()->DeleteSubrange(kVersionsShownMax, versions - kVersionsShownMax);
    }
    if (entries > kVersionsShownMax) {
      replica.mutable_context()->DeleteSubrange(kVersionsShownMax, entries - kVersionsShownMax);
    }
  }
}

}  // namespace

absl::StatusOr<std::string> ConsoleData::ClusterJson(const ConsoleCaller& caller) {
  const RingPtr ring = node_.ring();
  const ClusterState& state = ring->state();
  const MemberReports::Look look = reports_.Newest(*ring);
  const bool large = state.members.size() > static_cast<size_t>(kPeersShownMax);
  v1::ConsoleCluster cluster;
  cluster.set_self(node_.self().value());
  cluster.set_cluster(state.cluster.value());
  cluster.set_state_version(state.version.value());
  for (const Member& member : state.members) {
    const auto report = look.members.find(member.id);
    MemberToProto(member, report == look.members.end() ? MemberReport() : report->second, large, cluster.add_members());
  }
  const ClusterHealth health = HealthBy(*ring, look.members);
  cluster.set_whole(health.whole());
  cluster.set_summary(TextOf(health));
  cluster.set_serving(static_cast<uint32_t>(health.serving));
  cluster.set_may_fail(static_cast<uint32_t>(health.may_fail));
  for (const std::string& side : TextsOfSides(health)) {
    AddProblems("", {{"links are broken: " + side, "henge doctor"}}, &cluster);
  }
  ProblemsToProto(state, look.members, &cluster);
  for (const Bucket& bucket : state.buckets) BucketToProto(bucket, cluster.add_buckets());
  LargestTabletsToProto(*ring, look.members, &cluster);
  if (look.moves != nullptr) *cluster.mutable_moves() = *look.moves;
  KeyAccess keys = KeyAccessOf(security_, caller);
  cluster.set_keys(KeysToProto(keys.kind));
  cluster.set_keys_hidden(std::move(keys.why));
  cluster.set_now_ms(MillisecondsOf(clock_.Now()));
  return ToJson(cluster);
}

absl::StatusOr<std::string> ConsoleData::RingJson() {
  const RingPtr ring = node_.ring();
  v1::ConsoleRing out;
  out.set_state_version(ring->version().value());
  std::span<const MemberId> last;
  v1::ConsoleRing::Arc* arc = nullptr;
  for (int p = 0; p < kPartitionCount; ++p) {
    const PartitionId partition(static_cast<uint16_t>(p));
    const std::span<const MemberId> owners = ring->Owners(partition);
    const bool moving = ring->MoveOf(partition) != nullptr;
    if (arc == nullptr || moving != arc->moving() ||
        !std::equal(owners.begin(), owners.end(), last.begin(), last.end())) {
      arc = out.add_arcs();
      arc->set_moving(moving);
      for (MemberId owner : owners) arc->add_owners(owner.value());
      last = owners;
    }
    arc->set_partitions(arc->partitions() + 1);
  }
  return ToJson(out);
}

absl::StatusOr<std::string> ConsoleData::HotKeysJson(const ConsoleCaller& caller, const std::string& authorization) {
  const KeyAccess access = KeyAccessOf(security_, caller);
  if (access.kind == KeyAccess::Kind::kHidden) return absl::PermissionDeniedError(access.why);
  ClientProof proof{caller.address};
  if (!authorization.empty()) proof.authorization = authorization;
  ClientIdentity client(std::move(proof), "http");
  const Door& door = node_.door();
  HENGE_RETURN_IF_ERROR(door.CheckRight(client.By(door), {"HotKeys"}));
  std::vector<HotKey> keys;
  for (const auto& [member, report] : reports_.Newest(*node_.ring()).members) {
    if (report.status != nullptr && report.silent.empty()) AppendHotKeys(report.status->hot_keys(), &keys);
  }
  v1::ConsoleHotKeys hot;
  ReportHotKeys(std::move(keys), ReadableBuckets(door, client.By(door)), hot.mutable_hot_keys());
  return ToJson(hot);
}

void ConsoleData::TellSites(absl::AnyInvocable<void(absl::StatusOr<std::string>)> done) {
  node_.LookAtSites([done = std::move(done)](const SiteReport& report) mutable {
    v1::SitesReply sites;
    SiteReportToProto(report, &sites);
    done(ToJson(sites));
  });
}

absl::Status ConsoleData::CheckReader(const KeyQuestion& question) const {
  const KeyAccess access = KeyAccessOf(security_, question.caller);
  if (access.kind == KeyAccess::Kind::kHidden) return absl::PermissionDeniedError(access.why);
  if (access.kind == KeyAccess::Kind::kShown) return absl::OkStatus();
  ClientProof proof{question.caller.address};
  if (!question.authorization.empty()) proof.authorization = question.authorization;
  ClientIdentity client(std::move(proof), "http");
  v1::ExplainRequest request;
  request.set_bucket(question.bucket);
  return node_.door().CheckRight(client.By(node_.door()), NeedOf(request));
}

void ConsoleData::TellKey(KeyQuestion question, absl::AnyInvocable<void(absl::StatusOr<std::string>)> done) {
  if (absl::Status reader = CheckReader(question); !reader.ok()) return done(std::move(reader));
  node_.Explain({std::move(question.bucket), std::move(question.key)},
                [this, done = std::move(done)](const absl::StatusOr<KeyExplanation>& found) mutable {
                  if (!found.ok()) return done(found.status());
                  v1::ConsoleKey key;
                  admin_.Describe(*found, key.mutable_found());
                  std::set<uint64_t> seen;
                  if (found->typed) {
                    AddTypedValues(found->replicas, &seen, &key);
                    AddTypedValues(found->hints, &seen, &key);
                  } else {
                    AddValues(found->replicas, key.found().replicas(), &seen, &key);
                    AddValues(found->hints, key.found().hints(), &seen, &key);
                  }
                  Shorten(key.mutable_found()->mutable_replicas(), &key);
                  Shorten(key.mutable_found()->mutable_hints(), &key);
                  done(ToJson(key));
                });
}

}  // namespace henge

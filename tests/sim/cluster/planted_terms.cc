#include "tests/sim/cluster/planted_terms.h"

#include <memory>
#include <utility>

#include "coordinator/channels/channel_call.h"
#include "coordinator/model/signal_message.h"
#include "core/model/messages/list_items.h"
#include "core/model/ring/stored_key.h"
#include "core/model/versions/object_builder.h"
#include "redis/model/types/head.h"
#include "sequencer/entries/holder/entry_message.h"
#include "sequencer/model/batch_message.h"
#include "sequencer/model/range_page.h"

namespace henge::sim {
namespace {

Object SpoiledHeads(PlantedBug bug, Object record) {
  if (bug == PlantedBug::kUnjoinedHeads) ObjectBuilder::Siblings(record).clear();
  if (bug < PlantedBug::kForgottenRemovals || bug > PlantedBug::kForgottenFieldTimes) return record;
  for (Sibling& sibling : ObjectBuilder::Siblings(record)) {
    Head head = *Head::Decode(sibling.value);
    if (bug == PlantedBug::kForgottenRemovals) head.seen.clear();
    if (bug == PlantedBug::kForgottenClears) head.cleared = 0;
    for (auto& [name, cell] : head.fields) {
      for (CellPart& part : cell.parts) {
        if (bug == PlantedBug::kForgottenFieldTimes) part.expiry = {};
      }
    }
    sibling.value = head.Encode();
  }
  return record;
}

absl::StatusOr<VoteReply> VoteInAnswer(const ListItem& answer) {
  const absl::StatusOr<std::string_view> reply = ReplyInAnswer(answer.body);
  return reply.ok() ? ReadVoteReply(*reply) : reply.status();
}

void AddVoteAnswer(const ListItem& item, const absl::StatusOr<VoteReply>& vote, ItemList* answers) {
  answers->Add(item.number, item.partition, [&vote](ByteWriter* out) {
    WriteStatus(vote.status(), out);
    if (vote.ok()) WriteVoteReply(*vote, out);
  });
}

ItemList GrantedWhole(const ItemList& answers) {
  bool granted = false;
  answers.ForEach([&granted](const ListItem& one) { granted |= VoteInAnswer(one).value_or(VoteReply()).granted; });
  ItemList spoiled;
  answers.ForEach([&](const ListItem& one) {
    absl::StatusOr<VoteReply> vote = VoteInAnswer(one);
    if (vote.ok()) vote->granted = granted;
    AddVoteAnswer(one, vote, &spoiled);
  });
  return spoiled;
}

void SpoilChannelCall(PlantedBug bug, ControlRequest* request) {
  if (bug < PlantedBug::kHastyReports || bug > PlantedBug::kUnsoughtMessages) return;
  ChannelCall call = *ChannelCall::Decode(request->body);
  for (DeliveryReport& report : call.reports) {
    if (bug == PlantedBug::kHastyReports) report.delivered.number = UINT32_MAX;
  }
  for (MessageStamp& stamp : call.stamps) {
    if (bug == PlantedBug::kUnstampedMessages) stamp.stream = 0;
  }
  if (bug == PlantedBug::kUnsoughtMessages) call.kept.partition = PartitionId(call.kept.partition.value() ^ 1U);
  *request = call.Encode();
}

}  // namespace

bool PlantedTermsTransport::Plants(PlantedBug bug) {
  return (bug >= PlantedBug::kIgnoredPromises && bug <= PlantedBug::kUnnoticedGaps) ||
         bug == PlantedBug::kEmptyListings;
}

PlantedTermsTransport::PlantedTermsTransport(PlantedBug bug, MemberId self, Transport& inner, Executor& loop,
                                             std::function<RingPtr()> ring)
    : bug_(bug), self_(self), inner_(inner), loop_(loop), ring_(std::move(ring)) {}

bool PlantedTermsTransport::Skips(MemberId to, const VoteRequest& vote) const {
  switch (bug_) {
    case PlantedBug::kUnaskedPromises:
      return vote.kind == VoteKind::kPromise || vote.kind == VoteKind::kAsk;
    case PlantedBug::kUnconfirmedReads:
      return vote.kind == VoteKind::kConfirm || vote.kind == VoteKind::kTouch;
    case PlantedBug::kNoFirstRead:
      return vote.kind == VoteKind::kRead;
    case PlantedBug::kNoRewrite:
      return vote.kind == VoteKind::kRewrite ||
             (vote.kind == VoteKind::kBatch && RecordBatch::Decode(vote.object, vote.key.partition)->results.empty());
    case PlantedBug::kNoOpening:
      return vote.kind == VoteKind::kEntry && EntryMessage::Decode(vote.object)->entry.header.opens;
    case PlantedBug::kOneListVotes:
      return !ring_()->IsOwner(vote.key.partition, to);
    default:
      return false;
  }
}

void PlantedTermsTransport::Spoil(VoteRequest* vote) const {
  const bool recalls = vote->kind == VoteKind::kRecall || vote->kind == VoteKind::kReport;
  if (bug_ == PlantedBug::kForgottenJobs && recalls) vote->recall.clear();
  if (vote->kind == VoteKind::kBatch) SpoilBatch(vote->key.partition, &vote->object);
  if (vote->kind != VoteKind::kEntry && vote->kind != VoteKind::kSettle) return;
  EntryMessage message = *EntryMessage::Decode(vote->object);
  SpoilBatch(vote->key.partition, &message.entry.body);
  SpoilBatch(vote->key.partition, &message.caches);
  if (bug_ == PlantedBug::kMisnamedBatches) message.entry.header.previous = message.entry.header.batch;
  vote->object = message.Encode();
}

void PlantedTermsTransport::SpoilBatch(PartitionId partition, std::string* bytes) const {
  if (bytes->empty()) return;
  RecordBatch batch = *RecordBatch::Decode(*bytes, partition);
  if (bug_ == PlantedBug::kTornBatches && batch.records.size() > 1) batch.records.pop_back();
  if (bug_ == PlantedBug::kHeadlessPages) {
    std::erase_if(batch.records,
                  [](const ScannedRecord& record) { return HoldsPages(*Object::Decode(record.object)); });
  }
  for (ScannedRecord& record : batch.records) {
    if (bug_ != PlantedBug::kUnjoinedHeads) record.object = SpoiledHeads(bug_, *Object::Decode(record.object)).Encode();
  }
  for (CacheWrites& writes : batch.caches.writes) {
    if (bug_ == PlantedBug::kLocalFlushes) writes.flushes = false;
    if (bug_ == PlantedBug::kLocalDeletes)
      std::erase_if(writes.changes, [](const CacheChange& one) { return one.item.empty(); });
  }
  *bytes = batch.Encode();
}

void PlantedTermsTransport::RepeatEarlierBatch(MemberId to, const VoteRequest& vote, MonotonicTime deadline) {
  const PartitionId partition = vote.key.partition;
  absl::StatusOr<RecordBatch> late =
      RecordBatch::Decode(std::exchange(earlier_[{to, partition}], vote.object), partition);
  if (!late.ok()) return;
  late->caches.ballot = RecordBatch::Decode(vote.object, partition)->caches.ballot + 1;
  VoteRequest again = vote;
  again.object = late->Encode();
  loop_.Post(
      [this, to, again, deadline] { inner_.Call(to, again, deadline, [](const absl::StatusOr<PeerReply>&) {}); });
}

void PlantedTermsTransport::RebasePatches(MemberId to, VoteRequest* vote, Callback* done) {
  RecordBatch batch = *RecordBatch::Decode(vote->object, vote->key.partition);
  std::vector<uint64_t*> bases;
  for (CacheWrites& writes : batch.caches.writes) {
    for (CacheChange& change : writes.changes) {
      const uint64_t base = *bases.emplace_back(&patched_[{to, change.key}]);
      if (base != 0 && change.patch.base != 0) change.patch.base = base;
    }
  }
  vote->object = batch.Encode();
  *done = [bases, ballot = batch.caches.ballot, inner = std::move(*done)](absl::StatusOr<PeerReply> reply) mutable {
    for (uint64_t* const base : bases) {
      if (reply.ok()) *base = std::max(*base, ballot);
    }
    inner(std::move(reply));
  };
}

void PlantedTermsTransport::Spoil(const VoteRequest& vote, VoteReply* reply) const {
  const VoteKind kind = vote.kind;
  if (kind == VoteKind::kLoad && reply->granted) {
    const std::vector<RecordKey> keys = LoadRequest::Decode(vote.object, vote.key.partition)->keys;
    LoadReply load = *LoadReply::Decode(reply->object);
    for (size_t i = 0; i < load.objects.size(); ++i) {
      std::optional<std::string>& object = load.objects[i];
      if (bug_ == PlantedBug::kNoFirstRead) object.reset();
      if (bug_ == PlantedBug::kStalePages && IsPageBucket(keys[i].bucket)) object.reset();
      if (!object.value_or("").empty()) object = SpoiledHeads(bug_, *Object::Decode(*object)).Encode();
    }
    reply->object = load.Encode();
  }
  if (bug_ == PlantedBug::kMinorityHits && kind == VoteKind::kFetch && reply->granted) {
    CacheCopies fetched = *CacheCopies::Decode(reply->object);
    for (CacheCopy& copy : fetched.copies) copy.ballot = std::max<uint64_t>(copy.ballot, 1), copy.has_older = true;
    reply->object = fetched.Encode();
  }
  if (bug_ == PlantedBug::kAdoptOwn && kind == VoteKind::kReport && reply->granted) {
    EntryReport report = *EntryReport::Decode(reply->object);
    report.window = {};
    reply->object = report.Encode();
  }
  if (bug_ == PlantedBug::kEmptyListings && kind == VoteKind::kList && reply->granted) {
    reply->object = ListAnswer{.root = ListAnswer::Decode(reply->object)->root, .done = true}.Encode();
  }
  if (bug_ == PlantedBug::kUnappliedBatches && kind == VoteKind::kEntry) reply->object.clear();
  if (bug_ == PlantedBug::kIgnoredPromises && kind >= VoteKind::kWrite) reply->granted = true;
  if (bug_ == PlantedBug::kAmnesiacVotes) reply->whole = true;
}

bool PlantedTermsTransport::SkipsCopy(MemberId to, const PeerRequest& request) {
  const auto* const merge = std::get_if<MergeRequest>(&request);
  if (merge == nullptr || bug_ != PlantedBug::kUncopiedChanges) return false;
  const bool is_of_copy = ring_()->state().FindSwap(ListedBucketOf(merge->key.bucket)) != nullptr;
  return is_of_copy && !copied_.emplace(to, merge->key).second;
}

void PlantedTermsTransport::CallEach(MemberId to, const ItemList& votes, MonotonicTime deadline, Callback done) {
  const auto list = std::make_shared<std::pair<Callback, size_t>>(std::move(done), votes.size());
  votes.ForEach([&](const ListItem& item) {
    Call(to, *ReadVoteItem(item), deadline, [list, item](const absl::StatusOr<PeerReply>& reply) {
      ListReply part{.last = --list->second == 0};
      AddVoteAnswer(item, reply.ok() ? absl::StatusOr<VoteReply>(std::get<VoteReply>(*reply)) : reply.status(),
                    &part.answers);
      list->first(PeerReply(std::move(part)));
    });
  });
}

void PlantedTermsTransport::Call(MemberId to, PeerRequest request, MonotonicTime deadline, Callback done) {
  if (const auto* list = std::get_if<ListRequest>(&request); list != nullptr && list->kind == ListKind::kVotes) {
    if (bug_ != PlantedBug::kListsGrantedWhole) return CallEach(to, list->items, deadline, std::move(done));
    done = [done = std::move(done)](absl::StatusOr<PeerReply> reply) mutable {
      if (reply.ok()) std::get<ListReply>(*reply).answers = GrantedWhole(std::get<ListReply>(*reply).answers);
      done(std::move(reply));
    };
  }
  if (auto* vote = std::get_if<VoteRequest>(&request); vote != nullptr) {
    Spoil(vote);
    if (bug_ == PlantedBug::kLateBatches && vote->kind == VoteKind::kBatch) RepeatEarlierBatch(to, *vote, deadline);
    if (bug_ == PlantedBug::kBlindPatches && vote->kind == VoteKind::kBatch) RebasePatches(to, vote, &done);
    if (bug_ == PlantedBug::kAppliedAtOnce && vote->kind == VoteKind::kEntry) {
      VoteRequest settle = *vote;
      settle.kind = VoteKind::kSettle;
      inner_.Call(to, std::move(settle), deadline, [](const absl::StatusOr<PeerReply>&) {});
    }
    if (bug_ == PlantedBug::kHastyAlone && vote->kind == VoteKind::kAsk) {
      return loop_.Post([done = std::move(done)]() mutable { done(absl::UnavailableError("no answer")); });
    }
    if (Skips(to, *vote)) {
      return loop_.Post(
          [done = std::move(done)]() mutable { done(PeerReply(VoteReply{.granted = true, .whole = true})); });
    }
    if (bug_ == PlantedBug::kNoTakeover && ring_()->Owners(vote->key.partition).front() != self_) {
      return loop_.Post([done = std::move(done)]() mutable { done(PeerReply(VoteReply{.whole = true})); });
    }
    done = [this, asked = *vote, done = std::move(done)](absl::StatusOr<PeerReply> reply) mutable {
      if (reply.ok()) Spoil(asked, &std::get<VoteReply>(*reply));
      done(std::move(reply));
    };
  }
  if (SkipsCopy(to, request)) return loop_.Post([done = std::move(done)]() mutable { done(PeerReply(MergeReply())); });
  auto* const control = std::get_if<ControlRequest>(&request);
  if (control != nullptr && control->kind == ControlKind::kChannels) SpoilChannelCall(bug_, control);
  if (control != nullptr && control->kind == ControlKind::kSignals && bug_ == PlantedBug::kLostSignals) {
    done = [done = std::move(done)](absl::StatusOr<PeerReply> reply) mutable {
      std::string* const body = reply.ok() ? &std::get<ControlReply>(*reply).body : nullptr;
      if (body != nullptr) {
        SignalAnswer answer = *SignalAnswer::Decode(*body);
        answer.keys.clear();
        *body = answer.Encode();
      }
      done(std::move(reply));
    };
  }
  // This bug swallows failed calls. A node with watchers then never learns that its subscription to a peer's key
  // changes broke, and never subscribes again.
  if (control != nullptr && control->kind == ControlKind::kSignals && bug_ == PlantedBug::kUnnoticedGaps) {
    done = [done = std::move(done)](absl::StatusOr<PeerReply> reply) mutable {
      if (reply.ok()) done(std::move(reply));
    };
  }
  inner_.Call(to, std::move(request), deadline, std::move(done));
}

void PlantInRequest(PlantedBug bug, uint64_t random, ClientRequest* request) {
  if (bug == PlantedBug::kRepeatedWrites && request->retry) request->op_id.high = random;
  if (bug == PlantedBug::kSharedLocks && request->holder != 0) request->holder = 1;
  if (bug == PlantedBug::kEarlyExpiry && request->ttl_ms.has_value()) *request->ttl_ms /= 2;
}

}  // namespace henge::sim

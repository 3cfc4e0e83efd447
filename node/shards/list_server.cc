#include "node/shards/list_server.h"

#include <algorithm>
#include <map>
#include <memory>
#include <vector>

#include "core/base/check.h"
#include "core/model/messages/list_items.h"

namespace henge {

void ListServer::Serve(MemberId from, const ListRequest& list, MonotonicTime deadline, PeerHandler::ReplyFn reply) {
  HENGE_CHECK(!list.items.empty());
  const Duration left = deadline - clock_.Now();
  if (list.kind == ListKind::kJobs && left <= Duration{0}) {
    return reply(absl::DeadlineExceededError("the request's deadline had passed when it came"));
  }
  OpenList& open = lists_.emplace_front(OpenList{*this, std::move(reply), list.items.size()});
  open.place = lists_.begin();
  std::map<uint32_t, ItemList> elsewhere;  // by shard
  list.items.ForEach([&](const ListItem& item) {
    const uint32_t shard = item.partition.value() % parts_.shards;
    const ItemPlace place{&open, item.number, item.partition};
    if (shard != parts_.shard) {
      elsewhere[shard].Add(item);
    } else if (list.kind == ListKind::kVotes) {
      ServeVote(from, item, deadline, place);
    } else {
      ServeJob(item, list.valid_until, left, place);
    }
  });
  for (auto& [shard, items] : elsewhere) PassOn(from, {list.kind, std::move(items), list.valid_until}, deadline, &open);
}

void ListServer::ServeVote(MemberId from, const ListItem& item, MonotonicTime deadline, ItemPlace place) const {
  absl::StatusOr<VoteRequest> vote = ReadVoteItem(item);
  if (!vote.ok()) return place.Fail(vote.status());
  parts_.vote(from, *std::move(vote), deadline, [place](const absl::StatusOr<VoteReply>& reply) {
    place.Answer(reply.ok() ? reply->object.size() : 0, [&reply](ByteWriter* out) {
      WriteStatus(reply.status(), out);
      if (reply.ok()) WriteVoteReply(*reply, out);
    });
  });
}

void ListServer::ServeJob(const ListItem& item, std::optional<MonotonicTime> valid_until, Duration left,
                          ItemPlace place) const {
  auto call = std::make_shared<SequencedCall>();
  const absl::StatusOr<bool> as_fallback = ReadJobItem(item, valid_until, call.get());
  if (!as_fallback.ok()) return place.Fail(as_fallback.status());
  Duration& budget = call->request.budget;
  budget = budget == Duration{0} ? left : std::min(budget, left);
  parts_.job(std::move(call), *as_fallback ? Via::kAsFallback : Via::kForwarded, [place](const SequencedCall& ended) {
    place.Answer(ended.reply.result.ReplyBytes(), [&ended](ByteWriter* out) {
      WriteStatus(absl::OkStatus(), out);
      WriteJobReply(ended.reply, out);
    });
  });
}

// Forwards `part`, the items that belong to another shard, to that shard. The shard either answers every item, or fails
// all of them together before answering any.
void ListServer::PassOn(MemberId from, ListRequest part, MonotonicTime deadline, OpenList* list) const {
  HENGE_CHECK(others_ != nullptr);
  std::vector<ItemPlace> places;
  part.items.ForEach([&](const ListItem& item) { places.push_back({list, item.number, item.partition}); });
  others_(from, std::move(part), deadline, [list, places = std::move(places)](const absl::StatusOr<PeerReply>& reply) {
    if (!reply.ok()) {
      for (const ItemPlace& place : places) place.Fail(reply.status());
      return;
    }
    std::get<ListReply>(*reply).answers.ForEach([list](const ListItem& answer) {
      ItemPlace{list, answer.number, answer.partition}.Answer(answer.body.size(),
                                                              [&answer](ByteWriter* out) { out->Raw(answer.body); });
    });
  });
}

void ListServer::ItemPlace::Answer(size_t bytes, ItemList::BodyWriter write) const {
  HENGE_CHECK(list->unanswered > 0);
  if (list->answers.full() || (bytes >= kListBytesUsual && !list->answers.empty())) {
    list->reply(PeerReply(ListReply{std::exchange(list->answers, {}), /*last=*/false}));
  }
  list->answers.Add(number, partition, write);
  --list->unanswered;
  list->server.SendSoon(*list);
}

void ListServer::ItemPlace::Fail(const absl::Status& why) const {
  Answer(0, [&why](ByteWriter* out) { WriteStatus(why, out); });
}

void ListServer::SendSoon(OpenList& list) {
  if (std::exchange(list.sends_soon, true)) return;
  loop_.AtTurnEnd(TurnPhase::kSend, [this, &list] {
    list.sends_soon = false;
    const bool last = list.unanswered == 0;
    list.reply(PeerReply(ListReply{std::exchange(list.answers, {}), last}));
    if (last) lists_.erase(list.place);
  });
}

}  // namespace henge

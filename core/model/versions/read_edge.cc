#include "core/model/versions/read_edge.h"

#include <algorithm>

namespace henge {

VisibleSiblings VisibleAt(const Object& object, int64_t now_ms) {
  VisibleSiblings visible;
  for (const Sibling& sibling : object.siblings()) {
    if (!sibling.IsLiveAt(now_ms)) continue;
    const auto shown = std::find_if(visible.begin(), visible.end(), [&](const Sibling* other) {
      return !sibling.op_id.IsNone() && other->op_id == sibling.op_id;
    });
    if (shown == visible.end()) {
      visible.push_back(&sibling);
    } else if ((*shown)->hlc < sibling.hlc) {
      *shown = &sibling;
    }
  }
  if (visible.size() > 1) {
    std::stable_sort(visible.begin(), visible.end(),
                     [](const Sibling* a, const Sibling* b) { return a->hlc > b->hlc; });
  }
  return visible;
}

std::vector<int64_t> ExpiriesOf(const VisibleSiblings& visible) {
  std::vector<int64_t> expiries;
  if (std::all_of(visible.begin(), visible.end(), [](const Sibling* s) { return s->expires_at_ms == 0; })) {
    return expiries;
  }
  expiries.reserve(visible.size());
  for (const Sibling* sibling : visible) expiries.push_back(sibling->expires_at_ms);
  return expiries;
}

Context ReadContext(const Object& object) {
  return {.vv = object.vv(), .hlc_max = object.MaxHlc(), .retried = object.retried()};
}

Context ContextOfReply(const Object& object, int64_t now_ms) {
  Context context = ReadContext(object);
  ShownVersions& shown = context.shown.emplace();
  shown.has_value = object.HasLiveValue(now_ms);
  for (const Sibling& sibling : object.siblings()) {
    if (sibling.op_id.IsNone() || shown.Has(sibling.op_id)) continue;
    shown.writes.insert(std::ranges::lower_bound(shown.writes, sibling.op_id), sibling.op_id);
  }
  return context;
}

std::optional<Context> WriteContext(const Object& object, const Context& client, const Dot& dot) {
  Context next = client;
  next.own.reset();
  next.shown.reset();
  next.vv.Raise(dot.actor, dot.counter);
  for (const Sibling& sibling : object.siblings()) {
    if (sibling.dot == dot) {
      next.hlc_max = std::max(next.hlc_max, sibling.hlc);
    } else if (!sibling.tombstone && next.vv.Covers(sibling.dot)) {
      return std::nullopt;
    }
  }
  return next;
}

Context ContextWithOwn(Context client, const Dot& dot) {
  client.own = dot;
  client.shown.reset();
  return client;
}

std::optional<Context> OtherVersions(const Object& object, const OpId& op_id, ConflictPolicy conflict) {
  const std::vector<Sibling>& siblings = object.siblings();
  const bool keeps_siblings = conflict == ConflictPolicy::kSiblings;
  // A version leaves only for one whose writer has seen it. If a single one has taken its place, that one is later.
  if (keeps_siblings && siblings.size() == 1) return std::nullopt;
  // A concurrent delete hides no value, unless the last writer wins.
  const auto is_other = [&](const Sibling& sibling) {
    return sibling.op_id != op_id && !(keeps_siblings && sibling.tombstone);
  };
  if (std::none_of(siblings.begin(), siblings.end(), is_other)) return std::nullopt;
  return ReadContext(object);
}

bool HasChanged(const Object& object, const Context& seen, int64_t now_ms, const OpId& op_id) {
  bool has_dead_news = false;
  for (const Sibling& sibling : object.siblings()) {
    if (seen.vv.Covers(sibling.dot) || seen.own == sibling.dot || object.IsOverruled(sibling, seen.retried)) continue;
    if (!op_id.IsNone() && sibling.op_id == op_id) continue;
    if (seen.shown.has_value() && seen.shown->Has(sibling.op_id)) continue;
    if (sibling.IsLiveAt(now_ms)) return true;
    has_dead_news = true;
  }
  if (!has_dead_news) return false;
  if (!seen.shown.has_value() || seen.shown->writes.empty()) return true;
  const auto is_gone = [&object](const OpId& shown) { return object.FindOp(shown) == nullptr; };
  return std::ranges::any_of(seen.shown->writes, is_gone);
}

bool HasLostValue(const Context& seen) { return seen.shown.has_value() ? seen.shown->has_value : !seen.vv.empty(); }

absl::Status ChangedError() {
  return absl::AbortedError(
      "the key has a version that the context doesn't cover, and the write was to be made only without one: read the "
      "key again");
}

absl::Status TooLateError() {
  return absl::DeadlineExceededError(
      "the write came or was ready too late, and another node may have made it since: send it again");
}

absl::Status OpIdReuseError() {
  return absl::InvalidArgumentError(
      "this op_id was used for another mutation of the key: a retry must repeat value, context and expiry, a new "
      "mutation needs a new op_id");
}

}  // namespace henge

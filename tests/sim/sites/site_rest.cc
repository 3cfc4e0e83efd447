#include "tests/sim/sites/site_rest.h"

#include <algorithm>
#include <map>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/model/ring/stored_key.h"
#include "redis/model/types/typed_value.h"

namespace henge::sim {
namespace {

constexpr Duration kRestTime = std::chrono::seconds(120);
constexpr Duration kRestPause = std::chrono::seconds(2);

// What clients read at one site. Maps each key to the strings in the reply to its read.
using SiteView = std::map<std::string, std::vector<std::string>>;

std::string ShowName(const SharedName& name) {
  return absl::StrCat(name.is_page ? "the page " : "the record ", absl::CHexEscape(name.key), " of ", name.bucket);
}

std::string ShowRecord(const Object& record) {
  std::string text;
  for (const Sibling& s : record.siblings()) {
    absl::StrAppend(&text, s.tombstone ? " tombstone " : " value ", absl::Hex(s.dot.actor.store.value()), ":",
                    s.dot.counter);
  }
  return absl::StrCat("[", text, " ]");
}

// Returns whether `record` should have been erased. A record that has only expired doesn't count, since it stays for a
// minute (I26).
bool IsDead(const SharedName& name, const Object& record, int64_t now_ms) {
  if (record.empty()) return false;
  if (std::ranges::all_of(record.siblings(), &Sibling::tombstone)) return true;
  if (name.bucket != kWebBucket || name.is_page || !std::ranges::any_of(record.siblings(), &Sibling::tombstone)) {
    return false;
  }
  const absl::StatusOr<TypedValue> value = ReadTypedValue(record, now_ms);
  return value.ok() && value->type == KeyType::kNone;
}

std::string BacklogOf(SiteScenes& sites, int site) {
  Scene& scene = sites.at(site);
  if (!std::ranges::all_of(scene.nodes(), &SimNode::running) || !scene.Settled() || scene.Hints() > 0) {
    return "is not settled";
  }
  const absl::StatusOr<SiteReport> report = sites.Order(site, {});
  if (!report.ok()) return std::string(report.status().message());
  for (const SiteStatus& other : report->sites) {
    if (other.is_self || other.state == "removed") continue;
    if (other.connected && other.same_map && other.journal_entries + other.marked_segments == 0) continue;
    return absl::StrCat("has ", other.journal_entries, " entries and ", other.marked_segments, " marks for ",
                        other.name, ", which is ", other.state, other.same_map ? "" : " with another map", ": ",
                        other.link_error);
  }
  const auto moves = [](const SharedBucketStatus& bucket) { return bucket.loading || !bucket.next_home.empty(); };
  return std::ranges::any_of(report->buckets, moves) ? "has a bucket that is loading, or whose home moves" : "";
}

size_t CountUnequalRecords(SiteScenes& sites, const std::vector<int>& members) {
  size_t count = 0;
  for (const auto& [name, bytes] : sites.written()) {
    std::vector<Object> copies;
    for (const int site : members) std::ranges::copy(sites.CopiesOf(site, name), std::back_inserter(copies));
    if (std::ranges::adjacent_find(copies, std::not_equal_to()) != copies.end()) ++count;
  }
  return count;
}

// Waits until the sites have equal records and nothing left to send, and extends the wait while their differences
// shrink. Progress can be slow: a site that missed an erasure of tombstones proposes those records again, but only half
// a journal of them at a time (S18). That is seven records with the smallest journals here.
void AwaitRest(SiteScenes& sites, const std::vector<int>& members, bool erased, SiteLedger* ledger) {
  SimTime until = sites.scheduler().now() + kRestTime;
  std::optional<size_t> unequal_at_half_time;
  for (;;) {
    const std::string why = UnrestOf(sites, members, erased);
    if (why.empty()) return;
    if (!unequal_at_half_time.has_value() && sites.scheduler().now() >= until - kRestTime / 2) {
      unequal_at_half_time = CountUnequalRecords(sites, members);
    }
    if (sites.scheduler().now() >= until && CountUnequalRecords(sites, members) < unequal_at_half_time) {
      until += kRestTime;
      unequal_at_half_time.reset();
    }
    if (sites.scheduler().now() >= until || sites.scheduler().exhausted()) {
      return ledger->Report(why.ends_with("is not erased") ? "I45" : "I41", why);
    }
    sites.Run(kRestPause);
  }
}

class SiteReader {
 public:
  SiteReader(SiteScenes& sites, int site, SiteLedger& ledger) : sites_(sites), site_(site), ledger_(ledger) {}

  SiteView ReadAll() {
    for (const SiteItem& item : ledger_.items()) {
      if (item.kind == SiteItem::Kind::kValue) Get(kCartsBucket, item.key);
      if (item.kind == SiteItem::Kind::kString) Ask(kWebBucket, {"GET", item.key});
    }
    Get(kCartsBucket, "cart");
    Get(kLastBucket, "latest");
    for (const char* const key : {"hits", "login"}) Ask(kWebBucket, {"GET", key});
    Ask(kWebBucket, {"HGETALL", "stock"});
    Ask(kWebBucket, {"ZRANGE", "board", "0", "-1", "WITHSCORES"});
    Ask(kWebBucket, {"LRANGE", "log", "0", "-1"});
    Ask(kJobsBucket, {"LRANGE", "queue", "0", "-1"});
    std::ranges::sort(Ask(kWebBucket, {"SMEMBERS", "set"}));
    const bool is_hash = Ask(kWebBucket, {"TYPE", "churn"}) == std::vector<std::string>{"hash"};
    std::ranges::sort(Ask(kWebBucket, {is_hash ? "HGETALL" : "GET", "churn"}));
    return std::move(view_);
  }

 private:
  void Refused(const std::string& key, absl::string_view why) {
    ledger_.Report("I44", absl::StrCat("site ", site_, " refuses a read of ", key, " at rest: ", why));
  }

  void Get(const char* bucket, const std::string& key) {
    ClientReply reply = sites_.at(site_).Get(1, key, {.bucket = bucket});
    if (!reply.status.ok() && !absl::IsNotFound(reply.status)) Refused(key, reply.status.message());
    std::ranges::sort(view_[key] = std::move(reply.values));
  }

  std::vector<std::string>& Ask(const char* bucket, const CommandWords& words) {
    const RespValue reply = sites_.Command(site_, bucket, words);
    if (reply.kind == RespValue::Kind::kError) Refused(words[1], reply.text);
    std::vector<std::string>& texts = view_[words[1]] = {};
    if (!reply.text.empty()) texts.push_back(reply.text);
    for (const RespValue& element : reply.elements) texts.push_back(element.text);
    return texts;
  }

  SiteScenes& sites_;
  const int site_;
  SiteLedger& ledger_;
  SiteView view_;
};

int64_t CountIn(const std::vector<std::string>& words, const std::string& part) {
  auto number = std::ranges::find(words, part);
  number = part.empty() ? words.begin() : std::min(number + 1, words.end());
  int64_t count = 0;
  return number != words.end() && absl::SimpleAtoi(*number, &count) ? count : 0;
}

// Finds the puts for which a retry made a second version, and marks the outcome of their deletes as unknown. Such a
// delete removes only the version that its client read, so the other version may remain (P8).
void ExcuseTwins(SiteScenes& sites, SiteLedger* ledger) {
  for (SiteItem& item : ledger->items()) {
    const Monitor& monitor = sites.at(item.added.site).monitor();
    if (item.kind != SiteItem::Kind::kValue || monitor.DotsOf(static_cast<MutationId>(item.id)).size() < 2) continue;
    for (SiteEffect& removal : item.removals) removal.end = SiteEffect::End::kUnknown;
  }
}

void JudgeView(const std::string& site, const SiteView& view, bool login_lives, SiteLedger* ledger) {
  std::set<std::string> present = ItemsOfCart(view.at("cart"));
  for (const auto& [key, words] : view) present.insert(words.begin(), words.end());
  ledger->CheckItems(site, present);
  for (const SiteLedger::Count& count : ledger->counts()) {
    ledger->CheckCount(site, count, CountIn(view.at(count.first), count.second));
  }
  if (login_lives && view.at("login").empty()) ledger->Report("S28", absl::StrCat("the login has ended at ", site));
}

}  // namespace

std::string UnrestOf(SiteScenes& sites, const std::vector<int>& members, bool erased) {
  for (const int site : members) {
    const std::string backlog = BacklogOf(sites, site);
    if (!backlog.empty()) return absl::StrCat("site ", site, " ", backlog);
  }
  for (const auto& [name, bytes] : sites.written()) {
    std::optional<Object> first;
    for (const int site : members) {
      for (const Object& copy : sites.CopiesOf(site, name)) {
        if (!first.has_value()) first = copy;
        if (copy != *first)
          return absl::StrCat(ShowName(name), " is ", ShowRecord(copy), " at site ", site, ", not ",
                              ShowRecord(*first));
      }
    }
    if (erased && IsDead(name, first.value_or(Object()), sites.WallMs()))
      return absl::StrCat(ShowName(name), " is not erased");
  }
  return "";
}

void JudgeAtRest(SiteScenes& sites, const std::vector<int>& members, bool login_lives, SiteLedger* ledger) {
  AwaitRest(sites, members, /*erased=*/true, ledger);
  ExcuseTwins(sites, ledger);
  std::vector<SiteView> views;
  for (const int site : members) {
    const SiteView& view = views.emplace_back(SiteReader(sites, site, *ledger).ReadAll());
    JudgeView(sites.NameOf(site), view, login_lives, ledger);
    for (const auto& [key, words] : view) {
      if (words != views.front().at(key)) ledger->Report("I41", absl::StrCat(key, " reads otherwise at site ", site));
    }
  }
  if (!ledger->violations().empty()) return;
  // The reads above may have started background writes, such as the compaction of counters. Those writes must come to
  // an end even though clients keep reading.
  const SimTime until = sites.scheduler().now() + kRestTime;
  for (uint64_t shipped = UINT64_MAX; std::exchange(shipped, sites.links().figures().shipped_records) != shipped;) {
    if (sites.scheduler().now() >= until) return ledger->Report("I41", "records are shipped while clients only read");
    for (const int site : members) {
      for (const char* const key : {"hits", "stock", "board", "set", "churn", "limit", "log"}) {
        sites.Command(site, kWebBucket, {"TYPE", key});
      }
    }
    sites.Run(kRestPause);
  }
  AwaitRest(sites, members, /*erased=*/false, ledger);
}

}  // namespace henge::sim

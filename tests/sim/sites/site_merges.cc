#include "tests/sim/sites/site_merges.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace henge::sim {
namespace {

// The TTL, in seconds, that a test case uses for a key that must expire between the case's two writes.
constexpr int kShortExpiryS = 6;
// Replaces kShortExpiryS in a second attempt if the keys were slow to reach the other site, as with a tiny journal.
constexpr int kStretchedExpiryS = 30;
constexpr char kShowKeysScript[] = R"(
  local shown = {}
  for _, key in ipairs(KEYS) do
    local type, words = redis.call('TYPE', key).ok, {}
    if type == 'string' then words = {redis.call('GET', key)} end
    if type == 'list' then words = redis.call('LRANGE', key, 0, -1) end
    if type == 'set' then words = redis.call('SMEMBERS', key) end
    if type == 'zset' then words = redis.call('ZRANGE', key, 0, -1, 'WITHSCORES') end
    for i, field in ipairs(type == 'hash' and redis.call('HKEYS', key) or {}) do
      local expires = redis.call('HTTL', key, 'FIELDS', 1, field)[1] > 0
      words[i] = field .. '=' .. redis.call('HGET', key, field) .. (expires and ' expires' or '')
    end
    for i, entry in ipairs(type == 'stream' and redis.call('XRANGE', key, '-', '+') or {}) do words[i] = entry[1] end
    if type == 'set' or type == 'hash' then table.sort(words) end
    if #words > 0 then
      shown[#shown + 1] = type .. ' ' .. table.concat(words, ',') .. (redis.call('TTL', key) > 0 and ' expires' or '')
    end
    shown[#shown + 1] = '/'
  end
  return table.concat(shown, ' '))";

class MergeStage {
 public:
  MergeStage(SiteScenes& sites, const char* bucket, SiteLedger& ledger)
      : sites_(sites), bucket_(bucket), ledger_(ledger) {}

  void Run(int site, const std::string& name, const std::string& commands, bool may_fail = false) {
    for (const absl::string_view command : absl::StrSplit(commands, "; ", absl::SkipEmpty())) {
      CommandWords words = absl::StrSplit(command, ' ');
      for (std::string& word : words) {
        if (word == "K" || word == "O") word = KeyOf(name, word);
        if (word == "DUMP") word = sites_.Command(site, bucket_, {"DUMP", KeyOf(name, "O")}).text;
      }
      const RespValue reply = sites_.Command(site, bucket_, std::move(words));
      if (reply.kind == RespValue::Kind::kError && !may_fail)
        ledger_.Report("I44", absl::StrCat(command, ": ", reply.text));
    }
  }

  std::string Show(int site, const std::string& name) {
    const RespValue shown =
        sites_.Command(site, bucket_, {"EVAL_RO", kShowKeysScript, "2", KeyOf(name, "K"), KeyOf(name, "O")});
    if (shown.kind != RespValue::Kind::kBulk) ledger_.Report("I44", "a read of merged keys: " + shown.text);
    return shown.text;
  }

  void AwaitBoth(int one, int other) {
    const auto has_all = [this, now_ms = sites_.WallMs()](int from, int at) {
      return sites_.StatusOf(from, at).recovery_point_ms >= now_ms;
    };
    if (!sites_.Until([&] { return has_all(one, other) && has_all(other, one); }, std::chrono::minutes(1))) {
      ledger_.Report("I41", "the recovery points stand still without a fault");
    }
  }

 private:
  static std::string KeyOf(const std::string& name, const std::string& word) {
    return absl::StrCat("{merge}", name, word);
  }

  SiteScenes& sites_;
  const char* const bucket_;
  SiteLedger& ledger_;
};

std::string WithExpiry(const std::string& commands, int expiry_s) {
  return absl::StrReplaceAll(commands,
                             {{absl::StrCat(" EX ", kShortExpiryS), absl::StrCat(" EX ", expiry_s)},
                              {absl::StrCat("EXPIRE K ", kShortExpiryS), absl::StrCat("EXPIRE K ", expiry_s)}});
}

// Runs all cases once. Returns false if the short TTLs ran out before all cases had made their first write. Such a run
// can't be checked.
bool TryMerges(SiteScenes& sites, const char* bucket, int home, int other, std::span<const MergeCase> cases,
               int expiry_s, SiteLedger* ledger) {
  MergeStage stage(sites, bucket, *ledger);
  const auto each = [cases, expiry_s](const std::function<void(const MergeCase&, const std::string&)>& step) {
    for (size_t i = 0; i < cases.size(); ++i) step(cases[i], absl::StrCat(expiry_s == kShortExpiryS ? "" : "again", i));
  };
  std::optional<SimTime> first_expiry;
  each([&](const MergeCase& one, const std::string& name) {
    if (!first_expiry.has_value() && WithExpiry(one.before, 0) != one.before)
      first_expiry = sites.scheduler().now() + std::chrono::seconds(expiry_s);
    stage.Run(home, name, WithExpiry(one.before, expiry_s));
  });
  stage.AwaitBoth(home, other);
  for (int site = 0; site < sites.size(); ++site) sites.links().CutBoth(site, other);
  each([&](const MergeCase& one, const std::string& name) {
    stage.Run(one.home_is_first ? home : other, name, one.first);
  });
  if (first_expiry.has_value() && sites.scheduler().now() >= *first_expiry) {
    sites.links().Heal();
    return false;
  }
  sites.Run(std::chrono::seconds(expiry_s + 1));
  each([&](const MergeCase& one, const std::string& name) {
    stage.Run(one.home_is_first ? other : home, name, one.second);
  });
  sites.links().Heal();
  stage.AwaitBoth(home, other);
  each([&](const MergeCase& one, const std::string& name) {
    stage.Run(home, name + "alike", one.alike, /*may_fail=*/true);
    const std::string wanted = stage.Show(home, name + "alike");
    for (const int site : {home, other}) {
      const std::string found = stage.Show(site, name);
      if (found == wanted) continue;
      ledger->Report("I52",
                     absl::StrCat("[", one.before.substr(0, 80), "] [", one.first.substr(0, 80), "] [", one.second,
                                  "] gives ", found.substr(0, 80), " at site ", site, ", not ", wanted.substr(0, 80)));
    }
  });
  return true;
}

}  // namespace

void CheckMerges(SiteScenes& sites, const char* bucket, int home, int other, std::span<const MergeCase> cases,
                 SiteLedger* ledger) {
  for (const int expiry_s : {kShortExpiryS, kStretchedExpiryS}) {
    if (TryMerges(sites, bucket, home, other, cases, expiry_s, ledger)) return;
  }
  ledger->Report("I41", "a few keys have taken half a minute to cross a healthy link");
}

}  // namespace henge::sim

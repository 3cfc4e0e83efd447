// Memcached's meta commands, for caches. The Memcached port and the SDKs send them (docs/guide/caches.md).
//
// A reply is an array of the status code, the returned flags with a space before each, and the value if it was
// requested.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "redis/cache/meta_flags.h"
#include "redis/command_table.h"

namespace henge {
namespace {

constexpr size_t kMetaOpaqueBytesMax = 32;

struct MetaCall {
  CommandCall& call;
  const MetaFlags flags;
  // The letters of the flags that make this command return something about its item, such as t for the TTL.
  const std::string_view shown;
  Keyspace& keys = call.keys;
  const std::string& key = call.key();
  CacheHistory history = {};
  bool is_new = false;  // True if this command has created the item, because of the flag N.

  bool Begin(bool terse = false) {
    if (!keys.is_cache()) return call.Refuse("ERR this command needs a cache: use a bucket made with --kind cache");
    if (const char* const error = flags.Check()) return call.Refuse(terse ? kTerseFlagError : error);
    return flags.Token('O').value_or("").size() <= kMetaOpaqueBytesMax ||
           call.Refuse("CLIENT_ERROR opaque token too long");
  }
  bool exists() const { return keys.TypeOf(key) == KeyType::kString; }
  bool CasDiffers() const { return flags.Has('C') && flags.Number('C') != keys.MarksOf(key).cas; }
  // Like CasDiffers(), but a requested cas of 0 matches every item. Appends and counters use this rule.
  bool NonZeroCasDiffers() const { return flags.Number('C') != 0 && CasDiffers(); }
  char Mode(char otherwise) const {
    return flags.Has('M') ? absl::ascii_toupper(flags.Token('M')->front()) : otherwise;
  }

  bool WasRead() const { return keys.MarksOf(key).was_read || keys.HistoryOf(key).was_read; }
  void MarkAsRead() {
    CacheMarks marks = keys.MarksOf(key);
    if (!std::exchange(marks.was_read, true)) keys.SetMarks(key, marks);
  }

  // Stores a new value. The key keeps its expiry, and gets a new cas.
  void Store(std::string text, CacheMarks marks) {
    if (text.size() > kValueBytesMax) return keys.Abort("SERVER_ERROR object too large for cache");
    keys.SetText(key, std::move(text));
    marks.cas = flags.Number('E', keys.MarksOf(key).cas);
    keys.SetMarks(key, marks);
  }
  void Expire(char letter) {
    if (flags.Has(letter)) keys.SetExpiry(key, flags.Expiry(letter, keys.now_ms()));
  }
  // Sets a new key's expiry from the flag `letter`. Without a lifetime there, the key keeps its bucket's default TTL.
  void ExpireNew(char letter) {
    if (flags.Expiry(letter, keys.now_ms()) != 0) Expire(letter);
  }

  // Returns the key's expiry at the point where the flag `letter` is processed. The meta commands mg and ma process
  // their flags in order, so only the lifetime flags before `letter` count. With nullopt, all of them count.
  int64_t ExpiryBefore(std::optional<char> letter) const {
    int64_t expiry = keys.ExpiresAt(key);
    for (const std::string& flag : flags.words()) {
      if (flag[0] == letter) break;
      if (flag[0] != 'T' && (flag[0] != 'N' || !is_new)) continue;
      expiry = flags.Expiry(flag[0], keys.now_ms());
      // The bucket's default TTL stays, as in ExpireNew.
      if (flag[0] == 'N' && expiry == 0) expiry = keys.ExpiresAt(key);
    }
    return expiry;
  }
  int64_t SecondsUntil(int64_t expiry) const {
    return expiry == 0 ? -1 : std::max<int64_t>((expiry - keys.now_ms() + 999) / 1000, 0);
  }

  std::optional<std::string> AnswerTo(const std::string& flag, bool succeeded) const {
    if (flag[0] == 'O') return flag.substr(1);
    if (flag[0] == 'k') return flags.Has('b') ? absl::Base64Escape(key) + " b" : key;
    if (!succeeded && flag[0] == 'c' && call.spec.name == "meta.set") return "0";
    if (!succeeded || !exists() || shown.find(flag[0]) == std::string_view::npos) return std::nullopt;
    switch (flag[0]) {
      case 'c':
        return absl::StrCat(keys.MarksOf(key).cas);
      case 'e':
        return keys.MarksOf(key).placeholder ? "1" : "0";
      case 'f':
        return absl::StrCat(keys.MarksOf(key).flags);
      case 'h':
        return history.was_read || keys.MarksOf(key).was_read ? "1" : "0";
      case 'l':
        return absl::StrCat(history.idle_s);
      case 's':
        return absl::StrCat(keys.Text(key).size());
      case 't':
        return absl::StrCat(SecondsUntil(ExpiryBefore('t')));
      default:
        return std::nullopt;
    }
  }

  void Answer(std::string_view code, std::string_view more_flags = "") {
    std::string answers;
    for (const std::string& flag : flags.words()) {
      if (const std::optional<std::string> token = AnswerTo(flag, code == "HD"))
        absl::StrAppend(&answers, " ", flag.substr(0, 1), *token);
    }
    bool shows_value = code == "HD" && flags.Has('v') && shown.find('v') != std::string_view::npos;
    bool has_value = shows_value;
    // With the flag q, the meta command ma replies only if it has created its counter. The Memcached port drops a quiet
    // reply that has no value, so the value is included exactly in that case.
    if (flags.Has('q') && call.spec.name == "meta.incr") {
      has_value = is_new;
      shows_value = shows_value && is_new;
    }
    call.reply.Array(has_value ? 3 : 2);
    call.reply.Bulk(shows_value ? "VA" : code);
    call.reply.Bulk(answers.append(more_flags));
    if (has_value) call.reply.Bulk(call.TextOrEmpty(key));
  }
  // Replies first and sets the expiry afterwards, so that the reply still shows an item whose new lifetime is already
  // over.
  void ExpireAndAnswer(std::string_view more_flags = "") {
    const int64_t expiry = ExpiryBefore(std::nullopt);
    Answer("HD", more_flags);
    if (expiry != 0 && expiry <= keys.now_ms()) return call.Remove(key);
    if (expiry != keys.ExpiresAt(key)) keys.SetExpiry(key, expiry);
  }
};

MetaCall MetaCallOf(CommandCall& call, size_t first_flag, std::string_view shown) {
  return {call, MetaFlags(std::span(call.words).subspan(first_flag)), shown};
}

// Gives this client the right to compute the key's next value, if the value is missing, stale or about to expire.
// Returns the reply's flags: W if this client has won that right, Z if another client has it, and X if the value is
// stale.
std::string ClaimIfDue(MetaCall& meta) {
  Keyspace& keys = meta.keys;
  CacheMarks marks = keys.MarksOf(meta.key);
  const std::string stale = marks.stale ? " X" : "";
  if (marks.claimed_until_ms > keys.now_ms()) return " Z" + stale;
  const int64_t expiry = meta.ExpiryBefore('R');
  const bool ends_soon = expiry != 0 && expiry < meta.flags.Expiry('R', keys.now_ms());
  const bool wins = (marks.hidden() || ends_soon) && keys.database().role >= Role::kWrite;
  if (wins) {
    const int64_t until = meta.flags.Expiry('N', keys.now_ms());
    marks.claimed_until_ms = until <= keys.now_ms() ? INT64_MAX : until;
    keys.SetMarks(meta.key, marks);
  }
  return stale + (wins ? " W" : "");
}

// Extends a client's exclusive right to compute the key's value, while it is still computing. With the flag p, only the
// lifetime of the key's placeholder is extended, and another client may take that right over.
void RenewClaim(MetaCall& meta) {
  Keyspace& keys = meta.keys;
  const int64_t until = meta.flags.Expiry('N', keys.now_ms());
  if (until <= keys.now_ms()) return meta.call.reply.Error("CLIENT_ERROR invalid flag");
  if (!meta.exists()) return meta.Answer("EN");
  if (meta.CasDiffers() || keys.database().role < Role::kWrite) return meta.Answer("EX");
  CacheMarks marks = keys.MarksOf(meta.key);
  if (marks.placeholder) meta.Expire('N');
  if (!meta.flags.Has('p')) {
    marks.claimed_until_ms = until;
    keys.SetMarks(meta.key, marks);
  }
  meta.Answer("HD");
}

void RunMetaGet(CommandCall& call) {
  MetaCall meta = MetaCallOf(call, 2, "cefhlstv");
  if (!meta.Begin()) return;
  const bool touches = call.spec.role == Role::kWrite;
  if (meta.flags.Has('T') && !touches) return call.reply.Error("CLIENT_ERROR invalid flag");
  if (!call.FindToWrite(call.key(), KeyType::kString).has_value()) return;
  if (meta.flags.Has('C') && meta.flags.Has('N') && !touches) return RenewClaim(meta);
  const CacheMarks marks = call.keys.MarksOf(call.key());
  // Memcached's `touch` and `me` commands read no value, so they find a stale item too.
  const bool metadata_only = meta.flags.Has('u') && !meta.flags.Has('v');
  const bool is_hidden = meta.flags.Has('p') && marks.hidden() && !metadata_only;
  if (meta.flags.Has('h') || meta.flags.Has('l')) meta.history = call.keys.HistoryOf(call.key());
  if (!meta.flags.Has('u')) call.keys.NoteRead(call.key(), meta.exists() && !is_hidden && !marks.placeholder);
  if (!meta.exists() && meta.flags.Has('N') && call.keys.database().role >= Role::kWrite) {
    meta.Store("", {.placeholder = true});
    meta.is_new = true;
  }
  if (!meta.exists() || is_hidden) return meta.Answer("EN");
  const bool is_read = !meta.flags.Has('u') || (touches && meta.flags.Has('p')) || meta.WasRead();
  meta.ExpireAndAnswer(meta.flags.Has('p') ? "" : ClaimIfDue(meta));
  if (is_read && (touches || call.keys.MarksOf(call.key()) != marks)) meta.MarkAsRead();
}

void RunMetaSet(CommandCall& call) {
  MetaCall meta = MetaCallOf(call, 3, "cs");
  if (!meta.Begin()) return;
  const char mode = meta.Mode('S');
  const bool extends = mode == 'A' || mode == 'P';
  if (!extends && mode != 'S' && mode != 'E' && mode != 'R')
    return call.reply.Error("CLIENT_ERROR invalid mode for ms M token");
  if (mode != 'S' && !call.FindToWrite(call.key(), KeyType::kString).has_value()) return;
  const bool exists = meta.exists();
  if (!exists && meta.flags.Has('C') && (mode == 'S' || mode == 'R')) return meta.Answer("NF");
  if (exists ? mode == 'E' : mode == 'R' || (extends && !meta.flags.Has('N'))) return meta.Answer("NS");
  const CacheMarks old = call.keys.MarksOf(call.key());
  const std::string& value = call.words[2];
  const auto client_flags = static_cast<uint32_t>(meta.flags.Number('F'));
  std::optional<char> lifetime;
  if (exists && (extends ? meta.NonZeroCasDiffers() : meta.CasDiffers())) {
    const uint64_t cas = meta.flags.Number('C');
    if (extends || !meta.flags.Has('I') || cas == 0 || cas > old.cas) return meta.Answer("EX");
    meta.Store(value, {.claimed_until_ms = old.claimed_until_ms, .flags = client_flags, .stale = true});
  } else if (exists && extends) {
    const std::string text(call.keys.Text(call.key()));
    meta.Store(mode == 'A' ? text + value : value + text, {.flags = old.flags});
  } else {
    if (call.keys.TypeOf(call.key()) != KeyType::kNone) call.keys.Delete(call.key());
    meta.Store(value, {.flags = client_flags});
    lifetime = extends ? 'N' : 'T';
  }
  call.NotifyWrite(exists, '$', "set");
  meta.Answer("HD");
  // Set the expiry after the reply, so that the reply has the cas even if the item expires at once.
  if (lifetime.has_value()) meta.ExpireNew(*lifetime);
}

void RunMetaDelete(CommandCall& call) {
  MetaCall meta = MetaCallOf(call, 2, "");
  if (!meta.Begin(/*terse=*/true)) return;
  if (call.keys.TypeOf(call.key()) == KeyType::kNone) return meta.Answer("NF");
  if (meta.CasDiffers()) return meta.Answer("EX");
  const bool empties = meta.flags.Has('x');
  const CacheMarks old = call.keys.MarksOf(call.key());
  if (meta.exists() && (empties || meta.flags.Has('I'))) {
    meta.Store(std::string(empties ? "" : call.keys.Text(call.key())), {.flags = empties ? 0 : old.flags,
                                                                        .stale = meta.flags.Has('I'),
                                                                        .placeholder = old.placeholder,
                                                                        .was_read = !empties && meta.WasRead()});
    if (meta.flags.Has('I')) meta.Expire('T');
  } else {
    call.Remove(call.key());
  }
  meta.Answer("HD");
}

// Parses a counter. Allows spaces around the number and ignores what follows them, because Memcached pads a counter
// that gets shorter, and clients may store the padded text again.
std::optional<uint64_t> ParseCounter(std::string_view text) {
  constexpr std::string_view kSpaces = " \t\n\v\f\r";
  text.remove_prefix(std::min(text.find_first_not_of(kSpaces), text.size()));
  if (text.starts_with('+')) text.remove_prefix(1);
  return ParseMetaNumber<uint64_t>(text.substr(0, text.find_first_of(kSpaces)));
}

// An increment wraps at 64 bits, and a decrement stops at 0.
void RunMetaIncr(CommandCall& call) {
  MetaCall meta = MetaCallOf(call, 2, "ctv");
  if (!meta.Begin(/*terse=*/true) || !call.FindToWrite(call.key(), KeyType::kString).has_value()) return;
  const char mode = meta.Mode('I');
  const bool adds = mode == 'I' || mode == '+';
  if (!adds && mode != 'D' && mode != '-') return call.reply.Error("CLIENT_ERROR invalid mode for ma M token");
  const bool exists = meta.exists();
  if (exists) {
    const std::string_view text = call.keys.Text(call.key());
    // Memcached refuses an empty value before it compares the cas.
    if (!text.empty() && meta.NonZeroCasDiffers()) return meta.Answer("EX");
    const std::optional<uint64_t> number = ParseCounter(text);
    if (!number.has_value()) return call.reply.Error("CLIENT_ERROR cannot increment or decrement non-numeric value");
    const uint64_t delta = meta.flags.Number('D', 1);
    std::string sum = absl::StrCat(adds ? *number + delta : *number - std::min(delta, *number));
    CacheMarks marks = call.keys.MarksOf(call.key());
    marks.was_read = meta.WasRead();
    // In Memcached a counter that gets longer is a new item. So it is no longer stale, and no client keeps the right to
    // recompute it.
    if (sum.size() > text.size()) marks = {.flags = marks.flags};
    meta.Store(std::move(sum), marks);
  } else {
    if (!meta.flags.Has('N')) return meta.Answer("NF");
    meta.Store(absl::StrCat(meta.flags.Number('J')), {});
    meta.is_new = true;
    if (!meta.exists()) return meta.Answer("NS");
  }
  call.NotifyWrite(exists, '$', "incrby");
  meta.ExpireAndAnswer();
}

// Returns whether this META.GET has no side effect, so that concurrent clients may share one reply. Any other META.GET
// may tell exactly one client to compute the value.
bool IsPlainPeek(const CommandWords& words) {
  return words.size() > 2 && words[2] == "p" && !MetaFlags(std::span(words).subspan(2)).Has('N');
}

constexpr CommandRow kMetaRows[] = {
    {{"meta.delete", -2, "write fast", kOneKey, Role::kWrite, "key [flag ...]", "In a cache: Memcached's md."},
     RunMetaDelete},
    {{"meta.get", -2, "readonly noscript fast", kOneKey, Role::kRead, "key [flag ...]",
      "In a cache: Memcached's mg without the flag T. Tells one writer to compute a missing value.",
      CommandSpec::kSharesRead, IsPlainPeek},
     RunMetaGet},
    {{"meta.incr", -2, "write denyoom fast", kOneKey, Role::kWrite, "key [flag ...]", "In a cache: Memcached's ma."},
     RunMetaIncr},
    {{"meta.set", -3, "write denyoom", kOneKey, Role::kWrite, "key value [flag ...]", "In a cache: Memcached's ms."},
     RunMetaSet},
    {{"meta.touch", -2, "write fast", kOneKey, Role::kWrite, "key [flag ...]",
      "In a cache: Memcached's mg with the flag T."},
     RunMetaGet},
};

}  // namespace

std::span<const CommandRow> MetaRows() { return kMetaRows; }

}  // namespace henge

// The commands on strings and counters.
#include <algorithm>
#include <utility>

#include "redis/command_table.h"
#include "redis/strings/common_subsequence.h"
#include "redis/value_rules.h"

namespace henge {
namespace {

// Replies as GET does. Returns whether the key exists, or nullopt after WRONGTYPE.
std::optional<bool> ReplyWithText(CommandCall& call) {
  const std::optional<bool> exists = call.FindToRead(call.key(), KeyType::kString);
  if (exists) *exists ? call.reply.Bulk(call.keys.Text(call.key())) : call.reply.Null();
  return exists;
}

void RunGet(CommandCall& call) { ReplyWithText(call); }

void RunGetDel(CommandCall& call) {
  const std::optional<bool> exists = ReplyWithText(call);
  if (exists == true) call.Remove(call.key());
  if (exists == false) call.keys.DeleteUnseen(call.key());
}

void RunDelIfEq(CommandCall& call) {
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kString);
  if (!exists) return;
  const bool equal = *exists && call.keys.Text(call.key()) == call.words[2];
  if (equal) call.Remove(call.key());
  call.reply.Integer(equal ? 1 : 0);
}

struct StringOptions {
  bool if_absent = false;
  bool if_present = false;
  bool get = false;
  bool keep_ttl = false;
  bool persist = false;
  std::optional<TimeForm> form = {};
  size_t time_at = 0;
  std::optional<std::string_view> if_equal = {};
};

// Parses the options of SET and GETEX. An option may be repeated. Returns nullopt on a syntax error.
std::optional<StringOptions> ParseStringOptions(const CommandWords& words, size_t at) {
  StringOptions options;
  for (; at < words.size(); ++at) {
    const std::string& word = words[at];
    if (const std::optional<TimeForm> form = TimeFormNamed(word)) {
      if (++at == words.size() || options.form.value_or(*form) != *form) return std::nullopt;
      options.form = form;
      options.time_at = at;
    } else if (IsWord(word, "nx")) {
      options.if_absent = true;
    } else if (IsWord(word, "xx")) {
      options.if_present = true;
    } else if (IsWord(word, "ifeq") && at + 1 < words.size() && !options.if_equal) {
      options.if_equal = words[++at];
    } else if (IsWord(word, "get")) {
      options.get = true;
    } else if (IsWord(word, "keepttl")) {
      options.keep_ttl = true;
    } else if (IsWord(word, "persist")) {
      options.persist = true;
    } else {
      return std::nullopt;
    }
  }
  if (options.if_absent && options.if_present) return std::nullopt;
  if (options.if_equal && (options.if_absent || options.if_present)) return std::nullopt;
  if (options.form && (options.keep_ttl || options.persist)) return std::nullopt;
  return options;
}

void SetString(CommandCall& call, const std::string& text, const StringOptions& options) {
  const std::string& key = call.key();
  const std::optional<int64_t> at_ms = options.form ? ReadExpiry(call, options.time_at, *options.form, 1) : 0;
  if (!at_ms || !call.Fits(text.size()) || (options.get && !ReplyWithText(call))) return;
  if (options.if_equal && !call.FindToWrite(key, KeyType::kString)) return;
  const bool depends = options.if_absent || options.if_present || options.if_equal || options.keep_ttl;
  const bool exists = depends && call.keys.TypeOf(key) != KeyType::kNone;
  bool refused = exists ? options.if_absent : options.if_present;
  if (options.if_equal) refused = !exists || call.keys.Text(key) != *options.if_equal;
  if (!options.get) refused ? call.reply.Null() : call.reply.Ok();
  if (refused) return;

  const bool keeps = exists && options.keep_ttl;
  const int64_t kept_ms = keeps ? call.keys.ExpiresAt(key) : 0;
  call.Replace(key, text);
  call.Notify('$', "set", key);
  if (keeps) call.keys.SetExpiry(key, kept_ms);
  if (!options.form) return;
  if (*at_ms > call.keys.now_ms()) return call.Expire(key, *at_ms);
  call.keys.Delete(key);
  call.Notify('g', "expire", key);
  call.Notify('x', "expired", key);
}

void RunSet(CommandCall& call) {
  const std::optional<StringOptions> options = ParseStringOptions(call.words, 3);
  if (!options || options->persist) return call.reply.Error(kSyntaxError);
  SetString(call, call.words[2], *options);
}

void RunSetEx(CommandCall& call) { SetString(call, call.words[3], {.form = kInSeconds, .time_at = 2}); }
void RunPSetEx(CommandCall& call) { SetString(call, call.words[3], {.form = kInMilliseconds, .time_at = 2}); }
void RunGetSet(CommandCall& call) { SetString(call, call.words[2], {.get = true}); }

void RunGetEx(CommandCall& call) {
  const std::optional<StringOptions> options = ParseStringOptions(call.words, 2);
  if (!options || options->if_absent || options->if_present || options->if_equal || options->get || options->keep_ttl) {
    return call.reply.Error(kSyntaxError);
  }
  const std::optional<bool> exists = call.FindToRead(call.key(), KeyType::kString);
  if (!exists) return;
  if (!*exists) {
    // Redis doesn't parse the time if the key is absent, so a bad time is no error here.
    const int64_t time =
        options->form && options->form->absolute ? ParseRedisInteger(call.words[options->time_at]).value_or(0) : 0;
    if (time > 0 && time <= call.keys.now_ms() / options->form->unit_ms) call.keys.DeleteUnseen(call.key());
    return call.reply.Null();
  }
  const std::optional<int64_t> at_ms = options->form ? ReadExpiry(call, options->time_at, *options->form, 1) : 0;
  if (!at_ms) return;
  call.reply.Bulk(call.keys.Text(call.key()));
  if (options->form) return call.Expire(call.key(), *at_ms);
  if (!options->persist || call.keys.ExpiresAt(call.key()) == 0) return;
  call.keys.SetExpiry(call.key(), 0);
  call.Notify('g', "persist", call.key());
}

void RunMGet(CommandCall& call) {
  call.reply.Array(call.words.size() - 1);
  for (size_t at = 1; at < call.words.size() && call.Spend(1); ++at) {
    const std::string& key = call.words[at];
    call.Peek(key) == KeyType::kString ? call.reply.Bulk(call.keys.Text(key)) : call.reply.Null();
  }
}

bool ArePairsToSet(CommandCall& call) {
  if (call.words.size() % 2 == 0) return call.Refuse(WrongArity(call.spec.name));
  for (size_t at = 2; at < call.words.size(); at += 2) {
    if (!call.Fits(call.words[at].size())) return false;
  }
  return true;
}

void SetPairs(CommandCall& call) {
  for (size_t at = 1; at < call.words.size(); at += 2) {
    call.Replace(call.words[at], call.words[at + 1]);
    call.Notify('$', "set", call.words[at]);
  }
}

void RunMSet(CommandCall& call) {
  if (!ArePairsToSet(call)) return;
  SetPairs(call);
  call.reply.Ok();
}

void RunMSetNx(CommandCall& call) {
  if (!ArePairsToSet(call)) return;
  for (size_t at = 1; at < call.words.size(); at += 2) {
    if (call.keys.TypeOf(call.words[at]) != KeyType::kNone) return call.reply.Integer(0);
  }
  SetPairs(call);
  call.reply.Integer(1);
}

int64_t SizeOfString(CommandCall& call) { return static_cast<int64_t>(call.keys.TextSize(call.key())); }

void RunStrLen(CommandCall& call) {
  if (call.FindToRead(call.key(), KeyType::kString)) call.reply.Integer(SizeOfString(call));
}

// Writes the command's last word at `offset`. A shorter string is first padded with zeros.
void WriteIntoString(CommandCall& call, bool existed, uint64_t offset) {
  const std::string& part = call.words.back();
  if (!call.Fits(part.size()) || !call.MayGrowTo(offset + part.size())) return;
  if (!call.Spend(StepsToCopy(call.keys.WriteText(call.key(), offset, part, Keyspace::TextEdit::kBytes)))) return;
  call.reply.Integer(SizeOfString(call));
  call.NotifyWrite(existed, '$', call.spec.name);
}

void RunAppend(CommandCall& call) {
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kString);
  if (exists) WriteIntoString(call, *exists, call.keys.TextSize(call.key()));
}

void RunSetRange(CommandCall& call) {
  const std::optional<int64_t> offset = call.Integer(2);
  if (!offset) return;
  if (*offset < 0) return call.reply.Error("ERR offset is out of range");
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kString);
  if (!exists) return;
  if (call.words[3].empty()) return call.reply.Integer(SizeOfString(call));
  WriteIntoString(call, *exists, *offset);
}

void RunGetRange(CommandCall& call) {
  const std::optional<IndexRange> range = ReadRange(call, 2);
  if (!range || !call.FindToRead(call.key(), KeyType::kString)) return;
  const auto [first, last] = range->Within(SizeOfString(call));
  const auto size = static_cast<size_t>(range->backwards() || first > last ? 0 : last - first + 1);
  const RunLength length = call.budget.length();
  if (size > ReplyBytesMaxOf(length)) return call.keys.Exceed(std::string(ReplyTooLargeFor(length)));
  call.reply.Bulk(size == 0 ? "" : call.keys.ReadText(call.key(), first, size));
}

void AddToCounter(CommandCall& call, int64_t delta) {
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kString);
  if (!exists) return;
  const std::optional<int64_t> old = *exists ? ParseRedisInteger(call.keys.Text(call.key())) : 0;
  if (!old) return call.reply.Error(kNotAnInteger);
  const std::optional<int64_t> sum = IntegerSum(call, *old, delta);
  if (!sum) return;
  call.keys.Add(call.key(), delta);
  call.NotifyWrite(*exists, '$', "incrby");
  call.reply.Integer(*sum);
}

void RunIncr(CommandCall& call) { AddToCounter(call, 1); }
void RunDecr(CommandCall& call) { AddToCounter(call, -1); }

void RunIncrBy(CommandCall& call) {
  if (const std::optional<int64_t> delta = call.Integer(2)) AddToCounter(call, *delta);
}

void RunDecrBy(CommandCall& call) {
  const std::optional<int64_t> delta = call.Integer(2);
  if (delta == INT64_MIN) return call.reply.Error("ERR decrement would overflow");
  if (delta) AddToCounter(call, -*delta);
}

void RunIncrByFloat(CommandCall& call) {
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kString);
  if (!exists) return;
  const std::optional<long double> old = *exists ? ParseRedisFloat(call.keys.Text(call.key())) : 0;
  const std::optional<long double> delta = ParseRedisFloat(call.words[2]);
  if (!old || !delta) return call.reply.Error(kNotAFloat);
  std::optional<std::string> sum = FloatSum(call, *old, *delta);
  if (!sum) return;
  call.reply.Bulk(*sum);
  if (!call.keys.AddUpTo(call.key(), KeyType::kString, "", *sum)) call.keys.SetText(call.key(), std::move(*sum));
  call.NotifyWrite(*exists, '$', "incrbyfloat");
}

struct LcsOptions {
  bool length = false;
  bool indexes = false;
  bool run_lengths = false;
  int64_t run_length_min = 0;
};

bool ReadLcsOptions(CommandCall& call, LcsOptions* options) {
  for (size_t at = 3; at < call.words.size(); ++at) {
    if (IsWord(call.words[at], "len")) {
      options->length = true;
    } else if (IsWord(call.words[at], "idx")) {
      options->indexes = true;
    } else if (IsWord(call.words[at], "withmatchlen")) {
      options->run_lengths = true;
    } else if (IsWord(call.words[at], "minmatchlen") && at + 1 < call.words.size()) {
      const std::optional<int64_t> least = call.Integer(++at);
      if (!least) return false;
      options->run_length_min = *least;
    } else {
      return call.Refuse(kSyntaxError);
    }
  }
  return !(options->length && options->indexes) ||
         call.Refuse("ERR If you want both the length and indexes, please just use IDX.");
}

void RunLcs(CommandCall& call) {
  for (const KeyType type : {call.Peek(call.words[1]), call.Peek(call.words[2])}) {
    if (type == KeyType::kNone || type == KeyType::kString) continue;
    return call.reply.Error("ERR The specified keys must contain string values");
  }
  const std::string_view a = call.TextOrEmpty(call.words[1]);
  const std::string_view b = call.TextOrEmpty(call.words[2]);
  LcsOptions options;
  if (!ReadLcsOptions(call, &options) || !call.SpendAtOnce((a.size() + 1) * (b.size() + 1))) return;
  std::vector<CommonRun> runs = LongestCommonRuns(a, b);
  std::string common;
  for (auto run = runs.rbegin(); run != runs.rend(); ++run) common += a.substr(run->in_a, run->length);
  if (options.length) return call.reply.Integer(std::ssize(common));
  if (!options.indexes) return call.reply.Bulk(common);

  std::erase_if(runs, [&](const CommonRun& run) { return run.length < options.run_length_min; });
  call.reply.Map(2);
  call.reply.Bulk("matches");
  call.reply.Array(runs.size());
  for (const CommonRun& run : runs) {
    call.reply.Array(options.run_lengths ? 3 : 2);
    for (const int64_t first : {run.in_a, run.in_b}) {
      call.reply.Array(2);
      call.reply.Integer(first);
      call.reply.Integer(first + run.length - 1);
    }
    if (options.run_lengths) call.reply.Integer(run.length);
  }
  call.reply.Bulk("len");
  call.reply.Integer(std::ssize(common));
}

constexpr CommandRow kStringRows[] = {
    {{"append", 3, "write denyoom fast", kOneKey, Role::kWrite, "key value", "Appends to a string.",
      CommandSpec::kAddsEachTime},
     RunAppend},
    {{"decr", 2, "write denyoom fast", kOneKey, Role::kWrite, "key", "Subtracts 1 from an integer.",
      CommandSpec::kAddsEachTime},
     RunDecr},
    {{"decrby", 3, "write denyoom fast", kOneKey, Role::kWrite, "key decrement", "Subtracts from an integer.",
      CommandSpec::kAddsEachTime},
     RunDecrBy},
    {{"delifeq", 3, "write fast", kOneKey, Role::kWrite, "key value", "Deletes a string if it has this value."},
     RunDelIfEq},
    {{"get", 2, "readonly fast", kOneKey, Role::kRead, "key", "Returns a string.", CommandSpec::kSharesRead}, RunGet},
    {{"getdel", 2, "write fast", kOneKey, Role::kWrite, "key", "Returns a string and deletes it."}, RunGetDel},
    {{"getex", -2, "write fast", kOneKey, Role::kWrite,
      "key [EX seconds | PX milliseconds | EXAT unix-seconds | PXAT unix-milliseconds | PERSIST]",
      "Returns a string and changes its expiry."},
     RunGetEx},
    {{"getrange", 4, "readonly", kOneKey, Role::kRead, "key start end", "Returns a part of a string."}, RunGetRange},
    {{"getset", 3, "write denyoom fast", kOneKey, Role::kWrite, "key value", "Sets a string and returns the old one."},
     RunGetSet},
    {{"incr", 2, "write denyoom fast", kOneKey, Role::kWrite, "key", "Adds 1 to an integer.",
      CommandSpec::kAddsEachTime},
     RunIncr},
    {{"incrby", 3, "write denyoom fast", kOneKey, Role::kWrite, "key increment", "Adds to an integer.",
      CommandSpec::kAddsEachTime},
     RunIncrBy},
    {{"incrbyfloat", 3, "write denyoom fast", kOneKey, Role::kWrite, "key increment", "Adds to a decimal number.",
      CommandSpec::kAddsEachTime},
     RunIncrByFloat},
    {{"lcs", -3, "readonly", kTwoKeys, Role::kRead, "key1 key2 [LEN] [IDX] [MINMATCHLEN length] [WITHMATCHLEN]",
      "Finds the longest common subsequence of two strings."},
     RunLcs},
    {{"mget", -2, "readonly fast", kOnlyKeys, Role::kRead, "key [key ...]", "Returns several strings.",
      CommandSpec::kSplits | CommandSpec::kSharesRead},
     RunMGet},
    {{"mset",
      -3,
      "write denyoom",
      {1, -1, 2},
      Role::kWrite,
      "key value [key value ...]",
      "Sets several strings.",
      CommandSpec::kSplits},
     RunMSet},
    {{"msetnx",
      -3,
      "write denyoom",
      {1, -1, 2},
      Role::kWrite,
      "key value [key value ...]",
      "Sets several strings if all keys are absent."},
     RunMSetNx},
    {{"psetex", 4, "write denyoom", kOneKey, Role::kWrite, "key milliseconds value",
      "Sets a string with a TTL in milliseconds."},
     RunPSetEx},
    {{"set", -3, "write denyoom", kOneKey, Role::kWrite,
      "key value [NX | XX | IFEQ value] [GET] "
      "[EX seconds | PX milliseconds | EXAT unix-seconds | PXAT unix-milliseconds | KEEPTTL]",
      "Sets a string, in place of any value."},
     RunSet},
    {{"setex", 4, "write denyoom", kOneKey, Role::kWrite, "key seconds value", "Sets a string with a TTL in seconds."},
     RunSetEx},
    {{"setnx", 3, "write denyoom fast", kOneKey, Role::kWrite, "key value", "Sets a string if the key is absent."},
     RunMSetNx},
    {{"setrange", 4, "write denyoom", kOneKey, Role::kWrite, "key offset value", "Overwrites a part of a string."},
     RunSetRange},
    {{"strlen", 2, "readonly fast", kOneKey, Role::kRead, "key", "Returns the length of a string."}, RunStrLen},
    {{"substr", 4, "readonly", kOneKey, Role::kRead, "key start end", "The same as GETRANGE."}, RunGetRange},
};

}  // namespace

std::span<const CommandRow> StringRows() { return kStringRows; }

}  // namespace henge

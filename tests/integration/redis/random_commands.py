"""Seeded commands and scripts whose replies don't depend on a clock, on randomness or on the order of keys."""

import random
import re

GREATEST = 2**63 - 1
# In a command template (see FORMS), a lower-case word stands for one of its values in this table. A word that ends in
# "?" may be missing, and a word that ends in "*" comes up to three times.
WORDS = {
    "key": ["s", "n", "b", "h", "g", b"odd \r\n\0\xff{x}", b""],
    "str": ["s", "s", "b", "n", "key"],
    "num": ["n", "n", "n", "key"],
    "hash": ["h", "h", "g", "key"],
    "field": ["f1", "f2", "f3", "f4", b"", b"\0\n"],
    "value": ["int", "int", "float", b"", "abcabba", "cbabacbb", b"\xff" * 19, b"\0" * 17 + b"\x10", b"a\r\nb"],
    "int": [0, 1, -1, 2, 7, -100, 255, 2**31, "edge"],
    "edge": [GREATEST, -GREATEST - 1, GREATEST + 1, "01", "+1", "-0", b" 1", "1.0"],
    "float": ["0.1", "-2.5", "1e3", "1e-20", "3e25", "inf", "nan", "0x10", "1e9999", "int"],
    "index": [0, 0, 1, 2, 5, 9, 70, 150, -1, -1, -2, -9, -200],
    "bit": [0, 1, 0, 1, 1, 2],
    "unit": ["BIT", "Byte"],
    "second": [4_000_000_000, 4_000_000_001, 5_000_000_000, 0, -1, GREATEST],
    "milli": [4_000_000_000_000, 4_000_000_000_500, 5_000_000_000_499, 2**62, 0, -1],
    "span": [10**9, 2 * 10**9, 0, -1, GREATEST],
    "moment": [4_000_000_000, 5_000_000_000, 1],
    "instant": [4_000_000_000_000, 5_000_000_001_000, 1],
    "fields": ["FIELDS 1 field", "FIELDS 2 field field"],
    "when": ["NX", "XX", "GT", "Lt"],
    "option": ["NX", "XX", "GET", "KeepTtl", "EXAT second", "PXAT milli", "PERSIST"],
    "lcs": ["LEN", "IDX", "IDX", "WITHMATCHLEN", "MINMATCHLEN bit"],
    "logic": ["AND", "OR", "XOR", "NOT"],
    "place": ["i8 offset", "u8 offset", "i1 offset", "u5 offset", "i33 offset", "i64 offset", "u63 offset", "u64 0"],
    "offset": [0, 3, 8, 61, "#0", "#2"],
    "amount": [0, 1, -1, 100, -129, 2**32, 2**61, -2**61],
    "step": ["GET place", "SET place amount", "INCRBY place amount", "OVERFLOW mode step"],
    "mode": ["WRAP", "SAT", "FAIL"],
    "pair": ["key value"],
    "entry": ["field value"],
    "db": [0, 1, 0, 1, 16, -1, 2**31],
    "copy": ["REPLACE", "DB db"],
    "glob": [b"*", b"f?", b"*[1-3]", b"f[^2]*", b"\\f1", b"f[1"],
    "scan": ["MATCH glob", "COUNT index"],
}
# The templates of the random commands. A template with "!" comes only within a transaction, where it can't block. A
# template with "~" comes only outside transactions and scripts, so that the function comparable() of the template's
# module can normalize its reply. Neither kind gets a random wrong argument. Only the key "t" gets relative expiries,
# which the two servers turn into different times. Only the hash "e" gets fields that expire, since Redis moves such
# fields to the front.
FORMS = """
    GET key; SET str value; SET num int; SET key value option*; SETNX key value; GETSET key value; GETDEL key;
    GETEX key option?; MGET key key*; MSET pair*; MSETNX pair*; APPEND str value; STRLEN key; SETRANGE str index value;
    GETRANGE str index index; SUBSTR str int int; INCR num; DECR num; INCRBY num int; DECRBY num int;
    INCRBYFLOAT num float; LCS str str lcs*; SETBIT str index bit; GETBIT str index; BITCOUNT str;
    BITCOUNT str index index unit?; BITPOS str bit index?; BITPOS str bit index index unit?; BITOP logic b str str?;
    BITFIELD str step*; BITFIELD_RO str step?; HSET hash entry entry*; HMSET hash entry*; HSETNX hash entry;
    HGET hash field; HMGET hash field*; HDEL hash field*; HGETALL hash; HKEYS hash; HVALS hash; HLEN hash;
    HEXISTS hash field; HSTRLEN hash field; HINCRBY hash field int; HINCRBYFLOAT hash field float; HSCAN hash 0 scan*;
    HRANDFIELD hash 999 WITHVALUES?; HRANDFIELD none int?; DEL key*; UNLINK hash; EXISTS key*; TOUCH key*; TYPE key;
    RENAME key key; RENAMENX key key; COPY key key copy*; MOVE key db; SELECT db; EXPIREAT key second when*;
    PEXPIREAT key milli when?; EXPIRETIME key; PEXPIRETIME key; PERSIST key; SETEX t span v; PSETEX t span v;
    SET t v EX span; GETEX t PX span; EXPIRE t span; PEXPIRE t span NX?; PERSIST t; TTL none; PING value?; ECHO value;
    HSET e entry entry; HEXPIREAT e moment when? fields; HPEXPIREAT e instant when? fields; HPERSIST e fields;
    HEXPIRETIME e fields; HPEXPIRETIME e fields; HMSET hash entry; HEXPIRE none bit fields; HPEXPIRE none bit fields;
    HTTL none fields; HPTTL none fields; DBSIZE; KEYS [s]; NOSUCH value*
"""
# These commands make collections too large for one record.
SPILL = [["DEL", "h"], ["HSET", "h", *(word for i in range(120, 0, -1) for word in (f"f{i}", i))]]
ROUNDED_TTL = "local t = redis.call('pttl', 't') return t < 0 and t or math.floor(t / 1e6 + 0.5)"
CALLS = ["return redis.call(unpack(ARGV))", "return {redis.pcall(unpack(ARGV))}",
         "redis.setresp(3)\nreturn redis.call(unpack(ARGV))", "return {pcall(redis.call, unpack(ARGV))}"]

PATTERN_PARTS = [
    *"aab..()*+-?^$%[]", "%a", "%d", "%S", "%p", "%z", "[a-c]", "[^%s]", "[]-]", "()", "(.)", "(%w+)", "%1", "%b()",
    "%f[%w]",
]
PATTERN_USES = [
    "string.find(s, p, n)", "s:find(p, n, true)", "s:match(p, n)", "s:gsub(p, '<%0%1%%>')", "s:gsub(p, '%2', n)",
    "s:gsub(p, {a = 1, b = false})", "s:gsub(p, string.upper)", "all(s:gmatch(p))",
]
PATTERN_START = ("local s, p, n = unpack(ARGV) "
                 "local function all(f) local t = {} for a, b in f do t[#t + 1] = {a, b} end return t end ")
LUA_SCALARS = [
    "true", "false", "0", "-1", "-33", "127", "128", "-129", "65536", "2^32", "-2^31 - 1", "2^53", "0.5", "-3.7", "1/3",
    "''", "'a/\"\\n'", "('x'):rep(32)", "('y'):rep(300)", "'-CODE text'",
]
LUA_TABLES = [
    "{}", "{@}", "{@, @, @}", "{a = @}", "{[2] = @}", "{ok = @}", "{double = @}", "{map = {k = @}}", "{set = {k = @}}",
    "{big_number = '12'}", "{err = 'MY own'}", "{verbatim_string = {format = 'md', string = @}}",
    "{('z'):rep(20):byte(1, -1)}",
]
LUA_USES = [
    "return @", "redis.setresp(3) return @", "return cmsgpack.pack(@, @)",
    "return {cmsgpack.unpack(cmsgpack.pack(@, @))}", "return {cmsgpack.unpack_one(cmsgpack.pack(@, @):sub(1, 9))}",
    "return cjson.encode(@)", "return cjson.decode(cjson.encode(@):sub(1, 40))", "return redis.pcall('echo', @)",
    "return redis.sha1hex(@)", "return redis.error_reply(@)", "return redis.status_reply(@)", "return bit.tohex(@, 4)",
    "return @ + 1", "math.randomseed(@) return {math.random(100), math.random(-5, 5), tostring(math.random())}",
    "local t = {@, @} table.insert(t, 1, @) table.sort(t) return table.concat(t, ',')",
    "return {xpcall(function() return #@ end, function(e) return {e} end)}", "error(type(@))", "x = @", "return @ @",
    "return {unpack(@, 1, 2)}", "#!lua flags=no-writes\nreturn redis.call('set', 'k', @)",
]
STRUCT_USE = "local s = struct.pack(unpack(ARGV)) return {s, {struct.unpack(ARGV[1], s)}, pcall(struct.size, ARGV[1])}"
STRUCT_PARTS = [*"<>!bBhHlLiIfdxs ", "!2", "I2", "i8", "c2", "Bc0", "q"]


class RandomCommands(random.Random):
    def __init__(self, seed, family):
        """`family` is a module that defines WORDS, FORMS and SPILL, as this module does."""
        super().__init__(seed)
        self._words = WORDS | family.WORDS
        forms = [form.strip() for form in family.FORMS.split(";")]
        self._alone = [form for form in forms if form[0] != "!"]
        # Transactions are rare, so the command templates that need a transaction get more weight.
        self._queued = [form for form in forms if form[0] != "~"] + 4 * [form for form in forms if form[0] == "!"]

    def words(self, form):
        if callable(form):
            form = form(self)
        if not isinstance(form, str):
            return [form]
        words = []
        for word in form.split():
            name = word.rstrip("?*")
            for _ in range(self.randint(*{"?": (0, 1), "*": (0, 3)}.get(word[-1], (1, 1)))):
                words += self.words(self.choice(self._words[name])) if name in self._words else [name]
        return words

    def command(self, in_transaction=False):
        form = self.choice(self._queued if in_transaction else self._alone)
        if form[0] in "!~":
            return self.words(form[1:])
        words = self.words(form)
        if self.random() < 0.1:
            at = self.randint(1, len(words))
            words[at:at + 1] = ["junk" if at > 1 else f"junk-{words[0]}"]
        if self.random() < 0.15:
            return [self.choice(["EVAL", "EVAL", "EVAL_RO"]), self.choice(CALLS), 0, *words]
        return words

    def commands(self):
        """Returns a few commands, sometimes as a transaction."""
        in_transaction = self.random() < 0.2
        some = [self.command(in_transaction) for _ in range(self.randint(0, 5))]
        if not in_transaction:
            return [*some, ["EVAL", ROUNDED_TTL, 1, "t"]]
        watch = [self.words("WATCH key key?"), self.command()] if self.random() < 0.5 else []
        return [*watch, ["MULTI"], *some, ["EXEC" if self.random() < 0.9 else "DISCARD"]]

    def lua(self, form):
        """Returns the Lua code `form` with a random value in place of each @."""
        return re.sub("@", lambda _: f"({self.lua(self.choice(self.choice([LUA_SCALARS, LUA_TABLES])))})", form)

    def text(self, parts, most):
        return "".join(self.choices(parts, k=self.randint(0, most)))

    def scripts(self):
        """Returns random scripts that use Lua's libraries."""
        return [["EVAL", f"{PATTERN_START} return {{{self.choice(PATTERN_USES)}}}", 0, self.text("aabc1 ()-\0", 12),
                 self.text(PATTERN_PARTS, 4), self.randint(-3, 4)],
                ["EVAL", self.lua(self.choice(LUA_USES)), 0],
                ["EVAL", STRUCT_USE, 0, self.text(STRUCT_PARTS, 4), *self.choices([258, -2, 70000, 1.5], k=8)]]

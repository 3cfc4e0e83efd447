"""The command templates of sets, sorted sets, geo, SORT and HyperLogLog, for random_commands.py."""

import random

# Some keys have only one use, because Redis's result would otherwise be unspecified: "lex" has one score, "one" has one
# member, and the places in "geo" have different distances. PFCOUNT stays out of scripts, because only Henge lets
# EVAL_RO call it.
WORDS = {
    "key": ["set", "zset", "s", "h"],
    "set": ["s1", "s1", "s2", "s2", "s3", "s3", "key"],
    "zset": ["z1", "z1", "z2", "z2", "z3", "z3", "key"],
    "member": ["a", "b", "c", "f1", "f2", 1, 2, -7, b"", b"\xff\0", lambda chance: f"f{chance.randrange(200)}"],
    "score": [0, 1, 1, 2, -3, 40, 77, "0.1", "-2.5", "1e3", "3.14", "fraction", "oddscore"],
    "fraction": [lambda chance: f"{chance.randrange(-10**chance.randrange(1, 13), 10**7)}e{chance.randrange(-25, 25)}"],
    "oddscore": ["inf", "-inf", "+inf", "nan", "-0", "3e25", "1e-20", "0x10", "1e999", 2**53 - 1, b"", b" 1"],
    "scored": ["score member"],
    "flag": ["NX", "XX", "GT", "Lt", "CH", "INCR"],
    "low": ["-inf", "(-inf", 0, "(0", "(1", "(", "score"],
    "high": ["+inf", "(inf", 2, "(2", "(40", "score"],
    "from": ["-", "-", "[a", "(a", "[", "(f1", "to"],
    "to": ["+", "+", "[c", "(c", "[f15", "(f2", "-", "c"],
    "few": [0, 1, 1, 2, 3, 40, -1],
    "limit": ["LIMIT few few"],
    "range": ["zset index index REV?", "zset low high BYSCORE limit?", "zset high low ByScore REV limit?",
              "lex from to BYLEX limit?", "lex to from REV BYLEX limit?", "zset 0 -1 limit"],
    "inputs": ["1 zset", "2 zset zset", "2 zset set", "3 zset zset set", "few zset"],
    "weighed": ["inputs aggregate?", "2 zset key WEIGHTS score score aggregate?"],
    "aggregate": ["AGGREGATE SUM", "AGGREGATE end"],
    "end": ["MIN", "Max"],
    "count": ["COUNT few"],
    "timeout": [0, "0.5", 1, -1, "soon"],
    "map": ["geo", "geo", "geo", "geo", "none", "ints"],
    "point": [lambda chance: f"{chance.uniform(10, 14)} {chance.uniform(50, 53)}"] * 6
    + [lambda chance: f"{chance.uniform(-190, 190)} {chance.uniform(-90, 90)}"],
    "located": ["point member"],
    "length": [0, 30, 100, 100, 250.5, 90000, -1],
    "measure": ["km", "KM", "mi", "m", "ft"],
    "order": ["ASC", "DESC", "count", "DESC count", "ASC COUNT 999 ANY"],
    "detail": ["WITHDIST", "WITHCOORD", "WITHHASH"],
    "output": ["detail*", "STORE found", "STOREDIST found detail?"],
    "center": ["FROMMEMBER member", "FROMLONLAT point"],
    "shape": ["BYRADIUS length measure", "BYBOX length length measure"],
    "sorting": ["DESC", "ASC", "limit", "GET #", "GET pattern"],
    "pattern": [b"w*", b"w*", b"o*->f", b"w*->", b"nosort"],
    "log": ["p1", "p1", "p2", "p3", "p3", "ints", "w1"],
    "visitors": [lambda chance: " ".join(str(chance.getrandbits(chance.randrange(90))) for _ in range(20))],
}
FORMS = """
    SADD set member member*; SADD set member member member; SREM set member*; SCARD set; SISMEMBER set member;
    SMISMEMBER set member*; SMOVE set set member; ~SMEMBERS set; ~SUNION set set*; ~SINTER set set?; ~SDIFF set set?;
    SUNIONSTORE s3 set set*; SINTERSTORE s3 set set?; SDIFFSTORE set set set?; SINTERCARD 2 set set;
    SINTERCARD few set LIMIT few; ~SSCAN set 0 MATCH glob COUNT 9999; ~SRANDMEMBER set 999; ~SPOP s3 999; ~SADD one x;
    SPOP one few?; SRANDMEMBER one index?; ~SADD ints index*; SMEMBERS ints;
    ZADD zset scored scored*; ZADD zset scored scored scored; ZADD zset flag* scored scored?;
    ZADD zset flag? INCR scored; ZINCRBY zset scored; ZREM zset member*; ZCARD zset; ZSCORE zset member;
    ZMSCORE zset member*; ZRANK zset member WITHSCORE?; ZREVRANK zset member WITHSCORE?;
    ZADD lex 0 member 0 member; ZCOUNT zset low high;
    ZLEXCOUNT lex from to; ZRANGE range WITHSCORES?; ZRANGE zset 0 -1 WITHSCORES; ZRANGESTORE z3 range;
    ZREVRANGE zset index index WITHSCORES?; ZRANGEBYSCORE zset low high WITHSCORES? limit?;
    ZREVRANGEBYSCORE zset high low limit? WITHSCORES?; ZRANGEBYLEX lex from to limit?;
    ZREVRANGEBYLEX lex to from limit?; ZREMRANGEBYRANK zset index index; ZREMRANGEBYSCORE zset low high;
    ZREMRANGEBYLEX lex from to; ZPOPMIN zset few?; ZPOPMAX zset few?; ZMPOP inputs end count?;
    !BZPOPMIN zset zset? timeout; !BZPOPMAX zset zset? timeout; !BZMPOP timeout inputs end count?;
    ZUNION weighed WITHSCORES?; ZINTER weighed WITHSCORES?; ZDIFF inputs WITHSCORES?; ZUNIONSTORE zset weighed;
    ZINTERSTORE z3 weighed; ZDIFFSTORE z3 inputs; ZINTERCARD inputs; ZINTERCARD inputs LIMIT few;
    ZSCAN zset 0 scan? COUNT 9999; ~ZRANDMEMBER zset 999 WITHSCORES?;
    GEOADD geo located located*; GEOADD geo flag* located; GEOPOS map member*; GEOHASH map member*;
    GEODIST map member member measure?; ~GEORADIUS map point length measure order output; ZRANGE found 0 -1 WITHSCORES;
    GEORADIUS_RO map point length measure order detail*; ~GEORADIUSBYMEMBER map member length measure order output;
    GEORADIUSBYMEMBER_RO map member length measure order detail?; GEOSEARCH map center shape order detail*;
    GEOSEARCH map center? shape* order WITHDIST; ~GEOSEARCHSTORE found map center shape order? STOREDIST?;
    RPUSH items few few*; MSET w0 score w1 few w2 few; HSET o1 f few; SORT items BY pattern sorting*;
    SORT_RO items ALPHA? sorting*; SORT ints ALPHA? limit?; SORT lex BY nosort sorting*; SORT_RO lex ALPHA sorting*;
    ~SORT ints BY pattern sorting* STORE sorted; LRANGE sorted 0 -1;
    PFADD p1 member*; PFADD p2 visitors; ~PFCOUNT log log?; PFMERGE p3 log*; GETRANGE log 16 -1;
    DEL key p3?; TYPE key; SET s value; HSET h entry; COPY set s3 REPLACE; RENAME z3 z2; PEXPIREAT key milli;
    PEXPIRETIME key
"""
_chance = random.Random(1)
SPILL = [
    ["DEL", "s1", "s2", "z1", "z2"],
    *(["SADD", key, *(f"f{i}" for i in _chance.sample(range(200), 150))] for key in ("s1", "s2")),
    *(["ZADD", key, *(word for i in _chance.sample(range(200), 150) for word in (_chance.randrange(top) / 2, f"f{i}"))]
      for key, top in (("z1", 200), ("z2", 200), ("lex", 1))),
    ["GEOADD", "geo", *(word for i in range(200)
                        for word in (_chance.uniform(8, 16), _chance.uniform(48, 55), f"f{i}"))],
    ["SADD", "ints", *range(100)],
    ["PFADD", "p2", *range(1600)],  # Nearly enough for the dense encoding.
]
UNORDERED = {"SMEMBERS", "SUNION", "SINTER", "SDIFF", "SSCAN", "SRANDMEMBER", "SPOP", "ZRANDMEMBER"}


def comparable(words, reply):
    return sorted(reply.split(b"\r\n")) if words[0] in UNORDERED and words[1:] != ["ints"] else reply

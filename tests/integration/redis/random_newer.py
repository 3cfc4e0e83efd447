"""Seeded commands that came after Redis 7.0, and long strings that are stored in pieces. See random_commands.py."""

import re

LIBRARY = b"#!lua name=%s\nredis.register_function{function_name='%s', callback=function(k, a) %s end, flags={%s}}"
WORDS = {
    "key": ["h", "g", "s", "z"],
    "hash": ["h", "h", "h", "g", "s"],
    "fields": ["FIELDS 1 field", "FIELDS 2 field field", "Fields 3 f1 f2 f3"],
    "entries": ["FIELDS 1 field number", "FIELDS 2 f1 number f2 number"],
    "number": [0, 1, 7, -3],
    "second": [4_000_000_000, 4_000_000_001, 5_000_000_000, 1],
    "milli": [4_000_000_000_000, 4_000_000_001_000, 5_000_000_000_000, 1],
    "later": ["EXAT 4000000000", "PXAT 5000000000000", "KEEPTTL"],
    "change": ["EXAT second", "PXAT milli", "PERSIST"],
    "exists": ["FNX", "FXX"],
    "long": ["b", "b", "c"],
    "far": [0, 7, 32767, 32768, 32769, 65535, 65536, 100_000, 400_000],
    "byte": [0, 4095, 4096, 4097, 8190, 30_000, -1, -4097],
    "start": [0, 4094, 4096, 8191, 20_000],
    "wide": ["i64 32760", "u16 65530", "u8 far"],
    "library": [LIBRARY % (name, function, body, flags) for name in (b"one", b"two") for function, body, flags in (
        (b"get", b"return redis.call('get', k[1])", b"'no-writes'"),
        (b"put", b"return redis.call('set', k[1], a[1])", b""))],
    "function": ["get", "PUT", "none"],
}
FORMS = """
    ~HSET hash field number; ~HDEL hash field; ~HINCRBY hash field 1; ~HMGET hash f1 f2 f3 f4; ~HLEN hash; ~DEL key;
    ~HEXPIREAT hash second when? fields; ~HPEXPIREAT hash milli when? fields; ~HPERSIST hash fields;
    ~HEXPIRETIME hash fields; ~HPEXPIRETIME hash fields; ~HTTL none fields; ~HSETEX hash exists? later? entries;
    ~HGETEX hash change? fields; ~HGETDEL hash fields; ~RENAME h g; ~COPY g h REPLACE; ~HSCAN none 0 NOVALUES;
    ~SET s number; ~SET s number IFEQ number GET?; ~ZADD z number field; ~ZRANK z field WITHSCORE;
    ~ZREVRANK z field WITHSCORE; ~SETBIT long far bit; ~GETBIT long far; ~STRLEN long; ~BITCOUNT long;
    ~BITCOUNT long byte byte; ~BITCOUNT long far far BIT; ~BITPOS long bit; ~BITPOS long bit byte byte?; ~GET long;
    ~GETRANGE long start byte; ~SETRANGE long start value; ~APPEND long value; ~BITOP logic c b; ~BITOP OR c b c;
    ~BITFIELD long SET wide number INCRBY wide 3 GET wide; ~RENAME b c; ~COPY c b REPLACE; ~DEL long; ~SET long value;
    ~INCR long; ~GETSET long value; ~FCALL function 1 s number; ~FCALL_RO function 1 s number; !PING
"""
SPILL = [["DEL", "h"], ["HSET", "h", *(word for i in range(120, 0, -1) for word in (f"f{i}", i))]]


def comparable(_, reply):
    """Removes the function's name from an error, because Redis and Henge give it and Valkey doesn't."""
    return re.sub(rb"script: \w+, on", b"script: on", reply)

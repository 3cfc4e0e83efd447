"""Random commands on lists and streams, in the notation of random_commands.py."""

import re

TOP = 2**64 - 1
WORDS = {
    # WATCH uses only this key, because the servers differ in what aborts a transaction. Redis counts an LTRIM without
    # effect as a change of the key, but not a change of a consumer group.
    "key": ["w"],
    "any": ["l", "m", "x", "y", "s"],
    "list": ["l", "l", "l", "m", "m", "any"],
    "lists": ["1 list", "2 list list", "2 none list", "int list"],
    "item": ["a", "a", "b", "c", 7, 70, b"", b"\0\xff\r\n"],
    "end": ["LEFT", "Right"],
    "side": ["BEFORE", "After"],
    "few": [0, 1, 1, 2, 3, 40, -1, -2],
    "search": ["RANK few", "COUNT few", "MAXLEN index"],
    "most": ["COUNT few"],
    "wait": [0, 1, "0.5", "0.5", -1, "soon"],
    "stream": ["x", "x", "x", "x", "y", "any"],
    "group": ["g", "g", "g", "g", b"g\xff", b""],
    "consumer": ["ann", "ann", "an", b"\xff", b""],
    "id": [0, "0-1", 1, "1-1", 2, "2-1", "2-2", 3, "3-1", "3-2", "3-3", "3-70", "3-99", "odd"],
    "odd": ["-", "+", "$", ">", "1-", "1-2-3", "01-+1", f"2-{TOP}", f"{TOP}-{TOP}", TOP + 1],
    "new": [b"0-*", b"1-*", b"2-*", b"2-*", b"3-*", b"3-*", b"3-*", "id"],
    "first": ["-", "-", 0, "(2", "(3-1", f"({TOP}-{TOP}", "id"],
    "last": ["+", "+", "+", "(3", "(0-0", "id"],
    "cursor": [0, 0, "$", "id"],
    # An approximate trim ("~") removes nothing here, because what it removes depends on Redis's internal blocks.
    "trim": ["MAXLEN index", "MAXLEN = 90", "MINID id", b"NOMKSTREAM", "MAXLEN ~ 999 LIMIT few", "LIMIT bit"],
    "block": ["BLOCK wait"],
    # The greatest id is left out, because Redis interprets it as ">".
    "from": [">", ">", ">", ">", 0, 0, "2-1", "3-2", "$", "1-"],
    "read": ["ENTRIESREAD 0", "ENTRIESREAD -1", "ENTRIESREAD -2"],
    "fact": ["ENTRIESADDED -1", "MAXDELETEDID id"],
    "idle": [0, 0, 0, -1, 10**7],
    "since": ["IDLE idle"],
    "claim": ["FORCE", "FORCE", "JUSTID", "IDLE 99000000", "TIME 5", "RETRYCOUNT few", "LASTID id"],
}
FORMS = """
    LPUSH list item item*; RPUSH list item item item*; LPUSHX list item*; RPUSHX list item*; LPOP list few?;
    RPOP list few?; LMPOP lists end most?; LMOVE list list end end; RPOPLPUSH list list; LLEN list; LINDEX list index;
    LRANGE list index index; LRANGE list 0 -1; LSET list index item; LREM list few item; LTRIM list few index;
    LINSERT list side item item; LPOS list item search*; !BLPOP list list* wait; !BRPOP list list* wait;
    !BLMPOP wait lists end most?; !BLMOVE list list end end wait; !BRPOPLPUSH list list wait;
    XADD stream new entry; XADD stream new entry; XADD stream new entry*; XADD stream trim trim? new entry; XLEN stream;
    XRANGE stream first last most?; XREVRANGE stream last first most?; XDEL stream id id*; XTRIM stream trim trim?;
    XSETID stream id fact?; XSETID stream 3-200 ENTRIESADDED 1000; XREAD most? STREAMS stream cursor;
    !XREAD block most? STREAMS stream stream cursor cursor; XREADGROUP GROUP group consumer most? STREAMS stream from;
    XREADGROUP GROUP group consumer most NOACK? STREAMS stream x from from;
    !XREADGROUP GROUP group consumer block STREAMS stream from; XACK stream group id id*; XPENDING stream group;
    ~XPENDING stream group since? first last few consumer?; XCLAIM stream group consumer idle id id* claim*;
    XAUTOCLAIM stream group consumer idle first most? JUSTID?; ~XGROUP CREATE stream group cursor MKSTREAM? read?;
    ~XGROUP CREATE stream group 0; ~XGROUP SETID stream group cursor read?; ~XGROUP DESTROY any group;
    ~XGROUP CREATECONSUMER stream group consumer; ~XGROUP DELCONSUMER stream group consumer; ~XINFO STREAM stream;
    ~XINFO STREAM stream FULL most?; ~XINFO GROUPS stream; !XINFO GROUPS stream; ~XINFO CONSUMERS stream group;
    SET s value; DEL any; TYPE any; RENAME m l; RENAMENX y x; COPY l m REPLACE; COPY x y REPLACE?;
    PEXPIREAT any 4000000000000; PEXPIRETIME any; LMOVE list w end end; LPOP w few;
    SORT list BY nosort LIMIT few index STORE m; SORT_RO list BY nosort DESC?
"""
SPILL = [["DEL", "l", "x"], ["RPUSH", "l", *(item for i in range(80) for item in (i, "abc"[i % 3]))],
         *(["XADD", "x", f"{min(i // 3, 3)}-*", "n", i] for i in range(110)), ["XGROUP", "CREATE", "x", "g", 0],
         *(["XREADGROUP", "GROUP", "g", name, "COUNT", 40, "STREAMS", "x", ">"] for name in ("ann", "an"))]


def comparable(words, reply):
    """Returns the reply without its times and the figures of Redis's radix tree."""
    # After XSETID, more entries may count as read than as added. Henge's lag stops at 0.
    reply = re.sub(rb"(lag\r\n):-\d+", rb"\1:0", reply)
    if words[0] == "XPENDING":
        return re.sub(rb":\d+(\r\n:)", rb"idle\1", reply)
    if words[0] == "XINFO":
        return re.sub(rb"(idle|inactive|radix-tree-\w+)\r\n:\d+|:\d{13}", rb"\1", reply)
    return reply

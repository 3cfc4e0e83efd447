"""Random deletions from streams, as Redis has them from 8.2 on, in the notation of random_commands.py."""

WORDS = {
    "key": ["s"],
    "stream": ["x", "x", "x", "x", "x", "x", "y", "s"],
    "group": ["g", "g", "h", "h", "other"],
    "id": [*(f"1-{number}" for number in range(1, 14)), "1-60", "9", "+"],
    "ids": ["IDS 1 id", "IDS 2 id id", "IDS 4 id id id id", "IDS 4 id id id id", "Ids few id*"],
    "policy": ["KEEPREF", "DelRef", "ACKED", "ACKED"],
    "few": [0, 1, 2, 3, 5, -1],
    "next": [b"1-*"],
    "length": [3, 8, 12, 70, 78],
    "trim": ["MAXLEN length", "MAXLEN = length", "MINID id"],
}
FORMS = """
    XDELEX stream policy? ids; XDELEX stream ACKED ids; XDELEX stream policy? ids policy?;
    XACKDEL stream group policy? ids; XACKDEL stream group policy ids; XACKDEL stream group ids policy*;
    XADD stream next f v; XADD x next f v; XADD x next f v; XADD stream policy? trim policy? next f v;
    XTRIM stream trim policy; ~XTRIM stream ACKED MAXLEN ~ length; ~XTRIM stream DELREF MINID ~ id;
    XACK stream group id id*; XDEL stream id; XRANGE stream - +; XPENDING stream group;
    ~XREADGROUP GROUP group ann COUNT few NOACK? STREAMS x >; ~XREADGROUP GROUP group ann COUNT few STREAMS x >;
    ~XGROUP CREATE stream group 0; ~XGROUP DESTROY stream other; ~XGROUP SETID stream group id; SET s v; DEL y
"""
SPILL = [["DEL", "x"], *(["XADD", "x", "1-*", "n", i] for i in range(80)),
         *(["XGROUP", "CREATE", "x", group, 0] for group in "gh"),
         *(["XREADGROUP", "GROUP", group, "ann", "COUNT", count, "STREAMS", "x", ">"]
           for group, count in (("g", 70), ("h", 9)))]

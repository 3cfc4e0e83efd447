"""Memcached's meta commands with random flags in a random order, and a client that makes their replies comparable.

It leaves out what docs/reference/cache-protocols.md lists as different. It also leaves out the flags that are newer
than Debian's 1.6.18: E, x, and the flags N and s of ms.
"""

import random
import re
from typing import BinaryIO

LIVES = ["0", "1000", "+3000", "-1"]
# "@" stands for the item's cas, and "<" for that cas minus 1.
TOKENS = {"C": ["@", "@", "<", "0", str(2**64 - 1)], "D": ["0", "2", "900"], "F": ["0", "7", str(2**32 - 1)],
          "J": ["0", "98"], "M": list("SERAP"), "N": LIVES, "O": ["", "x"], "P": ["proxy"],
          "R": ["0", "500", "2000", "9000"], "T": LIVES}
OWN_FLAGS = {"mg": "cfhklqstuvNORT", "ms": "ckqCFIMOT", "md": "kqCIOT", "ma": "ckqtvCDJMNOT"}
ALL_FLAGS = "cfhklqstuvCDFIJLMNOPRT"
WRONG_FLAGS = ["z", "k", "kk", "Tx", "R", "Cx", "Fx", "Dx", "J", "MSS", "MX"]


def random_flags(draw: random.Random, name: str) -> list[str]:
    letters = OWN_FLAGS[name] if draw.random() < 0.8 else ALL_FLAGS
    flags = {letter: draw.choice(TOKENS.get(letter, [""])) for letter in draw.sample(letters, draw.randrange(7))}
    left_out = ""
    if name == "ma" and "M" in flags:
        flags["M"] = draw.choice("I+D-")
        if flags["M"] in "D-":
            flags["D"] = "0"  # Memcached pads a number that becomes shorter.
    if name == "ma" and "T" in flags:
        flags["D"] = "0"  # Memcached loses the lifetime of a number that becomes longer.
    if name == "ms":
        left_out += "Ns"
    if name == "mg" and "N" in flags:
        left_out += "C"
    if "-1" in flags.values():
        left_out += "t"  # Memcached shows a negative time as a huge one.
    words = [letter + token for letter, token in flags.items() if letter not in left_out]
    if draw.random() < 0.05:
        words.insert(draw.randint(0, len(words)), draw.choice(WRONG_FLAGS))
    return words


def random_meta_command(draw: random.Random) -> str:
    key, value = draw.choice("ab"), draw.choice(["7", "98", "text", ""])
    name = draw.choice(["mg", "mg", "mg", "ms", "ms", "md", "ma", "classic"])
    if name == "classic":
        verb = draw.choice(["add", "replace", "append", "prepend"])
        return draw.choice([f"{verb} {key} 3 0 {len(value)}\r\n{value}", f"incr {key} 3", f"touch {key} 1000"])
    flags = " ".join(random_flags(draw, name))
    return f"ms {key} {len(value)} {flags}\r\n{value}" if name == "ms" else f"{name} {key} {flags}"


def ask(server: BinaryIO, command: str) -> str:
    server.write(f"{command}\r\nmn\r\n".encode())
    server.flush()
    reply = ""
    while (line := server.readline().decode()) != "MN\r\n":
        if not line:
            raise ConnectionError(f"the server has closed the connection after {command!r}")
        reply += line
    return reply


def comparable_reply(server: BinaryIO, command: str) -> str:
    """Returns the reply with its times rounded, and each cas reduced to: 0, the item's former cas, or a new one."""
    known = re.search(r"cas=(\d+)", ask(server, f"me {command.split()[1]}"))
    cas = int(known[1]) if known else 2**63
    reply = ask(server, command.replace("@", str(cas)).replace("<", str(cas - 1)))
    reply = re.sub(r" c([1-9]\d*)", lambda found: " c=" if int(found[1]) == cas else " c+", reply)
    return re.sub(r" ([tl])(\d+)", lambda found: f" {found[1]}{round(int(found[2]), -3)}", reply)

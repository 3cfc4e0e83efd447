"""The commands of docs/reference/redis-howto.md print what the page shows.

The commands go to the nodes in turn, and the sequencer's node is killed where the page says so.
"""

import re
import shlex
import unittest

from redis_nodes import TOP, run, sequencer_of, three_nodes

ENTRY_ID = re.compile(r"\d{13}-\d+")


class HowToTest(unittest.TestCase):
    def follow(self, text, ports, ids):
        steps = re.findall(r"(?m)^\$ redis-cli (.*)\n((?:[^$`].*\n)+)", text)
        self.assertEqual(len(steps), text.count("\n$ "))
        self.assertTrue(steps)
        for i, (line, shown) in enumerate(steps):
            words = [ids.get(word, word) for word in shlex.split(line)]
            printed = run("redis-cli", "-h", "127.0.0.1", "-p", ports[i % len(ports)], "--no-raw", *words)
            if words[0] == "XADD":
                ids[shown.strip('"\n')] = printed.strip('"\n')
            self.assertEqual(printed, ENTRY_ID.sub(lambda match: ids[match[0]], shown), line)

    def test_the_page(self):
        before, after = (TOP / "docs/reference/redis-howto.md").read_text().split("### Recover from a crash")
        nodes, ids = self.enterContext(three_nodes()), {}
        ports = nodes.resp_ports
        self.follow(before, ports, ids)
        victim = sequencer_of(nodes)
        nodes.kill(victim)
        del ports[victim]
        self.follow(after, ports, ids)


if __name__ == "__main__":
    unittest.main()

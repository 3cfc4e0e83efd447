"""The dependency direction: every forbidden edge between two folders is caught, every allowed one passes."""

import unittest

from support import TreeCase

HEADER = "#pragma once\n"
CORE = {"core/base", "core/model", "core/runtime"}
PLATFORM = {"platform/os", "platform/runtime"}
STORES = {"storage/records", "storage/rocksdb"}
FRONTEND = CORE | PLATFORM | {"node/shards", "node/server/listeners"}
ALLOWED = {
    "core/base": set(),
    "core/model": {"core/base"},
    "core/runtime": CORE,
    "proto/codec": {"core/base", "core/model"},
    "platform/os": {"core/base", "core/model"},
    "platform/runtime": CORE | PLATFORM,
    "storage/records": CORE,
    "storage/rocksdb": CORE | STORES,
    "coordinator": CORE,
    "sequencer": CORE,
    "replica": CORE | {"storage/records"},
    "membership": CORE,
    "node/shards": CORE | STORES | {"coordinator", "sequencer", "replica", "membership", "proto/codec"},
    "node/config": CORE | PLATFORM | STORES | {"coordinator", "node/shards"},
    "node/server/listeners": CORE | PLATFORM,
    "node/frontend/http": FRONTEND,
    "node/peer": FRONTEND | {"membership", "proto/codec"},
    "node/frontend/grpc": FRONTEND | {"membership", "proto/codec", "node/config", "node/peer", "node/frontend/http"},
    "client": {"core/base", "core/model"},
    "tools/bench": {"core/base", "client"},
    "tools/autoscale": {"core/base"},
    "tools/cli": {"core/base", "core/model", "platform/os", "client", "tools/bench", "tools/autoscale"},
}
ALLOWED["tests"] = set(ALLOWED)
FOLDERS = {folder: f"{folder}/d.h" for folder in ALLOWED}


class CircleTest(TreeCase):
    def test_folders_of_one_layer_may_not_include_each_other(self):
        self.plant({"replica/hints/a.h": HEADER, "replica/b.h": '#pragma once\n#include "replica/hints/a.h"\n'})
        self.assert_clean()
        self.assert_caught("replica/hints/c.cc", 'int x;\n#include "replica/b.h"\n', "circle", "a directory of its own")

    def test_nor_through_a_third_one(self):
        self.plant({"replica/hints/a.h": HEADER,
                    "replica/b.h": '#pragma once\n#include "replica/hints/a.h"\n',
                    "replica/entropy/c.h": '#pragma once\n#include "replica/b.h"\n'})
        self.assert_clean()
        self.assert_caught("replica/hints/d.cc", 'int x;\n#include "replica/entropy/c.h"\n', "circle", "through others")


class DirectionTest(TreeCase):
    def setUp(self):
        super().setUp()
        self.plant({path: HEADER for path in FOLDERS.values()})

    def test_every_edge_between_folders(self):
        for folder in FOLDERS:
            for target, header in FOLDERS.items():
                text = f'int x;\n#include "{header}"\n'
                with self.subTest(f"{folder} -> {target}"):
                    if target == folder or target in ALLOWED[folder]:
                        self.assert_clean({f"{folder}/planted.cc": text})
                        self.plant({f"{folder}/planted.cc": ""})
                    else:
                        self.assert_caught(f"{folder}/planted.cc", text, "direction", folder, header, line=2)

    def test_each_model_is_pure(self):
        for model in ("sites/model", "membership/model/gossip", "tools/cli/model"):
            for header in ('"core/runtime/d.h"', '"replica/d.h"', "<coroutine>", "<fstream>"):
                self.assert_caught(f"{model}/planted.cc", f"#include {header}\n", "purity", "its caller")

    def test_a_new_directory_needs_a_row(self):
        self.assert_caught("node/frontend/planted/a.cc", "int x;\n", "direction", "has no row")

    def test_generated_messages_stay_out_of_the_core(self):
        for folder in ("core/model", "core/runtime", "storage/records", "coordinator", "replica", "membership",
                       "node/shards", "tools/cli"):
            with self.subTest(folder):
                self.assert_caught(f"{folder}/planted.cc", '#include "henge/v1/peer.pb.h"\n', "direction", "proto")
        self.assert_clean({"node/peer/codec.cc": '#include "henge/v1/peer.pb.h"\n',
                           "client/codec.cc": '#include "henge/v1/client.grpc.pb.h"\n'})

    def test_sdk_headers_are_found_under_their_public_name(self):
        self.plant({"client/include/henge/client.h": HEADER})
        self.assert_clean({"tools/cli/main.cc": "#include <henge/client.h>\n"})
        self.assert_caught("node/shards/planted.cc", "#include <henge/client.h>\n", "direction", "client")

    def test_sdk_headers_show_no_grpc_protobuf_or_internals(self):
        for include in ("<grpcpp/channel.h>", '"henge/v1/client.pb.h"', "<google/protobuf/message.h>",
                        '"core/model/ring/b.h"', '"absl/synchronization/mutex.h"'):
            with self.subTest(include):
                self.assert_caught("client/include/henge/planted.h", f"#pragma once\n#include {include}\n",
                                   "sdk-surface", "implementation pointer", line=2)
        self.assert_clean({"client/include/henge/ok.h": '#pragma once\n#include "absl/status/statusor.h"\n#include <map>\n'})

    def test_rocksdb_may_not_leak_through_a_storage_header(self):
        self.plant({"node/shards/user.cc": '#include "storage/records/planted.h"\n', "storage/records/planted.h": HEADER})
        self.assert_clean()
        self.plant({"storage/records/planted.h": "#pragma once\n#include <rocksdb/db.h>\n"})
        result = self.run_check()
        self.assertEqual(result.returncode, 1)
        self.assertIn("[rocksdb-leak]", result.stdout)
        self.assertIn("forward-declare", result.stdout)
        self.assertIn("node/shards/user.cc", result.stdout)

    def test_an_inner_storage_header_may_use_rocksdb(self):
        self.assert_clean({"storage/records/inner.h": "#pragma once\n#include <rocksdb/db.h>\n",
                           "storage/records/inner.cc": '#include "storage/records/inner.h"\n'})

    def test_includes_are_spelled_from_the_top(self):
        self.assert_caught("storage/records/planted.cc", '#include "d.h"\n', "include-path", "from the top")
        self.assert_caught("storage/records/planted.cc", '#include "../core/model/ring/b.h"\n', "include-path", "from the top")


if __name__ == "__main__":
    unittest.main()

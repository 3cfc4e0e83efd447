"""The direction of dependencies: each directory may include only the directorys that its row here names."""

import collections

from .tree import Finding

# Folder -> the directorys that it may include besides itself. A file belongs to the longest prefix that matches. A directory
# in a row stands for its subdirectorys too, unless they have rows of their own. Tests may include anything.
CORE = ("core/base", "core/model", "core/runtime")
PLATFORM = ("platform/os", "platform/net", "platform/names", "platform/tls", "platform/runtime", "platform/s3")
STORES = ("storage/model", "storage/records", "storage/hints", "storage/backup", "storage/rocksdb")
REDIS = ("redis", "redis/model")
# A directory named model holds the pure part of its mechanism, which others may use without the rest.
PURE = ("core/base", "core/model")
MODELS = ("redis/model", "storage/model", "membership/model", "replica/model", "sites/model", "sequencer/model")
# What every front end may use, and what those that speak gRPC may use.
FRONTEND = (*CORE, *PLATFORM, *MODELS, "node/model", "node/shards", "node/server/listeners", "node/server/access",
            "node/frontend/common")
GRPC = (*FRONTEND, "proto", "proto/codec", "node/grpc_compat", "node/rpc")
SERVER = (*GRPC, "membership", "node/backup", "node/config", "node/guide", "node/peer", "node/frontend/console",
          "node/frontend/http")
LAYERS = {
    "core/base": (),
    "core/model": ("core/base",),
    "core/runtime": ("core/base", "core/model"),
    "redis/model": PURE,
    "storage/model": PURE,
    "membership/model": PURE,
    "replica/model": (*PURE, "redis/model"),
    "sites/model": (*PURE, "replica/model"),
    "sequencer/model": PURE,
    "coordinator/model": PURE,
    "node/model": (*PURE, "membership/model"),
    "proto/codec": ("core/base", "core/model", "proto"),
    "platform/os": ("core/base", "core/model"),
    "platform/net": ("core/base", "core/model", "platform/os"),
    "platform/names": (),
    "platform/tls": ("core/base",),
    "platform/runtime": (*CORE, "platform/os"),
    "platform/s3": (*CORE, "platform/os"),
    "storage/records": CORE,
    "storage/hints": (*CORE, "storage/records"),
    "storage/rocksdb": (*CORE, "storage/model", "storage/records", "storage/hints"),
    "storage/backup": (*CORE, *STORES),
    "redis": (*PURE, "redis/model"),
    "coordinator": (*CORE, *MODELS, "redis", "coordinator/model"),
    "sequencer": (*CORE, *MODELS, "redis"),
    "replica": (*CORE, "replica/model", "redis/model", "membership/model", "storage/records", "storage/hints"),
    "membership": (*CORE, "membership/model"),
    "sites": (*CORE, "sites/model", "replica/model", "redis/model", "membership/model", "storage/records", "replica"),
    "node/shards": (*CORE, *MODELS, *STORES, "coordinator", "sequencer", "replica", "membership", "sites", "proto/codec"),
    "node/backup": (*CORE, *STORES, "redis/model", "membership", "node/shards"),
    "node/config": (*CORE, *PLATFORM, *STORES, "coordinator", "sites", "node/shards"),
    "node/guide": ("core/base", "core/runtime"),
    "node/server/listeners": (*CORE, *PLATFORM),
    "node/server/access": (*CORE, *PLATFORM, "node/shards"),
    "node/frontend/common": FRONTEND,
    "node/grpc_compat": (*CORE, *PLATFORM, "proto", "proto/codec", "node/server/listeners"),
    "node/rpc": GRPC,
    "node/peer": (*GRPC, "membership"),
    "node/frontend/console": ("core/base", "platform/net"),
    "node/frontend/http": (*FRONTEND, "node/frontend/console"),
    "node/frontend/sockets": FRONTEND,
    "node/frontend/resp": (*FRONTEND, "node/frontend/sockets", *REDIS, "coordinator"),
    "node/frontend/memcached": (*FRONTEND, "node/frontend/sockets", *REDIS),
    "node/server/startup": SERVER,
    "node/server/health": (*SERVER, "node/server/startup"),
    "node/frontend/grpc": (*SERVER, *REDIS, "node/server/health"),
    "node/server/process": (*SERVER, "node/server/startup", "node/server/health", "node/frontend/grpc",
                            "node/frontend/resp", "node/frontend/memcached", "storage/backup"),
    "node/server/henged": (*PLATFORM, "node/shards", "node/config", "node/guide", "node/server/startup",
                           "node/server/process", "node/frontend/resp"),
    "client": ("core/base", "core/model", "platform/names", "platform/tls", "proto"),
    "tools/bench": ("core/base", "client", "proto"),
    "tools/autoscale": ("core/base",),
    "tools/resp": (*PURE, "platform/os", "platform/net", "client"),
    "tools/chaos": (*CORE, "platform/os", "platform/net", "platform/tls", "client", "tools/resp"),
    "tools/cli/replay": (*PURE, *REDIS),
    "tools/cli": ("core/base", "core/model", "platform/os", "platform/net", "platform/tls", "client", "tools/bench",
                  "tools/autoscale", "tools/chaos", "tools/resp", "tools/cli/replay", *MODELS, "node/model"),
}
_IMPURE = ("coroutine", "filesystem", "fstream", "iostream", "unistd.h")
GENERATED = "proto/henge/"
CLIENT_PUBLIC = "client/include/"
_SEALED = ("grpc", "google/", "absl/", "rocksdb/", "core/", "client/", "node/")
_SEALED_ALLOWED = ("absl/status/", "absl/strings/", "absl/time/", "absl/types/", "absl/functional/", "absl/container/")


def layer_of(path):
    directory = path
    while "/" in directory:
        directory = directory.rsplit("/", 1)[0]
        if directory in LAYERS:
            return directory
    return None


def resolve(spelling, sources):
    """The project file that an #include means, under proto/ for generated code; None for other files."""
    if spelling.endswith((".pb.h", ".grpc.pb.h")) and spelling.startswith("henge/"):
        return "proto/" + spelling
    for candidate in (spelling, CLIENT_PUBLIC + spelling):
        if candidate in sources:
            return candidate
    return None


def _target_layer(target):
    return "proto" if target.startswith(GENERATED) else layer_of(target)


def _check_direction(source, sources):
    layer = layer_of(source.path)
    if layer is None:
        if not source.path.startswith("tests/"):
            yield Finding(source.path, 1, "direction",
                          "this directory has no row in scripts/checks/includes.py: add one that says what it may include")
        return
    allowed = (layer, *LAYERS[layer])
    for line, spelling, _ in source.includes():
        target = resolve(spelling, sources)
        if target is None:
            continue
        target_layer = _target_layer(target)
        if target_layer not in allowed:
            yield Finding(source.path, line, "direction",
                          f"{layer} may not include {spelling} ({target_layer or 'tests'}); it may use only "
                          f"{', '.join(allowed)}. Move what both need to a lower directory, or pass an interface in")


def _check_purity(source, sources):
    """Holds for each directory named model, whatever its row allows."""
    if "/model/" not in source.path or source.path.startswith("tests/"):
        return
    for line, spelling, _ in source.includes():
        target = resolve(spelling, sources)
        if spelling in _IMPURE or not (target is None or target.startswith("core/base/") or "/model/" in target):
            yield Finding(source.path, line, "purity",
                          f"{spelling} in a model, which neither waits nor reads or writes files: let its caller do that")


def _directory_edges(sources):
    """{(directory, included directory): the first include that makes the edge}, without the tests."""
    edges = {}
    for source in sources.values():
        directory = source.path.rsplit("/", 1)[0]
        if directory.startswith("tests"):
            continue
        for line, spelling, _ in source.includes():
            target = resolve(spelling, sources)
            if target is None or target.startswith(GENERATED):
                continue
            edge = (directory, target.rsplit("/", 1)[0])
            if edge[0] != edge[1]:
                edges.setdefault(edge, (source.path, line, spelling))
    return edges


def _reaches(graph, start, goal):
    seen, waiting = set(), [start]
    while waiting:
        directory = waiting.pop()
        if directory == goal:
            return True
        if directory not in seen:
            seen.add(directory)
            waiting += graph[directory]
    return False


def _check_circles(sources):
    """No two directorys include each other, directly or through others; this holds for the directorys within a layer too."""
    edges = _directory_edges(sources)
    graph = collections.defaultdict(list)
    for directory, target in edges:
        graph[directory].append(target)
    for (directory, target), (path, line, spelling) in edges.items():
        if _reaches(graph, target, directory):
            yield Finding(path, line, "circle",
                          f"{directory} includes {spelling}, and {target} includes {directory}, directly or through others: "
                          "move what both need to a directory of its own")


def _check_spelling(source, sources):
    directory = source.path.rsplit("/", 1)[0] + "/"
    for line, spelling, angled in source.includes():
        if not angled and ("../" in spelling or (spelling not in sources and directory + spelling in sources)):
            yield Finding(source.path, line, "include-path",
                          f'"{spelling}": include by the path from the top of the repository instead')


def _check_rocksdb_leak(source, sources):
    """RocksDB must not reach a directory above through a storage header."""
    if not source.path.startswith("storage/") or not source.is_header:
        return
    for line, spelling, _ in source.includes():
        if spelling.startswith("rocksdb/"):
            users = [p for p, s in sources.items()
                     if not p.startswith(("storage/", "tests/"))
                     and any(resolve(i, sources) == source.path for _, i, _ in s.includes())]
            for user in users:
                yield Finding(source.path, line, "rocksdb-leak",
                              f"<{spelling}> reaches {user} through this header: forward-declare the type here, or hide "
                              "it behind a pointer to an implementation")


def _check_public_client(source):
    if not source.path.startswith(CLIENT_PUBLIC):
        return
    for line, spelling, _ in source.includes():
        if spelling.startswith(_SEALED_ALLOWED):
            continue
        if spelling.startswith(_SEALED) or spelling.endswith(".pb.h"):
            yield Finding(source.path, line, "sdk-surface",
                          f"{spelling} in a public header of the SDK: keep it in client/*.cc behind the implementation "
                          "pointer; users must not need gRPC, protobuf or our internals")


def check(sources):
    for source in sources.values():
        yield from _check_direction(source, sources)
        yield from _check_purity(source, sources)
        yield from _check_spelling(source, sources)
        yield from _check_rocksdb_leak(source, sources)
        yield from _check_public_client(source)
    yield from _check_circles(sources)

"""The interface of a release as lines: all that a program may use, and that later releases therefore keep."""

import glob
import os
import re
import socket
import subprocess
import urllib.request
from collections.abc import Iterator
from typing import Any

from checks.tree import match_brace, strip_comments_and_literals

from .nodes import Nodes

SCOPE = re.compile(r"(?:inline )?(namespace|struct|class|enum class|enum|message|service|oneof) (\w+)[^(=]*$")
ROUTES = ("/", "/metrics", "/livez", "/readyz", "/readyz?serving", "/api/v1/cluster", "/api/v1/ring")
# Commands whose documents have the same fields on each idle cluster.
DOCUMENTS = ("get key", "put key value", "ring", "ring key", "explain key", "status", "health", "entropy", "bucket list",
             "cluster status", "cluster plan", "wait-converged")
MEMCACHED_COMMANDS = (*(f"{verb} k 0 0 1\r\n1" for verb in ("set", "add", "replace", "append", "prepend")),
                      "cas k 0 0 1 1\r\n1", "get k", "gets k", "gat 0 k", "gats 0 k", "touch k 0",
                      "incr k 1", "decr k 1", "delete k", "ms k 1\r\n1", "mg k v", "ma k", "me k", "md k", "mn",
                      "flush_all", "stats", "version", "verbosity 1")
# Only this interpreter has Debian's packages.
PYTHON = "/usr/bin/python3"
# Each of these SDKs has a file of its own, because only the stage `sdks` has the tools to describe it.
LANGUAGES = ("go", "java", "node")
SDK_TESTS = os.path.join(os.path.dirname(__file__), "../../tests/integration/sdks")


def output_of(*command: str) -> str:
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def statements(code: str) -> Iterator[tuple[str, str]]:
    """The statements of C++ or Protobuf without comments, each as its head and what its first braces enclose."""
    begin = depth = i = 0
    while i < len(code):
        depth += (code[i] == "(") - (code[i] == ")")
        if depth == 0 and code[i] in ";{":
            end = match_brace(code, i) if code[i] == "{" else i
            yield " ".join(code[begin:i].split()), code[i + 1:end]
            begin, i = end + 1, end
        i += 1


def declarations(code: str, scope: str, with_values: bool) -> Iterator[str]:
    """`with_values` keeps what follows '=', which is a number on the wire in Protobuf, and only a default in C++."""
    for head, body in statements(code):
        head = head.removeprefix("public: ")
        if head.startswith("private:"):
            return
        opened = SCOPE.match(head) if body else None
        if opened is None:
            if re.match(r"\w", head) and not head.startswith(("import", "option ", "reserved", "syntax")):
                keeps_all = with_values or "(" in head.split(" = ")[0] or head.startswith("using")
                yield f"{scope}: {head if keeps_all else head.split(' = ')[0]}"
        elif opened[1] == "enum class":
            yield from (f"{scope} {opened[2]}: {' '.join(value.split())}" for value in body.split(",") if value.strip())
        else:
            if opened[1] == "message":  # it may have been empty in an earlier release
                yield f"{scope}: {head}"
            yield from declarations(body, scope if opened[1] == "namespace" else f"{scope} {opened[2]}", with_values)


def of_sources(tree: str) -> Iterator[str]:
    headers = glob.glob(os.path.join(tree, "client/include/henge/*.h"))
    protocols = [os.path.join(tree, f"proto/henge/v1/{name}.proto") for name in ("client", "admin", "console")]
    for path in headers + protocols:
        with open(path, encoding="utf-8") as file:
            code = re.sub(r"(?m)^#.*$", "", strip_comments_and_literals(file.read()))
        yield from declarations(code, os.path.basename(path), with_values=path in protocols)


def of_python_sdk(tree: str) -> Iterator[str]:
    text = output_of("env", f"PYTHONPATH={tree}/client/python/src", PYTHON, "-B",
                     os.path.join(os.path.dirname(__file__), "python_sdk.py"))
    yield from (f"python {line}" for line in text.splitlines())


def of_sdk(tree: str, language: str) -> set[str]:
    command = [os.path.join(SDK_TESTS, language, "sdk"), "interface", tree]
    return set(subprocess.check_output(command, text=True).splitlines())


def of_redis_commands(programs: str) -> Iterator[str]:
    """Each command, and each keyword or subcommand of it."""
    page = output_of(os.path.join(programs, "henged"), "--print-commands")
    for name, syntax in re.findall(r"(?m)^\| `([^ `]+)([^`]*)` \|", page):
        yield f"redis {name}"
        yield from (f"redis {name} {word}" for word in re.findall(r"\b[A-Z][-A-Z_]+\b", syntax))


def of_help(words: str, text: str) -> Iterator[str]:
    """The options and the choices of arguments that a help lists."""
    for names in re.findall(r"(?m)^ +(-[-\w,{}]+)", text):
        yield from (f"{words} {name}" for name in re.findall(r"--?\w[-\w]*", names))
    for name, choices in re.findall(r"(?m)^  (\S+) \w+:\{([-\w,]+)\}", text):
        yield from (f"{words} {name} {choice}" for choice in choices.split(","))


def subcommands(text: str) -> list[str]:
    return re.findall(r"(?m)^  ([a-z][-a-z]*) ", text.partition("Subcommands:")[2])


def of_programs(programs: str) -> Iterator[str]:
    henge, henged = os.path.join(programs, "henge"), os.path.join(programs, "henged")
    overview = output_of(henge, "--help")
    yield from of_help("henge", overview)
    for command in subcommands(overview):
        yield f"henge {command}"
        text = output_of(henge, command, "--help")
        yield from of_help(f"henge {command}", text)
        # A group takes the options of all its subcommands.
        for action in subcommands(text):
            yield f"henge {command} ACTION {action}"
            yield from of_help(f"henge {command}", output_of(henge, command, action, "--help"))
    yield from of_help("henged", output_of(henged, "--help"))
    for kind, flag in (("setting", "--print-reference"), ("event", "--print-events")):
        yield from (f"{kind} {name}" for name in re.findall(r"(?m)^\| `([\w.]+)` \|", output_of(henged, flag)))


def fields(value: Any, path: str) -> Iterator[str]:
    """The paths of a JSON document. Metrics count without their labels and the bounds of their histograms."""
    if isinstance(value, list):
        for item in value:
            yield from fields(item, f"{path}[]")
    elif isinstance(value, dict) and value and not path.endswith(".up_to"):
        for name, item in value.items():
            yield from fields(item, f"{path}.{name.split('{')[0]}")
    else:
        yield path


def of_cluster(nodes: Nodes) -> Iterator[str]:
    pages = {}
    for route in ROUTES:
        with urllib.request.urlopen(f"http://{nodes.admin['n1']}{route}", timeout=30) as page:
            pages[route] = page.read().decode()
        yield f"route {route}"
    for name, kind in re.findall(r"(?m)^# TYPE (\S+) (\S+)$", pages["/metrics"]):
        yield f"metric {name} {kind}"
        for labels in re.findall(rf"(?m)^{name}(?:_count)?{{(.*)}} ", pages["/metrics"]):
            yield from (f"metric {name} by {label}" for label in re.findall(r'(\w+)="', labels))
    for words in DOCUMENTS:
        yield from fields(nodes.json(*words.split()), f"json of {words}: ")


def of_ports(nodes: Nodes) -> Iterator[str]:
    """The fields and settings of the Redis port, and the commands and figures of the Memcached port."""
    nodes.henge("bucket", "create", "memcached", "--kind", "cache", "--max-memory", "1MiB")
    nodes.converge()
    with nodes.redis() as connection:
        for words in ("INFO", "CLUSTER INFO"):
            text = connection.call(*words.split()).decode()
            yield from (f"redis {words}: {name}" for name in re.findall(r"(?m)^(\w+):", text))
        settings = connection.call("CONFIG", "GET", "*").decode().splitlines()[2::4]
        yield from (f"redis CONFIG GET: {name}" for name in settings)
    for command in MEMCACHED_COMMANDS:
        with socket.create_connection(("127.0.0.1", nodes.memcached_port), 30) as link, link.makefile() as replies:
            link.sendall(f"{command}\r\nquit\r\n".encode())
            reply = replies.read()
        if reply and not reply.startswith(("ERROR", "CLIENT_ERROR")):
            yield f"memcached {command.split()[0]}"
        yield from (f"memcached stats: {name}" for name in re.findall(r"(?m)^STAT (\S+)", reply))


def describe(tree: str, programs: str, folder: str) -> set[str]:
    """Of the sources in `tree` and the programs built from them. A cluster runs in the empty `folder` meanwhile."""
    with Nodes(programs, folder, 2, all_ports=True) as nodes:
        nodes.start()
        nodes.converge()
        nodes.henge("put", "key", "value")
        nodes.converge()
        return {*of_sources(tree), *of_python_sdk(tree), *of_programs(programs), *of_redis_commands(programs),
                *of_cluster(nodes), *of_ports(nodes)}

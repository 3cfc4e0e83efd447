"""Each limit that a node has stands in a row of docs/reference/limits.md, with the value that the code or the settings give it."""

import re

from .tree import Finding

PAGE = "docs/reference/limits.md"
SETTINGS = "docs/reference/configuration.md"
# Every limit in these files has its row.
HEADERS = ("core/base/limits.h", "node/server/listeners/connection_limits.h")

_ROW = re.compile(r"^\|(.*)\|$")
_CODE = re.compile(r"`([^`]+)`")
_SOURCE = re.compile(r"([\w/]+\.(?:h|cc)) (\w+)")
_LIMIT = re.compile(r"\bconstexpr [\w:]+ (k\w+Max(?:Ms)?)\s*=")
_FIGURE = re.compile(r"henge_\w+")
_CHRONO = {"milliseconds": 1, "seconds": 1000, "minutes": 60_000, "hours": 3_600_000}
_SIZES = (("GiB", 30), ("MiB", 20), ("KiB", 10))
_TIMES = (("days", 86_400_000, 1), ("minutes", 60_000, 2), ("s", 1000, 1), ("ms", 1, 1))  # with the least number for each


def _size(number):
    unit, shift = next(((unit, shift) for unit, shift in _SIZES if number and number % (1 << shift) == 0), ("bytes", 0))
    return f"{number >> shift:,} {unit}"


def _time(ms):
    unit, length = next((unit, length) for unit, length, least in _TIMES if ms % length == 0 and ms >= length * least or length == 1)
    return f"{ms // length:,} {unit}"


def value_in_code(text, name):
    """The value of a constant or a member, as a page shows it. None: there is no such name, or it is no plain number."""
    found = re.search(rf"\b{name}\s*=\s*([^;]+);", text)
    if not found:
        return None
    expression = re.sub(r"(?<=\d)'(?=\d)", "", found.group(1))
    chrono = re.fullmatch(r"(?:std::chrono::)?(\w+)\((\d+)\)", expression)
    if chrono and chrono.group(1) in _CHRONO:
        return _time(int(chrono.group(2)) * _CHRONO[chrono.group(1)])
    expression = re.sub(r"\b\w+\{(\d+)\}", r"\1", expression)
    if not re.fullmatch(r"[\d\s()<*+-]+", expression):
        return None
    number = eval(expression)  # digits and operators only
    if re.search(r"Ms(?:Max|Min)?$", name):
        return _time(number)
    return _size(number) if "bytes" in name.lower() else f"{number:,}"


def _settings(text):
    """The default of each setting, as a page shows it."""
    found = {}
    for name, default in re.findall(r"^\| `([\w.]+)` \| `([^`]*)`", text, re.M):
        number = re.fullmatch(r"(\d+)([A-Za-z]*)", default)
        found[name] = f"{int(number.group(1)):,} {number.group(2)}".strip() if number else default
    return found


def _rows(text):
    """Yields (line, cells by the heading of their column) of each row of a table that says what sets its limits."""
    heads = None
    for number, line in enumerate(text.split("\n"), 1):
        row = _ROW.match(line)
        if not row:
            heads = None
            continue
        cells = [cell.strip() for cell in row.group(1).split("|")]
        if heads is None:
            heads = cells
        elif "set by" in heads and not set(line) <= set("|- "):
            yield number, dict(zip(heads, cells))


def _check_row(cells, sources, settings):
    for word in _CODE.findall(cells["set by"]):
        source = _SOURCE.fullmatch(word)
        if source:
            file = sources.get(source.group(1))
            value = value_in_code(file.code, source.group(2)) if file else None
        else:
            value = settings.get(word)
        if value is None:
            yield f"{word} is neither a setting nor a FILE and a NAME with a plain number: name what sets this limit"
        elif not re.search(rf"(?<![\d.,]){re.escape(value)}(?!\w|,\d)", cells["at most"]):
            yield f"{word} is {value}: say so under 'at most'"


def check(sources, documents):
    page = documents.get(PAGE)
    if page is None:
        return
    settings = _settings(documents.get(SETTINGS, ""))
    known = set()
    for line, cells in _rows(page):
        known.update(_CODE.findall(cells["set by"]))
        problems = list(_check_row(cells, sources, settings))
        for figure in _FIGURE.findall(cells.get("shown by", "")):
            if not any(f'"{figure}"' in source.text for source in sources.values()):
                problems.append(f"no node has the figure {figure}: name one of docs/reference/metrics.md")
        for problem in problems:
            yield Finding(PAGE, line, "limits", problem)
    wanted = {name for name in settings if name.startswith("limits.")}
    for header in HEADERS:
        text = sources[header].code if header in sources else ""
        wanted |= {f"{header} {name}" for name in _LIMIT.findall(text) if value_in_code(text, name) is not None}
    for name in sorted(wanted - known):
        yield Finding(PAGE, 1, "limits", f"{name} has no row: say what it limits, and what happens beyond it")

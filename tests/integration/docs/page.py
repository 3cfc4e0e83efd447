"""Reads a page of docs/ as somebody who follows it: the commands in their order, and the output that it shows.

A block of the language `console` has commands after "$ ", each with its output. A block of the language `sh` has commands to
copy, without their output; they must succeed. A comment right before a block says what a reader knows without it:

  <!-- test: keeps running -->          the last command of the block stays in its terminal; the next block has another
  <!-- test: soon -->                   the nodes need a moment: a reader would repeat the commands of the block
  <!-- test: varies REGEX -->           what matches is another text each time; once for each such part
  <!-- test: not run: REASON -->        for commands that no test can run

A line "..." in an output stands for any lines.
"""

import re
from typing import NamedTuple, Optional

_FENCE = re.compile(r"^```(\w*)\s*$")
_MARK = re.compile(r"^<!-- test: (.*) -->$")
_KEEPS, _SOON, _VARIES, _SKIPPED = "keeps running", "soon", "varies ", "not run: "
ANY_LINES = "..."


class PageError(Exception):
    """The page can't be followed."""


class Step(NamedTuple):
    """A command, or the commands of a block to copy."""

    line: int  # in the page, from 1
    command: str
    output: Optional[list]  # the lines that the page shows; None: it shows none, and the command must succeed
    varies: tuple = ()  # patterns
    keeps_running: bool = False
    soon: bool = False


def _marks(lines, fence, where):
    """The marks right above the line `fence`: (patterns, the other marks)."""
    varies, others = [], set()
    at = fence - 1
    while at >= 0 and (mark := _MARK.match(lines[at])):
        text = mark.group(1)
        if text.startswith(_VARIES):
            varies.append(text[len(_VARIES):])
        elif text in (_KEEPS, _SOON):
            others.add(text)
        elif text.startswith(_SKIPPED) and text[len(_SKIPPED):].strip():
            others.add(_SKIPPED)
        else:
            raise PageError(f"{where}:{at + 1}: unknown mark '{text}'")
        at -= 1
    return tuple(varies), others


def _dialogue(lines, first, where):
    """The steps of a block of the language console, which begins at the line `first`."""
    steps = []
    for number, text in enumerate(lines, first):
        if text.startswith("$ "):
            steps.append(Step(number, text[2:], []))
        elif steps:
            steps[-1].output.append(text)
        else:
            raise PageError(f"{where}:{number}: the first line of this block is no command, with '$ ' before it")
    return steps


def _block(language, lines, first, where):
    if language == "console":
        return _dialogue(lines, first, where)
    if language == "sh":
        return [Step(first, "\n".join(lines), None)]
    if language == "":
        raise PageError(f"{where}:{first - 1}: a block without a language: commands are sh or console, all else is text")
    return []


def steps_of(text, where):
    """The steps of a page."""
    lines = text.split("\n")
    steps, begin, language = [], None, ""
    for number, line in enumerate(lines):
        fence = _FENCE.match(line)
        if not fence:
            continue
        if begin is None:
            begin, language = number, fence.group(1)
            continue
        varies, marks = _marks(lines, begin, where)
        block = [] if _SKIPPED in marks else _block(language, lines[begin + 1:number], begin + 2, where)
        steps += [step._replace(varies=varies, keeps_running=_KEEPS in marks and step is block[-1], soon=_SOON in marks)
                  for step in block]
        begin = None
    return steps


def _comparable(line, varies):
    for pattern in varies:
        line = re.sub(pattern, "*", line)
    return " ".join(line.split())


def matches(shown, printed, varies=()):
    """Whether the output that a page shows is the printed one, up to spaces and to what varies."""
    shown = [line if line == ANY_LINES else _comparable(line, varies) for line in shown]
    printed = [_comparable(line, varies) for line in printed]
    reached = {0}  # how many of the printed lines the shown ones so far may stand for
    for line in shown:
        if line == ANY_LINES:
            reached = set(range(min(reached), len(printed) + 1)) if reached else set()
        else:
            reached = {at + 1 for at in reached if at < len(printed) and printed[at] == line}
    return len(printed) in reached


def with_outputs(text, printed):
    """The page with the printed lines in the place of the shown ones. `printed`: {line of the command: lines}."""
    result, showing = [], None
    for number, line in enumerate(text.split("\n"), 1):
        if line.startswith(("```", "$ ")):
            result += showing or []
            showing = printed.get(number)
        elif showing is not None:
            continue
        result.append(line)
    return "\n".join(result)

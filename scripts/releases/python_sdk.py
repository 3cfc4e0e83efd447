"""Prints the interface of the Python SDK on PYTHONPATH. It is a separate program, because the SDK needs gRPC."""

import inspect
import typing
from collections.abc import Callable, Iterator

import henge

PROTOCOLS = {"__init__", "__enter__", "__aenter__", "__iter__", "__aiter__", "__next__", "__anext__", "__getitem__",
             "__len__", "__bool__"}


def parameters(name: str, function: Callable[..., object]) -> Iterator[str]:
    """Yields a line for each way in which a caller can pass an argument of `function`, or leave it out."""
    for place, parameter in enumerate(inspect.signature(function).parameters.values()):
        if parameter.kind == parameter.VAR_KEYWORD:
            for options in typing.get_args(parameter.annotation):
                yield from (f"{name}({option}=)" for option in getattr(options, "__annotations__", ()))
        elif parameter.name != "self":
            if parameter.kind != parameter.KEYWORD_ONLY:
                yield f"{name}({place}: {parameter.name})"
            if parameter.default is not parameter.empty:
                yield f"{name}({parameter.name}=)"
            elif parameter.kind == parameter.KEYWORD_ONLY:
                yield f"{name}({parameter.name})"


def members(name: str, kind: type) -> Iterator[str]:
    """Yields lines for the members of a class.

    Leaves out the members inherited from built-in classes, which differ between versions of Python.
    """
    for base in kind.__mro__:
        if base is not kind and (base.__name__ in henge.__all__ or base.__module__ == "builtins"):
            yield f"{name} is a {base.__name__}"
        if not base.__module__.startswith("henge"):
            continue
        for member in (*vars(base), *inspect.get_annotations(base)):
            if member.startswith("_") and member not in PROTOCOLS:
                continue
            yield f"{name}.{member}"
            if inspect.isfunction(function := getattr(kind, member, None)):
                yield from parameters(f"{name}.{member}", function)


def main() -> None:
    for name in henge.__all__:
        print(name)
        if inspect.isclass(kind := getattr(henge, name)):
            print(*members(name, kind), sep="\n")


if __name__ == "__main__":
    main()

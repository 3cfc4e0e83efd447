"""The client API as a page, from the comments of its Protobuf files."""

import os
import subprocess
import tempfile

from google.protobuf import descriptor_pb2

FILES = ("henge/v1/client.proto", "henge/v1/admin.proto")

# Numbers of fields in descriptor.proto: the places of a comment are paths of these.
_MESSAGE, _ENUM, _SERVICE, _SYNTAX = 4, 5, 6, 12
_FIELD, _NESTED, _VALUE, _METHOD = 2, 3, 2, 2
_TYPE = descriptor_pb2.FieldDescriptorProto
_TYPE_NAMES = {getattr(_TYPE, name): name.removeprefix("TYPE_").lower() for name in dir(_TYPE) if name.startswith("TYPE_")}


def _descriptors(top):
    with tempfile.TemporaryDirectory() as folder:
        out = os.path.join(folder, "set")
        subprocess.run(["protoc", f"--proto_path={top}/proto", "--include_source_info", f"--descriptor_set_out={out}", *FILES],
                       check=True)
        with open(out, "rb") as file:
            return descriptor_pb2.FileDescriptorSet.FromString(file.read()).file


class _File:
    """One definition file with its comments."""

    def __init__(self, descriptor):
        self.descriptor = descriptor
        self._places = {tuple(place.path): place for place in descriptor.source_code_info.location}

    def comment(self, *path):
        """The comment before or behind a definition, on one line."""
        place = self._places.get(path)
        return " ".join(f"{place.leading_comments} {place.trailing_comments}".split()) if place else ""

    def introduction(self):
        """The comment at the top. A paragraph of one line without a full stop is a heading."""
        place = self._places[(_SYNTAX,)]
        text = "\n\n".join([*place.leading_detached_comments, place.leading_comments])
        parts = [" ".join(part.split()) for part in text.split("\n\n")]
        return "\n\n".join(part if part.endswith(".") else f"### {part}" for part in parts if part)


def _link(type_name):
    """A link to the section of a type. A nested one has the name of its parent, as in its heading."""
    name = type_name.removeprefix(".henge.v1.")
    return f"[{name}](#{name.lower().replace('.', '')})"


def _type(field):
    shown = _link(field.type_name) if field.type_name else _TYPE_NAMES[field.type]
    if field.label == _TYPE.LABEL_REPEATED:
        return f"repeated {shown}"
    return f"optional {shown}" if field.proto3_optional else shown


def _table(heads, rows):
    lines = [heads, ["---"] * len(heads), *rows]
    return "".join("| " + " | ".join(cells) + " |\n" for cells in lines)


def _section(title, comment, table):
    return "\n".join(part for part in (f"### {title}\n", f"{comment}\n" if comment else "", table) if part)


def _enums(file, enums, path, parent=""):
    for i, enum in enumerate(enums):
        rows = [[f"`{value.name}`", str(value.number), file.comment(*path, i, _VALUE, j)] for j, value in enumerate(enum.value)]
        yield _section(parent + enum.name, file.comment(*path, i), _table(["Value", "Number", "Meaning"], rows))


def _messages(file, messages, path, parent=""):
    for i, message in enumerate(messages):
        here = (*path, i)
        rows = [[f"`{field.name}`", str(field.number), _type(field), file.comment(*here, _FIELD, j)]
                for j, field in enumerate(message.field)]
        table = _table(["Field", "Number", "Type", "Meaning"], rows) if rows else "It has no fields.\n"
        yield _section(parent + message.name, file.comment(*here), table)
        yield from _messages(file, message.nested_type, (*here, _NESTED), f"{parent}{message.name}.")
        yield from _enums(file, message.enum_type, (*here, message.ENUM_TYPE_FIELD_NUMBER), f"{parent}{message.name}.")


def _file_parts(file):
    descriptor = file.descriptor
    for i, service in enumerate(descriptor.service):
        yield f"## Service {descriptor.package}.{service.name}\n"
        yield file.introduction() + "\n"
        rows = []
        for j, call in enumerate(service.method):
            request, reply = (f"{'stream of ' if streams else ''}{_link(name)}" for streams, name in (
                (call.client_streaming, call.input_type), (call.server_streaming, call.output_type)))
            rows.append([f"`{call.name}`", request, reply, file.comment(_SERVICE, i, _METHOD, j)])
        yield _table(["Call", "Request", "Reply", "Meaning"], rows)
    yield from _messages(file, descriptor.message_type, (_MESSAGE,))
    yield from _enums(file, descriptor.enum_type, (_ENUM,))


def page(top, how):
    """The page. `how` says who writes it."""
    parts = [f"# The gRPC API\n\n{how} from `proto/henge/v1/client.proto` and `proto/henge/v1/admin.proto`.\n"
             "[other-languages.md](other-languages.md) shows how a client uses it.\n"]
    for descriptor in _descriptors(top):
        parts += _file_parts(_File(descriptor))
    return "\n".join(parts)

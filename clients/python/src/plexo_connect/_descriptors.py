"""Writes the schema of a Protocol Buffers message as a `FileDescriptorSet`."""

from collections.abc import Iterator
from typing import Any

from google.protobuf.descriptor_pb2 import FileDescriptorProto, FileDescriptorSet


def descriptor_set_of(message: Any) -> bytes:
    """Omit services and unrelated types, which are most of the bytes in a large API."""
    needed = [_top_level_of(message)]
    names = {needed[0].full_name}
    # The loop also visits the declarations that it adds.
    for declaration in needed:
        for used in map(_top_level_of, _used_by(declaration)):
            if used.full_name not in names:
                names.add(used.full_name)
                needed.append(used)
    by_file: dict[str, list[Any]] = {}
    for declaration in needed:
        by_file.setdefault(declaration.file.name, []).append(declaration)
    files = [
        _reduced(by_file[name]) for name in _imports_first(message.file, {}) if name in by_file
    ]
    return FileDescriptorSet(file=files).SerializeToString()


def _imports_first(file: Any, names: dict[str, None]) -> dict[str, None]:
    if file.name not in names:
        for dependency in file.dependencies:
            _imports_first(dependency, names)
        names[file.name] = None
    return names


def _top_level_of(declaration: Any) -> Any:
    outer = declaration.containing_type
    return declaration if outer is None else _top_level_of(outer)


def _used_by(declaration: Any) -> Iterator[Any]:
    """Yield the types that a declaration, or one nested in it, refers to. An enum has none."""
    for field in getattr(declaration, "fields", ()):
        yield from filter(None, [field.message_type, field.enum_type])
    for field in getattr(declaration, "extensions", ()):
        yield from filter(None, [field.containing_type, field.message_type, field.enum_type])
    for nested in getattr(declaration, "nested_types", ()):
        yield from _used_by(nested)


def _reduced(declarations: list[Any]) -> FileDescriptorProto:
    """Return the file of these declarations, without its others."""
    file = FileDescriptorProto()
    declarations[0].file.CopyToProto(file)
    names = {each.name for each in declarations}
    # Each file is imported directly, so that none is needed only for its `import public`.
    imports = {used.file.name for each in declarations for used in _used_by(each)}
    reduced = FileDescriptorProto(
        name=file.name,
        package=file.package or None,
        syntax=file.syntax or None,
        edition=file.edition or None,
        dependency=sorted(imports - {file.name}),
        message_type=[each for each in file.message_type if each.name in names],
        enum_type=[each for each in file.enum_type if each.name in names],
    )
    # The other options of a file are for code generators.
    if file.options.HasField("features"):
        reduced.options.features.CopyFrom(file.options.features)
    return reduced

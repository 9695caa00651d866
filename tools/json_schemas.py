#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Generates the JSON Schemas in schemas/ from schemas/outputs.yaml, which explains its notation."""

import argparse
import json
import re
from pathlib import Path
from typing import Any, NamedTuple

import yaml  # type: ignore[import-untyped]

Schema = dict[str, Any]

FOLDER = Path(__file__).resolve().parents[1] / "schemas"
DIALECT = {"$schema": "https://json-schema.org/draft/2020-12/schema"}
LINE_WIDTH = 140
BASIC_TYPES: dict[str, Schema] = {
    "Text": {"type": "string"},
    "Time": {"type": "string", "format": "date-time"},
    "Int": {"type": "integer"},
    "Number": {"type": "number"},
    "Bool": {"type": "boolean"},
}


def entries(node: yaml.Node) -> dict[str, yaml.Node]:
    return {key.value: value for key, value in node.value}


def file_name(output: str) -> str:
    return re.sub(r"\B(?=[A-Z])", "-", output).lower() + ".json"


def nullable(schema: Schema) -> Schema:
    if "type" in schema:
        return schema | {"type": [schema["type"], "null"]}
    return {"anyOf": [*schema.get("anyOf", [schema]), {"type": "null"}]}


class Member(NamedTuple):
    node: yaml.Node
    paths: list[str]  # its names in `descriptions`: first in the including type, last in the type that declares it


class Generator:
    def __init__(self, source: str) -> None:
        sections = entries(yaml.compose(source))
        self.shared, self.outputs = entries(sections["shared"]), entries(sections["outputs"])
        self.descriptions: dict[str, str] = {path: node.value for path, node in entries(sections["descriptions"]).items()}
        self.unused = set(self.descriptions)
        self.definitions: dict[str, Schema] = {}

    def files(self) -> dict[str, Schema]:
        files = {file_name(name): self.described(node, [name]) for name, node in self.outputs.items()}
        if self.unused:
            raise KeyError(min(self.unused))
        return files | {"shared.json": {"$defs": dict(sorted(self.definitions.items()))}}

    def described(self, node: yaml.Node, paths: list[str]) -> Schema:
        schema = self.convert(node, paths)
        for path in paths:
            if path in self.descriptions:
                self.unused.discard(path)
                return {"description": self.descriptions[path]} | schema
        return schema

    def convert(self, node: yaml.Node, paths: list[str]) -> Schema:
        if isinstance(node, yaml.MappingNode):
            schema = self.object_of(node, paths)
        elif isinstance(node, yaml.SequenceNode):
            (item,) = node.value
            schema = {"type": "array", "items": self.convert(item, paths)}
        else:
            schema = self.union_of(node.value.split("|"))
        if node.tag == "!map":
            return {"type": "object", "additionalProperties": schema}
        return nullable(schema) if node.tag == "!nullable" else schema

    def members(self, node: yaml.Node, paths: list[str]) -> dict[str, Member]:
        members: dict[str, Member] = {}
        for keys, value in entries(node).items():
            if keys == "with":
                for name in value.value.split():
                    members |= self.members((self.shared | self.outputs)[name], [*paths, name])
            else:
                members |= {key: Member(value, [f"{path}.{key.strip('()')}" for path in paths]) for key in keys.split()}
        return members

    def object_of(self, node: yaml.Node, paths: list[str]) -> Schema:
        members = self.members(node, paths)
        return {
            "type": "object",
            "properties": {key.strip("()"): self.described(*member) for key, member in members.items()},
            "required": [key for key in members if not key.startswith("(")],
        }

    def union_of(self, words: list[str]) -> Schema:
        if not any(word in BASIC_TYPES or word in self.shared or word in self.outputs for word in words):
            if len(set(words) - {"null"}) == 1 and words[0][0].isupper():
                raise KeyError(words[0])
            return {"enum": [None if word == "null" else word for word in words]}
        options = [self.named(word) for word in words if word != "null"]
        schema = options[0] if len(options) == 1 else {"anyOf": options}
        return nullable(schema) if "null" in words else schema

    def named(self, name: str) -> Schema:
        if name in self.outputs:
            return {"$ref": file_name(name)}
        if name in self.shared:
            self.definitions[name] = self.described(self.shared[name], [name])
            return {"$ref": f"shared.json#/$defs/{name}"}
        return BASIC_TYPES[name]


def render(value: object, indent: str = "") -> str:
    """Returns JSON in which only long objects take several lines."""
    line = json.dumps(value)
    if not isinstance(value, dict) or len(indent + line) <= LINE_WIDTH:
        return line
    members = ",\n".join(f'{indent} "{key}": {render(member, indent + " ")}' for key, member in value.items())
    return f"{{\n{members}\n{indent}}}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, nargs="?", default=FOLDER, help="where to write (default: schemas/)")
    folder = parser.parse_args().folder
    try:
        for name, schema in Generator((FOLDER / "outputs.yaml").read_text(encoding="utf-8")).files().items():
            (folder / name).write_text(render(DIALECT | schema) + "\n", encoding="utf-8")
    except KeyError as error:
        parser.error(f"outputs.yaml does not define {error}")
    except (OSError, ValueError, yaml.YAMLError) as error:
        parser.error(f"failed to generate the schemas: {error}")


if __name__ == "__main__":
    main()

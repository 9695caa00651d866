# SPDX-License-Identifier: Apache-2.0
"""Compares outputs with schemas/. The schemas allow the keys of later releases; here an undeclared key is an error."""

import functools
import json
from pathlib import Path

SCHEMAS = Path(__file__).resolve().parents[2] / "schemas"
TYPE_NAMES = {
    dict: {"object"},
    list: {"array"},
    str: {"string"},
    bool: {"boolean"},
    int: {"integer", "number"},
    float: {"number"},
    type(None): {"null"},
}


@functools.cache
def resolve(reference):
    file, _, definition = reference.partition("#/$defs/")
    schema = json.loads((SCHEMAS / file).read_text())
    return schema["$defs"][definition] if definition else schema


def errors_at(path, value, schema):
    if "$ref" in schema:
        return errors_at(path, value, resolve(schema["$ref"]))
    if "anyOf" in schema:
        options = [errors_at(path, value, option) for option in schema["anyOf"]]
        return [error for errors in options for error in errors] if all(options) else []
    if "enum" in schema:
        return [] if value in schema["enum"] else [f"{path} has the undeclared value {value!r}"]
    types = schema["type"] if isinstance(schema["type"], list) else [schema["type"]]
    if TYPE_NAMES[type(value)].isdisjoint(types):
        return [f"{path} is {type(value).__name__}, not {' or '.join(types)}"]
    if isinstance(value, list):
        return [error for item in value for error in errors_at(f"{path}[]", item, schema["items"])]
    return object_errors(path, value, schema) if isinstance(value, dict) else []


def object_errors(path, value, schema):
    errors = [f"{path}.{key} is absent" for key in schema.get("required", []) if key not in value]
    for key, member in value.items():
        declared = schema.get("properties", {}).get(key, schema.get("additionalProperties"))
        errors += errors_at(f"{path}.{key}", member, declared) if declared else [f"{path}.{key} is not declared"]
    return errors


def violations(name, output):
    """How the output differs from schemas/NAME.json."""
    return sorted(set(errors_at("", output, resolve(f"{name}.json"))))


def keys_of(value):
    if isinstance(value, dict):
        return set(value).union(*map(keys_of, value.values()))
    return set().union(*map(keys_of, value)) if isinstance(value, list) else set()


def required_keys(schema):
    if "items" in schema:
        return required_keys(schema["items"])
    keys = schema.get("required", [])
    return set(keys).union(*(required_keys(schema["properties"][key]) for key in keys))


def unseen_keys(name, outputs):
    """The keys that schemas/NAME.json itself requires at some depth, and that none of the outputs has."""
    return sorted(required_keys(resolve(f"{name}.json")) - keys_of(outputs))

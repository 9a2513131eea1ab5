"""Checks requests and responses against Google's discovery document for Compute Engine: compute.v1.json in
google-api-python-client."""
import json
import re
from pathlib import Path

import googleapiclient

MODEL = json.loads((Path(googleapiclient.__file__).parent / "discovery_cache/documents/compute.v1.json").read_text())


class Refused(Exception):
    def __init__(self, status, reason, message):
        super().__init__(message)
        self.status, self.reason = status, reason


def invalid(message):
    return Refused(400, "invalid", message)


KINDS = {"object": dict, "array": list, "string": str, "boolean": bool, "integer": int, "number": (int, float)}


def check(of, value, where, method=None):
    """Raises Refused unless a value matches its schema. For a request, `method` is given and read-only fields are
    refused."""
    if "$ref" in of:
        of = {**MODEL["schemas"][of["$ref"]], **{name: it for name, it in of.items() if name != "$ref"}}
    kind = KINDS.get(of["type"], object)
    if not isinstance(value, kind) or (kind is int and isinstance(value, bool)):
        raise invalid(f"Invalid value for field '{where}': {value!r} is no {of['type']}.")
    if method and of.get("readOnly"):
        raise invalid(f"Invalid value for field '{where}': only Google sets it.")
    if "enum" in of and value not in of["enum"]:
        raise invalid(f"Invalid value for field '{where}': '{value}'.")
    if of.get("format") in ("int64", "uint64") and kind is str and not re.fullmatch(r"-?\d+", value):
        raise invalid(f"Invalid value for field '{where}': '{value}' is no number.")
    if "pattern" in of and not re.fullmatch(of["pattern"], value):
        raise invalid(f"Invalid value for field '{where}': '{value}'. Must be a match of regex '{of['pattern']}'")
    for at, item in enumerate(value if kind is list else []):
        check(of["items"], item, f"{where}[{at}]", method)
    if kind is dict:
        fields = of.get("properties", {})
        for name, item in value.items():
            if name not in fields and "additionalProperties" not in of:
                raise invalid(f"Invalid JSON payload received. Unknown name \"{name}\" at '{where}'")
            check(fields.get(name) or of["additionalProperties"], item, f"{where}.{name}", method)
        for name, field in fields.items():
            if method in field.get("annotations", {}).get("required", []) and name not in value:
                raise Refused(400, "required", f"Required field '{where}.{name}' not specified")


def methods(resources):
    for resource in resources.values():
        yield from resource.get("methods", {}).values()
        yield from methods(resource.get("resources", {}))


def find(verb, path):
    """Returns the API method of a request, and its path parameters."""
    for method in METHODS:
        found = method["httpMethod"] == verb and method["regex"].fullmatch(path)
        if found:
            return method, found.groupdict()
    raise Refused(404, "notFound", f"The requested URL {path} was not found on this server.")


def routes():
    for method in methods(MODEL["resources"]):
        pattern = re.sub(r"\\{(\w+)\\}", r"(?P<\1>[^/]+)", re.escape(method["path"]))
        yield {**method, "regex": re.compile(pattern)}


# Literal paths come first: `images/family/x` is not an image called `family`.
METHODS = sorted(routes(), key=lambda method: method["path"].count("{"))


def parameters(method, names, query):
    known = {**MODEL["parameters"], **method.get("parameters", {})}
    for name, value in [*names.items(), *query.items()]:
        if name not in known:
            raise Refused(400, "invalidParameter", f"Invalid JSON payload received. Unknown name \"{name}\"")
        kind = known[name]["type"]
        is_fine = {"integer": value.isdecimal(), "boolean": value in ("true", "false")}.get(kind, True)
        if not is_fine or not re.fullmatch(known[name].get("pattern", "(?s).*"), value):
            raise Refused(400, "invalidParameter", f"Invalid value for '{name}': '{value}'")


def selection(text):
    """Parses a field selection such as `a,b(c,d/e)` into a tree."""
    tree, at, name = {}, 0, ""

    def add(path, below):
        node = tree
        for part in path.split("/"):
            node = node.setdefault(part, {})
        node.update(below)

    while at < len(text):
        if text[at] == "(":
            depth, end = 1, at + 1
            while depth:
                depth += {"(": 1, ")": -1}.get(text[end], 0)
                end += 1
            add(name, selection(text[at + 1:end - 1]))
            name, at = "", end
        elif text[at] == ",":
            if name:
                add(name, {})
            name, at = "", at + 1
        else:
            name, at = name + text[at], at + 1
    if name:
        add(name, {})
    return tree


def select(tree, of, value):
    """Returns only the selected fields. Each must be in the schema, even if it has no value."""
    if not tree:
        return value
    if "$ref" in of:
        of = MODEL["schemas"][of["$ref"]]
    if of["type"] == "array":
        return [select(tree, of["items"], item) for item in [None, *(value or [])]][1:]
    if "*" in tree:
        items = {None: None, **(value or {})}
        found = {name: select(tree["*"], of["additionalProperties"], item) for name, item in items.items()}
        return {name: item for name, item in found.items() if name is not None}
    for name in tree:
        if name not in of.get("properties", {}):
            raise Refused(400, "invalidParameter", f"Invalid field selection {name}")
    found = {name: select(below, of["properties"][name], (value or {}).get(name)) for name, below in tree.items()}
    return {name: item for name, item in found.items() if name in (value or {})}

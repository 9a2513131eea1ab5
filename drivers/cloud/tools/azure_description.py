"""Checks requests against drivers/cloud/src/azure/model.txt, for drivers/cloud/tools/azure-mock."""
import json
import os
import re

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
DIGITS = {"string": str, "boolean": bool, "integer": int, "array": list, "object": dict, "number": (int, float)}
MIB = 1 << 20


class Refused(Exception):
    def __init__(self, status, code, message):
        self.status, self.body = status, {"error": {"code": code, "message": message}}


def read_model():
    """Yields each call's method, path pattern and fields. A field has its type, and whether it is required."""
    with open(os.path.join(ROOT, "drivers/cloud/src/azure/model.txt")) as file:
        for call in file.read().split("\n\n")[1:]:
            first, *rows = call.strip().split("\n")
            method, path = first.split(" ")
            pattern = re.compile(re.sub(r"\\{\w+\\}", "[^/]+", re.escape(path)), re.IGNORECASE)
            fields = {}
            for row in rows:
                name, kind = row.split(" ", 1)
                fields[name] = (kind.removesuffix(" required"), kind.endswith(" required"))
            yield method, pattern, fields


MODEL = list(read_model())


def fits(value, kind):
    if kind in DIGITS:
        return isinstance(value, DIGITS[kind]) and (kind == "boolean" or not isinstance(value, bool))
    return kind == "any" or value in json.loads("[" + kind.replace('"|"', '","') + "]")


def check(fields, prefix, value):
    items = value.items() if isinstance(value, dict) else [("N", item) for item in value]
    for name, item in items:
        known = next((f for f in (prefix + name, f"{prefix}*") if f in fields), None)
        if not known:
            raise Refused(400, "InvalidRequestContent", f"Could not find member '{prefix}{name}' on the object.")
        if not fits(item, fields[known][0]):
            raise Refused(400, "InvalidParameter", f"The value {item!r} of '{prefix}{name}' is not {fields[known][0]}.")
        if isinstance(item, (dict, list)):
            check(fields, f"{known}.", item)
    for name, (_, required) in fields.items():
        below = name.removeprefix(prefix)
        is_here = name.startswith(prefix) and "." not in below and below[:1] != "?"
        if required and is_here and isinstance(value, dict) and below not in value:
            raise Refused(400, "InvalidParameter", f"Required parameter '{name}' is missing (null).")


def check_request(method, path, query, body):
    fields = next((f for m, pattern, f in MODEL if m == method and pattern.fullmatch(path)), None)
    if fields is None:
        raise Refused(404, "InvalidResourceType", f"There is no {method} {path}.")
    texts = {"true": True, "false": False}
    for name, text in query.items():
        kind, _ = fields.get(f"?{name}", (None, None))
        value = texts.get(text, text) if kind == "boolean" else int(text) if kind == "integer" else text
        if kind is None or not fits(value, kind):
            raise Refused(400, "InvalidApiVersionParameter", f"{method} {path} takes no {name}={text}.")
    if "api-version" not in query:
        raise Refused(400, "MissingApiVersionParameter", "The api-version query parameter is required.")
    check(fields, "", body)


def check_page(query, headers, data, size):
    """Returns the offset of a page in a blob of `size` bytes, or None if the storage service would refuse it. The model does
    not cover this call, so the checks follow Microsoft's documentation of Put Page."""
    range = re.fullmatch(r"bytes=(\d+)-(\d+)", headers.get("x-ms-range", ""))
    if not range or query.get("comp") != "page" or headers.get("x-ms-page-write") != "update":
        return None
    begin, end = int(range[1]), int(range[2]) + 1
    is_whole = begin % 512 == 0 and end % 512 == 0 and end - begin == len(data)
    return begin if is_whole and 0 < len(data) <= 4 * MIB and end <= size else None

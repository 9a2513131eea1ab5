"""Gives responses the fields that JSON leaves out. The types in `api` say which these are."""

from functools import cache
from types import NoneType, UnionType
from typing import Any, Union, get_args, get_origin, get_type_hints, is_typeddict


@cache
def types_of(owner: Any) -> dict[str, Any]:
    """Returns the types of a message's fields, or of a method's parameters and result."""
    return get_type_hints(owner)


def alternatives(annotation: Any) -> tuple[Any, ...]:
    return get_args(annotation) if get_origin(annotation) in (Union, UnionType) else (annotation,)


class Message(dict[str, Any]):
    """A response, or a part of one. An absent field reads as its zero value, or as None if its type allows that.

    The zeros are not stored, so that a message can be sent back to a node that does not know all its fields.
    """

    def __init__(self, message_type: Any, fields: dict[str, Any]) -> None:
        super().__init__(fields)
        self._type = message_type

    def __missing__(self, name: str) -> Any:
        allowed = alternatives(types_of(self._type)[name])
        if NoneType in allowed:
            return None

        zero = (get_origin(allowed[0]) or allowed[0])()
        if isinstance(zero, list | dict):
            # The caller may add to it.
            zero = self[name] = typed(allowed[0], zero)
        return zero

    def copy(self) -> "Message":
        return Message(self._type, self)


def typed(annotation: Any, value: Any) -> Any:
    """Turns the objects in a JSON value of this type into messages."""
    annotation = alternatives(annotation)[0]
    if is_typeddict(annotation) and isinstance(value, dict):
        types = types_of(annotation)
        return Message(annotation, {name: typed(types.get(name), field) for name, field in value.items()})
    if get_origin(annotation) is list and isinstance(value, list):
        return [typed(get_args(annotation)[0], item) for item in value]
    if get_origin(annotation) is dict and isinstance(value, dict):
        return {key: typed(get_args(annotation)[1], entry) for key, entry in value.items()}
    return value

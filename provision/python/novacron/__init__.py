"""A client for NovaCron's API. The module `api` has the types of all messages."""

from .client import Client
from .errors import Error, Failed, Refused, Unreachable
from .rows import Rows

__all__ = ["Client", "Error", "Failed", "Refused", "Rows", "Unreachable"]

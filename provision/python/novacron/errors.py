"""The client's exceptions."""

from typing import Any


class Error(Exception):
    """The base of all exceptions of this package."""


class Refused(Error):
    """The cluster has refused a request. `reason` is stable, such as NOT_FOUND."""

    def __init__(self, status: dict[str, Any]) -> None:
        super().__init__(status.get("message", ""))
        details = {key: value for detail in status.get("details", []) for key, value in detail.items()}
        self.code: int = status.get("code", 2)
        self.reason: str = details.get("reason", "")
        self.metadata: dict[str, str] = details.get("metadata", {})
        self.violations: dict[str, str] = {it["field"]: it["description"] for it in details.get("fieldViolations", [])}


class Unreachable(Error):
    """No node has responded in time. A change may or may not have been made."""


class Failed(Error):
    """An operation was rolled back, is stuck, or has not ended in time."""

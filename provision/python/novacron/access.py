"""Finds and reads an access file, as the command line does."""

import json
import os
from dataclasses import dataclass
from pathlib import Path

from .errors import Error

SYSTEM = Path("/etc/novacron/access.json")


@dataclass(frozen=True, repr=False)
class Access:
    """The addresses, certificate authority and credential of a cluster."""

    endpoints: list[str]
    fixed_endpoints: bool
    authority: str
    server_name: str
    bearer: str
    project: str


def find(context: str | None) -> Path:
    """Returns the file of this context, or else of the environment, the current context or this machine."""
    if not context and os.environ.get("NOVACRON_ACCESS"):
        return Path(os.environ["NOVACRON_ACCESS"])
    contexts = Path(os.environ.get("XDG_CONFIG_HOME") or Path.home() / ".config") / "novacron" / "contexts"
    name = context or os.environ.get("NOVACRON_CONTEXT")
    if not name and (contexts / "current").exists():
        name = (contexts / "current").read_text().strip()
    if not name and not os.access(SYSTEM, os.R_OK):
        raise Error("no cluster is selected; pass an access file, or set NOVACRON_ACCESS")
    return contexts / f"{name}.json" if name else SYSTEM


def read(path: Path) -> Access:
    """Reads a file in UTF-8 or UTF-16."""
    try:
        fields = json.loads(path.read_bytes())
        return Access(
            endpoints=fields["endpoints"],
            fixed_endpoints=fields.get("fixed_endpoints", False),
            authority=fields["authority"],
            server_name=fields["server_name"],
            bearer=fields["bearer"],
            project=fields.get("project") or "default",
        )
    except OSError as error:
        raise Error(f"cannot read the access file {path}: {error.strerror}") from error
    except (ValueError, KeyError, TypeError) as error:
        raise Error(f"{path} is not an access file") from error

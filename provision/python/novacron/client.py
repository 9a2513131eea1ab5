"""Calls the REST API on any node that responds."""

import json
import os
import random
import re
import socket
import ssl
import time
import uuid
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException, HTTPResponse
from pathlib import Path
from typing import Any, get_args
from urllib.parse import quote, urlencode, urlsplit

from . import access as access_file
from .api import METHODS, Event, Methods, Operation, Outcome
from .errors import Error, Failed, Refused, Unreachable
from .messages import typed, types_of
from .rows import Rows

CONNECT_TIMEOUT_S = 5
# A node sends a bookmark on an idle watch every 5 seconds.
WATCH_TIMEOUT_S = 20
# The gRPC codes after which another attempt may succeed: cancelled, deadline exceeded and unavailable.
TRANSIENT = (1, 4, 14)
EMPTY_PROJECT = "the project is empty; name one, or leave it out"
# The fields that limit what a call's object allows.
LIMITS = dict.fromkeys(["CreateFirewall", "UpdateFirewall"], ("fromPrefixes", "ports")) | dict.fromkeys(
    ["CreateCredential", "AddMember"], ("only", "labels")
)

# The calls whose objects belong either to a project or to the whole cluster: by their request, or by a field of it.
OWNED = re.compile(r"(Create|Get|Revoke)Credential|(Add|Get|Remove)Member|(Create|Get|Delete|Retire|Undelete)Image")
OWNED_BODIES = {
    "SetBackupPolicy": "policy",
    "SetMigrationPolicy": "policy",
    "SetAlertRule": "rule",
    "SetSilence": "what",
}


def query(fields: Mapping[str, Any], prefix: str = "") -> Iterator[tuple[str, str]]:
    """Turns nested fields into parameters such as `page.pageSize`."""
    for name, value in fields.items():
        if isinstance(value, Mapping):
            yield from query(value, f"{prefix}{name}.")
            continue
        for item in value if isinstance(value, list | tuple) else [value]:
            yield prefix + name, json.dumps(item) if isinstance(item, bool) else str(item)


def camel_case(name: str) -> str:
    return re.sub(r"_(.)", lambda match: match[1].upper(), name)


def result_type(method: str) -> Any:
    """Returns the type that the method for a call, such as `ListVms`, declares as its result."""
    name = re.sub(r"(?<=.)([A-Z])", r"_\1", method).lower()
    return types_of(getattr(Methods, name))["return"]


def refuse_empty_limits(method: str, fields: Mapping[str, Any]) -> None:
    """Refuses an empty value that would lift a limit. The API takes it as absent."""
    if fields.get("project") == "":
        raise Error(EMPTY_PROJECT)

    values = fields.get("spec", {}) if method.endswith("Firewall") else fields
    for name in LIMITS.get(method, ()):
        if values.get(name) in ("", [], {}):
            raise Error(f"`{name}` is empty, which would set no limit; give it a value, or leave it out")


def with_project(method: str, fields: dict[str, Any], project: str) -> dict[str, Any]:
    """Puts an object that could belong to the whole cluster into `project`, unless the request says where it is."""
    if method in OWNED_BODIES:
        body = OWNED_BODIES[method]
        return {**fields, body: {"project": project, **fields.get(body, {})}}
    return {"project": project, **fields} if OWNED.fullmatch(method) else fields


class Client(Methods):
    """A cluster. Each call of the API is a method, and is repeated on other nodes where that is safe."""

    def __init__(
        self,
        access: str | os.PathLike[str] | None = None,
        *,
        context: str | None = None,
        project: str | None = None,
        timeout: float = 60,
        accept_losses: Sequence[str] = (),
    ) -> None:
        """Finds the cluster as the command line does. `timeout` is the seconds for each call, with its retries.

        `accept_losses` names the losses that changes may have although they cannot be undone, such as `firewall`.
        """
        self._access = access_file.read(Path(access) if access else access_file.find(context))
        self._chosen_project = os.environ.get("NOVACRON_PROJECT") if project is None else project
        if self._chosen_project == "":
            raise Error(EMPTY_PROJECT)
        self.project = self._chosen_project or self._access.project
        self.accept_losses = list(
            accept_losses or filter(None, os.environ.get("NOVACRON_ACCEPT_LOSSES", "").split(","))
        )
        self.timeout = timeout
        self._nodes = list(self._access.endpoints)
        self._tls = ssl.create_default_context(cadata=self._access.authority)
        self._tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
        if not self._nodes:
            raise Error("the access file names no node")
        if not self._access.fixed_endpoints:
            # A credential may be limited to other calls.
            with suppress(Refused):
                others = (node.get("apiAddress") for node in self.get_cluster(freshness={"stale": True})["nodes"])
                self._nodes += [address for address in others if address and address not in self._nodes]

    def call(self, method: str, request: Mapping[str, Any]) -> Any:
        """Makes a call, such as `ListVms`, with its message as JSON. A change takes effect only once."""
        verb, path, has_body, is_change = METHODS[method]
        fields = {name: value for name, value in request.items() if value is not None}
        if is_change:
            refuse_empty_limits(method, fields)
            accepted = {"acceptLosses": self.accept_losses} if self.accept_losses else {}
            fields["mutation"] = {"requestId": str(uuid.uuid4()), **accepted, **fields.get("mutation", {})}
        if self._chosen_project:
            fields = with_project(method, fields, self._chosen_project)
        if "{project}" in path:
            fields["project"] = fields.get("project") or self.project
        path = re.sub(r"{(\w+)}", lambda match: quote(str(fields.pop(camel_case(match[1]))), safe=""), path)
        if not has_body:
            path += "?" + urlencode(list(query(fields)), quote_via=quote)
        body = json.dumps(fields).encode() if has_body else None
        deadline = time.monotonic() + self.timeout
        is_repeatable = is_change or verb == "GET" or method == "WaitOperation"
        while True:
            try:
                response = self._exchange(verb, path, body, deadline, is_repeatable)
                break
            except Refused as refusal:
                if time.monotonic() > deadline:
                    raise
                if "operation" in refusal.metadata:
                    self.wait_operation(operation=refusal.metadata["operation"], timeout_ms=1000)
                elif "background" not in refusal.metadata:
                    raise
                time.sleep(random.uniform(0.02, 0.1))

        return typed(result_type(method), response)

    def rows(self, method: str, field: str, request: Mapping[str, Any]) -> Rows[Any]:
        """Returns the rows in `field` of all pages."""
        rows: Rows[Any] = Rows()
        row_type = next(iter(get_args(result_type(method))), None)
        page = {"pageSize": 1000, **(request.get("page") or {})}
        while True:
            response = self.call(method, {**request, "page": page})
            rows.extend(typed(row_type, row) for row in response.get(field, []))
            rows.revision = rows.revision or int(response.get("revision", 0))
            if not response.get("nextPageToken"):
                return rows
            page["pageToken"] = response["nextPageToken"]

    def wait(self, outcome: Outcome, timeout: float = 1200) -> Operation | None:
        """Waits for the operation of a change, if it has one. Raises `Failed` unless it succeeds in time."""
        deadline = time.monotonic() + timeout
        while outcome.get("operation"):
            operation = self.wait_operation(operation=outcome["operation"], timeout_ms=1000)
            if operation["status"] == "done":
                return operation
            if operation.get("done") or time.monotonic() > deadline:
                raise Failed(f"operation {operation['id']} is {operation['status']}: {operation.get('message', '')}")
        return None

    def watch(
        self, kinds: Sequence[str] = (), *, since_revision: int = 0, project: str = "", omit_secrets: bool = False
    ) -> Iterator[Event]:
        """Yields events for ever, each once. If its node fails, it continues on another."""
        deadline = time.monotonic() + self.timeout
        while True:
            fields = {"kinds": list(kinds), "sinceRevision": since_revision, "project": project}
            path = "/v1/events:watch?" + urlencode(
                list(query({**fields, "omitSecrets": omit_secrets})), quote_via=quote
            )
            node = self._nodes[0]
            try:
                with closing(self._connect(node, WATCH_TIMEOUT_S)) as connection:
                    for message in events(self._send(connection, "GET", path, None, "text/event-stream")):
                        event = message.get("event")
                        since_revision = int(event["revision"] if event else message.get("bookmark", since_revision))
                        if event:
                            yield typed(Event, event)
                        deadline = time.monotonic() + self.timeout
                raise HTTPException("the stream has ended")
            except (OSError, HTTPException, Refused) as error:
                self._try_another(node, error, deadline)

    def _exchange(self, verb: str, path: str, body: bytes | None, deadline: float, is_repeatable: bool) -> Any:
        while True:
            node, is_sent = self._nodes[0], False
            # A node that hangs must leave time for the others.
            timeout = self.timeout / 2 if is_repeatable else self.timeout
            try:
                with closing(self._connect(node, timeout)) as connection:
                    is_sent = True
                    return json.load(self._send(connection, verb, path, body, "application/json"))
            except (OSError, HTTPException, Refused) as error:
                self._try_another(node, error, deadline if is_repeatable or not is_sent else 0)

    def _try_another(self, node: str, error: Exception, deadline: float) -> None:
        if isinstance(error, Refused) and error.code not in TRANSIENT:
            raise error
        if time.monotonic() > deadline:
            raise Unreachable(f"no node has responded; {node}: {error}") from error
        self._nodes = [*(it for it in self._nodes if it != node), node]
        time.sleep(random.uniform(0.05, 0.3))

    def _connect(self, node: str, timeout: float) -> HTTPConnection:
        address = urlsplit(f"//{node}")
        plain = socket.create_connection((address.hostname, address.port or 443), CONNECT_TIMEOUT_S)
        connection = HTTPConnection(self._access.server_name)
        # The certificate has the cluster's name, whatever the node's address.
        connection.sock = self._tls.wrap_socket(plain, server_hostname=self._access.server_name)
        connection.sock.settimeout(timeout)
        return connection

    def _send(self, connection: HTTPConnection, verb: str, path: str, body: bytes | None, accept: str) -> HTTPResponse:
        headers = {"Authorization": f"Bearer {self._access.bearer}", "Accept": accept}
        connection.request(verb, path, body, {**headers, "Content-Type": "application/json"})
        response = connection.getresponse()
        if response.status == 200:
            return response
        try:
            status = json.load(response)
        except ValueError:
            raise HTTPException(f"status {response.status}") from None
        raise Refused(status)


def events(response: HTTPResponse) -> Iterator[dict[str, Any]]:
    """Yields the messages of an event stream. Raises the error that ends it."""
    for line in response:
        if line.startswith(b"data:") and line.endswith(b"\n"):
            message = json.loads(line.removeprefix(b"data:"))
            if "error" in message or "code" in message:
                raise Refused(message.get("error", message))
            yield message

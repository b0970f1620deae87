"""Reads and writes JSON values in etcd, through its HTTP gateway."""
import json
from base64 import b64decode, b64encode
from http.client import HTTPException
from typing import Any, NamedTuple
from urllib.request import ProxyHandler, build_opener

MEMBERS = ["db-etcd-1", "db-etcd-2", "db-etcd-3"]

# A proxy in the environment is meant for the internet, and cannot reach the private network.
open_url = build_opener(ProxyHandler({})).open


class EtcdUnavailable(Exception):
    """No member has answered. A write may have happened all the same."""


class Entry(NamedTuple):
    value: Any
    revision: str


def read(key: str) -> Entry | None:
    return read_range(key=encode(key)).get(key)


def read_directory(prefix: str) -> dict[str, Entry]:
    """The entries by their full keys. The prefix ends with a slash, which 0 follows in ASCII."""
    return read_range(key=encode(prefix), range_end=encode(f"{prefix[:-1]}0"))


def write(key: str, value: Any) -> None:
    call("kv/put", put_request(key, value))


def write_if_unchanged(key: str, entry: Entry | None, values: dict[str, Any]) -> bool:
    """Writes all values at once, unless the key has changed since `entry` was read."""
    unchanged = {"key": encode(key), "target": "MOD", "mod_revision": entry.revision if entry else "0"}
    writes = [{"request_put": put_request(name, value)} for name, value in values.items()]
    return call("kv/txn", {"compare": [unchanged], "success": writes}).get("succeeded", False)


def delete(key: str) -> None:
    call("kv/deleterange", {"key": encode(key)})


def read_range(**request: str) -> dict[str, Entry]:
    return {
        b64decode(found["key"]).decode(): Entry(json.loads(b64decode(found["value"])), found["mod_revision"])
        for found in call("kv/range", request).get("kvs", [])
    }


def put_request(key: str, value: Any) -> dict[str, str]:
    return {"key": encode(key), "value": encode(json.dumps(value))}


def call(path: str, request: dict[str, Any]) -> dict[str, Any]:
    """A member that fails is asked last from then on."""
    failures = []
    for member in list(MEMBERS):
        try:
            return call_member(member, path, request, timeout_s=2)
        except (OSError, HTTPException) as error:
            failures.append(f"{member}: {error}")
            MEMBERS.remove(member)
            MEMBERS.append(member)
    raise EtcdUnavailable(", ".join(failures))


def call_member(host: str, path: str, request: dict[str, Any], timeout_s: float) -> dict[str, Any]:
    with open_url(f"http://{host}:2379/v3/{path}", json.dumps(request).encode(), timeout_s) as answer:
        return json.load(answer)


def encode(text: str) -> str:
    return b64encode(text.encode()).decode()

"""Reads postgresql.conf and patroni.yaml."""
import re
from pathlib import Path
from typing import Any

import yaml

POSTGRESQL_CONF = Path("/etc/db/postgresql.conf")
PATRONI_YAML = Path("/etc/db/patroni.yaml")

# Patroni takes these from etcd alone, because the members must agree on them.
KEPT_IN_ETCD = {
    "max_connections",
    "max_locks_per_transaction",
    "max_prepared_transactions",
    "max_replication_slots",
    "max_wal_senders",
    "max_worker_processes",
    "track_commit_timestamp",
    "wal_keep_size",
    "wal_level",
    "wal_log_hints",
}

ASSIGNMENT = re.compile(r"\s*([\w.]+)\s*=?\s*(?:'((?:[^'\\]|\\.|'')*)'|([^\s#']+))")

Keys = tuple[str, ...]


def read_parameters(file: Path) -> dict[str, str]:
    """The parameters in a file of PostgreSQL's format. The last line with a name counts."""
    parameters = {}
    for line in file.read_text(errors="replace").splitlines():
        if match := ASSIGNMENT.match(line):
            name, quoted, bare = match.groups()
            parameters[name.lower()] = bare or quoted.replace("''", "'")
    return parameters


def read_patroni_yaml() -> dict[str, Any]:
    with PATRONI_YAML.open() as file:
        return yaml.safe_load(file)


def flatten(tree: dict[str, Any], parents: Keys = ()) -> dict[Keys, Any]:
    """Each value that is no mapping, by the keys that lead to it."""
    leaves: dict[Keys, Any] = {}
    for key, value in tree.items():
        if isinstance(value, dict):
            leaves |= flatten(value, (*parents, str(key)))
        elif value is not None:
            leaves[(*parents, str(key))] = value
    return leaves


def as_text(value: Any) -> str:
    """As PostgreSQL spells it. YAML reads on and off as booleans."""
    if isinstance(value, bool):
        return "on" if value else "off"
    return str(value)


def is_same(one: Any, other: Any) -> bool:
    synonyms = {"true": "on", "yes": "on", "false": "off", "no": "off"}
    texts = [as_text(value) for value in (one, other)]
    return len({synonyms.get(text.lower(), text) for text in texts}) == 1

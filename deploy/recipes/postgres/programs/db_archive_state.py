"""What the members know of the archive. It is in etcd, so that a new primary continues from it."""
import os
import subprocess
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

import db_etcd
from db_archive_repository import ArchiveError, Repository

WAL_STATUS = f"{os.environ['PGDATA']}/pg_wal/archive_status"


@dataclass
class Position:
    # The stanza that gets the WAL. Without one, WAL is discarded until the primary has begun another.
    stanza: str | None
    # The WAL segment that was being written when the stanza began.
    first: str
    # The last WAL segment in the stanza, or empty.
    last: str
    entry: db_etcd.Entry | None

    def needs(self, segment: str) -> bool:
        """A promoted standby offers old segments again, such as those from before the archive was on."""
        return self.stanza is not None and segment >= self.first and segment > self.last


class State:
    def __init__(self, repository: Repository) -> None:
        self.position_key = f"/archive/{repository.address}/position"
        self.spans_key = f"/archive/{repository.address}/spans"
        self.reached_prefix = f"/archive/{repository.address}/reached/"

    def position(self) -> Position:
        entry = db_etcd.read(self.position_key)
        stanza, first, last = entry.value if entry else (None, "", "")
        return Position(stanza, first, last, entry)

    def move(self, former: Position, stanza: str | None, first: str = "") -> None:
        self._write(former, {self.position_key: [stanza, first, ""]})

    def advance(self, former: Position, segment: str, closed_at: int) -> None:
        """Notes a segment that the stanza has got. It then has all commits up to the segment's last write."""
        position = [former.stanza, former.first, segment]
        self._write(former, {self.position_key: position, f"{self.reached_prefix}{former.stanza}": closed_at})

    def note_restored(self, stanza: str, last_commit: int) -> None:
        """A disaster may have taken etcd, and with it the time that `advance` has noted."""
        key = f"{self.reached_prefix}{stanza}"
        db_etcd.write_if_unchanged(key, None, {key: last_commit})

    def reached(self) -> dict[str, int]:
        """For each stanza, the time up to which it has all commits."""
        entries = db_etcd.read_directory(self.reached_prefix)
        return {key.removeprefix(self.reached_prefix): entry.value for key, entry in entries.items()}

    def spans(self) -> list[dict[str, Any]]:
        entry = db_etcd.read(self.spans_key)
        return entry.value if entry else []

    def store_spans(self, spans: list[dict[str, Any]]) -> None:
        db_etcd.write(self.spans_key, spans)

    def _write(self, former: Position, values: dict[str, Any]) -> None:
        """A former primary that still runs must not undo what its successor has written."""
        if not db_etcd.write_if_unchanged(self.position_key, former.entry, values):
            raise ArchiveError("another member writes to the archive")


def sql(*statements: str) -> str:
    """Returns the last line of the result. No statement waits for a standby."""
    commands = [f"--command={statement}" for statement in ("set synchronous_commit = local", *statements)]
    result = subprocess.run(["psql", "-qAt", "--set=ON_ERROR_STOP=on", *commands], capture_output=True, text=True)
    if result.returncode != 0:
        raise ArchiveError(result.stderr.strip())
    return result.stdout.splitlines()[-1]


def is_standby() -> bool:
    return os.path.exists(f"{os.environ['PGDATA']}/standby.signal")


def waiting_segments() -> list[str]:
    """The files of this member that PostgreSQL keeps until they are archived, oldest first."""
    return sorted(name for name in os.listdir(WAL_STATUS) if name.endswith(".ready"))


def note_error(source: str, error: Exception | None) -> None:
    """`db-archive status` reports the last error of `push` and of `keep`."""
    with open(f"/tmp/archive-{source}-error", "w") as file:
        file.write(str(error or ""))


def noted_error(source: str) -> str:
    with suppress(FileNotFoundError), open(f"/tmp/archive-{source}-error") as file:
        return file.read()
    return ""

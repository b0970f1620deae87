"""Restores a stanza into the empty data directory, and replays its WAL in a server that only this task reaches."""
import os
import re
import subprocess
import time

from db_archive_repository import ArchiveError, Repository

PGDATA = os.environ["PGDATA"]
LOG = "/data/recovery.log"
ALONE = ["--listen-addresses=", "--synchronous-standby-names=", "--hot-standby=off", "--archive-mode=off"]
FETCH_TRIES = 6
NOT_IN_ARCHIVE = 1
# PostgreSQL takes any lower status for the end of the archive, and would go on without the rest.
ABORT_RECOVERY = 255


class EndOfArchive(ArchiveError):
    """The archive has no commit after the wanted time."""


def restore(repository: Repository, stanza: str, until: str | None) -> None:
    """The server runs when this returns. Without a time, it has all commits of the stanza."""
    target = ["--type=time", f"--target={until}", "--target-action=promote"] if until else []
    fetch = f"--recovery-option=restore_command=db-archive fetch {stanza} %f %p"
    os.makedirs(PGDATA, mode=0o700, exist_ok=True)
    repository.run("restore", f"--stanza={stanza}", fetch, *target)
    replay()


def replay_to_end() -> None:
    remove_settings("recovery_target")
    replay()


def replay() -> None:
    with open(LOG, "w") as log:
        server = subprocess.Popen(
            ["postgres", *ALONE], stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True
        )
    while subprocess.call(["pg_isready", "--quiet"]) != 0:
        if server.poll() is not None:
            raise failure()
        time.sleep(0.2)
    remove_settings("recovery_target|restore_command")


def failure() -> ArchiveError:
    with open(LOG) as log:
        text = log.read()
    if "recovery ended before configured recovery target" in text:
        return EndOfArchive(f"the archive ends before that time: its last commit is from {last_commit()}")
    causes = re.findall(r"^The WAL .*|(?<=FATAL:  )(?!the database system).*", text, flags=re.M)
    return ArchiveError("; ".join(causes) or text[-400:])


def last_commit() -> str:
    with open(LOG) as log:
        found = re.search("last completed transaction was at log time (.*)", log.read())
    return found[1] if found else "before the last full or differential backup"


def remove_settings(names: str) -> None:
    with open(f"{PGDATA}/postgresql.auto.conf", "r+") as file:
        lines = [line for line in file if not re.match(names, line)]
        file.seek(0)
        file.writelines(lines)
        file.truncate()


def fetch(repository: Repository, stanza: str, name: str, path: str) -> int:
    """PostgreSQL's restore_command. Returns its exit status."""
    for _ in range(FETCH_TRIES):
        process = repository.start("archive-get", f"--stanza={stanza}", name, path)
        errors = process.communicate()[1]
        if process.returncode in (0, NOT_IN_ARCHIVE):
            return process.returncode
        time.sleep(5)
    print(f"The WAL {name} could not be read: {repository.explain(errors)}")
    return ABORT_RECOVERY

"""Runs pgBackRest on the repository that `skep backup archive` has put into the secret db_archive.

The repository has one stanza for each unbroken run of WAL. A new database and a gap both begin a new
stanza, so no two clusters write to the same one, and each can be restored to any time in its span.
"""
import json
import os
import re
import socket
import subprocess
import tempfile
from dataclasses import dataclass
from functools import cached_property
from typing import IO, Any
from urllib.parse import ParseResult, urlparse

from db_archive_relay import LOOPBACK, read_file, relay_s3, relay_sftp, write_file

SECRET = "/run/secrets/db_archive"
# Short commands give up early and are repeated, so that the cause of a failure is soon known.
IO_TIMEOUT_S = 10
# These have much to lose, or delete 1,000 objects with one request. They keep pgBackRest's limit of a minute.
LONG_COMMANDS = ("backup", "expire", "restore", "stanza-delete")
# With one of these variables, the user has chosen how pgBackRest connects, so it does that without the relay.
OWN_CONNECTION = re.compile(r"PGBACKREST_REPO1_(SFTP_|S3_(ENDPOINT|HOST|PORT|CA_|VERIFY)|STORAGE_(HOST|PORT|CA_|VERIFY))")
NO_VALID_BACKUP = 2  # the status of a stanza that only lacks its first backup
METADATA_SERVICE = r"169\.254\.169\.254|/latest/meta-data/"
NO_ROLE = (
    "the container gets no credentials of the instance's role, which a hop limit of 1 keeps from all containers: "
    "give the archive its own AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
)


class ArchiveError(Exception):
    """Its message is for users."""


@dataclass
class Stanza:
    name: str
    version: str
    backups: list[dict[str, Any]]
    # The path of the newest WAL segment in the repository, without its checksum.
    last_segment: str | None

    @property
    def start(self) -> int:
        """The first second that can be restored."""
        return self.backups[0]["timestamp"]["stop"] + 1


class Repository:
    def __init__(self, settings: dict[str, Any], folder: str = "/tmp/archive") -> None:
        self.settings = settings
        self.address: str = settings["Address"]
        self.keep_days: int = settings["KeepDays"]
        self.folder = folder
        self.given = dict(variable.split("=", 1) for variable in settings["Env"])
        self.is_sftp = self.address.startswith("sftp:")
        os.makedirs(folder, mode=0o700, exist_ok=True)

    @staticmethod
    def of_secret() -> "Repository | None":
        """Until the archive is turned on, the secret has the random text that Skep has generated."""
        with open(SECRET) as file:
            text = file.read()
        return Repository(json.loads(text)) if text.startswith("{") else None

    def start(self, command: str, *arguments: str) -> subprocess.Popen[str]:
        variables = self._variables(command)
        if self.is_sftp:
            self._ssh_log.read()  # These lines are about earlier commands.
        return subprocess.Popen(
            ["pgbackrest", command, *arguments],
            env={**os.environ, **variables},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            errors="replace",  # with a wrong password, it quotes what it has decrypted
        )

    def run(self, *arguments: str) -> str:
        region = self._named_region()
        process = self.start(*arguments)
        output, errors = process.communicate()
        if self._named_region() != region:
            process = self.start(*arguments)
            output, errors = process.communicate()
        if process.returncode != 0:
            raise ArchiveError(self.explain(errors))
        return output

    def explain(self, errors: str) -> str:
        """Turns pgBackRest's errors into one sentence. It knows the storage only as the relay."""
        if self.is_sftp and (lines := self._ssh_log.read().splitlines()):
            return " ".join(dict.fromkeys(lines[-2:]))
        if self.given.get("PGBACKREST_REPO1_S3_KEY_TYPE") == "auto" and re.search(METADATA_SERVICE, errors):
            return f"{NO_ROLE} ({first_error(errors)})"
        return re.sub(rf"{LOOPBACK}:\d+", self._url().netloc, first_error(errors))

    def stanzas(self) -> list[Stanza]:
        self._check_reachable()
        stanzas = []
        for found in json.loads(self.run("info", "--output=json"), strict=False):
            if found["db"] and found["status"]["code"] in (0, NO_VALID_BACKUP):
                stanzas.append(read_stanza(found))
            elif found["status"]["message"] == "other":
                raise ArchiveError(self.explain(found["repo"][0]["status"]["message"]))
        return stanzas

    def end_of(self, stanza: Stanza) -> int:
        """When the stanza has received its last WAL. Without any, that is when it was created."""
        path = stanza.last_segment or f"archive/{stanza.name}/archive.info"
        folder, name = path.rsplit("/", 1)
        files = json.loads(self.run("repo-ls", "--output=json", f"--filter=^{name}", folder))
        return max(file.get("time", 0) for file in files.values())

    def _url(self) -> ParseResult:
        """An address for SFTP is sftp:USER@HOST:/PATH, or with a port sftp://USER@HOST:PORT//PATH."""
        if self.is_sftp:
            return urlparse(re.sub(r"^sftp:(?!//)(.*?):/", r"sftp://\1//", self.address))
        return urlparse("https://" + self.address.removeprefix("s3:").removeprefix("https://"))

    def _check_reachable(self) -> None:
        """pgBackRest would try for minutes before it names the cause."""
        url = self._url()
        try:
            port = url.port or (22 if url.scheme == "sftp" else 443)
            socket.create_connection((url.hostname, port), IO_TIMEOUT_S).close()
        except (OSError, ValueError) as error:
            raise ArchiveError(f"cannot connect to {url.hostname}: {error}") from error

    def _variables(self, command: str) -> dict[str, str]:
        options = {
            **(self._sftp() if self.is_sftp else self._s3()),
            **self._relay,
            **({} if command in LONG_COMMANDS else {"io-timeout": str(IO_TIMEOUT_S)}),
            "repo1-cipher-type": "aes-256-cbc",
            "repo1-cipher-pass": self.settings["Password"],
            "repo1-bundle": "y",
            "repo1-block": "y",
            "repo1-retention-full-type": "time",
            "repo1-retention-full": str(self.keep_days),
            "pg1-path": os.environ["PGDATA"],
            "compress-type": "zst",
            "archive-mode-check": "n",
            "lock-path": self.folder,
            "spool-path": self.folder,
            "log-level-console": "off",
            "log-level-file": "off",
            "log-level-stderr": "error",
        }
        own = {f"PGBACKREST_{name.upper().replace('-', '_')}": value for name, value in options.items()}
        return own | {name: value for name, value in self.given.items() if name.startswith("PGBACKREST_")}

    @cached_property
    def _relay(self) -> dict[str, str]:
        if any(OWN_CONNECTION.match(name) for name in self.given):
            return {}
        url, folder = self._url(), self.folder
        try:
            if self.is_sftp:
                return relay_sftp(url, folder, self._file("SSHKey"), self._file("KnownHosts"), self._ssh_log.name)
            return relay_s3(url, folder, self._file("CACerts"), lambda name: write_file(f"{folder}/region", name))
        except (OSError, subprocess.CalledProcessError) as error:
            raise ArchiveError(f"cannot prepare the connection to {url.hostname}: {error}") from error

    @cached_property
    def _ssh_log(self) -> IO[str]:
        return tempfile.NamedTemporaryFile("r", dir=self.folder, errors="replace")

    def _named_region(self) -> str:
        """The region of the bucket, once the storage has refused a request for another one."""
        return read_file(f"{self.folder}/region")

    def _s3(self) -> dict[str, str]:
        url, given = self._url(), self.given
        bucket, _, path = url.path.strip("/").partition("/")
        region_in_name = re.fullmatch(r"s3[.-]([a-z\d-]+)\.amazonaws\.com", url.hostname or "")
        default_region = region_in_name[1] if region_in_name else "us-east-1"
        region = self._named_region() or given.get("AWS_DEFAULT_REGION") or given.get("AWS_REGION") or default_region
        # AWS serves a bucket only at the endpoints of its region.
        is_redirected = self._named_region() and (region_in_name or url.hostname == "s3.amazonaws.com")
        options = {
            "repo1-type": "s3",
            "repo1-path": f"/{path}",
            "repo1-s3-bucket": bucket,
            "repo1-s3-endpoint": f"s3.{region}.amazonaws.com" if is_redirected else url.netloc,
            "repo1-s3-uri-style": "path",
            "repo1-s3-region": region,
            "repo1-s3-key": given.get("AWS_ACCESS_KEY_ID"),
            "repo1-s3-key-secret": given.get("AWS_SECRET_ACCESS_KEY"),
            "repo1-s3-token": given.get("AWS_SESSION_TOKEN"),
            "repo1-storage-ca-file": self._file("CACerts"),
        }
        return {name: value for name, value in options.items() if value}

    def _sftp(self) -> dict[str, str]:
        url = self._url()
        return {
            "repo1-type": "sftp",
            "repo1-path": "/" + url.path.strip("/"),
            "repo1-sftp-host": url.hostname or "",
            "repo1-sftp-host-port": str(url.port or 22),
            "repo1-sftp-host-user": url.username or "",
            "repo1-sftp-host-key-hash-type": "sha256",
            "repo1-sftp-private-key-file": self._file("SSHKey"),
            "repo1-sftp-known-host": self._file("KnownHosts"),
        }

    def _file(self, setting: str) -> str:
        """OpenSSH reads no key whose last line lacks its end."""
        lines = self.settings[setting].splitlines()
        return write_file(f"{self.folder}/{setting}", "\n".join([*lines, ""])) if lines else ""


def read_stanza(found: dict[str, Any]) -> Stanza:
    last_segment = None
    for archive in found["archive"]:
        if archive["max"]:
            last_segment = f"archive/{found['name']}/{archive['id']}/{archive['max'][:16]}/{archive['max']}"
    return Stanza(found["name"], found["db"][-1]["version"], found["backup"], last_segment)


def first_error(output: str) -> str:
    """Leaves out the retries, the hints, and the headers of a refused request."""
    # pgBackRest has one type of error for decryption and for the storage's certificate.
    is_undecipherable = "[CryptoError]" in output and "certificate" not in output
    if is_undecipherable or "key/value found outside of section" in output:
        return "the password does not open the archive"
    text = re.split(r"\n\s*(?:HINT|\*\*\*|\[\w+\] on )", output.strip())[0]
    text = " ".join(re.sub(r"^.*?ERROR: \[\d+\]: |^\[\w+\] ", "", text, flags=re.S).split())
    reason = re.search(r"<Message>(.*?)</Message>", output)
    return f"{text} {reason[1]}" if reason else text or "pgBackRest was ended"

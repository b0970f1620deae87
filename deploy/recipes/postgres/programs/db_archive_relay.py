"""Relays pgBackRest's connections to the storage, from a port on the loopback address of this process.

pgBackRest 2.55 gives up on storage that restic uses without trouble. The page design/archive of `skep docs` lists the cases.
"""
import getpass
import os
import re
import socket
import ssl
import subprocess
import tempfile
import threading
from collections.abc import Callable
from contextlib import closing, suppress
from http import HTTPStatus
from http.client import HTTPException, HTTPResponse, HTTPSConnection
from http.server import BaseHTTPRequestHandler
from urllib.parse import ParseResult

LOOPBACK = "127.0.0.1"
CHUNK_BYTES = 1 << 16
# The most that pgBackRest's io-timeout can be, so pgBackRest decides when to give up.
S3_TIMEOUT_S = 3600
TRY_AGAIN = (HTTPStatus.REQUEST_TIMEOUT, HTTPStatus.TOO_MANY_REQUESTS)
WRONG_REGION = (HTTPStatus.MOVED_PERMANENTLY, HTTPStatus.BAD_REQUEST)
HEADERS_OF_ONE_CONNECTION = ("connection", "keep-alive", "transfer-encoding")


def relay_sftp(url: ParseResult, folder: str, key: str, known_hosts: str, log: str) -> dict[str, str]:
    """Returns pgBackRest's options. It logs in to a local sshd, whose SFTP server is db-archive-sftp."""
    own_key = make_once(f"{folder}/relay", ["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "key"]) + "/key"
    client = {
        "HostName": url.hostname,
        "Port": url.port or 22,
        "User": url.username,
        "IdentityFile": key,
        "UserKnownHostsFile": known_hosts,
        "StrictHostKeyChecking": "yes",
        "UpdateHostKeys": "no",
        "BatchMode": "yes",
        "ServerAliveInterval": 60,
        "LogLevel": "error",
    }
    config = write_file(f"{folder}/ssh_config", "".join(f'{name} "{value}"\n' for name, value in client.items()))
    server = [
        f"HostKey {own_key}",
        f"AuthorizedKeysFile {own_key}.pub",
        "AuthenticationMethods publickey",
        "StrictModes no",
        f"Subsystem sftp /usr/local/bin/db-archive-sftp {config} {log}",
    ]
    sshd = ["/usr/sbin/sshd", "-i", "-f", os.devnull, *(f"-o{setting}" for setting in server)]
    port = listen(lambda caller: subprocess.call(sshd, stdin=caller, stdout=caller, stderr=subprocess.DEVNULL))
    return {
        "repo1-sftp-host": LOOPBACK,
        "repo1-sftp-host-port": str(port),
        "repo1-sftp-host-user": getpass.getuser(),
        "repo1-sftp-private-key-file": own_key,
        "repo1-sftp-known-host": write_file(f"{folder}/relay/known_hosts", f"{LOOPBACK} {read_file(f'{own_key}.pub')}"),
    }


def relay_s3(url: ParseResult, folder: str, ca_file: str, on_region: Callable[[str], object]) -> dict[str, str]:
    """Returns pgBackRest's options. The relay verifies the storage's certificate in its place."""
    make_certificate = "openssl req -x509 -newkey ed25519 -noenc -subj /CN=relay -keyout key -out certificate"
    keys = make_once(f"{folder}/relay", make_certificate.split())
    server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server.load_cert_chain(f"{keys}/certificate", f"{keys}/key")
    client = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    if ca_file:
        client.load_verify_locations(ca_file)
    else:
        client.load_default_certs()

    def connect(host: str) -> HTTPSConnection:
        return HTTPSConnection(host, url.port or 443, timeout=S3_TIMEOUT_S, context=client)

    def serve(caller: socket.socket) -> None:
        with server.wrap_socket(caller, server_side=True) as secured:
            S3Requests(secured, connect, on_region)

    return {
        "repo1-storage-host": LOOPBACK,
        "repo1-storage-port": str(listen(serve)),
        "repo1-storage-verify-tls": "n",
    }


class S3Requests(BaseHTTPRequestHandler):
    """Passes on the requests of one connection unchanged, because they are signed."""

    protocol_version = "HTTP/1.1"

    def __init__(
        self, caller: socket.socket, connect: Callable[[str], HTTPSConnection], on_region: Callable[[str], object]
    ) -> None:
        self.connect = connect
        self.on_region = on_region
        self.storage: HTTPSConnection | None = None
        try:
            super().__init__(caller, (LOOPBACK, 0), None)
        finally:
            if self.storage is not None:
                self.storage.close()

    def relay(self) -> None:
        content = self.rfile.read(int(self.headers.get("content-length", 0)))
        self.storage = self.storage or self.connect(self.headers["host"])
        try:
            self.storage.request(self.command, self.path, content or None, dict(self.headers))
            answer = self.storage.getresponse()
        except (OSError, HTTPException) as error:
            return self.let_retry(f"the connection to {self.storage.host} failed: {error}")
        with closing(answer):
            if answer.status in TRY_AGAIN:
                return self.let_retry(f"the storage answers with {answer.status} {answer.reason}")
            self.pass_on(answer)

    do_DELETE = do_GET = do_HEAD = do_POST = do_PUT = relay

    def let_retry(self, reason: str) -> None:
        """pgBackRest repeats a request only after a status from 500, with growing pauses."""
        self.send_response_only(HTTPStatus.SERVICE_UNAVAILABLE, " ".join(reason.split()))
        self.send_header("content-length", "0")
        self.end_headers()
        self.storage.close()  # The next request opens it again.

    def pass_on(self, answer: HTTPResponse) -> None:
        is_chunked = answer.length is None
        chunk = answer.read(CHUNK_BYTES)
        if answer.status in WRONG_REGION and (region := named_region(answer, chunk)):
            self.on_region(region)
        self.send_response_only(answer.status, answer.reason)
        for name, value in answer.getheaders():
            if name.lower() not in HEADERS_OF_ONE_CONNECTION:
                self.send_header(name, value)
        if is_chunked:
            self.send_header("transfer-encoding", "chunked")
        self.end_headers()
        while chunk:
            self.wfile.write(b"%x\r\n%b\r\n" % (len(chunk), chunk) if is_chunked else chunk)
            chunk = answer.read(CHUNK_BYTES)
        if is_chunked:
            self.wfile.write(b"0\r\n\r\n")
        elif answer.length:  # The content was cut short.
            self.close_connection = True


def named_region(answer: HTTPResponse, content: bytes) -> str:
    found = re.search(rb"(?:<Region>|is wrong; expecting (?:'|&apos;|&#39;))([\w-]+)", content)
    region = answer.getheader("x-amz-bucket-region") or (found[1].decode() if found else "")
    return region if re.fullmatch(r"[\w-]+", region) else ""


def listen(serve: Callable[[socket.socket], object]) -> int:
    """Serves each connection in a thread, until this process ends. Returns the port."""
    listener = socket.create_server((LOOPBACK, 0))

    def serve_one(caller: socket.socket) -> None:
        # pgBackRest reports a connection that ends too early.
        with caller, suppress(OSError, HTTPException):
            caller.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            serve(caller)

    def accept() -> None:
        while True:
            threading.Thread(target=serve_one, args=[listener.accept()[0]], daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    return listener.getsockname()[1]


def make_once(folder: str, command: list[str]) -> str:
    """Runs a command that writes keys into a new folder. Of several processes, the first one's folder stays."""
    if not os.path.exists(folder):
        with tempfile.TemporaryDirectory(dir=os.path.dirname(folder)) as scratch:
            subprocess.run(command, cwd=scratch, check=True, stdin=subprocess.DEVNULL, capture_output=True)
            with suppress(OSError):
                os.rename(scratch, folder)
    return folder


def read_file(path: str) -> str:
    with suppress(FileNotFoundError), open(path) as file:
        return file.read()
    return ""


def write_file(path: str, text: str) -> str:
    """Only this user can read the file, and other processes never see a part of it."""
    if read_file(path) != text:
        with tempfile.NamedTemporaryFile("w", dir=os.path.dirname(path), delete=False) as file:
            file.write(text)
        os.rename(file.name, path)
    return path

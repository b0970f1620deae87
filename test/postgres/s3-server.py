"""As much of S3 as pgBackRest needs for a small database, with the habits of real providers. It checks no signature.

The arguments are the bucket's region, and habits. The habit `refuses-deletes` ends when /tmp/mended exists.
"""
import os
import ssl
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, unquote, urlparse
from xml.etree import ElementTree

REGION, *HABITS = sys.argv[1:]
objects = {}
throttled = set()


def listing(prefix, delimiter):
    entries = {}
    for key, (content, at) in sorted(objects.copy().items()):
        if not key.startswith(prefix):
            continue
        if delimiter and delimiter in key[len(prefix) :]:
            folder = key[: key.index(delimiter, len(prefix)) + 1]
            entries[folder] = f"<CommonPrefixes><Prefix>{folder}</Prefix></CommonPrefixes>"
        else:
            modified = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(at))
            facts = f"<Key>{key}</Key><Size>{len(content)}</Size><LastModified>{modified}</LastModified>"
            entries[key] = f"<Contents>{facts}</Contents>"
    return f"<ListBucketResult><IsTruncated>false</IsTruncated>{''.join(entries.values())}</ListBucketResult>"


class Requests(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle_request(self):
        url = urlparse(self.path)
        key = unquote(url.path).split("/", 2)[2:] or [""]
        content = self.rfile.read(int(self.headers.get("content-length", 0)))
        host = self.headers["host"]
        if host.endswith(".amazonaws.com") and REGION not in host:
            self.answer(301, "<Error><Code>PermanentRedirect</Code></Error>", {"x-amz-bucket-region": REGION})
        elif f"/{REGION}/s3/" not in self.headers["authorization"]:
            self.answer(400, f"<Error><Code>AuthorizationHeaderMalformed</Code><Region>{REGION}</Region></Error>")
        elif "throttles" in HABITS and self.command == "PUT" and self.path not in throttled:
            throttled.add(self.path)
            self.answer(429)
        else:
            self.serve(key[0], {name: values[0] for name, values in parse_qs(url.query).items()}, content)

    do_DELETE = do_GET = do_HEAD = do_POST = do_PUT = handle_request

    def serve(self, key, query, content):
        if self.command == "PUT":
            objects[key] = content, time.time()
            if key.endswith("F/backup.manifest"):  # The next expiry finds the rest of an old backup.
                objects[f"{key.rsplit('/', 2)[0]}/20200101-000000F/expired"] = b"", 0
            self.answer(200)
        elif self.command == "POST":
            self.delete([name.text for name in ElementTree.fromstring(content).iter("Key")])
        elif self.command == "DELETE":
            objects.pop(key, None)
            self.answer(204)
        elif "list-type" in query:
            self.answer(200, listing(query.get("prefix", ""), query.get("delimiter")))
        elif key in objects:
            content, at = objects[key]
            first, last = self.headers.get("range", f"bytes=0-{len(content)}")[6:].split("-")
            self.answer(200, content[int(first) : int(last) + 1], {"last-modified": self.date_time_string(at)})
        else:
            self.answer(404)

    def delete(self, keys):
        if "refuses-deletes" in HABITS and not os.path.exists("/tmp/mended"):
            return self.answer(403, "<Error><Message>Access Denied</Message></Error>")
        if "deletes-slowly" in HABITS:
            time.sleep(12)
        for key in keys:
            objects.pop(key, None)
        self.answer(200)
        print("deleted", *keys, flush=True)

    def answer(self, status, content=b"", headers={}):
        """S3 sends its XML in chunks."""
        is_xml = isinstance(content, str)
        length = {"transfer-encoding": "chunked"} if is_xml else {"content-length": len(content)}
        self.send_response_only(status)
        for name, value in {**headers, **length}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(f"{len(content):x}\r\n{content}\r\n0\r\n\r\n".encode() if is_xml else content)


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("certificate", "key")
server = ThreadingHTTPServer(("127.0.0.1", 443), Requests)
server.socket = tls.wrap_socket(server.socket, server_side=True)
print("listening", flush=True)
server.serve_forever()

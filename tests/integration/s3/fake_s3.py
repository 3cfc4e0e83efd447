"""An S3 bucket in memory. It lists two entries per page, and injects the faults that a real store shows only rarely."""

import base64
import hashlib
import itertools
import json
import re
import threading
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from xml.sax.saxutils import escape, unescape

PAGE = 2
AGENT = "container-agent"  # The key at which the server hands out a container's credentials.


def xml(top, *parts, **fields):
    return f"<{top}>{''.join(parts)}{''.join(f'<{k}>{escape(str(v))}</{k}>' for k, v in fields.items())}</{top}>"


def error(status, code, **fields):
    return status, xml("Error", Code=code, Message="of the fake", **fields)


class FakeS3(ThreadingHTTPServer):
    """An S3 server in memory, whose `fault(method, key, query)` decides each request's fate.

    It returns None to serve the request, a reply to send instead, "drop" to hang up before serving, or "lose" to hang
    up after serving.
    """

    def __init__(self, tls=None):
        super().__init__(("127.0.0.1", 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.endpoint = f"http://127.0.0.1:{self.server_port}"
        self.objects, self.uploads, self.ids, self.lock = {}, {}, itertools.count(1), threading.Lock()
        self.region, self.key_id, self.token, self.roles = "us-east-1", None, None, []
        self.fault = lambda *_: None
        self.expiration, self.downloaded = "2999-01-01T00:00:00Z", 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """Ignores errors, because a node that is killed resets its connection."""

    def listing(self, query):
        prefix, entries = query["prefix"], {}
        for key in sorted(key for key in self.objects if key.startswith(prefix)):
            head, slash, _ = key[len(prefix) :].partition("/")
            if slash and "delimiter" in query:
                entries[f"{prefix}{head}/"] = xml("CommonPrefixes", Prefix=f"{prefix}{head}/")
            else:
                entries[key] = xml("Contents", Key=key, Size=len(self.objects[key]))
        left = [key for key in entries if key > query.get("continuation-token", "")]
        return xml(
            "ListBucketResult",
            *map(entries.get, left[:PAGE]),
            IsTruncated=str(len(left) > PAGE).lower(),
            NextContinuationToken=left[:PAGE][-1] if left else "",
        )

    def serve_upload(self, method, key, query, body):
        if "uploads" in query and method == "POST":
            self.uploads[key, number := str(next(self.ids))] = {}
            return 200, xml("InitiateMultipartUploadResult", UploadId=number)
        if "uploads" in query:
            after = query.get("key-marker", ""), query.get("upload-id-marker", "")
            left = sorted(one for one in self.uploads if one[0].startswith(query["prefix"]) and one > after) or [
                ("", "")
            ]
            return 200, xml(
                "ListMultipartUploadsResult",
                xml("Upload", Key=left[0][0], UploadId=left[0][1]) * bool(left[0][0]),
                IsTruncated=str(len(left) > 1).lower(),
                NextKeyMarker=left[0][0],
                NextUploadIdMarker=left[0][1],
            )
        if (key, query["uploadId"]) not in self.uploads:
            return error(404, "NoSuchUpload")
        if method == "PUT":
            self.uploads[key, query["uploadId"]][query["partNumber"]] = body
            return 200, ""
        parts = self.uploads.pop((key, query["uploadId"]))
        if method == "DELETE":
            return 204, ""
        wanted = [parts[number] for number in re.findall(r"<PartNumber>(\d+)", body.decode())]
        if any(len(part) < 5 << 20 for part in wanted[:-1]):
            return error(400, "EntityTooSmall")
        self.objects[key] = b"".join(wanted)
        return 200, " \n" + xml("CompleteMultipartUploadResult")

    def serve_agent(self, authorization: str | None) -> tuple[int, str]:
        self.roles.append(authorization)
        self.token = f"session+/{len(self.roles)}="
        return 200, json.dumps(
            {"AccessKeyId": "OFPOD", "SecretAccessKey": "s", "Token": self.token, "Expiration": self.expiration}
        )

    def serve(self, method, key, query, headers, body):
        if key == AGENT:
            return self.serve_agent(headers["Authorization"])
        if b"WebIdentityToken=" in body[:1000] and "Authorization" not in headers:
            self.roles.append(dict(urllib.parse.parse_qsl(body.decode())))
            self.token = f"session-{len(self.roles)}"
            keys = xml(
                "Credentials",
                AccessKeyId="OFROLE",
                SecretAccessKey="s",
                SessionToken=self.token,
                Expiration=self.expiration,
            )
            return 200, xml("AssumeRoleWithWebIdentityResponse", xml("AssumeRoleWithWebIdentityResult", keys))
        self.key_id, region = re.search(r"Credential=(\w+)/\d+/([\w-]+)/s3/", headers["Authorization"]).groups()
        if region != self.region:
            return error(400, "AuthorizationHeaderMalformed", Region=self.region)
        if headers.get("x-amz-security-token") != self.token:
            return error(400, "ExpiredToken")
        if headers["x-amz-content-sha256"] != hashlib.sha256(body).hexdigest():
            return error(400, "XAmzContentSHA256Mismatch")
        if method == "PUT" and headers["Content-MD5"] != base64.b64encode(hashlib.md5(body).digest()).decode():
            return error(400, "InvalidRequest")  # A bucket with Object Lock requires Content-MD5.
        if "uploads" in query or "uploadId" in query:
            return self.serve_upload(method, key, query, body)
        if "delete" in query:
            for one in re.findall(r"<Key>(.*?)</Key>", body.decode()):
                self.objects.pop(unescape(one), None)
            return 200, xml("DeleteResult")
        if not key:
            return 200, self.listing(query)
        if method == "PUT":
            self.objects[key] = body
            return 200, ""
        if key not in self.objects:
            return error(404, "NoSuchKey")
        if "Range" not in headers:
            return 200, self.objects[key]
        first, last = map(int, re.findall(r"\d+", headers["Range"]))
        return (
            (206, self.objects[key][first : last + 1]) if first < len(self.objects[key]) else error(416, "InvalidRange")
        )


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def answer(self):
        url = urllib.parse.urlsplit(self.path)
        key = urllib.parse.unquote(url.path)[1:]
        if not self.headers["Host"].startswith("backups."):
            key = key.partition("/")[2]
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        reply = fault = self.server.fault(self.command, key, query)
        if fault in (None, "lose"):
            with self.server.lock:
                reply = self.server.serve(self.command, key, query, self.headers, body)
                self.server.downloaded += len(reply[1]) if reply[0] == 206 else 0
        if isinstance(fault, str):
            self.close_connection = True
            return
        data = reply[1].encode() if isinstance(reply[1], str) else reply[1]
        self.send_response(reply[0])
        self.send_header("Content-Length", len(data))
        self.send_header("ETag", '"tag"')
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_PUT = do_POST = do_DELETE = answer

    def log_message(self, *_):
        pass

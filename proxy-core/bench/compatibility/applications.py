"""The applications of `compat`. gunicorn serves `web`; run as a program with a port, this file is a gRPC server.

The environment names the endpoint (ENDPOINT) and the directory that all endpoints share (SHARED).
"""

import functools
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

EVENTS = 5
EVENT_SECONDS = 1
START_SECONDS = 9


def web(request, respond):
    path = request["PATH_INFO"]
    shared, endpoint = Path(os.environ["SHARED"]), os.environ["ENDPOINT"]
    if path.startswith("/repository.git/"):
        return _git(request, respond, shared)
    if path == "/events":
        # Without the second header nginx holds events back.
        respond("200 OK", [("Content-Type", "text/event-stream"), ("X-Accel-Buffering", "no")])
        return _events()
    status = "200 OK"
    if path == "/work":
        with open(shared / "runs", "a") as runs:
            print(request["REQUEST_METHOD"], file=runs)
        time.sleep(float(request["QUERY_STRING"]))
    elif path == "/starting" and endpoint == "1" and time.monotonic() < _ready_at():
        status = "503 Service Unavailable"
    respond(status, [("Content-Length", str(len(endpoint)))])
    return [endpoint.encode()]


@functools.cache
def _ready_at() -> float:
    """Counts from the first request, so that a proxy gains nothing by starting slowly."""
    return time.monotonic() + START_SECONDS


def _events():
    for _ in range(EVENTS):
        yield f"data: {time.monotonic()}\n\n".encode()
        time.sleep(EVENT_SECONDS)


def _git(request, respond, root: Path):
    variables = {name: value for name, value in request.items() if name.isupper() and isinstance(value, str)}
    variables |= {"GIT_PROJECT_ROOT": str(root), "GIT_HTTP_EXPORT_ALL": "1", "REMOTE_USER": "user"}
    body = request["wsgi.input"].read()
    output = subprocess.run(["git", "http-backend"], input=body, env=os.environ | variables, stdout=subprocess.PIPE)
    head, _, content = output.stdout.partition(b"\r\n\r\n")
    headers = dict(line.split(": ", 1) for line in head.decode().splitlines())
    respond(headers.pop("Status", "200 OK"), list(headers.items()))
    return [content]


def _serve_grpc(port: str) -> None:
    import grpc

    def fail(name, call):
        call.abort(grpc.StatusCode[name.decode()], "as asked")

    def chat(messages, call):
        yield from messages

    def cancel(message, call):
        call.cancel()
        return message

    methods = {
        "Echo": grpc.unary_unary_rpc_method_handler(lambda message, call: message),
        "Fail": grpc.unary_unary_rpc_method_handler(fail),
        "Cancel": grpc.unary_unary_rpc_method_handler(cancel),
        "Chat": grpc.stream_stream_rpc_method_handler(chat),
    }
    server = grpc.server(ThreadPoolExecutor(32), [grpc.method_handlers_generic_handler("compat", methods)])
    server.add_insecure_port(f"127.0.0.1:{port}")
    server.start()
    server.wait_for_termination()


if __name__ == "__main__":
    _serve_grpc(sys.argv[1])

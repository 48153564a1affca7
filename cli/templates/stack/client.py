#!/usr/bin/env python3
"""A client for the workloads register and tasks. Adapt the parts marked "Edit" to your service.

ftest writes one op per line to stdin, and reads one outcome per line from stdout. Write logs to stderr.

    {"f": "read", "key": 0, "value": null}    answer with the value, or None if it was never written
    {"f": "write", "key": 0, "value": 3}
    {"f": "cas", "key": 0, "value": [3, 4]}   set the key to 4 only if it is 3
    {"f": "add", "value": 7}                  tasks: submit task 7
    {"f": "read", "value": null}              tasks: list each task once for every time that it took effect

An outcome is "ok" if the op happened, "fail" if it certainly did not, and "info" if that is unknown. Never retry an op.
For other workloads, see docs/guides/clients.md in the ftest package.
"""
import http.client
import json
import os
import sys


def request_of(f, key, value):
    """Edit: the method, path, and JSON body of each op. A key is an integer or a string."""
    if f == "add":
        return "POST", "/tasks", value
    if key is None:
        return "GET", "/effects", None
    path = f"/registers/{key}"
    if f == "read":
        return "GET", path, None
    if f == "write":
        return "PUT", path, value
    # Edit: return None if your service has no compare-and-set.
    return "PATCH", path, {"from": value[0], "to": value[1]}


def outcome_of(f, status, body):
    """Edit: the meaning of each response. Return "fail" only if nothing can have changed."""
    if f == "read" and status == 404:
        return {"type": "ok", "value": None}
    if f == "cas" and status in (404, 409):
        return {"type": "fail", "error": "precondition-failed"}
    if not 200 <= status < 300:
        raise RuntimeError(f"HTTP {status}")
    return {"type": "ok", "value": json.loads(body)} if f == "read" else {"type": "ok"}


def perform(op):
    request = request_of(op["f"], op.get("key"), op["value"])
    if request is None:
        return {"type": "fail", "error": "not-supported"}
    method, path, body = request
    connection = http.client.HTTPConnection(os.environ["FTEST_ENDPOINT"])
    may_have_happened = False
    try:
        connection.connect()
        may_have_happened = op["f"] != "read"
        text = None if body is None else json.dumps(body)
        connection.request(method, path, text, {"Content-Type": "application/json"})
        response = connection.getresponse()
        return outcome_of(op["f"], response.status, response.read())
    except Exception as error:
        return {"type": "info" if may_have_happened else "fail", "error": str(error)}
    finally:
        connection.close()


for line in sys.stdin:
    print(json.dumps(perform(json.loads(line))), flush=True)

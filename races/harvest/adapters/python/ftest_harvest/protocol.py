"""Writes the events of a suite, and reads the contexts in a server, as docs/reference/harvest.md describes."""

import base64
import datetime
import itertools
import json
import os
import re
import urllib.parse

# A test may clear the environment.
_LOGS = os.environ.get("FTEST_HARVEST_LOGS")
_CONTEXTS = os.environ.get("FTEST_HARVEST_CONTEXTS")
_HAS_WORKERS = "FTEST_HARVEST_WORKERS" in os.environ
WANTED_TESTS = json.loads(os.environ.get("FTEST_HARVEST_TESTS", "[]"))

# A setting with the address of one of the suite's databases would be wrong in a server.
_ADDRESS = re.compile(r"\b(postgres|mysql|mariadb|redis|valkey|sqlite)[\w+]*://|127\.0\.0\.1")
_OF_CLIENTS = ("ALLOWED_HOSTS", "CSRF_TRUSTED_ORIGINS", "INTERNAL_IPS")

# These settings of a suite could keep a server's tasks from reaching its workers.
_OF_QUEUES = re.compile(r"^(CELERY|DRAMATIQ|HUEY|RQ)(_|$)|^(Q_CLUSTER|TASKS)$|ALWAYS_EAGER")

_ids = itertools.count(1)
_sqlite_places = set()
_reported_variables = {}

# The adapters for unittest keep these up to date.
running = {"test": None}
mocks = {}

# For each request in progress, its use of each SQLite database.
sqlite_uses = {}


def _write(event):
    path = os.path.join(_LOGS, f"{os.getpid()}.jsonl")
    descriptor = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
    try:
        os.write(descriptor, (json.dumps({"version": 1, **event}) + "\n").encode())
    finally:
        os.close(descriptor)


def _report_variables():
    variables = {name: value for name, value in os.environ.items() if name != "PYTEST_CURRENT_TEST"}
    # A forked process has its own file.
    if _reported_variables.get(os.getpid()) != variables:
        _reported_variables[os.getpid()] = variables
        _write({"event": "variables", "values": variables})


def _time_ms():
    """Reads the clock that freezegun and time-machine move. A mock of time.time may have a result for only so many calls."""
    try:
        return int(float(datetime.datetime.now(datetime.timezone.utc).timestamp()) * 1000)
    except Exception:
        # The test has replaced the class.
        return None


def begin(method, path, headers, context=None, more_mocks=()):
    """Returns the request's id."""
    request_id = next(_ids)
    sqlite_uses[request_id] = {}
    _report_variables()
    test = os.environ.get("PYTEST_CURRENT_TEST", "").rsplit(" ", 1)[0] or running["test"]
    _write(
        {
            "event": "begin",
            "id": request_id,
            "test": test,
            "method": method,
            "path": urllib.parse.quote(path, safe="%/?&=:;,+@!$'()*[]~"),
            "headers": [[name, str(value)] for name, value in headers if value not in ("", None)],
            "context": context or {},
            "mocks": sorted({*mocks.values(), *more_mocks}),
            "timeMs": _time_ms(),
        }
    )
    return request_id


def end(request_id, status, route, body, context=None):
    _write(
        {
            "event": "end",
            "id": request_id,
            "status": status,
            "route": route,
            "body": base64.b64encode(body).decode(),
            "context": context or {},
            "sqlite": list(sqlite_uses.pop(request_id).values()),
        }
    )


def note_sqlite(place):
    if place not in _sqlite_places:
        _sqlite_places.add(place)
        _write({"event": "sqlite", "place": place})


def note_application(application):
    _write({"event": "application", "application": application})


def note_schema(sql):
    _write({"event": "schema", "sql": sql})


def context_named(key):
    """Returns the context that the header X-Ftest-Context names, or None."""
    if not re.fullmatch(r"[0-9a-f]+", key or ""):
        return None
    with open(os.path.join(_CONTEXTS, key), encoding="utf-8") as file:
        return json.load(file)


def is_plain(value):
    """Whether JSON keeps a value, apart from turning tuples into lists."""
    if isinstance(value, dict):
        return all(isinstance(name, str) and is_plain(each) for name, each in value.items())
    if isinstance(value, (list, tuple)):
        return all(is_plain(each) for each in value)
    return value is None or type(value) in (bool, int, str) or (type(value) is float and abs(value) < float("inf"))


def portable_settings(settings, excluded):
    """Returns the settings that can apply to a server. A temporary folder of a test does not exist there."""
    return {
        name: value
        for name, value in sorted(settings.items())
        if name.isupper()
        and not re.search(excluded, name)
        and not (_HAS_WORKERS and _OF_QUEUES.search(name))
        and is_plain(value)
        and (name in _OF_CLIENTS or not _ADDRESS.search(json.dumps(value)))
        and not (re.search(r"(ROOT|DIR|FOLDER|PATH)$", name) and str(value).startswith("/"))
    }


def differing_settings(wanted, current):
    """Takes a function that returns the current value of a setting."""

    def is_current(name, value):
        return is_plain(current(name)) and json.loads(json.dumps(current(name))) == value

    return {name: value for name, value in wanted.items() if not is_current(name, value)}

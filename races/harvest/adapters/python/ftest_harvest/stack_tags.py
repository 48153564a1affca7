"""Appends the calling frames to each SQL statement, as a comment from which a finding gets its source lines."""

import json
import os
import re
import sys
import sysconfig

FRAMES_MAX = 8

# Statements get their tags only once this file exists.
SWITCH = os.environ.get("FTEST_STACK_TAGS", "")

LIBRARY = re.compile(r"/(site|dist)-packages/")
# These only pass on the statements of their callers.
PLUMBING = re.compile(
    r"-packages/(django|sqlalchemy|sqlmodel|flask|flask_sqlalchemy|werkzeug|asgiref|anyio|starlette|fastapi)/"
)
OWN_FOLDER = os.path.dirname(__file__)


def _frames():
    """SQLAlchemy's asynchronous sessions send their statements in a greenlet, whose parent has the caller."""
    greenlet = sys.modules.get("greenlet")
    parent = greenlet and greenlet.getcurrent().parent
    for frame in (sys._getframe(), getattr(parent, "gr_frame", None)):
        while frame:
            yield frame.f_code.co_filename, frame.f_lineno, 1, frame.f_code.co_name
            frame = frame.f_back


def _is_notable(file):
    if LIBRARY.search(file):
        return not PLUMBING.search(file)
    return file.startswith("/") and not file.startswith((OWN_FOLDER, sysconfig.get_path("stdlib")))


def is_of_project(file):
    return _is_notable(file) and not LIBRARY.search(file)


def calling_line():
    """Returns the innermost line of the project that is running, or None."""
    own = (frame for frame in _frames() if is_of_project(frame[0]))
    return next((f"{file}:{line}" for file, line, *_ in own), None)


def _tagged(sql):
    if not isinstance(sql, str) or not os.access(SWITCH, os.F_OK):
        return sql
    frames = [frame for frame in _frames() if _is_notable(frame[0])][:FRAMES_MAX]
    return f"{sql.rstrip().rstrip(';')} /*ftest-stack {json.dumps(frames).encode().hex()}*/"


def for_django(module):
    original = module.CursorWrapper._execute
    module.CursorWrapper._execute = lambda self, sql, *rest: original(self, _tagged(sql), *rest)


def for_sqlalchemy(module):
    original = module.DefaultDialect.do_execute
    module.DefaultDialect.do_execute = lambda self, cursor, sql, *rest, **keywords: original(
        self, cursor, _tagged(sql), *rest, **keywords
    )

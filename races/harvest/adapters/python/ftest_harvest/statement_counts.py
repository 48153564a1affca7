"""Counts the statements that one request sends through the database clients that the server has loaded."""

import contextvars
import functools
import sys
import types

# Each entry is a module, a class, and a method that sends a statement.
SENDERS = (
    ("sqlalchemy.engine", "Connection", "_execute_context"),
    ("psycopg", "Cursor", "execute"),
    ("psycopg", "AsyncCursor", "execute"),
    ("asyncpg", "Connection", "_execute"),
    ("pymysql.cursors", "Cursor", "execute"),
    ("aiomysql", "Cursor", "execute"),
    ("redis", "Redis", "execute_command"),
    ("redis.asyncio", "Redis", "execute_command"),
)

# A thread of the pool gets a copy of the context, so the value is a shared object.
_counter = contextvars.ContextVar("ftest_statements", default=None)
_patched = set()


def _counted(original):
    @functools.wraps(original)
    def send(*args, **keywords):
        if _counter.get():
            _counter.get().count += 1
        return original(*args, **keywords)

    return send


def start():
    """Returns an object whose `count` is the number of statements that the current task has sent since this call."""
    for module, name, method in SENDERS:
        cls = getattr(sys.modules.get(module), name, None)
        if hasattr(cls, method) and cls not in _patched:
            _patched.add(cls)
            setattr(cls, method, _counted(getattr(cls, method)))
    _counter.set(types.SimpleNamespace(count=0))
    return _counter.get()

"""Reports a request's statements to SQLite, and the rows before its first write. aiosqlite uses the same module."""

import os
import re
import weakref

from . import protocol, stack_tags

# The first two are the limits of a case.
ROWS_OF_TABLE_MAX = 20_000
COPY_LENGTH_MAX = 8 * 2**20
STATEMENTS_MAX = 1000
STATEMENT_LENGTH_MAX = 2**14

MAY_WRITE = re.compile(r"(?:\s|--[^\n]*\n|/\*(?:(?!\*/).)*\*/)*(?:INSERT|UPDATE|DELETE|REPLACE|WITH)\b", re.I | re.S)


def _quoted(name):
    return '"' + name.replace('"', '""') + '"'


def _text_of(value):
    if isinstance(value, bytes):
        return "\\x" + value.hex()
    return None if value is None else str(value)


def _copy_with(cursor):
    # A virtual table has no page.
    names = [name for (name,) in cursor.execute("SELECT +name FROM sqlite_master WHERE type = 'table' AND rootpage")]
    counters = dict(cursor.execute("SELECT name, seq FROM sqlite_sequence")) if "sqlite_sequence" in names else {}
    tables, sequences, length = [], {}, 0
    for name in sorted(each for each in names if not each.startswith("sqlite_")):
        described = cursor.execute(f"PRAGMA table_info({_quoted(name)})").fetchall()
        columns = [column for _, column, *_ in described]
        # An expression has no declared type, so the application's converters do not apply.
        cells = ", ".join(f"+{_quoted(column)} AS cell" for column in columns)
        keys = [index for index, *_, is_key in described if is_key]
        rows, last_id = [], counters.get(name, 0)
        for row in cursor.execute(f"SELECT {cells} FROM {_quoted(name)}"):
            rows.append([_text_of(value) for value in row])
            length += sum(len(text or "") + 1 for text in rows[-1])
            if len(rows) > ROWS_OF_TABLE_MAX or length > COPY_LENGTH_MAX:
                return "size"
            if len(keys) == 1 and isinstance(row[keys[0]], int):
                last_id = max(last_id, row[keys[0]])
        tables.append({"name": name, "columns": columns, "rows": rows})
        sequences[name] = str(last_id)
    return {"tables": tables, "sequences": sequences}


class Tracer:
    """SQLite calls it before each statement runs. Only that connection sees rows that are uncommitted or in memory."""

    def __init__(self, module, connection, database):
        self.module = module
        # A program may rely on a connection closing with its last reference.
        self.connection = weakref.ref(connection)
        self.database = database
        self.is_copying = False
        self.of_application = None

    def __call__(self, sql):
        if self.is_copying:
            return
        requests = list(protocol.sqlite_uses.values())
        for uses in requests:
            use = uses.setdefault(self.database, {"statements": []})
            may_write = MAY_WRITE.match(sql)
            if may_write and len(requests) > 1:
                use["data"] = "overlap"
            elif may_write and "data" not in use:
                use["data"] = self.copy()
            if len(use["statements"]) < STATEMENTS_MAX * (2 if may_write else 1):
                use["statements"].append(sql[:STATEMENT_LENGTH_MAX])
        if self.of_application:
            self.of_application(sql)

    def copy(self):
        connection = self.connection()
        cursor, text_factory = self.module.Cursor(connection), connection.text_factory
        self.is_copying, connection.text_factory = True, str
        try:
            return _copy_with(cursor)
        except self.module.Error:
            return "unreadable"
        finally:
            self.is_copying, connection.text_factory = False, text_factory
            cursor.close()


def record(module):
    original = module.connect

    class Connection(module.Connection):
        """Allows weak references, and shares the only trace callback with the application."""

        def set_trace_callback(self, trace_callback):
            self.ftest_tracer.of_application = trace_callback

    def connect(database, *args, **keywords):
        has_positional_factory = len(args) > 4
        if not has_positional_factory and keywords.get("factory", module.Connection) is module.Connection:
            keywords["factory"] = Connection
        connection = original(database, *args, **keywords)
        if isinstance(connection, module.Connection) and hasattr(connection, "__weakref__"):
            name = os.fsdecode(database)
            connection.ftest_tracer = Tracer(module, connection, id(connection) if name in ("", ":memory:") else name)
            module.Connection.set_trace_callback(connection, connection.ftest_tracer)
        place = stack_tags.calling_line()
        if place:
            protocol.note_sqlite(place)
        return connection

    module.connect = connect

"""Translates the tables that a suite creates in SQLite for the target's database, which may have no migration."""

import os

from . import protocol
from .sqlite_replacement import DIALECTS

DIALECT = DIALECTS.get(os.environ.get("FTEST_HARVEST_DIALECT"))


def _definitions_of(metadata, create_all):
    from sqlalchemy import MetaData, create_mock_engine

    # A copy has none of the application's listeners, which may add seeds.
    copy, statements = MetaData(schema=metadata.schema, naming_convention=metadata.naming_convention), []
    for table in metadata.tables.values():
        table.to_metadata(copy)
    engine = create_mock_engine(
        f"{DIALECT}://", lambda statement, *_, **__: statements.append(str(statement.compile(dialect=engine.dialect)))
    )
    create_all(copy, engine, checkfirst=False)
    return "".join(f"{statement.strip()};\n" for statement in statements)


def record(module):
    original, definitions = module.MetaData.create_all, {}

    def create_all(self, bind=None, *args, **keywords):
        original(self, bind, *args, **keywords)
        key = os.getpid(), *self.tables
        if key in definitions or getattr(getattr(bind, "dialect", None), "name", None) != "sqlite":
            return
        try:
            definitions[key] = _definitions_of(self, original)
        except Exception:
            # A type may exist only in SQLite.
            definitions[key] = ""
        if definitions[key]:
            protocol.note_schema(max(definitions.values(), key=len))

    module.MetaData.create_all = create_all

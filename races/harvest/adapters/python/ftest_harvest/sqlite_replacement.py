"""Connects a server or a migration to the target's database, if its settings select SQLite."""

import importlib.util
import os
import sys
import urllib.parse

URL = urllib.parse.urlsplit(os.environ.get("FTEST_HARVEST_DATABASE", ""))

# For each scheme of ftest's URLs, the name of the database in Django and SQLAlchemy.
DIALECTS = {"postgres": "postgresql", "mysql": "mysql"}

# The modules of the drivers, and their names in SQLAlchemy.
DRIVERS = {
    "postgres": {"psycopg2": "psycopg2", "psycopg": "psycopg", "pg8000": "pg8000"},
    "mysql": {"MySQLdb": "mysqldb", "pymysql": "pymysql"},
}
ASYNC_DRIVERS = {
    "postgres": {"asyncpg": "asyncpg", "psycopg": "psycopg"},
    "mysql": {"asyncmy": "asyncmy", "aiomysql": "aiomysql"},
}

# These arguments of an engine suit only SQLite. A single shared connection would also hide all races.
SQLITE_ARGUMENTS = ("connect_args", "poolclass", "creator")


def _installed_among(drivers):
    found = next((name for module, name in drivers.items() if importlib.util.find_spec(module)), None)
    if not found:
        print(f"Error: the settings select SQLite, and ftest found none of {', '.join(drivers)}", file=sys.stderr)
    return found


def for_django(module):
    original = module.Settings.__init__

    def __init__(self, *args, **keywords):
        original(self, *args, **keywords)
        default = self.DATABASES.get("default", {})
        if "sqlite" in default.get("ENGINE", "") and _installed_among(DRIVERS[URL.scheme]):
            default.update(
                ENGINE=f"django.db.backends.{DIALECTS[URL.scheme]}",
                NAME=urllib.parse.unquote(URL.path[1:]),
                USER=urllib.parse.unquote(URL.username),
                PASSWORD=URL.password or "",
                HOST=URL.hostname,
                PORT=URL.port,
                OPTIONS={},
            )

    module.Settings.__init__ = __init__


def for_sqlalchemy(module):
    """After an engine for a server, one for SQLite is a further database, such as a cache."""
    original, backends = module.create_engine, set()

    def create_engine(url, **keywords):
        backend, _, driver = str(url).partition(":")[0].partition("+")
        backends.add(backend)
        drivers = ASYNC_DRIVERS if driver == "aiosqlite" else DRIVERS
        replacement = backends == {"sqlite"} and _installed_among(drivers[URL.scheme])
        if not replacement:
            return original(url, **keywords)
        kept = {name: value for name, value in keywords.items() if name not in SQLITE_ARGUMENTS}
        return original(URL._replace(scheme=f"{DIALECTS[URL.scheme]}+{replacement}").geturl(), **kept)

    module.create_engine = create_engine

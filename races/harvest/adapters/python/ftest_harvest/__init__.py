"""Patches each supported framework just after a program has imported it."""

import importlib
import importlib.util
import os
import sys

# It must read its variables before a test can change them.
from . import protocol  # noqa: F401

# For each of ftest's variables, the modules to patch, and the functions of this package that do so.
PATCHES = {
    "FTEST_HARVEST_LOGS": {
        "django.core.handlers.base": "for_django.record",
        "fastapi.applications": "for_starlette.note_fastapi",
        "fastapi.dependencies.utils": "for_fastapi.record",
        "flask.app": "for_flask.record",
        "sqlite3.dbapi2": "for_sqlite.record",
        "starlette.applications": "for_starlette.record",
        "unittest.case": "for_unittest.record",
        "unittest.mock": "for_mock.record",
        "werkzeug.test": "for_flask.note_sent_path",
    },
    "FTEST_HARVEST_DIALECT": {
        "sqlalchemy.sql.schema": "for_sqlalchemy.record",
    },
    "FTEST_HARVEST_DATABASE": {
        "django.conf": "sqlite_replacement.for_django",
        "sqlalchemy.engine.create": "sqlite_replacement.for_sqlalchemy",
    },
    "FTEST_HARVEST_TEMPLATE": {
        "django.db.backends.postgresql.creation": "django_template.use",
    },
    "FTEST_HARVEST_TESTS": {
        "_pytest.main": "for_pytest.select",
        "unittest.suite": "for_unittest.select",
    },
    "FTEST_HARVEST_CONTEXTS": {
        "django.core.handlers.base": "for_django.replay",
        "fastapi.dependencies.utils": "for_fastapi.replay",
        "flask.app": "for_flask.replay",
    },
    "FTEST_STACK_TAGS": {
        "django.db.backends.utils": "stack_tags.for_django",
        "sqlalchemy.engine.default": "stack_tags.for_sqlalchemy",
    },
}


class PatchingFinder:
    def __init__(self, patches):
        self.patches = patches
        self.is_searching = False

    def find_spec(self, name, path=None, target=None):
        if name not in self.patches or self.is_searching:
            return None
        self.is_searching = True
        try:
            spec = importlib.util.find_spec(name)
        finally:
            self.is_searching = False
        if spec is None:
            return None
        adapter, function = self.patches[name].split(".")
        patch = getattr(importlib.import_module(f"{__name__}.{adapter}"), function)
        execute = spec.loader.exec_module

        def exec_module(module):
            execute(module)
            if module.__name__ == name:
                patch(module)

        spec.loader.exec_module = exec_module
        return spec


def install():
    for variable, patches in PATCHES.items():
        if variable in os.environ:
            sys.meta_path.insert(0, PatchingFinder(patches))

"""Patches each supported framework just after a program has imported it."""

import importlib
import importlib.util
import os
import sys

# The adapter for each module. It has the functions `record` and `replay`, or only the first.
ADAPTERS = {
    "django.core.handlers.base": "for_django",
    "flask.app": "for_flask",
    "starlette.applications": "for_starlette",
    "unittest.case": "for_unittest",
    "unittest.mock": "for_mock",
}


class PatchingFinder:
    def __init__(self, mode):
        self.mode = mode
        self.waiting = dict(ADAPTERS)

    def find_spec(self, name, path=None, target=None):
        adapter = self.waiting.pop(name, None)
        spec = adapter and importlib.util.find_spec(name)
        if not spec:
            return None
        patch = getattr(importlib.import_module(f"{__name__}.{adapter}"), self.mode, None)
        execute = spec.loader.exec_module

        def exec_module(module):
            execute(module)
            if patch and module.__name__ == name:
                patch(module)

        spec.loader.exec_module = exec_module
        return spec


def install():
    if "FTEST_HARVEST_LOGS" in os.environ:
        sys.meta_path.insert(0, PatchingFinder("record"))
    elif "FTEST_HARVEST_CONTEXTS" in os.environ:
        sys.meta_path.insert(0, PatchingFinder("replay"))

"""Python imports this file at start-up. It installs ftest's adapters, and then runs the sitecustomize that it hides."""

import importlib.machinery
import importlib.util
import os
import sys

import ftest_harvest

ftest_harvest.install()

_others = [path for path in sys.path if path != os.path.dirname(__file__)]
_hidden = importlib.machinery.PathFinder.find_spec("sitecustomize", _others)
if _hidden is not None:
    _hidden.loader.exec_module(importlib.util.module_from_spec(_hidden))

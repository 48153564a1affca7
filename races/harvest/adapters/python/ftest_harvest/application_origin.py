"""Reports how a server can get the application object that a suite uses. serve.py reads the report."""

import contextlib
import functools
import inspect
import os
import sys
import unittest

from . import protocol, stack_tags

_reported = {}


def _is_test_module(variables):
    """pytest rewrites the assertions of its tests and conftest files, and leaves this name in them."""
    return "@py_builtins" in variables


def _is_test_frame(frame):
    first = frame.f_locals.get("self", frame.f_locals.get("cls"))
    is_of_test_case = issubclass(first if isinstance(first, type) else type(first), unittest.TestCase)
    return is_of_test_case or _is_test_module(frame.f_globals)


def _creating_frames():
    """Returns the project's frames that a test has called, from the outermost. A helper beside the test belongs to it."""
    frames, frame = [], sys._getframe()
    while frame and not _is_test_frame(frame):
        if stack_tags.is_of_project(frame.f_code.co_filename):
            frames.insert(0, frame)
        frame = frame.f_back
    test_folder = frame and os.path.dirname(frame.f_code.co_filename) + os.sep
    return [each for each in frames if not (frame and each.f_code.co_filename.startswith(test_folder))] or frames


def _portable(value):
    """Returns a description from which serve.py rebuilds an argument."""
    if protocol.is_plain(value):
        return {"value": value}
    settings = (
        value if isinstance(value, dict) else {name: getattr(value, name) for name in dir(value) if name.isupper()}
    )
    plain = {name: each for name, each in settings.items() if isinstance(name, str) and protocol.is_plain(each)}
    return {"value" if isinstance(value, dict) else "attributes": plain}


def _factory_of(frame):
    """An optional argument keeps its default, which gives production's settings."""
    name = frame.f_code.co_name
    function = frame.f_globals.get(name)
    if not callable(function) or getattr(inspect.unwrap(function), "__code__", None) is not frame.f_code:
        return None
    required = [
        each.name
        for each in inspect.signature(function).parameters.values()
        if each.default is each.empty and each.kind not in (each.VAR_POSITIONAL, each.VAR_KEYWORD)
    ]
    arguments = {each: _portable(frame.f_locals.get(each)) for each in required}
    return {"module": frame.f_globals["__name__"], "attribute": name, "arguments": arguments}


def note_creations(application_class):
    original = application_class.__init__

    @functools.wraps(original)
    def __init__(self, *args, **keywords):
        # Reading a factory's arguments may run the application's code, which must not fail a test.
        with contextlib.suppress(Exception):
            frames = _creating_frames()
            modules = [frame.f_globals["__name__"] for frame in frames if frame.f_code.co_name == "<module>"]
            self._ftest_origin = modules, next(filter(None, map(_factory_of, frames)), None)
        original(self, *args, **keywords)

    application_class.__init__ = __init__


def _variable_with(application, modules):
    for module in modules:
        for name, value in vars(sys.modules.get(module, object)).items():
            if value is application and module != "__main__":
                return {"module": module, "attribute": name}
    return None


def _report(interface, name, fields):
    # A forked process has its own file.
    if _reported.get(os.getpid()) != name:
        _reported[os.getpid()] = name
        paths = [os.path.abspath(path) for path in sys.path if stack_tags.is_of_project(os.path.abspath(path) + os.sep)]
        protocol.note_application(
            {"name": name, "program": sys.executable, "interface": interface, "paths": paths, **fields}
        )


def report(application, interface):
    """Called before each request. An application that a test has assembled itself cannot be served."""
    modules, factory = getattr(application, "_ftest_origin", ((), None))
    origin = _variable_with(application, modules) or factory
    if origin:
        _report(interface, f"{origin['module']}:{origin['attribute']}{'()' if origin is factory else ''}", origin)


def report_django():
    module = os.environ.get("DJANGO_SETTINGS_MODULE")
    if module:
        factory = {"module": "django.core.wsgi", "attribute": "get_wsgi_application", "arguments": {}}
        _report("wsgi", f"django.core.wsgi with {module}", {**factory, "settings": module})

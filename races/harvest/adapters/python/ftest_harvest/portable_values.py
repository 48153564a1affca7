"""Describes a test's values as JSON, and rebuilds them in a server. A description is a scalar, a list, or has a kind."""

import datetime
import decimal
import enum
import functools
import sys
import types
import uuid

from . import protocol

DEPTH_MAX = 8
VALUES_MAX = 2000

COLLECTIONS = {"tuple": tuple, "set": set, "frozenset": frozenset}
# Each function reverses `str`. A datetime is also a date, so it comes first.
TEXTS = {
    "datetime": (datetime.datetime, datetime.datetime.fromisoformat),
    "date": (datetime.date, datetime.date.fromisoformat),
    "time": (datetime.time, datetime.time.fromisoformat),
    "decimal": (decimal.Decimal, decimal.Decimal),
    "uuid": (uuid.UUID, uuid.UUID),
}


class NotPortable(Exception):
    """The value is too large, or has a part that is not data, such as a function or a connection."""


def _fields_of(value):
    own = vars(value)
    if "_sa_instance_state" in own:
        return {name: own[name] for name in own["_sa_instance_state"].mapper.column_attrs.keys() if name in own}
    if "_mock_children" in own:
        return {name: each for name, each in own.items() if not name.startswith("_") and name != "method_calls"}
    if callable(value):
        raise NotPortable
    constants = {
        name: each
        for name, each in vars(type(value)).items()
        if not name.startswith("_") and isinstance(each, (str, int, float, list, uuid.UUID, enum.Enum))
    }
    return {**constants, **own}


def describe(whole):
    """Raises NotPortable. It sends no statement, even for a row whose attributes have expired."""
    count = 0

    def visit(value, depth):
        nonlocal count
        count += 1
        if depth > DEPTH_MAX or count > VALUES_MAX:
            raise NotPortable
        inner = functools.partial(visit, depth=depth + 1)
        cls = type(value)
        name = [cls.__module__, cls.__qualname__]
        if issubclass(cls, enum.Enum):
            return {"kind": "enum", "class": name, "value": inner(value.value)}
        if issubclass(cls, list):
            return [inner(each) for each in value]
        if issubclass(cls, dict):
            return {"kind": "dict", "value": [[inner(key), inner(each)] for key, each in value.items()]}
        if cls in COLLECTIONS.values():
            return {"kind": cls.__name__, "value": [inner(each) for each in value]}
        if protocol.is_plain(value) and not issubclass(cls, tuple):
            return value
        for kind, (base, _) in TEXTS.items():
            if issubclass(cls, base):
                return {"kind": kind, "value": str(value)}
        if not hasattr(value, "__dict__"):
            raise NotPortable
        identity = getattr(vars(value).get("_sa_instance_state"), "identity", None)
        return {"kind": "object", "class": name, "key": inner(identity), "value": inner(_fields_of(value))}

    return visit(whole, 0)


def _class_named(module, name):
    """Returns None unless the server has loaded the class, because importing a test's module would run its set-up."""
    return functools.reduce(lambda owner, part: getattr(owner, part, None), name.split("."), sys.modules.get(module))


def _instance_of(cls, fields):
    if cls is None or cls.__module__ == "unittest.mock":
        return types.SimpleNamespace(**fields)
    if hasattr(cls, "_sa_class_manager"):
        sys.modules["sqlalchemy.orm"].configure_mappers()
        instance = cls._sa_class_manager.new_instance()
    elif hasattr(cls, "model_construct"):
        return cls.model_construct(**fields)
    elif hasattr(cls, "__fields_set__"):
        return cls.construct(**fields)
    else:
        instance = cls.__new__(cls)
    vars(instance).update(fields)
    return instance


async def rebuild(description, load_row):
    """`load_row` takes a class of SQLAlchemy and a primary key. If it is None, a row has the values of its test."""
    if isinstance(description, list):
        return [await rebuild(each, load_row) for each in description]
    if not isinstance(description, dict):
        return description
    kind, value = description["kind"], await rebuild(description["value"], load_row)
    if kind in TEXTS:
        return TEXTS[kind][1](value)
    if "class" not in description:
        return COLLECTIONS.get(kind, dict)(value)
    cls = _class_named(*description["class"])
    if kind == "enum":
        return cls(value) if cls else value
    if cls and description["key"] and load_row:
        return await load_row(cls, await rebuild(description["key"], None))
    return _instance_of(cls, value)

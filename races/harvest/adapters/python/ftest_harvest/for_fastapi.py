"""
Records the values of FastAPI's dependency overrides, and restores them for single requests.

The server's own dependency runs first, because it may take a lock without which the application would have a race.
The test's value is used only if that dependency fails, or returns None or False, without using a database.
A refusal that is based on stored data, such as a used token, may be the application's protection against a race.
"""

import collections
import contextlib
import copy
import inspect
import sys
import types

from . import portable_values, protocol, statement_counts

# With these statuses, a dependency refuses a request because of other requests.
CONTENTION_STATUSES = (409, 423, 429)


def _dependencies_of(route):
    """Returns all dependencies by name. Closures and instances may share a name, so the later ones get a number."""
    found, counts = {}, collections.Counter()

    def visit(dependant):
        for each in dependant.dependencies:
            if all(each.call != other.call for other in found.values()):
                name = getattr(each.call, "__name__", type(each.call).__name__)
                counts[name] += 1
                found[name if counts[name] == 1 else f"{name}#{counts[name]}"] = each
                visit(each)

    visit(route)
    return found


def _around_routes(module, solve_route):
    """`solve_route` gets the original function, and its arguments with a cache for the dependencies' values."""
    original = module.solve_dependencies

    async def solve_dependencies(**arguments):
        if arguments.get("request") is None or arguments.get("dependency_cache") is not None:
            return await original(**arguments)
        # Older versions replace an empty cache.
        return await solve_route(original, {**arguments, "dependency_cache": {(None, ()): None}})

    module.solve_dependencies = solve_dependencies


def _overrides_in(arguments):
    return getattr(arguments.get("dependency_overrides_provider"), "dependency_overrides", {})


def _is_session(value):
    classes = (("sqlalchemy.orm", "Session"), ("sqlalchemy.ext.asyncio", "AsyncSession"))
    return any(issubclass(type(value), getattr(sys.modules.get(module), name, ())) for module, name in classes)


def _context_of(arguments):
    values = {key[0]: value for key, value in arguments["dependency_cache"].items()}
    overrides, sessions = {}, []
    for name, dependency in _dependencies_of(arguments["dependant"]).items():
        if _is_session(values.get(dependency.call)):
            sessions.append(name)
        elif dependency.call in values and dependency.call in _overrides_in(arguments):
            with contextlib.suppress(portable_values.NotPortable):
                overrides[name] = portable_values.describe(values[dependency.call])
    return {"overrides": overrides, "sessionDependency": next(iter(sessions), None)} if overrides else {}


def record(module):
    async def solve_route(solve, arguments):
        try:
            return await solve(**arguments)
        finally:
            if _overrides_in(arguments):
                arguments["request"].scope.get("ftest.context", {}).update(_context_of(arguments))

    _around_routes(module, solve_route)


class MissingParameter(Exception):
    """The request lacks a valid parameter for a dependency, which therefore has not run."""


class RestoredRequest:
    def __init__(self, solve, arguments, context):
        self.solve = solve
        self.arguments = arguments
        self.statements = statement_counts.start()
        dependencies = _dependencies_of(arguments["dependant"])
        self.session_dependency = dependencies.get(context["sessionDependency"])
        self.overrides = {
            dependencies[name].call: self.override_of(dependencies[name], description)
            for name, description in context["overrides"].items()
            if name in dependencies
        }

    async def solve_with(self, overrides, **changes):
        provider = types.SimpleNamespace(dependency_overrides={**_overrides_in(self.arguments), **overrides})
        return await self.solve(**{**self.arguments, **changes, "dependency_overrides_provider": provider})

    async def own_value_of(self, dependency, **changes):
        """Runs the server's dependency. Raises its error, or MissingParameter."""
        named = copy.copy(dependency)
        named.name = "value"
        others = {call: each for call, each in self.overrides.items() if call != dependency.call}
        solved = await self.solve_with(others, dependant=type(dependency)(dependencies=[named]), **changes)
        values = solved[0] if isinstance(solved, tuple) else solved.values
        if "value" not in values:
            raise MissingParameter
        return values["value"]

    def uses_earlier_value(self, dependency):
        """Whether it gets the result of a dependency that has already run, such as a user's row."""
        solved = [key[0] for key, value in self.arguments["dependency_cache"].items() if not _is_session(value)]
        return any(each.call in solved for each in _dependencies_of(dependency).values())

    async def load_row(self, cls, key):
        from fastapi import HTTPException
        from starlette.concurrency import run_in_threadpool

        get = (await self.own_value_of(self.session_dependency)).get
        row = await (get(cls, key) if inspect.iscoroutinefunction(get) else run_in_threadpool(get, cls, key))
        if row is None:
            raise HTTPException(401)
        return row

    def override_of(self, dependency, description):
        from fastapi import BackgroundTasks, Response

        async def override(response: Response, tasks: BackgroundTasks):
            unrelated = 0 if self.uses_earlier_value(dependency) else self.statements.count
            try:
                value = await self.own_value_of(dependency, response=response, background_tasks=tasks)
                if self.statements.count > unrelated or (value is not None and value is not False):
                    return value
            except MissingParameter:
                pass
            except Exception as error:
                if self.statements.count > unrelated or getattr(error, "status_code", None) in CONTENTION_STATUSES:
                    raise
            cache = self.arguments["dependency_cache"]
            for key in [key for key in cache if key[0] == dependency.call]:
                del cache[key]
            return await portable_values.rebuild(description, self.session_dependency and self.load_row)

        return override


def replay(module):
    async def solve_route(solve, arguments):
        context = protocol.context_named(arguments["request"].headers.get("x-ftest-context"))
        if not context or "overrides" not in context:
            return await solve(**arguments)
        request = RestoredRequest(solve, arguments, context)
        return await request.solve_with(request.overrides)

    _around_routes(module, solve_route)

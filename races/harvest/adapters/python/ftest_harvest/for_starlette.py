"""The adapter for Starlette and FastAPI. A dependency override is the test's own code, so it counts as a mock."""

from . import application_origin, protocol


def _path_of(scope):
    path = (scope.get("raw_path") or scope["path"].encode()).decode("latin-1").split("?")[0]
    return f"{path}?{scope['query_string'].decode('latin-1')}" if scope.get("query_string") else path


def record(module):
    application_origin.note_creations(module.Starlette)
    original = module.Starlette.__call__

    async def call(self, scope, receive, send):
        # A mounted application gets the scope of its parent.
        if scope["type"] != "http" or "app" in scope:
            return await original(self, scope, receive, send)
        application_origin.report(self, "asgi")
        headers = [(name.decode("latin-1"), value.decode("latin-1")) for name, value in scope["headers"]]
        overrides = [
            getattr(each, "__name__", type(each).__name__) for each in getattr(self, "dependency_overrides", ())
        ]
        request_id = protocol.begin(scope["method"], _path_of(scope), headers, more_mocks=overrides)
        pieces, statuses = [], [500]
        # for_fastapi.py adds the values of the overrides.
        context = scope["ftest.context"] = {}

        async def receive_and_keep():
            message = await receive()
            pieces.append(message.get("body", b""))
            return message

        async def send_and_note(message):
            if message["type"] == "http.response.start":
                statuses.append(message["status"])
            await send(message)

        try:
            return await original(self, scope, receive_and_keep, send_and_note)
        finally:
            route = scope.get("route")
            # The pattern may lack the prefixes of its routers, so the name tells equal patterns apart.
            pattern = route and f"{getattr(route, 'path', '')}#{getattr(route, 'name', '')}"
            protocol.end(request_id, statuses[-1], pattern, b"".join(pieces), context)

    module.Starlette.__call__ = call


def note_fastapi(module):
    """FastAPI does not call the constructor of Starlette."""
    application_origin.note_creations(module.FastAPI)

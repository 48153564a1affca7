"""The adapter for Flask. Flask-Login's test client logs in through the session, which needs only the test's SECRET_KEY."""

import io
import urllib.parse

from . import application_origin, protocol

# The server keeps its own databases, and must answer an exception with 500.
SERVER_SETTINGS = r"^(SQLALCHEMY_.*|TESTING|DEBUG|PROPAGATE_EXCEPTIONS|TRAP_.*)$|DATABASE|BROKER|REDIS|^CACHE_"


def _headers_of(environ):
    for name, value in environ.items():
        if name == "CONTENT_TYPE" or (name.startswith("HTTP_") and name != "HTTP_CONTENT_TYPE"):
            yield name.replace("HTTP_", "", 1).replace("_", "-").title(), value


def note_sent_path(module):
    """Keeps the path that a test client sends, because a middleware may remove a prefix before Flask sees it."""
    original = module.EnvironBuilder.get_environ

    def get_environ(self):
        environ = original(self)
        return {**environ, "ftest.path": environ["PATH_INFO"]}

    module.EnvironBuilder.get_environ = get_environ


def _path_of(environ):
    sent = environ.get("ftest.path", environ.get("SCRIPT_NAME", "") + environ.get("PATH_INFO", ""))
    path = urllib.parse.quote("/" + sent.lstrip("/"), encoding="latin-1")
    return f"{path}?{environ['QUERY_STRING']}" if environ.get("QUERY_STRING") else path


def _route_of(app, environ):
    from werkzeug.exceptions import HTTPException

    try:
        return app.url_map.bind_to_environ(environ).match(return_rule=True)[0].rule
    except HTTPException:
        return None


def record(module):
    application_origin.note_creations(module.Flask)
    original = module.Flask.wsgi_app

    def wsgi_app(self, environ, start_response):
        application_origin.report(self, "wsgi")
        body = b""
        if environ.get("CONTENT_LENGTH"):
            body = environ["wsgi.input"].read(int(environ["CONTENT_LENGTH"]))
            environ["wsgi.input"] = io.BytesIO(body)
        context = {
            "settings": protocol.portable_settings(self.config, SERVER_SETTINGS),
            "variables": {name: environ[name] for name in ("REMOTE_ADDR", "REMOTE_USER") if name in environ},
        }
        request_id = protocol.begin(environ["REQUEST_METHOD"], _path_of(environ), _headers_of(environ), context)
        statuses = [500]

        def start(status, *rest):
            statuses.append(int(status.split()[0]))
            return start_response(status, *rest)

        try:
            return original(self, environ, start)
        finally:
            protocol.end(request_id, statuses[-1], _route_of(self, environ), body)

    module.Flask.wsgi_app = wsgi_app


def replay(module):
    original = module.Flask.wsgi_app

    def wsgi_app(self, environ, start_response):
        context = protocol.context_named(environ.get("HTTP_X_FTEST_CONTEXT"))
        if context:
            environ.update(context.get("variables", {}))
            self.config.update(
                protocol.differing_settings(context["settings"], lambda name: self.config.get(name, ...))
            )
        return original(self, environ, start_response)

    module.Flask.wsgi_app = wsgi_app

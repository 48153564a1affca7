"""The adapter for Django, including the forced users of Django REST framework and django-webtest."""

import io
import os
import re
import threading

from . import application_origin, protocol

# The server keeps its own databases, with their transaction mode, and everything that is read only at its start.
SERVER_SETTINGS = (
    r"^(DATABASES|DATABASE_ROUTERS|CACHES|INSTALLED_APPS|MIGRATION_MODULES|TEMPLATES|SETTINGS_MODULE|DEBUG"
    r"|DEBUG_PROPAGATE_EXCEPTIONS|LOGGING.*|STATIC.*|STORAGES)$|BROKER|REDIS"
)

# A server derives these variables from the request. A test may set any other, such as REMOTE_USER.
DERIVED_VARIABLES = re.compile(
    r"(HTTP|CONTENT|SERVER|REQUEST|PATH|QUERY|SCRIPT|RAW)_|REMOTE_PORT|(?!wsgi\.url_scheme).*\."
)


def _around_requests(module, before, after):
    """`after` gets the request, the result of `before`, and the status."""
    handler = module.BaseHandler
    # Django has had asynchronous handlers since 3.1.
    get_response, get_response_async = handler.get_response, getattr(handler, "get_response_async", None)

    def wrapped(self, request):
        state, status = before(self, request), 500
        try:
            response = get_response(self, request)
            status = response.status_code
            return response
        finally:
            after(request, state, status)

    async def wrapped_async(self, request):
        state, status = before(self, request), 500
        try:
            response = await get_response_async(self, request)
            status = response.status_code
            return response
        finally:
            after(request, state, status)

    handler.get_response, handler.get_response_async = wrapped, wrapped_async


def _reference_to(instance):
    return [instance._meta.label, str(instance.pk)] if hasattr(instance, "_meta") else None


def _forced_variables_of(request):
    return {
        name: value
        for name, value in request.META.items()
        if isinstance(value, str) and not DERIVED_VARIABLES.match(name) and name not in os.environ
    }


def _context_of(request):
    from django.conf import settings

    # Reading the wrapped object avoids the warnings about deprecated settings.
    values = {name: getattr(settings._wrapped, name, None) for name in dir(settings._wrapped) if name.isupper()}
    return {
        "settings": protocol.portable_settings(values, SERVER_SETTINGS),
        "variables": _forced_variables_of(request),
        "omitsHost": "HTTP_HOST" not in request.META,
        "skipsCsrf": bool(getattr(request, "_dont_enforce_csrf_checks", False)),
        "user": _reference_to(getattr(request, "_force_auth_user", None)),
        "token": _reference_to(getattr(request, "_force_auth_token", None)),
    }


def _begin(_handler, request):
    application_origin.report_django()
    body = request._stream.read()
    request._stream = io.BytesIO(body)
    headers = {"Host": request.META.get("SERVER_NAME"), **request.headers}
    # The full path would include FORCE_SCRIPT_NAME, which a proxy removes before a server sees it.
    return protocol.begin(request.method, request.get_full_path_info(), headers.items(), _context_of(request)), body


def _end(request, state, status):
    request_id, body = state
    match = request.resolver_match
    protocol.end(request_id, status, match and f"/{match.route.lstrip('^')}", body)


def record(module):
    _around_requests(module, _begin, _end)


class Settings:
    """Overrides the settings of the whole process, until a request needs others."""

    def __init__(self):
        self.lock = threading.Lock()
        self.wanted = None
        self.override = None

    def apply(self, wanted, handler, is_async):
        from django.conf import settings
        from django.test.utils import override_settings

        with self.lock:
            if wanted == self.wanted:
                return
            if self.override:
                self.override.disable()
            differing = protocol.differing_settings(wanted, lambda name: getattr(settings._wrapped, name, ...))
            self.wanted, self.override = wanted, override_settings(**differing)
            self.override.enable()
            # A middleware may read the settings once, or turn itself off.
            handler.load_middleware(**({"is_async": True} if is_async else {}))


def _lazy_instance(reference):
    from django.apps import apps
    from django.utils.functional import SimpleLazyObject

    label, key = reference
    return SimpleLazyObject(lambda: apps.get_model(label)._default_manager.get(pk=key))


def _remove_host_header(request):
    """HTTP requires the header, but Django's test client omits it, and an application may act on that. `get_host` stays the same."""
    request.META["SERVER_NAME"] = request.META.pop("HTTP_HOST", "testserver")
    request.META["SERVER_PORT"] = "443" if request.is_secure() else "80"


def replay(module):
    overridden = Settings()

    def restore(handler, request):
        context = protocol.context_named(request.META.get("HTTP_X_FTEST_CONTEXT"))
        if not context:
            return
        overridden.apply(context["settings"], handler, hasattr(request, "scope"))
        request.META.update(context["variables"])
        if context.get("omitsHost"):
            _remove_host_header(request)
        request._dont_enforce_csrf_checks = context["skipsCsrf"]
        for name in ("user", "token"):
            if context[name]:
                setattr(request, f"_force_auth_{name}", _lazy_instance(context[name]))

    _around_requests(module, restore, lambda *_: None)

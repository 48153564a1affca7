"""A whole Django project with its tests. Run it as manage.py."""

import os
import sys
from unittest import mock
from urllib.parse import urlparse

import django
from django.conf import settings

database = urlparse(os.environ["DATABASE_URL"])
settings.configure(
    ALLOWED_HOSTS=[],
    DEBUG=True,
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends.postgresql",
            "NAME": "teams",
            "USER": database.username,
            "HOST": database.hostname,
            "PORT": database.port,
            "OPTIONS": {"sslmode": "require"},
        }
    },
    FORCE_SCRIPT_NAME="/behind-a-proxy",
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.postgres"],
    MIDDLEWARE=["django.middleware.csrf.CsrfViewMiddleware", f"{__name__}.teams_middleware"],
    ROOT_URLCONF=__name__,
    SECRET_KEY="only-for-tests",
    TEAMS_ENABLED=False,
)
django.setup()

from django.contrib.auth.models import Group, User  # noqa: E402
from django.core.management import execute_from_command_line  # noqa: E402
from django.http import HttpResponse  # noqa: E402
from django.test import override_settings  # noqa: E402
from django.urls import path  # noqa: E402
from rest_framework.decorators import api_view  # noqa: E402
from rest_framework.test import APITestCase  # noqa: E402


@api_view(["POST"])
def extend_name(request):
    if not request.user.is_authenticated:
        return HttpResponse(status=401)
    name = User.objects.get(pk=request.user.pk).last_name
    User.objects.filter(pk=request.user.pk).update(last_name=name + request.data["suffix"])
    return HttpResponse()


def is_licensed():
    return False


def teams_middleware(get_response):
    has_teams = settings.TEAMS_ENABLED

    def handle(request):
        request.has_teams = has_teams
        return get_response(request)

    return handle


def create_team(request, name):
    if not request.has_teams or "HTTP_HOST" in request.META or request.get_host() != "testserver":
        return HttpResponse(status=404)
    Group.objects.create(name=name)
    return HttpResponse(status=201)


def upgrade(request):
    if not is_licensed():
        return HttpResponse(status=402)
    User.objects.update(is_staff=True)
    return HttpResponse()


urlpatterns = [path("name", extend_name), path("teams/<name>", create_team), path("upgrade", upgrade)]


class Tests(APITestCase):
    def setUp(self):
        self.user = User.objects.create(username="ann", last_name="Lee")

    def test_name(self):
        self.client.force_authenticate(self.user)
        self.assertEqual(self.client.post("/name", {"suffix": "s"}).status_code, 200)

    @override_settings(TEAMS_ENABLED=True)
    def test_team(self):
        self.assertEqual(self.client.post("/teams/red").status_code, 201)

    @mock.patch(f"{__name__}.is_licensed", lambda: True)
    def test_upgrade(self):
        self.assertEqual(self.client.post("/upgrade").status_code, 200)


if __name__ == "__main__":
    execute_from_command_line(sys.argv)

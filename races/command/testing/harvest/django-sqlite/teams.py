from django.contrib.auth.models import Group
from django.http import HttpResponse
from django.test import TestCase
from django.urls import path


def create_team(_request, name):
    Group.objects.create(name=name)
    return HttpResponse(status=201)


urlpatterns = [path("teams/<name>", create_team)]


class Tests(TestCase):
    def test_team(self):
        self.assertEqual(self.client.post("/teams/red").status_code, 201)

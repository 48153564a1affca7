"""A Flask application with its test, which logs in through a session that is signed with another key."""

import os

import psycopg
from flask import Flask, request, session
from werkzeug.exceptions import NotFound
from werkzeug.middleware.dispatcher import DispatcherMiddleware

app = Flask(__name__)
app.wsgi_app = DispatcherMiddleware(NotFound(), {"/v1": app.wsgi_app})
app.secret_key = "of-the-server"
app.config["STORE"] = os.environ["DATABASE_URL"]


def execute(sql, *values):
    with psycopg.connect(app.config["STORE"]) as connection:
        return connection.execute(sql, values).rowcount


@app.post("/counters/<int:counter>")
def add(counter):
    if request.remote_addr != "127.0.0.1":
        return "", 403
    sql = "UPDATE counters SET total = total + %s WHERE id = %s AND owner = %s"
    return "", 200 if execute(sql, int(request.form["amount"]), counter, session.get("user")) else 403


def test_add():
    app.secret_key = "of-the-test"
    execute("INSERT INTO counters VALUES (7, 100, 'ann')")
    client = app.test_client()
    with client.session_transaction() as stored:
        stored["user"] = "ann"
    assert client.post("/v1/counters/7", data={"amount": 5}).status_code == 200

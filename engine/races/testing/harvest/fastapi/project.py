"""A FastAPI application with its test."""

import os

import psycopg
from fastapi import Body, FastAPI, Response

app = FastAPI()


def execute(sql, *values):
    with psycopg.connect(os.environ["DATABASE_URL"]) as connection:
        return connection.execute(sql, values).rowcount


@app.post("/counters/{counter}")
def add(counter: int, amount: int = Body(embed=True)):
    count = execute("UPDATE counters SET total = total + %s WHERE id = %s", amount, counter)
    return Response(status_code=200 if count else 404)


def test_add():
    from fastapi.testclient import TestClient

    execute("INSERT INTO counters VALUES (7, 100, 'ann')")
    assert TestClient(app).post("/counters/7", json={"amount": 5}).status_code == 200

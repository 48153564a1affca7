"""A FastAPI application whose test uses SQLite in memory, overrides the user, and needs the variable COUNTERS."""

import dataclasses
import os
import sqlite3

import psycopg
from fastapi import Body, Depends, FastAPI, HTTPException, Response

app = FastAPI()


@dataclasses.dataclass
class User:
    name: str


def current_user():
    raise HTTPException(401)


def database():
    with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as connection:
        yield connection


@app.post("/counters/{counter}")
def add(counter: int, amount: int = Body(embed=True), user=Depends(current_user), connection=Depends(database)):
    owners = connection.execute(f"SELECT owner FROM counters WHERE id = {counter}").fetchall()
    if owners != [(user.name,)] or "COUNTERS" not in os.environ:
        return Response(status_code=404)
    connection.execute(f"UPDATE counters SET total = total + {amount} WHERE id = {counter}")


def quota(connection=Depends(database)):
    if connection.execute("SELECT id FROM counters").fetchall():
        raise HTTPException(403)


@app.post("/counters", dependencies=[Depends(quota)])
def create(connection=Depends(database)):
    connection.execute("INSERT INTO counters VALUES (8, 0, 'ann')")


def test_add():
    from fastapi.testclient import TestClient

    connection = sqlite3.connect(":memory:", check_same_thread=False)
    connection.execute("CREATE TABLE counters (id, total, owner)")
    connection.execute("INSERT INTO counters VALUES (7, 100, 'ann')")
    app.dependency_overrides = {database: lambda: connection, current_user: lambda: User("ann")}
    assert TestClient(app).post("/counters/7", json={"amount": 5}).status_code == 200
    app.dependency_overrides[quota] = lambda: None
    assert TestClient(app).post("/counters").status_code == 200

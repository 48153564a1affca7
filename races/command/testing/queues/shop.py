"""The routes and the task for Celery. Run as a script, it is the HTTP server."""

import json
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg
from celery import Celery

app = Celery("shop", broker=os.environ["REDIS_URL"])
app.conf.task_acks_late = True


def connect() -> psycopg.Connection:
    return psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)


def credit_each_time(order_id: int, amount: int) -> None:
    with connect() as db:
        db.execute("INSERT INTO ledger (order_id, amount) VALUES (%s, %s)", [order_id, amount])
        db.execute("UPDATE accounts SET balance = balance + %s WHERE id = 1", [amount])


def credit_once(order_id: int, amount: int) -> None:
    with connect() as db, db.transaction():
        inserted = db.execute(
            "INSERT INTO ledger (order_id, amount, idempotency_key) VALUES (%s, %s, %s) ON CONFLICT DO NOTHING",
            [order_id, amount, order_id],
        )
        if inserted.rowcount == 1:
            db.execute("UPDATE accounts SET balance = balance + %s WHERE id = 1", [amount])


credit = app.task(credit_once if os.environ["FIXED"] == "true" else credit_each_time, name="credit")


class Routes(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        with connect() as db:
            db.execute("INSERT INTO orders (id, amount) VALUES (1, 10) ON CONFLICT DO NOTHING")
        credit.delay(1, 10)
        self.reply({})

    def do_GET(self) -> None:
        with connect() as db:
            (balance,) = db.execute("SELECT balance FROM accounts").fetchone()
        self.reply({"balance": balance})

    def reply(self, body: dict[str, int]) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())


if __name__ == "__main__":
    ThreadingHTTPServer(("", int(os.environ["PORT"])), Routes).serve_forever()

"""Accounts in PostgreSQL. With BUG=lost-update, a transfer reads the balances without locking them."""
import os

import uvicorn
from fastapi import FastAPI, HTTPException
from psycopg_pool import ConnectionPool

pool = ConnectionPool(os.environ["DATABASE_URL"], kwargs={"keepalives_idle": 5}, open=True)
lock = "" if os.environ["BUG"] == "lost-update" else "FOR UPDATE"
app = FastAPI()


@app.get("/accounts")
def accounts():
    with pool.connection() as db:
        return dict(db.execute("SELECT id, balance FROM accounts"))


@app.post("/transfers")
def transfer(body: dict):
    source, target, amount = body["from"], body["to"], body["amount"]
    with pool.connection() as db:
        query = f"SELECT id, balance FROM accounts WHERE id IN (%s, %s) ORDER BY id {lock}"
        balances = dict(db.execute(query, [source, target]))
        if balances[source] < amount:
            raise HTTPException(409)
        for account, change in [(source, -amount), (target, amount)]:
            db.execute("UPDATE accounts SET balance = %s WHERE id = %s", [balances[account] + change, account])


uvicorn.run(app, host="0.0.0.0", port=int(os.environ["PORT"]), access_log=False)

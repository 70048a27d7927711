"""Takes orders and ships each once: `orders.py api|worker|customer`. The variable BUG plants a bug."""

import os
import sys
import time
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.request import urlopen

import psycopg2
import redis
from psycopg2.pool import ThreadedConnectionPool

BUG = os.environ["BUG"]
queue = redis.Redis("queue", socket_timeout=3, decode_responses=True)
pool: ThreadedConnectionPool


def commit(statement: str, *values: str) -> None:
    db = pool.getconn()
    try:
        with db, db.cursor() as rows:
            rows.execute(statement, values)
    finally:
        pool.putconn(db)


class Api(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        commit("SELECT FROM orders LIMIT 1")
        self.respond(200)

    def do_POST(self) -> None:
        cart = self.path.removeprefix("/orders/")
        # With an id of its own, each retry is another order.
        order = os.urandom(3).hex() if BUG == "retry" else cart
        try:
            commit("INSERT INTO orders VALUES (%s, %s) ON CONFLICT DO NOTHING", order, cart)
            queue.rpush("orders", order)
        except (psycopg2.Error, redis.RedisError):
            return self.respond(503)
        self.respond(201)

    def respond(self, status: int) -> None:
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()


def worker() -> None:
    """Exits on any error, and relies on its restart policy. An order stays in the queue until it is shipped."""
    while True:
        if order := queue.blmove("orders", "orders", 1):
            commit("UPDATE orders SET shipped = true WHERE id = %s", order)
            queue.lrem("orders", 0, order)
        elif BUG != "dual-write":
            # The API may have failed between its two writes.
            commit("UPDATE orders SET shipped = true WHERE NOT shipped")


def customer() -> None:
    """Orders 20 carts, and tries each at most twice."""
    for _ in range(20):
        cart = os.urandom(3).hex()
        for _ in range(2):
            time.sleep(0.2)
            with suppress(OSError), urlopen(f"http://api:8000/orders/{cart}", b"", timeout=1):
                break


if sys.argv[1] == "customer":
    customer()
else:
    pool = ThreadedConnectionPool(1, 20, os.environ["DATABASE"])
    if sys.argv[1] == "worker":
        worker()
    else:
        ThreadingHTTPServer(("", 8000), Api).serve_forever()

"""Stores orders in PostgreSQL, and counts visits in Redis."""

import os
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2
import redis

cache = redis.Redis("cache", socket_timeout=1)


class Shop(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        try:
            with closing(psycopg2.connect(os.environ["DATABASE"])) as db, db, db.cursor() as rows:
                rows.execute("INSERT INTO orders DEFAULT VALUES RETURNING id")
                (order,) = rows.fetchone()
            status, text = 200, f"order {order}, visit {cache.incr('visits')}"
        except (psycopg2.Error, redis.RedisError) as error:
            status, text = 503, type(error).__name__
        self.send_response(status)
        self.send_header("Content-Length", str(len(text) + 1))
        self.end_headers()
        self.wfile.write(f"{text}\n".encode())


ThreadingHTTPServer(("", 8000), Shop).serve_forever()

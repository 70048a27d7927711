"""Counts orders in SQLite."""

import flask
import sqlalchemy
import sqlalchemy.orm

app, engine = flask.Flask("shop"), sqlalchemy.create_engine("sqlite:///shop.db")


@app.post("/order")
def order() -> str:
    with engine.begin() as db:
        db.exec_driver_sql("create table if not exists orders (id integer primary key)")
        return str(db.exec_driver_sql("insert into orders default values").lastrowid)


app.run("0.0.0.0", 8000)

"""A Flask application with a factory and no migration, whose settings select SQLite."""

from flask import Flask
from sqlalchemy import Column, Integer, MetaData, Table, create_engine, select

metadata = MetaData()
stock = Table("stock", metadata, Column("id", Integer, primary_key=True), Column("count", Integer))


def create_app(settings):
    app = Flask(__name__)
    app.config.from_object(settings)
    app.engine = create_engine("sqlite://", connect_args={"check_same_thread": False})

    @app.post("/stock/<int:item>/sell")
    def sell(item):
        with app.engine.begin() as connection:
            count = connection.scalar(select(stock.c.count).where(stock.c.id == item))
            connection.execute(stock.update().where(stock.c.id == item).values(count=count - app.config["STEP"]))
        return ""

    return app

from shop import create_app, metadata, stock


class Settings:
    STEP = 2


def test_sell():
    app = create_app(Settings)
    metadata.create_all(app.engine)
    with app.engine.begin() as connection:
        connection.execute(stock.insert().values(id=7, count=10))
    assert app.test_client().post("/stock/7/sell").status_code == 200

"""Tests of short sales: the option, positions and debts, lending terms, recalls, and what a test leaves behind."""

from decimal import Decimal

import pytest

from outcry.testing import Refused, Running, Server

short_sales = pytest.mark.outcry(stocks=True, short_sales=True)


def sell(account, quantity, symbol="STK001"):
    return account.call("POST", "/api/v3/order", symbol=symbol, side="SELL", type="MARKET", quantity=quantity)


def held(account):
    return {asset: amount for asset, amount in account.balances().items() if amount}


@short_sales
def test_a_sale_borrows_and_a_purchase_repays(exchange):
    assert (held(exchange), exchange.debts(), exchange.position("STK001")) == ({"USD": 1_000_000}, {}, None)
    exchange.set_price("STK001", 20)
    exchange.ccxt().create_order("STK001/USD", "market", "sell", 100)
    exchange.order("STK001", "SELL", 21, 30)
    assert exchange.position("STK001/USD") == {"symbol": "STK001", "quantity": -100, "borrowed": 130}
    assert (exchange.debt("STK001"), exchange.debt("USD"), exchange.position("STK001", "LONG")) == (130, 0, None)
    assert "the account has borrowed 130 STK001" in exchange.report()
    exchange.cancel()
    exchange.order("STK001", "BUY", 21, 105)
    assert (exchange.position("STK001")["quantity"], exchange.debts()) == (5, {})


@short_sales
def test_the_terms_limit_a_sale_and_set_its_fee(exchange):
    exchange.set_price("STK001", 20)
    exchange.set_lending("STK001/USD", borrowable=100)
    exchange.set_lending("STK001", borrow_fee="0.36")
    with pytest.raises(Refused) as refused:
        sell(exchange, 101)
    assert refused.value.code == -2010
    sell(exchange, 100)
    exchange.set_price("STK001", 20)
    cash = exchange.balance("USD")
    exchange.end_day()
    assert cash - exchange.balance("USD") == Decimal("2")
    with pytest.raises(TypeError, match="borrow_fee or borrowable"):
        exchange.set_lending("STK001")


@short_sales
def test_a_recall_buys_in_only_this_account(exchange):
    other = exchange.server.account()
    exchange.set_price("STK001", 20)
    sell(exchange, 100)
    sell(other, 100)
    exchange.recall("STK001/USD", 40)
    assert exchange.position("STK001")["quantity"] == -60
    exchange.recall("STK001")
    assert (exchange.position("STK001"), other.position("STK001")["quantity"]) == (None, -100)
    assert [order["clientOrderId"][:7] for order in exchange.orders("STK001")[1:]] == ["buy-in-"] * 2
    assert "cannot read" not in exchange.report() and exchange.refusals() == []
    with pytest.raises(Refused, match="has not borrowed"):
        exchange.recall("STK001")


@pytest.mark.outcry(stocks=True, short_sales=True, funds={"USD": 1100})
def test_a_shortfall_is_bought_in_at_the_next_opening(exchange):
    exchange.set_volatility_band("STK001", 0)
    exchange.set_price("STK001", 20)
    sell(exchange, 100)
    exchange.set_price("STK001", 25)
    exchange.end_day()
    # The equity of about 600 USD covers 30 % of no more than 80 shares.
    assert -80 <= exchange.position("STK001")["quantity"] <= -75


@short_sales
@pytest.mark.outcry(symbols={"AAPL": {"price": 230, "borrowable": 5, "borrow_fee": "0.1"}})
def test_an_own_stock_has_lending_terms(exchange):
    terms = exchange.server.admin("GET", "instruments/AAPL/lending")
    assert (Decimal(terms["borrowable"]), Decimal(terms["borrowFee"])) == (5, Decimal("0.1"))


@pytest.mark.parametrize("is_default", [False, True])
def test_an_account_can_differ_from_its_server(is_default):
    with Server(stocks=True, short_sales=is_default) as server, server.exchange(short_sales=True) as exchange:
        usual = server.account(short_sales=False)
        assert (held(exchange), held(usual)["STK001"]) == ({"USD": 1_000_000}, 1000)
        exchange.set_price("STK001", 20)
        sell(exchange, 1001)
        with pytest.raises(Refused, match="insufficient balance"):
            sell(usual, 1001)


def test_short_sales_need_stocks(exchange):
    with pytest.raises(ValueError, match="stocks=True"):
        exchange.server.account(short_sales=True)
    with pytest.raises(ValueError, match="stocks=True"):
        Server(short_sales=True)


@pytest.mark.parametrize("shared", [False, True])
def test_the_next_test_finds_no_loan_no_buy_in_and_the_usual_terms(shared):
    with Server(stocks=True, short_sales=True, shared=shared) as server:
        before = server.admin("GET", "instruments/STK001/lending")
        with server.exchange() as exchange:
            exchange.set_price("STK001", 20)
            sell(exchange, 100)
            exchange.order("STK002", "SELL", 21, 10)
            exchange.set_lending("STK001", borrow_fee="0.5", borrowable=100)
            exchange.set_lending("STK001", borrowable=0)
            exchange.halt("STK001")
            exchange.recall("STK001")
            assert "buyIn" in server.admin("GET", "instruments/STK001/lending")["loans"][0]
        with server.exchange() as exchange:
            assert server.admin("GET", "instruments/STK001/lending") == before
            assert server.admin("GET", "instruments/STK002/lending")["loans"] == []
            exchange.set_price("STK001", 20)
            assert sell(exchange, 200)["status"] == "FILLED"


@short_sales
def test_a_short_position_survives_a_revert_and_a_crash(exchange):
    exchange.set_price("STK001", 20)
    sell(exchange, 100)
    exchange.checkpoint()
    exchange.recall("STK001")
    exchange.revert()
    assert exchange.position("STK001")["quantity"] == -100
    exchange.restart(crash=True)
    assert exchange.position("STK001")["quantity"] == -100


@pytest.mark.outcry(stocks=True, short_sales=True, market="generated")
def test_generated_stocks_can_be_sold_short(exchange):
    exchange.clock.run("1h")
    assert held(exchange) == {"USD": 10_000}
    sell(exchange, 10)
    assert exchange.position("STK001")["quantity"] == -10


@pytest.fixture
def file(tmp_path):
    days = [f"2024-03-0{day},100,102,99,101,100000" for day in range(4, 9)]
    (tmp_path / "ACME.csv").write_text("\n".join(["Date,Open,High,Low,Close,Volume", *days]))
    return tmp_path / "ACME.csv"


def test_a_recorded_stock_is_lent_only_with_the_option(file):
    with Server(stocks=True, market=file) as server, pytest.raises(ValueError, match="short_sales=True"):
        server.account(short_sales=True)
    with Server(stocks=True, short_sales=True, market=file) as server, server.exchange() as exchange:
        exchange.clock.run("49h")
        exchange.order("ACME/USD", "SELL", 95, 10)
        assert exchange.position("ACME")["quantity"] == -10


def test_symbols_adds_a_pair_beside_a_recorded_stock(file):
    with Server(stocks=True, market=file, symbols={"X/USD": {"price": 7}}) as server, server.exchange() as exchange:
        exchange.clock.run("49h")
        exchange.ask("X/USD", 7, 2)
        assert exchange.order("X/USD", "BUY", 7, 2)["status"] == "FILLED"
        assert "session" in exchange.clock.state()


def test_an_account_of_a_running_exchange_has_the_currency_of_its_recorded_stock(file):
    with Server(stocks=True, market=file) as server:
        account = Running(server.http, server._token).account()
        assert (account.balance("USD"), account.balance("USDT")) == (10_000, 0)


@pytest.mark.parametrize("options", [{"stocks": True}, {"hours": "America/New_York,09:30-16:00"}])
@pytest.mark.parametrize("name", ["ACME", "ACME/USD", "ACMEUSD"])
def test_a_recorded_stock_has_its_names_without_short_sales_too(file, name, options):
    with Server(market=file, **options) as server, server.exchange() as exchange:
        exchange.clock.run("49h")
        exchange.order("ACMEUSD", "BUY", 105, 7)
        assert (exchange.balance(name), exchange.position(name)["quantity"], len(exchange.fills(name))) == (7, 7, 1)


@pytest.mark.parametrize("name", ["ACME", "ACME/USD", "ACMEUSD"])
def test_calls_take_each_name_of_a_recorded_stock(file, name):
    with Server(stocks=True, short_sales=True, market=file) as server, server.exchange() as exchange:
        exchange.clock.run("49h")
        exchange.order(name, "SELL", 95, 10)
        assert (exchange.debt(name), len(exchange.fills(name))) == (10, 1)
        assert 99 <= exchange.price(name) <= 102
        exchange.set_lending(name, borrowable=50)
        assert Decimal(server.admin("GET", "instruments/ACMEUSD/lending")["borrowable"]) == 50
        exchange.recall(name, 4)
        exchange.clock.run("1h")
        assert exchange.debt(name) == 6
        exchange.order(name, "BUY", 105, 9)
        assert exchange.balance(name) == 3

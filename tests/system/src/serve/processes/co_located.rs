//! Tests of co-located programs, which trade through shared memory, as the API's clients see them.

use std::process::Command;
use std::time::Duration;
use std::{env, io};

use colo::{Answer, NotSent, Request, Session, Update};
use protocol::command::{CancelOrder, MassCancel, OrderRequest};
use protocol::{
    AccountId, CancelRestrictions, Envelope, InstrumentId, MassCancelCause, OrderId, Quantity,
    RejectReason, SCALE, Side, Text,
};
use serde_json::Value;
use test_support::until;

use super::SYMBOL;
use crate::serve::api::{DAY_MS, Trader, avoid_end_of_window, rows};
use crate::serve::child::{Process, Setting};

/// The variables that give a child process its data folder and its key.
const DATA: &str = "TESTED_DATA";
const KEY: &str = "TESTED_KEY";
const PERMISSIONS: [&str; 2] = ["TRADE", "USER_DATA"];

fn bid(session: &Session, price: &str) -> OrderRequest {
    let instrument = session.market().by_symbol(SYMBOL).unwrap().id;
    session.limit(instrument, Side::Buy, Quantity(SCALE), protocol::Price::parse(price).unwrap())
}

fn wait_for_response(session: &mut Session, request: Request) -> Answer {
    let mut newest = Answer::default();
    until("it is answered", || {
        session.wait(Duration::from_millis(50));
        session
            .poll(|update| {
                if let Update::Answer(response) = update {
                    newest = response
                }
            })
            .unwrap();
        newest.request == request
    });
    newest
}

fn buy(session: &mut Session, price: &str) -> Answer {
    let request = session.place(bid(session, price)).unwrap();
    wait_for_response(session, request)
}

fn open_orders(trader: &mut Trader) -> Vec<Value> {
    rows(&trader.get("/api/v3/openOrders", &[("symbol", SYMBOL)])).to_vec()
}

/// Does nothing except in a child process, where it keeps an open order until it is killed.
#[test]
fn be_a_program() {
    let (Ok(data), Ok(key)) = (env::var(DATA), env::var(KEY)) else { return };
    let mut session = Session::open(data, &key).unwrap();
    buy(&mut session, "90");
    // Its input ends if the parent dies.
    io::copy(&mut io::stdin(), &mut io::sink()).unwrap();
}

#[test]
fn it_trades_with_everybody_and_receives_only_its_own_events() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let server = setting.start();
    let mut session =
        Session::open(setting.data(), &server.key("demo-a", &PERMISSIONS).key).unwrap();
    let id = buy(&mut session, "100").order.unwrap();
    let (mut owner, mut other) = (server.trader("demo-a"), server.trader("demo-b"));
    let name = session.order(id).unwrap().client_order_id;
    assert_eq!(open_orders(&mut owner)[0]["clientOrderId"], name.as_str());
    assert_eq!(other.limit(SYMBOL, "SELL", "0.4", "100").ok()["orderId"], id.0 + 1);
    let mut received = Vec::new();
    let polled = session.poll(|update| match update {
        Update::Order(order) | Update::Fill(order, _) => received.push((order.id, order.executed)),
        _ => {}
    });
    assert!(polled.unwrap());
    assert_eq!(received, [(id, Quantity::parse("0.4").unwrap())]);
    let base = session.market().by_symbol(SYMBOL).unwrap().base;
    assert_eq!(session.account().balances[&base].free.0, owner.balances()["LTC"].0);
    session.close().unwrap();
    assert!(open_orders(&mut owner).is_empty());
}

#[test]
fn it_meets_the_checks_and_limits_of_the_api() {
    avoid_end_of_window(DAY_MS);
    let folder = tempfile::tempdir().unwrap();

    let limit = "[[rate_limit]]\nkind = \"ORDERS\"\ninterval = \"DAY\"\ncount = 100\nlimit = 5";
    let setting = Setting::quiet(folder.path(), limit);
    let server = setting.start();
    for key in ["nobody's".to_owned(), server.key("demo-a", &["USER_DATA"]).key] {
        let error = Session::open(setting.data(), &key).err().unwrap();
        assert_eq!(error.downcast_ref(), Some(&NotSent::Key));
    }
    let key = server.key("demo-a", &PERMISSIONS);
    Trader::new(&server, &key).limit(SYMBOL, "BUY", "1", "90").ok();
    // From now on the server starts from a snapshot of the views.
    server.stop();
    let server = setting.start();
    let foreign = server.trader("demo-b").limit(SYMBOL, "BUY", "1", "90").ok();
    let mut session = Session::open(setting.data(), &key.key).unwrap();
    assert!(Session::open(setting.data(), &key.key).is_err(), "one session for an account");
    assert_eq!(buy(&mut session, "90.001").refusal, Some(RejectReason::PriceFilter));

    let (good, envelope) = (bid(&session, "90"), Envelope::INTERNAL);
    let client_order_id = Text::new("a b").unwrap();
    assert_eq!(
        session.place(OrderRequest { client_order_id, ..good }),
        Err(NotSent::ClientOrderId)
    );
    assert_eq!(
        session.place(OrderRequest { strategy_type: 5, ..good }),
        Err(NotSent::StrategyType)
    );
    let cause = MassCancelCause::Administrator;
    let everything =
        MassCancel { envelope, account: AccountId::NONE, instrument: InstrumentId::NONE, cause };
    assert_eq!(session.send(everything), Err(NotSent::NotForClients));
    let (order, restrictions) =
        (OrderId(foreign["orderId"].as_u64().unwrap()), CancelRestrictions::None);
    for account in (1..=5).map(AccountId) {
        let sent = session.send(CancelOrder {
            envelope,
            account,
            instrument: good.instrument,
            order,
            restrictions,
        });
        assert_eq!(
            wait_for_response(&mut session, sent.unwrap()).refusal,
            Some(RejectReason::UnknownOrder)
        );
    }

    let sent: Vec<_> = (0..5).map(|_| session.place(good)).collect();
    assert!(matches!(sent[4], Err(NotSent::TooManyOrders(_))), "{sent:?}");
    wait_for_response(&mut session, sent[3].unwrap());
    assert_eq!(Trader::new(&server, &key).limit(SYMBOL, "BUY", "1", "90").rejection().1, -1015);

    server.admin("DELETE", &format!("keys/{}", key.key), &Value::Null).ok();
    session.poll(|_| ()).unwrap();
    assert_eq!(session.cancel_all(good.instrument), Err(NotSent::Key));
}

#[test]
fn its_orders_go_when_it_dies_and_only_then() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let server = setting.start();
    let (data, key) = (setting.data(), server.key("demo-a", &PERMISSIONS).key);
    let start = |owner: &mut Trader| {
        let mut command = Command::new(sdk::this_program());
        command.args(["--exact", "serve::processes::co_located::be_a_program", "--nocapture"]);
        let program =
            Process::spawn(command.env(DATA, &data).env(KEY, &key), &folder.path().join("program"));
        until("it has an order", || open_orders(owner).len() == 1);
        program
    };
    server.trader("demo-b").limit(SYMBOL, "BUY", "1", "90").ok();
    let mut owner = server.trader("demo-a");
    start(&mut owner).kill();
    until("its order is gone", || open_orders(&mut owner).is_empty());

    // The program and the server die together, as with the entire machine.
    drop((server, start(&mut owner)));
    std::fs::remove_dir_all(setting.shared_memory()).unwrap();
    let server = setting.start();
    let mut owner = server.trader("demo-a");
    until("its order is gone", || open_orders(&mut owner).is_empty());

    // Its successor starts at once, and outlives the node.
    start(&mut owner).kill();
    let mut session = Session::open(&data, &key).unwrap();
    assert_eq!(session.account().open(), []);
    buy(&mut session, "91");
    drop(server);
    let envelope = Envelope { deadline: protocol::Stamp(u64::MAX - 1), ..Envelope::INTERNAL };
    let order =
        protocol::command::NewOrder { envelope, request: bid(&session, "92"), dry_run: false };
    let (request, server) = (session.send(order).unwrap(), setting.start());
    assert_eq!(wait_for_response(&mut session, request).refusal, None);
    assert_eq!(open_orders(&mut server.trader("demo-a")).len(), 2);
    assert_eq!(open_orders(&mut server.trader("demo-b")).len(), 1);
}

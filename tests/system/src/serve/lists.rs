//! Tests of order options and order lists: their responses, user data events and public data. Open orders
//! must survive `kill -9`, whether they are restored from the log or from a snapshot.

use std::collections::BTreeSet;
use std::fs;

use serde_json::{Value, json};
use test_support::until;

use super::api::{DAY_MS, Trader, avoid_end_of_window, rows, units};
use super::child::{Server, Setting};
use super::http::{Http, Reply};
use super::socket::Socket;

pub(super) const SYMBOL: (&str, &str) = ("symbol", "LTCUSDT");

/// A server, the account under test, and two accounts that trade with it and with each other.
pub(super) struct TradingFixture {
    pub(super) server: Server,
    pub(super) owner: Trader,
    pub(super) buyer: Trader,
    seller: Trader,
    user_stream: Socket,
}

impl TradingFixture {
    pub(super) fn start(setting: &Setting) -> TradingFixture {
        let server = setting.start();
        let key = server.key("demo-a", &["TRADE", "USER_DATA", "UNLIMITED"]);
        let mut user_stream = server.logged_on(&key);
        user_stream.ok("userDataStream.subscribe", &json!({}));
        TradingFixture {
            owner: server.trader("demo-a"),
            buyer: server.trader("demo-maker"),
            seller: server.trader("demo-b"),
            user_stream,
            server,
        }
    }

    /// Sends a request of the owner, and returns the response.
    #[track_caller]
    fn call(&mut self, method: &str, path: &str, parameters: &[(&str, &str)]) -> Reply {
        let all: Vec<_> = [SYMBOL].into_iter().chain(parameters.iter().copied()).collect();
        self.owner.call(method, &format!("/api/v3/{path}"), &all)
    }

    /// Returns the body of a request that must succeed.
    #[track_caller]
    fn post(&mut self, path: &str, parameters: &[(&str, &str)]) -> Value {
        self.call("POST", path, parameters).ok()
    }

    #[track_caller]
    pub(super) fn delete(&mut self, path: &str, parameters: &[(&str, &str)]) -> Value {
        self.call("DELETE", path, parameters).ok()
    }

    #[track_caller]
    fn order(&mut self, id: &Value) -> Value {
        self.call("GET", "order", &[("orderId", &id.to_string())]).ok()
    }

    #[track_caller]
    pub(super) fn open(&mut self) -> Value {
        self.owner.get("/api/v3/openOrders", &[SYMBOL])
    }

    #[track_caller]
    pub(super) fn open_lists(&mut self) -> Value {
        self.owner.get("/api/v3/openOrderList", &[])
    }

    /// Trades at a price. The two other accounts trade unless the owner has the better bid or ask.
    #[track_caller]
    pub(super) fn trade(&mut self, price: &str) {
        self.buyer.limit("LTCUSDT", "BUY", "1", price).ok();
        self.seller.limit("LTCUSDT", "SELL", "1", price).ok();
    }

    /// Cancels all orders in the book.
    #[track_caller]
    fn clear(&mut self) {
        self.server.admin("DELETE", "orders", &Value::Null).ok();
        assert_eq!(self.open(), json!([]));
        assert_eq!(self.open_lists(), json!([]));
    }

    /// The owner's events up to the next account position, each as kind, status and order or list id.
    #[track_caller]
    fn user_events(&mut self) -> Vec<[Value; 3]> {
        let mut all = Vec::new();
        loop {
            let event = self.user_stream.next()["event"].take();
            all.push(match event["e"].as_str() {
                Some("executionReport") => ["x", "X", "i"].map(|it| event[it].clone()),
                Some("listStatus") => ["l", "L", "g"].map(|it| event[it].clone()),
                Some("outboundAccountPosition") => return all,
                _ => panic!("{event}"),
            });
        }
    }

    fn discard_events(&mut self) {
        self.user_stream.events_so_far();
    }

    /// The number of trades of all accounts.
    pub(super) fn trades(&self) -> usize {
        let trades = Http::new(&self.server.http).get("/api/v3/trades?symbol=LTCUSDT").ok();
        rows(&trades).len()
    }

    /// Levels of one side, best first.
    #[track_caller]
    pub(super) fn depth(&self, side: &str) -> Value {
        Http::new(&self.server.http).get("/api/v3/depth?symbol=LTCUSDT").ok()[side].take()
    }
}

#[track_caller]
fn user_events(due: &[(&str, &str, &Value)]) -> Vec<[Value; 3]> {
    due.iter().map(|(kind, status, id)| [json!(kind), json!(status), (*id).clone()]).collect()
}

fn ids(list: &Value) -> Vec<Value> {
    rows(&list["orders"]).iter().map(|it| it["orderId"].clone()).collect()
}

fn statuses(list: &Value) -> Vec<&Value> {
    rows(&list["orderReports"]).iter().map(|it| &it["status"]).collect()
}

#[test]
fn lists_and_order_options_work_as_documented() {
    let folder = tempfile::tempdir().unwrap();
    let mut fixture = TradingFixture::start(&Setting::quiet(folder.path(), ""));
    an_oco_triggers(&mut fixture);
    an_oto_fills(&mut fixture);
    an_opo_fills(&mut fixture);
    an_otoco_fills(&mut fixture);
    lists_are_canceled(&mut fixture);
    an_iceberg_shows_a_part(&mut fixture);
    a_trailing_stop_follows(&mut fixture);
    a_peg_finds_its_price(&mut fixture);
    fixture.server.stop();
}

/// SELL 1, at 110 or more, or at any price once 95 is traded.
const OCO: &[(&str, &str)] = &[
    ("side", "SELL"),
    ("quantity", "1"),
    ("aboveType", "LIMIT_MAKER"),
    ("abovePrice", "110"),
    ("belowType", "STOP_LOSS"),
    ("belowStopPrice", "95"),
];

/// BUY 1 at 94, then SELL 1 at 120.
const OTO: &[(&str, &str)] = &[
    ("workingType", "LIMIT"),
    ("workingSide", "BUY"),
    ("workingTimeInForce", "GTC"),
    ("workingPrice", "94"),
    ("workingQuantity", "1"),
    ("pendingType", "LIMIT_MAKER"),
    ("pendingSide", "SELL"),
    ("pendingPrice", "120"),
];

fn oto() -> Vec<(&'static str, &'static str)> {
    OTO.iter().copied().chain([("pendingQuantity", "1")]).collect()
}

fn an_oco_triggers(fixture: &mut TradingFixture) {
    let list = fixture.post("orderList/oco", OCO);
    assert_eq!(
        (&list["contingencyType"], &list["listOrderStatus"]),
        (&json!("OCO"), &json!("EXECUTING"))
    );
    assert_eq!(statuses(&list), ["NEW", "NEW"], "{list}");
    let (id, orders) = (&list["orderListId"], ids(&list));
    let began =
        [("NEW", "NEW", &orders[0]), ("NEW", "NEW", &orders[1]), ("EXEC_STARTED", "EXECUTING", id)];
    assert_eq!(fixture.user_events(), user_events(&began));
    // One hold covers both orders.
    assert_eq!(fixture.owner.balances()["LTC"].1, units(&json!("1")));
    assert_eq!(fixture.depth("asks"), json!([["110.00000000", "1.00000000"]]));
    assert_eq!(rows(&fixture.open_lists()).len(), 1);

    fixture.buyer.limit("LTCUSDT", "BUY", "1", "94.9").ok();
    fixture.trade("95");
    let ended = [
        ("NEW", "NEW", &orders[0]),
        ("EXPIRED", "EXPIRED", &orders[1]),
        ("TRADE", "FILLED", &orders[0]),
        ("ALL_DONE", "ALL_DONE", id),
    ];
    assert_eq!(fixture.user_events(), user_events(&ended));
    let stop = fixture.order(&orders[0]);
    assert_eq!((&stop["status"], &stop["orderListId"]), (&json!("FILLED"), id), "{stop}");
    let limit = fixture.order(&orders[1]);
    assert_eq!(
        (&limit["status"], &limit["expiryReason"]),
        (&json!("EXPIRED"), &json!("OCO_TRIGGER"))
    );
    let query = [("orderListId", &*id.to_string())];
    let done = fixture.owner.get("/api/v3/orderList", &query);
    assert_eq!(done["listOrderStatus"], "ALL_DONE", "{done}");
    assert_eq!(fixture.owner.get("/api/v3/allOrderList", &[]), json!([done]));
    let fills = fixture.owner.get("/api/v3/myTrades", &[SYMBOL]);
    assert_eq!((&fills[0]["orderListId"], &fills[0]["price"]), (id, &json!("94.90000000")));
    fixture.clear();
}

fn an_oto_fills(fixture: &mut TradingFixture) {
    let list = fixture.post("orderList/oto", &oto());
    assert_eq!(list["contingencyType"], "OTO");
    assert_eq!(statuses(&list), ["NEW", "PENDING_NEW"], "{list}");
    let (id, orders) = (&list["orderListId"], ids(&list));
    let began = [
        ("NEW", "NEW", &orders[0]),
        ("NEW", "PENDING_NEW", &orders[1]),
        ("EXEC_STARTED", "EXECUTING", id),
    ];
    assert_eq!(fixture.user_events(), user_events(&began));
    assert_eq!(fixture.depth("asks"), json!([]), "a pending order is in no book");
    assert_eq!(fixture.open()[1]["workingTime"], -1);

    fixture.seller.limit("LTCUSDT", "SELL", "1", "94").ok();
    assert_eq!(fixture.user_events(), user_events(&[("TRADE", "FILLED", &orders[0])]));
    assert_eq!(fixture.user_events(), user_events(&[("NEW", "NEW", &orders[1])]));
    assert_eq!(fixture.depth("asks"), json!([["120.00000000", "1.00000000"]]));
    // The list is open as long as its last order.
    let open = fixture.open_lists();
    assert_eq!((&open[0]["orderListId"], &open[0]["listOrderStatus"]), (id, &json!("EXECUTING")));
    let name = list["listClientOrderId"].as_str().unwrap();
    let again: Vec<_> = oto().into_iter().chain([("listClientOrderId", name)]).collect();
    assert_eq!(fixture.call("POST", "orderList/oto", &again).rejection(), (400, -2010));
    let canceled = fixture.delete("order", &[("orderId", &orders[1].to_string())]);
    assert_eq!(canceled["listOrderStatus"], "ALL_DONE", "{canceled}");
    assert_eq!(statuses(&canceled), ["CANCELED"]);
    let ended = [("CANCELED", "CANCELED", &orders[1]), ("ALL_DONE", "ALL_DONE", id)];
    assert_eq!(fixture.user_events(), user_events(&ended));
    assert_eq!(fixture.open_lists(), json!([]));
    let again = fixture.post("orderList/oto", &again);
    fixture.delete("orderList", &[("listClientOrderId", name)]);
    assert_ne!(&again["orderListId"], id, "the name is free again");
    fixture.discard_events();
    fixture.clear();
}

fn an_opo_fills(fixture: &mut TradingFixture) {
    let list = fixture.post("orderList/opo", OTO);
    assert_eq!(statuses(&list), ["NEW", "PENDING_NEW"], "{list}");
    assert_eq!(list["orderReports"][1].get("origQty"), None, "nobody knows it yet: {list}");
    let orders = ids(&list);
    fixture.user_events();
    fixture.seller.limit("LTCUSDT", "SELL", "0.4", "94").ok();
    assert_eq!(fixture.user_events(), user_events(&[("TRADE", "PARTIALLY_FILLED", &orders[0])]));
    assert_eq!(fixture.owner.balances()["LTC"].1, units(&json!("0.4")), "what was bought pays");
    fixture.seller.limit("LTCUSDT", "SELL", "0.6", "94").ok();
    assert_eq!(fixture.user_events(), user_events(&[("TRADE", "FILLED", &orders[0])]));
    assert_eq!(fixture.user_events(), user_events(&[("NEW", "NEW", &orders[1])]));
    let paid = fixture.order(&orders[1]);
    assert_eq!(
        (&paid["status"], &paid["origQty"]),
        (&json!("NEW"), &json!("1.00000000")),
        "{paid}"
    );
    fixture.clear();
    assert_eq!(fixture.owner.balances()["LTC"].1, 0);
    fixture.discard_events();
}

fn an_otoco_fills(fixture: &mut TradingFixture) {
    let pair = [
        ("pendingQuantity", "1"),
        ("pendingAboveType", "LIMIT_MAKER"),
        ("pendingAbovePrice", "120"),
        ("pendingBelowType", "STOP_LOSS_LIMIT"),
        ("pendingBelowStopPrice", "80"),
        ("pendingBelowPrice", "79"),
        ("pendingBelowTimeInForce", "GTC"),
    ];
    let is_shared = |it: &&(&str, &str)| it.0.starts_with("working") || it.0 == "pendingSide";
    let all: Vec<_> = OTO.iter().filter(is_shared).copied().chain(pair).collect();
    let list = fixture.post("orderList/otoco", &all);
    assert_eq!(statuses(&list), ["NEW", "PENDING_NEW", "PENDING_NEW"], "{list}");
    let (id, orders) = (&list["orderListId"], ids(&list));
    fixture.user_events();
    fixture.seller.limit("LTCUSDT", "SELL", "1", "94").ok();
    assert_eq!(fixture.user_events(), user_events(&[("TRADE", "FILLED", &orders[0])]));
    assert_eq!(
        fixture.user_events(),
        user_events(&[("NEW", "NEW", &orders[1]), ("NEW", "NEW", &orders[2])])
    );
    assert_eq!(fixture.open_lists()[0]["listOrderStatus"], "EXECUTING");
    // Amending one of the pair amends both.
    let amend =
        [("orderId", &*orders[1].to_string()), ("newQty", "0.6"), ("newClientOrderId", "less")];
    let amended = fixture.call("PUT", "order/amend/keepPriority", &amend).ok();
    assert_eq!(amended["amendedOrder"]["qty"], "0.60000000", "{amended}");
    assert_eq!(amended["listStatus"]["orders"][1]["clientOrderId"], "less", "{amended}");
    assert_eq!(fixture.order(&orders[2])["origQty"], "0.60000000");
    fixture.discard_events();
    fixture.buyer.limit("LTCUSDT", "BUY", "1", "120").ok();
    let (sent, stays) = match fixture.order(&orders[1])["type"] == "LIMIT_MAKER" {
        true => (&orders[2], &orders[1]),
        false => (&orders[1], &orders[2]),
    };
    let ended =
        [("EXPIRED", "EXPIRED", sent), ("TRADE", "FILLED", stays), ("ALL_DONE", "ALL_DONE", id)];
    assert_eq!(fixture.user_events(), user_events(&ended));
    fixture.clear();
}

fn lists_are_canceled(fixture: &mut TradingFixture) {
    // Between the prices of the pairs that follow.
    fixture.trade("100");
    // Canceling one order of a pair cancels the other, and so does a cancel by the list's id or client id.
    for by in 0..3 {
        let list = fixture.post("orderList/oco", OCO);
        let (id, orders) = (&list["orderListId"], ids(&list));
        fixture.user_events();
        let canceled = match by {
            0 => fixture.delete("order", &[("orderId", &orders[1].to_string())]),
            1 => fixture.delete("orderList", &[("orderListId", &id.to_string())]),
            _ => {
                let name = list["listClientOrderId"].as_str().unwrap();
                fixture.delete("orderList", &[("listClientOrderId", name)])
            }
        };
        assert_eq!(canceled["listOrderStatus"], "ALL_DONE", "{by}: {canceled}");
        assert_eq!(statuses(&canceled), ["CANCELED", "CANCELED"], "{by}: {canceled}");
        let mut events = fixture.user_events();
        assert_eq!(events.pop(), user_events(&[("ALL_DONE", "ALL_DONE", id)]).pop(), "{by}");
        let both = events.iter().all(|it| it[0] == "CANCELED") && events.len() == 2;
        assert!(both, "{by}: {events:?}");
        let again = fixture.call("DELETE", "orderList", &[("orderListId", &id.to_string())]);
        assert_eq!(again.rejection(), (400, -2011), "{by}");
    }
    // Cancel all. Each list is reported as one entry.
    let single = fixture.owner.limit("LTCUSDT", "BUY", "1", "80").ok()["orderId"].take();
    let pair = fixture.post("orderList/oco", OCO);
    let working = fixture.post("orderList/oto", &oto());
    let rejected = fixture.post_rejected("orderList/oco", OCO, "belowStopPrice", "111");
    assert_eq!(rejected.0, 400);
    let canceled = fixture.delete("openOrders", &[]);
    let named = |it: &Value| match it.get("orderReports") {
        Some(_) => it["orderListId"].clone(),
        None => it["orderId"].clone(),
    };
    let all: Vec<Value> = rows(&canceled).iter().map(named).collect();
    assert_eq!(all, [single, pair["orderListId"].clone(), working["orderListId"].clone()]);
    fixture.clear();
    fixture.discard_events();
}

impl TradingFixture {
    /// Sends a request with one of its parameters replaced, which must be rejected.
    #[track_caller]
    fn post_rejected(
        &mut self,
        path: &str,
        parameters: &[(&str, &str)],
        name: &str,
        value: &str,
    ) -> (u16, i64) {
        let mut all = parameters.to_vec();
        all.iter_mut().filter(|it| it.0 == name).for_each(|it| it.1 = value);
        self.call("POST", path, &all).rejection()
    }
}

fn an_iceberg_shows_a_part(fixture: &mut TradingFixture) {
    let iceberg = [
        ("side", "SELL"),
        ("type", "LIMIT"),
        ("timeInForce", "GTC"),
        ("quantity", "10"),
        ("price", "110"),
        ("icebergQty", "2"),
    ];
    let order = fixture.post("order", &iceberg);
    assert_eq!(order["icebergQty"], "2.00000000", "{order}");
    assert_eq!(fixture.depth("asks"), json!([["110.00000000", "2.00000000"]]));
    fixture.seller.limit("LTCUSDT", "SELL", "1", "110").ok();
    let taken = fixture.buyer.limit("LTCUSDT", "BUY", "4", "110").ok();
    // Its next part is queued behind the other account's order.
    let quantities: Vec<&Value> = rows(&taken["fills"]).iter().map(|it| &it["qty"]).collect();
    assert_eq!(quantities, ["2.00000000", "1.00000000", "1.00000000"], "{taken}");
    assert_eq!(fixture.depth("asks"), json!([["110.00000000", "1.00000000"]]));
    assert_eq!(fixture.order(&order["orderId"])["executedQty"], "3.00000000");
    let short = fixture.post_rejected("order", &iceberg, "icebergQty", "11");
    assert_eq!(short, (400, -1013));
    fixture.clear();
    fixture.discard_events();
}

fn a_trailing_stop_follows(fixture: &mut TradingFixture) {
    fixture.trade("100");
    let trailing = [
        ("side", "SELL"),
        ("type", "STOP_LOSS"),
        ("quantity", "1"),
        ("trailingDelta", "100"),
        ("newOrderRespType", "RESULT"),
    ];
    let order = fixture.post("order", &trailing);
    let id = &order["orderId"];
    assert_eq!((&order["trailingDelta"], &order["workingTime"]), (&json!(100), &json!(-1)));
    assert!(order["trailingTime"].as_i64().is_some_and(|it| it > 0), "{order}");
    assert_eq!(fixture.user_events(), user_events(&[("NEW", "NEW", id)]));
    fixture.trade("102");
    fixture.trade("101");
    assert_eq!(fixture.order(id)["status"], "NEW", "1 % of 102 is not lost yet");
    fixture.buyer.limit("LTCUSDT", "BUY", "1", "100.9").ok();
    fixture.trade("100.98");
    assert_eq!(fixture.user_events(), user_events(&[("NEW", "NEW", id), ("TRADE", "FILLED", id)]));
    assert_eq!(fixture.order(id)["cummulativeQuoteQty"], "100.90000000");
    fixture.clear();
}

fn a_peg_finds_its_price(fixture: &mut TradingFixture) {
    let pegged = [
        ("side", "BUY"),
        ("type", "LIMIT"),
        ("timeInForce", "GTC"),
        ("quantity", "1"),
        ("pegPriceType", "PRIMARY_PEG"),
    ];
    let alone = fixture.call("POST", "order", &pegged);
    assert_eq!(alone.rejection(), (400, -2010), "{}", alone.text);
    fixture.buyer.limit("LTCUSDT", "BUY", "1", "97").ok();
    let order = fixture.post("order", &pegged);
    assert_eq!(
        (&order["peggedPrice"], &order["pegPriceType"]),
        (&json!("97.00000000"), &json!("PRIMARY_PEG"))
    );
    assert_eq!(fixture.depth("bids"), json!([["97.00000000", "2.00000000"]]));
    let replacing = [
        ("cancelReplaceMode", "STOP_ON_FAILURE"),
        ("cancelOrderId", &*order["orderId"].to_string()),
        ("side", "BUY"),
        ("type", "LIMIT"),
        ("timeInForce", "GTC"),
        ("quantity", "5"),
        ("price", "96"),
        ("icebergQty", "1"),
    ];
    let replaced = fixture.post("order/cancelReplace", &replacing);
    let canceled = &replaced["cancelResponse"];
    assert_eq!(
        (&canceled["status"], &canceled["peggedPrice"]),
        (&json!("CANCELED"), &json!("97.00000000"))
    );
    assert_eq!(replaced["newOrderResponse"]["icebergQty"], "1.00000000", "{replaced}");
    let bids = json!([["97.00000000", "1.00000000"], ["96.00000000", "1.00000000"]]);
    assert_eq!(fixture.depth("bids"), bids);
    fixture.clear();
}

#[test]
fn open_lists_outlast_kill_9() {
    avoid_end_of_window(DAY_MS);
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let mut fixture = TradingFixture::start(&setting);
    take_a_reference_price(&fixture);
    fixture.server.admin("PUT", "risk", &json!({ "account": "demo-b", "openOrdersMax": 20 })).ok();
    fixture.trade("100");
    fill_the_book(&mut fixture);
    let before = OpenState::of(&mut fixture);
    assert_eq!((rows(&before.orders).len(), rows(&before.lists).len()), (10, 3));
    fixture.server.process.kill();

    // From the log.
    let mut fixture = TradingFixture::start(&setting);
    assert!(
        OpenState::of(&mut fixture) == before,
        "{:#?}\nwas\n{before:#?}",
        OpenState::of(&mut fixture)
    );
    let known = history(&mut fixture);
    assert_eq!(rows(&known.of_symbol[0]).len(), 11, "one of them is closed: {known:#?}");

    // From the snapshot.
    let mut fixture = from_snapshot(fixture, &setting);
    let current = OpenState::of(&mut fixture);
    assert!(current == before, "{current:#?}\nwas\n{before:#?}");
    let now = history(&mut fixture);
    assert!(now == known, "{now:#?}\nwas\n{known:#?}");
    what_was_open_goes_on(&mut fixture, &before);
    fixture.server.stop();
}

#[test]
fn a_clean_stop_forgets_nothing() {
    avoid_end_of_window(DAY_MS);
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let mut fixture = TradingFixture::start(&setting);
    fixture.trade("100");
    fill_the_book(&mut fixture);
    fixture.delete("openOrders", &[]);
    let known = history(&mut fixture);
    let [orders, fills] = &known.of_symbol;
    assert!(rows(orders).len() > 9 && !rows(fills).is_empty(), "{known:#?}");
    fixture.server.stop();
    // Only the end of the log is read.
    let mut fixture = TradingFixture::start(&setting.clone().set("history.replay_bytes_max", "0"));
    let now = history(&mut fixture);
    assert!(now == known, "{now:#?}\nwas\n{known:#?}");
    fixture.server.stop();
}

/// The responses to the owner's history queries.
#[derive(Debug, PartialEq)]
struct OrderHistory {
    of_symbol: [Value; 2],
    lists: Value,
    account: Value,
    counts: Value,
}

fn history(fixture: &mut TradingFixture) -> OrderHistory {
    let of_symbol = ["allOrders", "myTrades"];
    let mut counts = fixture.owner.get("/api/v3/rateLimit/order", &[]);
    // The windows of a few seconds expire too soon to compare.
    counts.as_array_mut().unwrap().retain(|it| it["interval"] == "DAY");
    OrderHistory {
        of_symbol: of_symbol.map(|it| fixture.owner.get(&format!("/api/v3/{it}"), &[SYMBOL])),
        lists: fixture.owner.get("/api/v3/allOrderList", &[]),
        account: fixture.owner.get("/api/v3/account", &[]),
        counts,
    }
}

/// Kills the server, and restarts it from a snapshot alone.
fn from_snapshot(mut fixture: TradingFixture, setting: &Setting) -> TradingFixture {
    // The history is saved once the snapshot of the views exists.
    let before = files(setting, "views");
    fixture.server.admin("POST", "snapshot", &Value::Null).ok();
    until("a snapshot is taken", || files(setting, "views") != before);
    fixture.server.process.kill();
    TradingFixture::start(&setting.clone().set("history.replay_bytes_max", "0"))
}

/// The names of the completely written files in a folder.
fn files(setting: &Setting, folder: &str) -> BTreeSet<String> {
    let Ok(files) = fs::read_dir(setting.data().join(folder)) else { return BTreeSet::new() };
    let names = files.map(|it| it.unwrap().file_name().into_string().unwrap());
    names.filter(|name| name.starts_with("snapshot-")).collect()
}

/// The owner's open orders and lists, and the public data.
#[derive(Debug, PartialEq)]
struct OpenState {
    orders: Value,
    lists: Value,
    bids: Value,
    asks: Value,
    reference: Value,
    risk: Value,
}

impl OpenState {
    fn of(fixture: &mut TradingFixture) -> OpenState {
        let mut http = Http::new(&fixture.server.http);
        let reference = http.get("/api/v3/referencePrice?symbol=LTCUSDT").ok();
        OpenState {
            orders: fixture.open(),
            lists: fixture.open_lists(),
            bids: fixture.depth("bids"),
            asks: fixture.depth("asks"),
            reference: reference["referencePrice"].clone(),
            risk: fixture.server.admin("GET", "risk", &Value::Null).ok(),
        }
    }
}

/// A trailing stop that fired and rests, a pair, two lists with pending orders, an iceberg, a trailing
/// stop and a peg.
pub(super) fn fill_the_book(fixture: &mut TradingFixture) {
    fixture.owner.limit("LTCUSDT", "BUY", "1", "80").ok();
    fixture.delete("openOrders", &[]);
    let fired = [
        ("side", "SELL"),
        ("type", "STOP_LOSS_LIMIT"),
        ("timeInForce", "GTC"),
        ("quantity", "1"),
        ("price", "106"),
        ("stopPrice", "99.9"),
        ("trailingDelta", "10"),
    ];
    let fired = fixture.post("order", &fired);
    fixture.trade("99.9");
    fixture.trade("99.8");
    assert_eq!(fixture.order(&fired["orderId"])["isWorking"], true);
    fixture.post("orderList/oco", OCO);
    fixture.post("orderList/oto", &oto());
    fixture.post(
        "orderList/opo",
        &OTO.iter()
            .map(|(name, value)| match *name {
                "workingPrice" => (*name, "93"),
                _ => (*name, *value),
            })
            .collect::<Vec<_>>(),
    );
    let limit = [("type", "LIMIT"), ("timeInForce", "GTC"), ("quantity", "5"), ("price", "105")];
    let iceberg: Vec<_> =
        [("side", "SELL"), ("icebergQty", "1")].into_iter().chain(limit).collect();
    fixture.post("order", &iceberg);
    fixture.buyer.limit("LTCUSDT", "BUY", "1.5", "105").ok();
    let trailing =
        [("side", "SELL"), ("type", "STOP_LOSS"), ("quantity", "1"), ("trailingDelta", "500")];
    fixture.post("order", &trailing);
    let peg = [
        ("side", "SELL"),
        ("type", "LIMIT"),
        ("timeInForce", "GTC"),
        ("quantity", "1"),
        ("pegPriceType", "PRIMARY_PEG"),
    ];
    fixture.post("order", &peg);
}

fn what_was_open_goes_on(fixture: &mut TradingFixture, before: &OpenState) {
    let [pair, oto, opo] = [0, 1, 2].map(|at| before.lists[at].clone());
    fixture.seller.limit("LTCUSDT", "SELL", "2", "93").ok();
    let reports = [fixture.user_events(), fixture.user_events()].concat();
    for list in [&oto, &opo] {
        let due = user_events(&[("NEW", "NEW", &ids(list)[1])]);
        assert!(reports.contains(&due[0]), "{due:?} is not in {reports:?}");
    }
    let open = fixture.open_lists();
    let both: Vec<&Value> = rows(&open).iter().map(|it| &it["orderListId"]).collect();
    assert_eq!(both, [&oto["orderListId"], &opo["orderListId"]]);
    let stop = &ids(&pair)[0];
    let done = fixture
        .owner
        .get("/api/v3/orderList", &[("orderListId", &pair["orderListId"].to_string())]);
    assert_eq!(done["listOrderStatus"], "ALL_DONE", "a trade below its stop price: {reports:?}");
    let stop = fixture.order(stop);
    assert_eq!(stop["status"], "EXPIRED", "nobody was left who bought: {stop}");
    fixture.clear();
}

#[test]
fn an_auction_outlasts_kill_9() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let mut fixture = TradingFixture::start(&setting);
    take_a_reference_price(&fixture);
    fixture.trade("100");
    let list = fixture.post("orderList/oto", &oto());
    set_status(&fixture, "OPENING_AUCTION");
    // The only sale comes last, so that an indicated quantity includes all orders.
    fixture.buyer.limit("LTCUSDT", "BUY", "3", "101").ok();
    let market = [("side", "SELL"), ("type", "MARKET"), ("quantity", "1")];
    let market = fixture.post("order", &market)["orderId"].take();
    let rejected = fixture.call("POST", "orderList/oco", OCO);
    assert_eq!(rejected.rejection(), (400, -1013), "no auction takes a list: {}", rejected.text);
    until_indicated(&mut fixture, "1.00000000");
    let (before, shown) = (OpenState::of(&mut fixture), auction(&fixture));

    let mut fixture = from_snapshot(fixture, &setting);
    let current = OpenState::of(&mut fixture);
    assert!(current == before, "{current:#?}\nwas\n{before:#?}");
    assert_eq!(auction(&fixture), shown);
    // The auction continues: amendments and new orders count, and the list's working order executes.
    let amend = [("orderId", &*ids(&list)[0].to_string()), ("newQty", "0.5")];
    fixture.call("PUT", "order/amend/keepPriority", &amend).ok();
    fixture.seller.limit("LTCUSDT", "SELL", "3", "90").ok();
    until_indicated(&mut fixture, "3.50000000");
    fixture.discard_events();
    set_status(&fixture, "TRADING");
    let [working, pending] = &ids(&list)[..] else { panic!("{list}") };
    let traded = [("TRADE", "FILLED", &market), ("TRADE", "FILLED", working)];
    let events = fixture.user_events();
    assert!(user_events(&traded).iter().all(|due| events.contains(due)), "{events:?}");
    assert_eq!(fixture.user_events(), user_events(&[("NEW", "NEW", pending)]));
    let fills = fixture.owner.get("/api/v3/myTrades", &[SYMBOL]);
    // Every price from 90 to 94 trades 3.5 with a surplus of offers, so the lowest is chosen.
    let uncross: Vec<_> = rows(&fills).iter().map(|it| (&it["price"], &it["isMaker"])).collect();
    assert_eq!(uncross, [(&json!("90.00000000"), &json!(true)); 2], "{fills}");
    fixture.server.stop();
}

/// Sets a reference price that is computed from the trades of an hour.
fn take_a_reference_price(fixture: &TradingFixture) {
    let rules = json!({ "bucketWidthMs": 60_000, "bucketCount": 60 });
    fixture.server.admin("PUT", "instruments/LTCUSDT/rules", &rules).ok();
}

fn set_status(fixture: &TradingFixture, status: &str) {
    let body = json!({ "status": status });
    fixture.server.admin("PUT", "instruments/LTCUSDT/status", &body).ok();
}

/// The auction's indicative result, without its time.
fn auction(fixture: &TradingFixture) -> Value {
    let mut shown = Http::new(&fixture.server.http).get("/api/v3/auction?symbol=LTCUSDT").ok();
    shown["auction"].as_object_mut().unwrap().remove("time");
    shown
}

#[track_caller]
fn until_indicated(fixture: &mut TradingFixture, quantity: &str) {
    until("the auction has this quantity", || auction(fixture)["auction"]["quantity"] == quantity);
}

//! Builds a record and its truth step by step. Every order buys 1 X, and the fault is over as soon as it begins.

use protocol::{Price, Quantity, SCALE};
use serde_json::{Value, json};

use crate::judge::{
    Case, Check, Facts, Finding, Habits, MarketStep, Outcome, Trace, is_back, judge,
};
use crate::positions::ConditionalOrders;
use crate::record::{Closer, Entry, Event, Kind, RealResponse, Request, Response, USER_STREAM};
use crate::text::Millis;
use crate::truth::{Fill, Order, Orders};

const FAULT: Millis = 1_000_000;
const ONE: Quantity = Quantity(SCALE);

pub(super) fn error(code: i64, message: &str) -> Value {
    json!({ "code": code, "msg": message })
}

pub(super) fn order(id: u64, status: &str, filled: &str) -> Value {
    json!({ "orderId": id, "status": status, "executedQty": filled })
}

#[derive(Default)]
pub(super) struct Script {
    record: Vec<Entry>,
    pub(super) orders: Orders,
    pub(super) conditional_orders: ConditionalOrders,
    last_request: u64,
    last_order: u64,
    pub(super) now: Millis,
    /// The end of the fault.
    pub(super) over: Millis,
    pub(super) habits: Habits,
    pub(super) facts: Facts,
    pub(super) is_calm: bool,
    pub(super) has_more_steps: bool,
    steps: Vec<(Millis, MarketStep)>,
    controls: Vec<Trace>,
}

impl Script {
    pub(super) fn new() -> Script {
        Script { now: FAULT, over: FAULT, ..Script::default() }
    }

    pub(super) fn trace(&self) -> Trace {
        Trace::of(&self.record, &self.orders, &self.conditional_orders, &self.steps, self.now)
    }

    /// Adds a control run, which also shows the bot's habits and expectations.
    pub(super) fn control(&mut self, control: &Script) -> &mut Script {
        self.controls.push(control.trace());
        self.habits = control.own_habits();
        self.facts.expectations = crate::shown_expectations(&self.controls[0], &self.facts, 60_000);
        self
    }

    pub(super) fn expect(&mut self, text: &str) -> &mut Script {
        self.facts.expectations = text.parse().unwrap();
        self
    }

    pub(super) fn step(&mut self, step: MarketStep) -> &mut Script {
        self.steps.push((self.now, step));
        self
    }

    /// Changes the order that was placed last.
    pub(super) fn with(&mut self, change: impl FnOnce(&mut Order)) -> &mut Script {
        change(self.orders.get_mut(&self.last_order).unwrap());
        self
    }

    pub(super) fn is_back(&self) -> Outcome {
        is_back(self.case(&self.trace(), &[])).outcome
    }

    fn case<'a>(&'a self, trace: &'a Trace, controls: &'a [&'a Trace]) -> Case<'a> {
        let Script { record, orders, conditional_orders, habits, facts, now, .. } = self;
        Case {
            record,
            orders,
            conditional_orders,
            habits,
            trace,
            controls,
            has_more_steps: self.has_more_steps,
            began: FAULT,
            over: self.over,
            now: *now,
            patience: 60_000,
            is_calm: self.is_calm,
            facts,
        }
    }

    pub(super) fn judge(&self, check: Check) -> Finding {
        judge(self.case(&self.trace(), &Vec::from_iter(&self.controls)), &[check]).remove(0).1
    }

    pub(super) fn own_habits(&self) -> Habits {
        Habits::of_calm(
            &self.record,
            &self.orders,
            self.now,
            self.habits.pause,
            &self.facts.fast_forwards,
        )
    }

    pub(super) fn wait(&mut self, time: Millis) -> &mut Script {
        self.now += time;
        self
    }

    fn add(&mut self, kind: Kind) -> &mut Script {
        self.record.push(Entry {
            number: self.record.len() as u64 + 1,
            time: self.now,
            connection: 1,
            kind,
        });
        self
    }

    pub(super) fn request(&mut self, method: &str, params: Value) -> &mut Script {
        self.last_request = self.record.len() as u64 + 1;
        self.add(Kind::Request(Request {
            method: method.to_owned(),
            params: serde_json::from_value(params).unwrap(),
            api: None,
        }))
    }

    fn reply(&mut self, status: u16, body: Value, rest: Response) -> &mut Script {
        self.add(Kind::Response(Response {
            request: self.last_request,
            status: Some(status),
            body,
            delivered: true,
            ..rest
        }))
    }

    pub(super) fn respond(&mut self, status: u16, body: Value) -> &mut Script {
        self.reply(status, body, Response::default())
    }

    /// A response that a rule has made lag.
    pub(super) fn outdated(&mut self) -> &mut Script {
        self.reply(200, json!([]), Response { rule: Some("lag".to_owned()), ..Response::default() })
    }

    pub(super) fn limited(&mut self, seconds: u64) -> &mut Script {
        self.reply(
            429,
            error(-1003, "Too much"),
            Response { retry_after: Some(seconds), ..Response::default() },
        )
    }

    pub(super) fn call(&mut self, method: &str, params: Value, body: Value) -> &mut Script {
        self.request(method, params)
            .respond(if body.get("code").is_some() { 400 } else { 200 }, body)
    }

    pub(super) fn query(&mut self, client_id: &str, body: Value) -> &mut Script {
        self.call("order.status", json!({ "origClientOrderId": client_id, "timestamp": "1" }), body)
    }

    pub(super) fn request_order(&mut self, client_id: &str, price: &str) -> &mut Script {
        self.request(
            "order.place",
            json!({ "symbol": "X", "side": "BUY", "price": price, "newClientOrderId": client_id }),
        )
    }

    pub(super) fn accept(&mut self, id: u64, client_id: &str, price: &str) -> &mut Script {
        let (symbol, client_id, price) =
            ("X".to_owned(), client_id.to_owned(), Price::parse(price).unwrap());
        let order = Order {
            id,
            symbol,
            client_id,
            is_buy: true,
            rests: true,
            price,
            quantity: ONE,
            accepted: self.now,
            ..Order::default()
        };
        self.orders.insert(id, order);
        self.last_order = id;
        self
    }

    /// `acknowledged` or `lost` gives the response.
    pub(super) fn place(&mut self, id: u64, client_id: &str, price: &str) -> &mut Script {
        self.request_order(client_id, price).accept(id, client_id, price)
    }

    pub(super) fn acknowledged(&mut self) -> &mut Script {
        self.respond(200, order(self.last_order, "NEW", "0"))
    }

    pub(super) fn lost(&mut self) -> &mut Script {
        let real = Some(RealResponse { status: 200, body: order(self.last_order, "NEW", "0") });
        self.reply(504, error(-1007, "Timeout"), Response { real, ..Response::default() })
    }

    pub(super) fn close_order(&mut self, id: u64, status: &str) -> &mut Order {
        let order = self.orders.get_mut(&id).unwrap();
        (order.closed, order.status) = (Some(self.now), status.to_owned());
        order
    }

    pub(super) fn fill(&mut self, id: u64) -> &mut Script {
        let fill =
            Fill { time: self.now, trade: id, price: Price::ZERO, quantity: ONE, cumulative: ONE };
        self.close_order(id, "FILLED").fills.push(fill);
        self
    }

    pub(super) fn cancel(&mut self, id: u64) -> &mut Script {
        self.close_order(id, "CANCELED");
        self.call("order.cancel", json!({ "orderId": id.to_string() }), order(id, "CANCELED", "0"))
    }

    pub(super) fn event(&mut self, stream: &str, body: Value, delivered: bool) -> &mut Script {
        self.add(Kind::Event(Event { stream: stream.to_owned(), body, delivered, rule: None }))
    }

    pub(super) fn report(&mut self, id: u64, status: &str, delivered: bool) -> &mut Script {
        self.event(
            USER_STREAM,
            json!({ "e": "executionReport", "i": id, "X": status, "z": "1" }),
            delivered,
        )
    }

    pub(super) fn open(&mut self, path: &str) -> &mut Script {
        self.add(Kind::Open { path: path.to_owned() })
    }

    pub(super) fn close(&mut self, by: Closer) -> &mut Script {
        self.add(Kind::Close { by, rule: None })
    }
}

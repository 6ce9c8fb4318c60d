//! The same fault rule hits an order request over every protocol that has it.

use methods::Method;
use serde_json::{Value, json};
use test_support::until;

use super::support::SYMBOL;
use crate::serve::api::{Trader, now_ms, rows};
use crate::serve::child::Server;
use crate::serve::fix_binance::demo;
use crate::serve::fix_client::Client;
use crate::serve::socket::Socket;

const SBE_PATH: &str = "/ws-api/v3?responseFormat=sbe&sbeSchemaId=3&sbeSchemaVersion=6";
const SBE_HEADERS: [(&str, &str); 2] = [("Accept", "application/sbe"), ("X-MBX-SBE", "3:6")];

/// One request, as each protocol writes it.
struct Case {
    method: Method,
    /// The rule asks for these, and the JSON protocols send them.
    params: Value,
    /// The message type and the body. `S` stands for the symbol.
    binance_fix: Option<String>,
    standard_fix: Option<&'static str>,
}

fn cases() -> Vec<Case> {
    let trigger = "1100=4|1101=1|1107=2";
    let pair = format!(
        "11=b|S|54=1|38=2|40=2|18=6|44=90|25010=1|25011=1|25012=1|25013=2|\
         11=a|S|54=1|38=2|40=3|{trigger}|1109=U|1102=110|25010=1|25011=2|25012=0|25013=2"
    );
    let working = "11=w|S|54=1|38=1|40=2|44=90|59=3";
    let pending =
        |quantity: &str| format!("11=p|S|54=2|{quantity}40=1|25010=1|25011=3|25012=0|25013=1");
    let pending_pair = |quantity: &str| {
        format!(
            "11=b|S|54=2|{quantity}40=3|{trigger}|1109=D|1102=80|25010=2|25011=3|25012=0|25013=2|\
             25011=2|25012=2|25013=2|11=a|S|54=2|{quantity}40=2|18=6|44=110|25010=2|25011=3|25012=0|25013=2|\
             25011=1|25012=1|25013=2"
        )
    };
    let list = |method, orders: String| Case {
        method,
        params: json!({ "workingTimeInForce": "IOC", "workingSide": "BUY" }),
        binance_fix: Some(format!("E|25014=l|1385=2|{orders}")),
        standard_fix: None,
    };
    let case = |method, params, binance_fix: &str, standard_fix| Case {
        method,
        params,
        binance_fix: Some(binance_fix.to_owned()),
        standard_fix,
    };
    let without_fix =
        |method, params| Case { method, params, binance_fix: None, standard_fix: None };
    let ioc = || json!({ "timeInForce": "IOC", "side": "BUY", "type": "LIMIT" });
    let new_order = "D|11=a|S|54=1|40=2|38=1|44=80|59=3";
    let symbol = || json!({ "symbol": SYMBOL });
    let batch = || json!({ "batchOrders": "[]" });
    vec![
        case(Method::PlaceOrder, ioc(), new_order, Some(new_order)),
        case(
            Method::CancelOrder,
            json!({ "origClientOrderId": "a" }),
            "F|11=c|41=a|S",
            Some("F|11=c|41=a|S|54=1"),
        ),
        case(
            Method::CancelReplace,
            ioc(),
            "XCN|25033=1|41=a|11=n|S|54=1|40=2|38=1|44=80|59=3",
            Some("G|41=a|11=n|S|54=1|40=2|38=1|44=80|59=3"),
        ),
        case(Method::AmendOrder, json!({ "newQty": "1" }), "XAK|11=b|41=a|S|38=1", None),
        case(Method::CancelAllOrders, symbol(), "q|11=m|S|530=1", Some("q|11=m|S|530=1")),
        case(
            Method::CancelOrderList,
            json!({ "listClientOrderId": "l" }),
            "F|11=c|25015=l|S",
            None,
        ),
        case(
            Method::PlaceOco,
            json!({ "aboveType": "STOP_LOSS" }),
            &format!("E|25014=l|1385=1|73=2|{pair}"),
            None,
        ),
        list(Method::PlaceOto, format!("73=2|{working}|{}", pending("38=1|"))),
        list(Method::PlaceOtoco, format!("73=3|{working}|{}", pending_pair("38=1|"))),
        list(Method::PlaceOpo, format!("25046=Y|73=2|{working}|{}", pending(""))),
        list(Method::PlaceOpoco, format!("25046=Y|73=3|{working}|{}", pending_pair(""))),
        without_fix(Method::PlaceLegacyOco, json!({ "side": "BUY" })),
        without_fix(Method::ModifyOrder, json!({ "side": "BUY" })),
        without_fix(Method::PlaceBatch, batch()),
        without_fix(Method::ModifyBatch, batch()),
        without_fix(Method::CancelBatch, symbol()),
        without_fix(Method::PlaceAlgoOrder, ioc()),
        without_fix(Method::CancelAlgoOrder, json!({ "clientAlgoId": "a" })),
        without_fix(Method::CancelAllAlgoOrders, symbol()),
    ]
}

/// One connection for each protocol.
struct Clients {
    rest: Trader,
    spot_sockets: [Socket; 2],
    futures_socket: Socket,
    binance_fix: [Client; 2],
    standard_fix: Client,
}

impl Clients {
    fn connect(server: &Server) -> Clients {
        let key = server.key("demo-a", &["TRADE", "USER_DATA"]);
        let mut standard_fix = Client::standard(server, "FIX_OE", "STANDARD");
        standard_fix.send_logon(&key, "141=Y");
        standard_fix.expect("35=A");
        Clients {
            rest: Trader::new(server, &key),
            spot_sockets: ["/ws-api/v3", SBE_PATH].map(|path| Socket::open(&server.ws, path)),
            futures_socket: Socket::open(&server.ws, "/ws-fapi/v1"),
            binance_fix: [
                Client::log_on(server, "FIX_OE", "TEXT", ""),
                Client::log_on_with(server, "FIX_OE", "SBE", "", true),
            ],
            standard_fix,
        }
    }

    /// Sends the request over each protocol that has it, and calls `sent` with the protocol's name after each.
    fn send(&mut self, case: &Case, mut sent: impl FnMut(&str)) {
        let params = case.params.as_object().unwrap().iter();
        let pairs =
            Vec::from_iter(params.map(|(name, value)| (name.as_str(), value.as_str().unwrap())));
        let frame =
            json!({ "id": 1, "method": case.method.label(), "params": case.params }).to_string();
        if let Some(route) = case.method.spot_route() {
            self.rest.call(route.verb, route.path, &pairs);
            sent("REST");
            let target = format!("{}?{}", route.path, self.rest.signed(&pairs, now_ms()));
            let headers = [SBE_HEADERS[0], SBE_HEADERS[1], ("X-MBX-APIKEY", &self.rest.key)];
            self.rest.http.request(route.verb, &target, &headers, "");
            sent("REST with SBE");
            for (socket, name) in
                self.spot_sockets.iter_mut().zip(["WebSocket", "WebSocket with SBE"])
            {
                socket.send(&frame);
                sent(name);
            }
        }
        if let Some(route) = case.method.futures_route() {
            self.rest.call(route.verb, route.path, &pairs);
            sent("REST of futures");
            self.futures_socket.send(&frame);
            sent("WebSocket of futures");
        }
        if let Some(message) = &case.binance_fix {
            for (client, name) in self.binance_fix.iter_mut().zip(["Binance FIX", "FIX SBE"]) {
                send_fix(client, message);
                sent(name);
            }
        }
        if let Some(message) = case.standard_fix {
            send_fix(&mut self.standard_fix, message);
            sent("standard FIX");
        }
    }
}

fn send_fix(client: &mut Client, message: &str) {
    let (msg_type, body) = message.split_once('|').unwrap();
    client.send(msg_type, &body.replace("|S", &format!("|55={SYMBOL}")));
}

#[test]
fn the_same_rule_hits_each_order_method_over_each_protocol() {
    let cases = cases();
    for method in Method::ALL.iter().filter(|method| method.kind().changes_orders()) {
        assert!(cases.iter().any(|case| case.method == *method), "{method:?} has no case");
    }
    let folder = tempfile::tempdir().unwrap();
    let server = demo(folder.path()).start();
    let mut clients = Clients::connect(&server);
    let hits = |rule: &str| {
        rows(&server.admin("GET", &format!("faults/{rule}/hits"), &Value::Null).ok()).len()
    };
    for case in &cases {
        let rule = |params: &Value| json!({ "on": case.method.label(), "params": params, "do": "fail", "as": "maintenance", "executed": false });
        let mut other_params = case.params.clone();
        *other_params.as_object_mut().unwrap().values_mut().next().unwrap() = "OTHER".into();
        server.admin("DELETE", "faults", &Value::Null).ok();
        // The older rule would take the request, if it matched.
        server.admin("PUT", "faults/other", &rule(&other_params)).ok();
        server.admin("PUT", "faults/same", &rule(&case.params)).ok();
        let mut expected = 0;
        clients.send(case, |protocol| {
            expected += 1;
            until(&format!("the rule hits {:?} over {protocol}", case.method), || {
                hits("same") == expected
            });
        });
        assert!(expected >= 2 && hits("other") == 0, "{:?}", case.method);
    }
}

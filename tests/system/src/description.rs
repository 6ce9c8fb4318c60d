//! Checks that `/openapi.yaml` and `/asyncapi.yaml` describe exactly what the code serves.

use std::collections::BTreeSet;

use binance_api::endpoint::{Endpoint, Handler, Security};
use binance_api::request;
use binance_streams::Name;
use gateway_admin::description::{asyncapi, openapi};
use harness::pages::read;
use methods::{Method, Route};
use serde_json::{Map, Value};

use crate::manual::admin_routes;

const VERBS: [&str; 4] = ["get", "post", "put", "delete"];
/// A route that is not in any route table.
const LISTEN_KEYS: &str = "/api/v3/userDataStream";
/// The parameters of signed requests. The key is a header, and the signature is a security scheme.
const SIGNED: [&str; 2] = ["timestamp", "recvWindow"];

pub(crate) fn parsed(text: &str) -> Value {
    // Many parsers limit aliases by default, so the descriptions use `$ref` alone.
    let budget = serde_saphyr::budget! { max_aliases: 0 };
    serde_saphyr::from_str_with_options(text, serde_saphyr::options! { budget: budget }).unwrap()
}

fn object(value: &Value) -> &Map<String, Value> {
    value.as_object().unwrap()
}

fn rest_endpoints() -> impl Iterator<Item = (Route, &'static Endpoint)> {
    [&binance_spot::SPOT, &binance_futures::FUTURES].into_iter().flat_map(|table| {
        table.endpoints().filter_map(|endpoint| Some((table.route(endpoint.method)?, endpoint)))
    })
}

/// Verb, path and operation.
fn operations(description: &Value) -> Vec<(String, String, &Value)> {
    let paths = object(&description["paths"]).iter();
    let all = paths.flat_map(|(path, verbs)| {
        let verbs = object(verbs).iter();
        verbs.map(move |(verb, operation)| (verb.to_uppercase(), path.clone(), operation))
    });
    all.collect()
}

/// The path with `*` in place of each parameter.
fn plain(path: &str) -> String {
    let parts = path.split('/').map(|part| if part.starts_with('{') { "*" } else { part });
    parts.collect::<Vec<_>>().join("/")
}

fn same(described: BTreeSet<String>, there: BTreeSet<String>) {
    assert!(there.len() > 10, "{there:?}");
    let differs: Vec<_> = described.symmetric_difference(&there).collect();
    assert!(differs.is_empty(), "in the description or in the code alone: {differs:?}");
}

/// The texts in `code` between each `before` and the next quotation mark.
fn texts(code: &str, before: &str) -> Vec<String> {
    let (code, _) = code.split_once("#[cfg(test)]").unwrap_or((code, ""));
    code.split(before).skip(1).map(|it| it.split('"').next().unwrap().to_owned()).collect()
}

#[test]
fn every_route_is_described_and_no_other() {
    let mut there = BTreeSet::new();
    there.extend(rest_endpoints().map(|(route, _)| route.to_string()));
    for (verb, path) in admin_routes() {
        there.insert(format!("{verb} /admin/v1/{}", path.join("/")));
    }
    for path in texts(&read("gateway/binance/api/src/other_apis.rs"), " \"/") {
        there.insert(format!("GET /{path}"));
    }
    // The routes of the web UI and of WebSockets are not described. All others are in the tables above.
    let routers = [
        "gateway/admin/src/routes.rs",
        "gateway/server/src/routes.rs",
        "gateway/server/src/sse.rs",
        "gateway/binance/spot/src/router.rs",
    ]
    .map(read)
    .concat()
    // The formatter may put a path on a line of its own.
    .replace(char::is_whitespace, "");
    for path in texts(&routers, ".route(\"") {
        let is_socket = path == "/stream" || path.starts_with("/ws") || path.starts_with("/sbe/");
        if !is_socket && path != "/" && !path.contains('{') {
            there.insert(format!("GET {path}"));
        }
    }
    there.extend(["POST", "PUT", "DELETE"].map(|verb| format!("{verb} {LISTEN_KEYS}")));
    let description = parsed(&openapi());
    let described = operations(&description).into_iter();
    same(described.map(|(verb, path, _)| format!("{verb} {}", plain(&path))).collect(), there);
}

#[test]
fn requests_have_the_parameters_that_are_described() {
    let description = parsed(&openapi());
    let operations = operations(&description);
    for (Route { verb, path }, endpoint) in rest_endpoints() {
        let found = operations.iter().find(|it| it.0 == verb && it.1 == path);
        let operation = found.unwrap_or_else(|| panic!("{verb} {path} is not described")).2;
        let is_signed = endpoint.security != Security::None;
        let needs_key = is_signed || matches!(endpoint.handler, Handler::ListenKey(_));
        assert_eq!(operation.get("security").is_some(), needs_key, "{verb} {path}");
        let none = Vec::new();
        let described =
            operation["parameters"].as_array().unwrap_or(&none).iter().map(|it| {
                match it["$ref"].as_str() {
                    Some(shared) => shared.rsplit('/').next().unwrap().to_owned(),
                    None => format!("{} {}", it["name"], it["required"] == true).replace('"', ""),
                }
            });
        let mandatory = endpoint.mandatory.iter().map(|name| format!("{name} true"));
        let optional = endpoint.optional.iter().map(|name| format!("{name} false"));
        let signed = SIGNED.iter().filter(|_| is_signed).map(|name| (*name).to_owned());
        let read: BTreeSet<_> = mandatory.chain(optional).chain(signed).collect();
        assert_eq!(described.collect::<BTreeSet<_>>(), read, "{verb} {path}");
    }
}

#[test]
fn every_method_of_the_socket_is_described_and_no_other() {
    let (description, rest) = (parsed(&asyncapi()), parsed(&openapi()));
    let messages = object(&description["channels"]["requests"]["messages"]);
    let methods: Vec<_> = binance_spot::SPOT.endpoints().map(|endpoint| endpoint.method).collect();
    for (name, route) in methods.iter().filter_map(|method| method.name().zip(method.spot_route()))
    {
        let twin = &rest["paths"][route.path][route.verb.to_lowercase()]["operationId"];
        let described = messages.get(name).map(|it| &it["x-operation"]);
        assert_eq!(described, Some(twin), "{name}");
    }
    for (name, message) in messages {
        assert_eq!(message["payload"]["properties"]["method"]["const"], name.as_str());
    }
    let there = methods.into_iter().chain(request::session_methods()).filter_map(Method::name);
    same(messages.keys().cloned().collect(), there.map(str::to_owned).collect());
}

#[test]
fn every_stream_is_described_and_no_other() {
    let description = parsed(&asyncapi());
    let messages = object(&description["channels"]["streams"]["messages"]).values();
    let names = messages.filter_map(|it| it["x-streams"].as_array()).flatten();
    let described: BTreeSet<String> = names.map(|it| it.as_str().unwrap().to_owned()).collect();
    let is_there = |name: &str| {
        let name = name.replace("<s>", "btcusdt").replace("<i>", "1m");
        Name::parse(&name).is_ok_and(|name| name.stream.is_some())
    };
    // Another test checks this page against the code.
    let page = read("docs/reference/binance.md");
    let (_, streams) = page.split_once("\n## Streams\n").unwrap();
    let (streams, _) = streams.split_once("\n### ").unwrap();
    let rows = streams.lines().filter(|line| line.starts_with("| `"));
    let cells = rows.filter_map(|row| row.split('|').nth(1));
    let documented = cells.flat_map(|cell| cell.split('`').skip(1).step_by(2));
    same(described, documented.filter(|name| is_there(name)).map(str::to_owned).collect());
}

#[test]
fn every_futures_method_and_stream_is_described_and_no_other() {
    let (channels, table) = (&parsed(&asyncapi())["channels"], &binance_futures::FUTURES);
    let requests = object(&channels["futuresRequests"]["messages"]).values();
    let described = requests.filter_map(|it| {
        let method = it["payload"]["properties"]["method"]["const"].as_str()?;
        Some(format!("{method} {}", it["x-route"].as_str()?))
    });
    let methods = table.endpoints().map(|it| it.method).filter_map(Method::name);
    let endpoints = methods.filter_map(|name| table.of_name(name));
    let endpoints = endpoints.filter(|endpoint| !table.is_console_method(endpoint.method));
    let there = endpoints.map(|it| format!("{} {}", it.name(), it.method.futures_route().unwrap()));
    same(described.collect(), there.collect());

    // An acceptance test listens to each of these streams. The manual names their speeds apart from them.
    let messages = ["futuresPublic", "futuresMarket"].map(|it| object(&channels[it]["messages"]));
    let names =
        messages.iter().flat_map(|it| it.values()).flat_map(|it| it["x-streams"].as_array());
    let names = names.flatten().filter_map(Value::as_str);
    let described = names.filter(|it| !it.ends_with("ms") && !it.ends_with("@1s"));
    let page = read("docs/reference/futures-streams.md");
    let rows = page.lines().filter(|row| row.starts_with("| `<s>") || row.starts_with("| `!"));
    let cells = rows.filter_map(|row| row.split('|').nth(1));
    let documented = cells.flat_map(|cell| cell.split('`').skip(1).step_by(2));
    same(described.map(str::to_owned).collect(), documented.map(str::to_owned).collect());
}

#[test]
fn references_lead_to_what_is_there() {
    fn check(part: &Value, own: &Value, other: &Value) {
        if let Some(to) = part["$ref"].as_str() {
            let (file, pointer) = to.split_once('#').unwrap();
            let document = if file.is_empty() { own } else { other };
            assert!(document.pointer(pointer).is_some(), "{to}");
        }
        match part {
            Value::Object(fields) => fields.values().for_each(|it| check(it, own, other)),
            Value::Array(items) => items.iter().for_each(|it| check(it, own, other)),
            _ => {}
        }
    }
    let (rest, sockets) = (parsed(&openapi()), parsed(&asyncapi()));
    check(&rest, &rest, &sockets);
    check(&sockets, &sockets, &rest);
    let known = VERBS.map(|verb| verb.to_uppercase());
    assert!(operations(&rest).iter().all(|(verb, ..)| known.contains(verb)));
}

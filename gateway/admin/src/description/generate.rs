//! Writes the parts of the descriptions that follow from the endpoint tables, as YAML.

use std::collections::BTreeMap;

use binance_api::endpoint::{Endpoint, Handler, Security};
use binance_api::table::EndpointTable;
use gateway_core::state::limits::LimitScope;
use methods::Method;

use super::operation::{Body, Group, Operation};
use super::parameters::Schema::{self, Named};
use super::{futures, parameters, spot};

/// Returns the entries of OpenAPI's `paths` for spot and futures.
pub(super) fn paths() -> String {
    paths_of(&binance_spot::SPOT, spot::GROUPS)
        + &paths_of(&binance_futures::FUTURES, futures::GROUPS)
}

/// Returns AsyncAPI's messages for the methods of the spot WebSocket API that REST has, too.
pub(super) fn socket_messages() -> String {
    let mut lines = Vec::new();
    for operation in spot::GROUPS.iter().flat_map(|group| group.operations) {
        if let Some(name) = operation.method.name() {
            lines.push(format!("{name}:"));
            lines.push(format!("  summary: {:?}", operation.summary));
            lines.push(format!("  x-operation: {}", operation.id()));
            lines.push(format!("  payload: {{ properties: {{ method: {{ const: {name} }} }} }}"));
        }
    }
    indented(&lines, 6)
}

fn paths_of(table: &EndpointTable, groups: &[Group]) -> String {
    // The verbs of a path stand together.
    let mut paths: Vec<(&str, String)> = Vec::new();
    for group in groups {
        for operation in group.operations {
            let method = operation.method;
            let (Some(route), Some(endpoint)) = (table.route(method), table.endpoint(method))
            else {
                continue;
            };
            let lines = operation_lines(table.scope, group.tag, operation, endpoint);
            let text = format!("    {}:\n{}", route.verb.to_lowercase(), indented(&lines, 6));
            match paths.iter_mut().find(|(path, _)| *path == route.path) {
                Some((_, verbs)) => verbs.push_str(&text),
                None => paths.push((route.path, text)),
            }
        }
    }
    let entries: Vec<String> =
        paths.iter().map(|(path, verbs)| format!("  {path}:\n{verbs}")).collect();
    entries.concat()
}

fn operation_lines(
    scope: LimitScope,
    tag: &str,
    operation: &Operation,
    endpoint: &Endpoint,
) -> Vec<String> {
    let mut lines = vec![
        format!("operationId: {}", operation.id()),
        format!("tags: [{tag}]"),
        format!("summary: {:?}", operation.summary),
    ];
    if let Some(error) = operation.own_error {
        lines.push(format!("description: {:?}", error.description));
    }
    if operation.is_deprecated {
        lines.push("deprecated: true".to_owned());
    }
    if is_signed(endpoint) {
        lines.push("security: [{ Key: [], Signature: [] }]".to_owned());
    } else if matches!(endpoint.handler, Handler::ListenKey(_)) {
        lines.push("security: [{ Key: [] }]".to_owned());
    }
    let parameters = parameter_entries(scope, endpoint);
    if !parameters.is_empty() {
        lines.push("parameters:".to_owned());
        lines.extend(parameters.iter().map(|entry| format!("  - {entry}")));
    }
    lines.push("responses:".to_owned());
    if let Some(schema) = body_schema(operation.body) {
        let content = format!("{{ application/json: {{ schema: {schema} }} }}");
        lines.push(format!(r#"  "200": {{ description: Success, content: {content} }}"#));
    }
    for (status, response) in error_responses(scope, operation, endpoint) {
        lines.push(format!(r##"  "{status}": {{ $ref: "#/components/responses/{response}" }}"##));
    }
    lines
}

fn parameter_entries(scope: LimitScope, endpoint: &Endpoint) -> Vec<String> {
    let schema_of: fn(Method, &str) -> Option<Schema> = match scope {
        LimitScope::Spot => parameters::spot,
        LimitScope::Futures => parameters::futures,
    };
    let mut entries = Vec::new();
    for &name in endpoint.mandatory.iter().chain(endpoint.optional) {
        // A test finds a parameter that is missing for lack of a schema.
        let Some(schema) = schema_of(endpoint.method, name) else {
            continue;
        };
        let required = if endpoint.mandatory.contains(&name) { " required: true," } else { "" };
        let description = parameters::description(name);
        let description =
            description.map(|text| format!(", description: {text:?}")).unwrap_or_default();
        entries.push(format!(
            "{{ name: {name}, in: query,{required} schema: {schema}{description} }}"
        ));
    }
    if is_signed(endpoint) {
        for name in ["timestamp", "recvWindow"] {
            entries.push(format!(r##"$ref: "#/components/parameters/{name}""##));
        }
    }
    entries
}

fn body_schema(body: Body) -> Option<String> {
    let list_of = |name| format!("{{ type: array, items: {} }}", Named(name));
    match body {
        Body::One(name) => Some(Named(name).to_string()),
        Body::List(name) => Some(list_of(name)),
        Body::OneOrList(name) => Some(format!("{{ oneOf: [{}, {}] }}", Named(name), list_of(name))),
        Body::Either(first, second) => {
            Some(format!("{{ oneOf: [{}, {}] }}", Named(first), Named(second)))
        }
        Body::EmptyList => Some("{ type: array, items: { type: object } }".to_owned()),
        Body::Never => None,
    }
}

/// Returns the name of a response in `components` for each HTTP status.
fn error_responses(
    scope: LimitScope,
    operation: &Operation,
    endpoint: &Endpoint,
) -> BTreeMap<String, &'static str> {
    if scope == LimitScope::Futures {
        return BTreeMap::from([("default".to_owned(), "FuturesError")]);
    }
    let mut responses =
        vec![(400, "Refused"), (418, "Banned"), (429, "TooMany"), (503, "Unavailable")];
    if is_signed(endpoint) {
        responses.push((401, "NoSuchKey"));
    }
    if endpoint.is_command() {
        responses.push((504, "Unknown"));
    }
    if let Some(error) = operation.own_error {
        responses.push((error.status, error.response));
    }
    responses.into_iter().map(|(status, response)| (status.to_string(), response)).collect()
}

fn is_signed(endpoint: &Endpoint) -> bool {
    endpoint.security != Security::None
}

fn indented(lines: &[String], width: usize) -> String {
    let lines: Vec<String> = lines.iter().map(|line| format!("{:width$}{line}\n", "")).collect();
    lines.concat()
}

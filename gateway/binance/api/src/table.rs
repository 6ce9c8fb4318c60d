//! The endpoints of one of Binance's products, and their lookup by route or by method.

use std::sync::OnceLock;

use gateway_core::state::limits::LimitScope;
use methods::{Method, Route};
use rustc_hash::FxHashMap;

use crate::endpoint::Endpoint;

/// The endpoints of spot or of futures. Both use the same transports and the same authentication.
pub struct EndpointTable {
    /// Which of the two it is.
    pub scope: LimitScope,
    groups: &'static [&'static [Endpoint]],
    /// The methods that name a REST route for fault rules and records, and that Binance's WebSocket API lacks.
    /// Only sessions of unlimited keys, such as the web UI's, may call them.
    console_methods: &'static [Method],
    index: OnceLock<Index>,
}

#[derive(Default)]
struct Index {
    by_path: FxHashMap<&'static str, Vec<&'static Endpoint>>,
    by_name: FxHashMap<&'static str, &'static Endpoint>,
    by_method: FxHashMap<Method, &'static Endpoint>,
}

impl EndpointTable {
    pub const fn new(
        scope: LimitScope,
        groups: &'static [&'static [Endpoint]],
        console_methods: &'static [Method],
    ) -> EndpointTable {
        EndpointTable { scope, groups, console_methods, index: OnceLock::new() }
    }

    /// Whether only sessions of unlimited keys may call this method.
    pub fn is_console_method(&self, method: Method) -> bool {
        self.console_methods.contains(&method)
    }

    pub fn endpoints(&self) -> impl Iterator<Item = &'static Endpoint> + use<> {
        self.groups.iter().copied().flatten()
    }

    /// Returns the REST route that a method has in this product.
    pub const fn route(&self, method: Method) -> Option<Route> {
        match self.scope {
            LimitScope::Spot => method.spot_route(),
            LimitScope::Futures => method.futures_route(),
        }
    }

    pub fn endpoint(&self, method: Method) -> Option<&'static Endpoint> {
        self.index().by_method.get(&method).copied()
    }

    /// Looks up the endpoint of a REST request. Returns `Err` if the path exists only with other verbs.
    pub fn of_rest(&self, verb: &str, path: &str) -> Option<Result<&'static Endpoint, ()>> {
        let endpoints = self.index().by_path.get(path)?;
        let has_verb = |endpoint: &&Endpoint| {
            self.route(endpoint.method).is_some_and(|route| route.verb == verb)
        };
        Some(endpoints.iter().copied().find(has_verb).ok_or(()))
    }

    /// Looks up an endpoint by its name in the WebSocket API. If several share the name, this is the first.
    pub fn of_name(&self, name: &str) -> Option<&'static Endpoint> {
        self.index().by_name.get(name).copied()
    }

    /// Removes the prefix that names the version of the WebSocket API.
    pub fn without_version<'a>(&self, method: &'a str) -> &'a str {
        let prefix = match self.scope {
            LimitScope::Spot => "v3/",
            LimitScope::Futures => "v1/",
        };
        method.strip_prefix(prefix).unwrap_or(method)
    }

    fn index(&self) -> &Index {
        self.index.get_or_init(|| {
            let mut index = Index::default();
            for endpoint in self.endpoints() {
                index.by_method.insert(endpoint.method, endpoint);
                if let Some(route) = self.route(endpoint.method) {
                    index.by_path.entry(route.path).or_default().push(endpoint);
                }
                if let Some(name) = endpoint.method.name() {
                    index.by_name.entry(name).or_insert(endpoint);
                }
            }
            index
        })
    }
}

//! The endpoints of one of Binance's products, and their lookup by route or by method.

use std::sync::OnceLock;

use axum::http::Method;
use gateway_core::state::limits::LimitScope;
use rustc_hash::FxHashMap;

use crate::endpoint::Endpoint;

/// The endpoints of spot or of futures. Both use the same transports and the same authentication.
pub struct EndpointTable {
    /// Which of the two it is.
    pub scope: LimitScope,
    groups: &'static [&'static [Endpoint]],
    /// The methods that name a REST route for fault rules and records, and that Binance's WebSocket API lacks.
    /// Only sessions of unlimited keys, such as the web UI's, may call them.
    console_methods: &'static [&'static str],
    index: OnceLock<Index>,
}

#[derive(Default)]
struct Index {
    by_path: FxHashMap<&'static str, Vec<&'static Endpoint>>,
    by_method: FxHashMap<&'static str, &'static Endpoint>,
}

impl EndpointTable {
    pub const fn new(
        scope: LimitScope,
        groups: &'static [&'static [Endpoint]],
        console_methods: &'static [&'static str],
    ) -> EndpointTable {
        EndpointTable { scope, groups, console_methods, index: OnceLock::new() }
    }

    /// Whether only sessions of unlimited keys may call this method.
    pub fn is_console_method(&self, method: &str) -> bool {
        self.console_methods.contains(&method)
    }

    pub fn endpoints(&self) -> impl Iterator<Item = &'static Endpoint> + use<> {
        self.groups.iter().copied().flatten()
    }

    /// Looks up the endpoint of a REST request. Returns `Err` if the path exists only with other HTTP methods.
    pub fn of_rest(&self, method: &Method, path: &str) -> Option<Result<&'static Endpoint, ()>> {
        let endpoints = self.index().by_path.get(path)?;
        Some(endpoints.iter().copied().find(|it| it.rest.0 == method).ok_or(()))
    }

    /// Looks up the endpoint of a method of the WebSocket API. The prefix of the API's version is allowed. If
    /// several routes share a method, this is the first.
    pub fn of_method(&self, method: &str) -> Option<&'static Endpoint> {
        self.index().by_method.get(self.without_version(method)).copied()
    }

    /// Removes the prefix that names the version of the WebSocket API.
    pub(crate) fn without_version<'a>(&self, method: &'a str) -> &'a str {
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
                if !endpoint.rest.1.is_empty() {
                    index.by_path.entry(endpoint.rest.1).or_default().push(endpoint);
                }
                if !endpoint.method.is_empty() {
                    index.by_method.entry(endpoint.method).or_insert(endpoint);
                }
            }
            index
        })
    }
}

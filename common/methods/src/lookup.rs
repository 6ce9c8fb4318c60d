//! The properties of a method, and its lookup by name or by route.

use std::collections::HashMap;
use std::sync::LazyLock;

use crate::kind::Kind;
use crate::route::Route;
use crate::table::{Method, ROWS, Row};

static BY_LABEL: LazyLock<HashMap<&'static str, Method>> = LazyLock::new(|| {
    // In reverse, so that the first of several methods with one label stays.
    Method::ALL.iter().rev().map(|method| (method.label(), *method)).collect()
});

impl Method {
    const fn row(self) -> &'static Row {
        &ROWS[self as usize]
    }

    pub const fn kind(self) -> Kind {
        self.row().kind
    }

    /// Returns its name in the WebSocket API; `None` if only REST has it.
    pub const fn name(self) -> Option<&'static str> {
        self.row().name
    }

    pub const fn spot_route(self) -> Option<Route> {
        self.row().spot
    }

    pub const fn futures_route(self) -> Option<Route> {
        self.row().futures
    }

    pub fn routes(self) -> impl Iterator<Item = Route> {
        self.spot_route().into_iter().chain(self.futures_route())
    }

    /// Returns what fault rules and records of traffic call it: its name without a version, or else its path.
    pub fn label(self) -> &'static str {
        match self.name() {
            Some(name) => without_version(name),
            None => self.routes().next().map_or("", |route| route.path),
        }
    }

    /// Returns the first method with this label.
    pub fn of_label(label: &str) -> Option<Method> {
        BY_LABEL.get(label).copied()
    }

    /// Returns the method of a REST request to spot.
    pub fn of_spot_route(verb: &str, path: &str) -> Option<Method> {
        let is_it = |route: Route| route.verb == verb && route.path == path;
        Method::ALL.iter().copied().find(|method| method.spot_route().is_some_and(is_it))
    }
}

/// Removes the prefix of a version from a name of the WebSocket API.
fn without_version(name: &str) -> &str {
    name.strip_prefix("v2/").unwrap_or(name)
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn no_route_belongs_to_two_methods() {
        let mut seen = HashSet::new();
        for route in Method::ALL.iter().flat_map(|method| method.routes()) {
            assert!(seen.insert(route), "{route}");
        }
    }

    #[test]
    fn a_label_leads_to_a_method_that_changes_orders_only_if_its_own_does() {
        for method in Method::ALL {
            let first = Method::of_label(method.label()).unwrap();
            assert_eq!(first.kind().changes_orders(), method.kind().changes_orders(), "{method:?}");
        }
        assert_eq!(Method::of_label("order.status"), Some(Method::OrderStatus));
        assert_eq!(Method::PositionsV2.label(), "account.position");
        assert_eq!(Method::of_label("/fapi/v1/income"), Some(Method::Income));
        assert_eq!(Method::of_label(""), None);
    }
}

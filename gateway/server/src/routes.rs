//! Passes each HTTP request to the API that serves its path.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::StatusCode;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use axum::routing::get;
use binance_api::{Api, rest};
use gateway_core::error::ApiError;
use gateway_core::options::Role;
use gateway_core::wire::http::{error_response, json};
use gateway_core::wire::listener::Peer;
use gateway_fix::metrics::Metrics;
use hyper::service::Service;
use hyper_util::service::TowerToHyperService;

use crate::apis::Apis;
use crate::sse;

/// The routes of a port.
#[derive(Clone)]
pub(crate) struct Routes {
    /// They find a path in their own tables, so axum's router would only repeat that work.
    rest_apis: Option<RestApis>,
    others: TowerToHyperService<Router>,
}

#[derive(Clone)]
struct RestApis {
    spot: Arc<Api>,
    futures: Arc<Api>,
}

impl RestApis {
    fn of_path(&self, path: &str) -> Option<&Api> {
        if binance_futures::is_rest_path(path) {
            Some(&self.futures)
        } else {
            binance_spot::is_rest_path(path).then_some(&self.spot)
        }
    }
}

impl Routes {
    pub(crate) fn of_gateway(apis: &Apis, fix_metrics: Option<Metrics>) -> Routes {
        let role = apis.gateway.options.role;
        let rest_apis =
            RestApis { spot: Arc::clone(&apis.spot), futures: Arc::clone(&apis.futures) };
        Routes {
            rest_apis: (role != Role::Streams).then_some(rest_apis),
            others: TowerToHyperService::new(router(apis, fix_metrics)),
        }
    }

    pub(crate) fn without_rest_apis(router: Router) -> Routes {
        Routes { rest_apis: None, others: TowerToHyperService::new(router) }
    }

    pub(crate) async fn call(&self, peer: &Peer, mut request: Request<Body>) -> Response {
        let path = request.uri().path();
        if let Some(api) = self.rest_apis.as_ref().and_then(|apis| apis.of_path(path)) {
            return rest::handle(api, peer, request).await;
        }
        request.extensions_mut().insert(ConnectInfo(peer.clone()));
        let Ok(response) = self.others.call(request).await;
        response
    }
}

fn router(apis: &Apis, fix_metrics: Option<Metrics>) -> Router {
    let role = apis.gateway.options.role;
    let routes = Router::new()
        .route("/healthz", get(healthy))
        .merge(gateway_admin::routes(&apis.gateway, &apis.spot, fix_metrics))
        .merge(sse::routes(apis))
        .merge(binance_futures::routes().with_state(Arc::clone(&apis.futures)))
        .merge(
            binance_spot::routes()
                .route_layer(from_fn_with_state(
                    Arc::clone(&apis.futures),
                    binance_futures::streams::by_host,
                ))
                .with_state(Arc::clone(&apis.spot)),
        );
    match role {
        Role::All => routes,
        Role::Api | Role::Streams => routes.layer(from_fn_with_state(role, within_role)),
    }
}

/// Rejects requests that are for gateways of another role.
async fn within_role(State(role): State<Role>, request: Request, next: Next) -> Response {
    let needed = match (request.uri().path().split('/').nth(1), role) {
        (Some("healthz" | "readyz" | "metrics" | "openapi.yaml" | "asyncapi.yaml"), _) => None,
        (Some("" | "page"), _) => Some("all"),
        (Some("ws" | "stream" | "public" | "market"), role) => {
            (role == Role::Api).then_some("streams or all")
        }
        (_, role) => (role == Role::Streams).then_some("api or all"),
    };
    let Some(needed) = needed else { return next.run(request).await };
    let text = format!("This gateway does not serve that: use one with the role {needed}.");
    error_response(StatusCode::NOT_FOUND, &ApiError::new(-1020, text))
}

pub(crate) async fn healthy() -> Response {
    json(StatusCode::OK, "{}".to_owned())
}

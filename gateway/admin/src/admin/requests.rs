//! Admin routes for the request log.

use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::request_log::RequestLog;

use super::request::{Admin, AdminResult, object, objects, rejection};

impl Admin<'_> {
    fn request_log(&self) -> Result<&Arc<RequestLog>, ApiError> {
        let text = "the request log is off: start the exchange with --set server.request_log=true";
        self.gateway.shared.request_log.as_ref().ok_or_else(|| rejection(403, text))
    }

    pub(super) fn requests(&self) -> AdminResult {
        self.allow_only(&["after"])?;
        let after = self.query_param("after")?.map_or(Ok(0), |number| number.parse());
        let after = after
            .map_err(|_| rejection(400, "after: the number of the last request that you have"))?;
        let log = self.request_log()?;
        Ok(object(|json| log.write_page(after, json)))
    }

    pub(super) fn problems(&self) -> AdminResult {
        let problems = self.request_log()?.problems(&self.core()?.views);
        Ok(objects(&problems, |json, problem| {
            json.text_field("kind", problem.kind);
            json.text_field("text", &problem.text);
            json.number_field("count", problem.count);
            json.text_field("advice", &problem.advice);
        }))
    }
}

//! Admin routes for the standby: its status, and the promotion.

use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Host;
use gateway_core::state::host::SiteControl;
use protocol::Stamp;
use serde::Deserialize;
use status::{Promotion, SiteState, StandbyState, Takeover};

use super::request::{Admin, AdminResult, object, rejection};

/// The body of a promotion or a recovery.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Forced {
    #[serde(default)]
    pub(super) force: bool,
}

fn site_of(host: &Host) -> Result<&dyn SiteControl, ApiError> {
    let text =
        "this gateway is a separate process: start the folder with `outcry serve`, and ask that";
    host.site.as_deref().ok_or_else(|| rejection(404, text))
}

impl Admin<'_> {
    pub(super) fn standby(&self) -> AdminResult {
        let state = site_of(&self.gateway.host)?.state();
        Ok(object(|json| write_site(&state, json)))
    }

    /// Responds when the promotion is in the log. A standby then restarts as the primary.
    pub(super) async fn promote(&self) -> AdminResult {
        let Forced { force } = self.read()?;
        let host = Arc::clone(&self.gateway.host);
        let promote = move || {
            let site = site_of(&host)?;
            let promotion = site.promote(force).map_err(|text| rejection(409, text))?;
            Ok(object(|json| write_promotion(&promotion, json)))
        };
        tokio::task::spawn_blocking(promote).await.map_err(|_| ApiError::shutting_down())?
    }
}

/// The web UI gets the same fields.
pub(crate) fn write_site(state: &SiteState, json: &mut Json) {
    json.text_field("role", state.role.as_str());
    json.number_field("sequence", state.sequence);
    json.number_field("lagMaxMs", state.lag_max.as_millis() as u64);
    json.flag_field("isSplit", state.is_split);
    json.objects_field("standbys", state.all_standbys(), write_standby);
    if let Some(promotion) = &state.promotion {
        json.object_field("promotion", |json| write_promotion(promotion, json));
    }
    if state.takeover != Takeover::Unknown {
        json.text_field("takeover", state.takeover.as_str());
    }
    if let Takeover::Finished { address: Some(address) } = &state.takeover {
        json.text_field("successorAddress", address);
    }
    if let Some(reason) = state.not_ready_reason() {
        json.text_field("nextStep", reason);
    }
    json.array_field("differences", |json| {
        state.differences.iter().for_each(|text| json.text(text))
    });
    json.array_field("problems", |json| state.problems().iter().for_each(|text| json.text(text)));
}

fn write_standby(json: &mut Json, standby: &StandbyState) {
    json.text_field("id", &format!("{:016x}", standby.id));
    json.text_field("state", standby.state.as_str());
    if let Some(address) = &standby.address {
        json.text_field("address", address);
    }
    json.number_field("lagMs", standby.lag.as_millis() as u64);
    json.number_field("behindCommands", standby.behind_commands);
}

pub(super) fn write_promotion(promotion: &Promotion, json: &mut Json) {
    json.text_field("epoch", &format!("{:016x}", promotion.epoch));
    json.number_field("lastCommand", promotion.last_command);
    json.time_field("completeUntil", Stamp(promotion.complete_until));
    json.number_field("idGap", promotion.id_gap);
    if let Some(lag) = promotion.lag {
        json.number_field("lagMs", lag.as_millis() as u64);
    }
    if let Some(is_fenced) = promotion.is_former_fenced {
        json.flag_field("isFormerPrimaryFenced", is_fenced);
    }
}

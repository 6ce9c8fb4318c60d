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
    json.optional_field("nextStep", state.not_ready_reason(), Json::text_field);
    json.texts_field("differences", &state.differences);
    json.texts_field("problems", state.problems());
}

fn write_standby(json: &mut Json, standby: &StandbyState) {
    json.text_field("id", &format!("{:016x}", standby.id));
    json.text_field("state", standby.state.as_str());
    json.optional_field("address", standby.address.as_deref(), Json::text_field);
    json.number_field("lagMs", standby.lag.as_millis() as u64);
    json.number_field("behindCommands", standby.behind_commands);
}

pub(super) fn write_promotion(promotion: &Promotion, json: &mut Json) {
    json.text_field("epoch", &format!("{:016x}", promotion.epoch));
    json.number_field("lastCommand", promotion.last_command);
    json.time_field("completeUntil", Stamp(promotion.complete_until));
    json.number_field("idGap", promotion.id_gap);
    json.optional_field(
        "lagMs",
        promotion.lag.map(|lag| lag.as_millis() as u64),
        Json::number_field,
    );
    json.optional_field("isFormerPrimaryFenced", promotion.is_former_fenced, Json::flag_field);
}

//! Admin routes for the exchange as a whole: status, instruments, snapshots and bans.

use gateway_core::calendar::{settable_words, write_trading_day};
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use protocol::command::{SetInstrumentStatus, SkipOrderIds};
use protocol::futures::ALGO_ID_BASE;
use protocol::instrument::Symbol;
use protocol::rules::SKIPPED_ORDER_ID_MAX;
use protocol::trading_day::SetPhase;
use protocol::{Envelope, InstrumentStatus, OrderId};
use serde::Deserialize;
use status::{EnginePlacement, WaitStrategy};

use super::futures::write_contract;
use super::request::{Admin, AdminResult, object, objects, rejection};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewStatus {
    status: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct OrderIds {
    next: String,
}

/// Writes where the matching engine runs. A gateway in a process of its own does not know it.
pub(crate) fn write_engine_placement(json: &mut Json, placement: Option<&EnginePlacement>) {
    let Some(placement) = placement else { return json.null_field("engine") };
    json.object_field("engine", |json| {
        json.flag_field("isPinned", placement.is_pinned());
        json.flag_field("isExclusive", placement.is_exclusive);
        json.flag_field("isShared", placement.is_shared);
        json.array_field("cores", |json| {
            placement.cores.iter().for_each(|core| json.number(*core as u64));
        });
        json.text_field("thread", placement.thread);
        json.number_field("threadId", placement.thread_id);
    });
}

impl Admin<'_> {
    pub(super) fn state(&self) -> AdminResult {
        let (clock_apart_ms, pending) =
            (self.gateway.clock_apart_ms(), self.gateway.pending_count());
        let core = self.core()?;
        let node = self.gateway.host.node.state();
        Ok(object(|json| {
            json.flag_field("isRunning", node.is_running);
            json.text_field("version", env!("CARGO_PKG_VERSION"));
            json.text_field("build", cli_support::build_profile::NAME);
            json.text_field("durability", &node.durability);
            json.flag_field("isPolling", self.gateway.options.waiting != WaitStrategy::Park);
            write_engine_placement(json, node.engine.as_ref());
            json.time_field("serverTime", core.now());
            json.number_field("clockApartMs", clock_apart_ms);
            json.number_field("sequence", core.views.sequence.0);
            json.time_field("stamp", core.views.stamp);
            json.number_field("rulesVersion", core.views.controls.rules_version);
            json.object_field("stateHash", |json| {
                json.number_field("sequence", core.views.state_hash.0.0);
                json.text_field("hash", &format!("{:016x}", core.views.state_hash.1));
            });
            json.object_field("cursors", |json| {
                for (name, position, sequence) in &node.cursors {
                    json.object_field(name, |json| {
                        json.number_field("position", *position);
                        json.number_field("sequence", *sequence);
                    });
                }
            });
            json.number_field("connections", self.gateway.connections() as u64);
            json.number_field("pending", pending as u64);
            let demo_folder = self.gateway.options.demo_folder.as_deref();
            json.optional_field("demoFolder", demo_folder, Json::text_field);
        }))
    }

    pub(super) fn instruments(&self) -> AdminResult {
        let core = self.core()?;
        let now = crate::generated_markets::now(&core);
        // On recorded time it could be a price that has not been played yet.
        let is_generating = self.gateway.options.plays_generated_markets;
        Ok(objects(core.views.market.all_instruments(), |json, instrument| {
            json.text_field("symbol", instrument.definition.symbol.as_str());
            json.text_field("status", instrument.definition.status.as_str());
            let calendar = core.views.controls.calendar(instrument.id);
            json.flag_if_set("hasCalendar", !calendar.used_entries().is_empty());
            json.flag_if_set("isStock", instrument.is_stock() && instrument.contract.is_none());
            json.flag_if_set("isDelisted", instrument.is_delisted);
            if let Some(day) = &instrument.day {
                write_trading_day(json, day);
            }
            if let Some(path) = instrument.price_path().filter(|_| is_generating) {
                json.decimal_field("generatedPrice", path.price(now));
            }
            write_contract(json, instrument);
        }))
    }

    pub(super) async fn set_status(&self, symbol: &str) -> AdminResult {
        let requested: NewStatus = self.read()?;
        let status = InstrumentStatus::parse(&requested.status)
            .ok_or_else(|| rejection(400, format!("status: one of {}", settable_words())))?;
        self.catch_up_prices(Some(symbol)).await?;
        let symbol = Symbol::new(symbol).map_err(|_| rejection(404, "no such symbol"))?;
        let envelope = Envelope::INTERNAL;
        let is_closing = !status.accepts_orders() && status != InstrumentStatus::Halt;
        if is_closing && self.has_phases(symbol)? {
            // A status would lift a halt, and the stock would trade at the next opening.
            return self.execute(SetPhase { envelope, symbol, phase: status }).await;
        }
        self.execute(SetInstrumentStatus { envelope, symbol, status }).await
    }

    /// Whether it has trading days, and is listed. Only a status lists a symbol again.
    fn has_phases(&self, symbol: Symbol) -> Result<bool, ApiError> {
        let core = self.core()?;
        let instrument = core.views.market.any_by_symbol(symbol.as_str());
        Ok(instrument.is_some_and(|found| found.day.is_some() && !found.is_delisted))
    }

    pub(super) fn snapshot(&self) -> AdminResult {
        self.gateway.host.store.request_snapshot();
        Ok(object(|json| json.flag_field("requested", true)))
    }

    pub(super) fn bans(&self) -> String {
        let core = self.gateway.views();
        objects(core.shared.limits().bans(core.now()), |json, (client, until)| {
            json.text_field("client", &client.to_string());
            json.time_field("until", until);
        })
    }

    pub(super) fn lift(&self, client: &str) -> AdminResult {
        let core = self.gateway.views();
        let bans = core.shared.limits().bans(core.now());
        let found = bans.iter().find(|(it, _)| it.to_string() == client);
        let (client, _) = found.ok_or_else(|| rejection(404, "no such ban"))?;
        core.shared.limits().lift_ban(client);
        Ok("{}".to_owned())
    }

    /// Makes the ids of all new orders at least this high.
    pub(super) async fn skip_order_ids(&self) -> AdminResult {
        let requested: OrderIds = self.read()?;
        let next =
            requested.next.parse().ok().filter(|it| *it <= SKIPPED_ORDER_ID_MAX).map(OrderId);
        let next = next.ok_or_else(|| {
            rejection(400, format!("next: a whole number up to {SKIPPED_ORDER_ID_MAX}"))
        })?;
        // An audit trail is found by either kind of id, so orders stay away from the ids of algo orders.
        let next =
            if next.0 > ALGO_ID_BASE.0 / 2 { next.max(OrderId(2 * ALGO_ID_BASE.0)) } else { next };
        self.ensure(SkipOrderIds { envelope: Envelope::INTERNAL, next }).await?;
        Ok("{}".to_owned())
    }
}

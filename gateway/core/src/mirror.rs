//! Mirrors and the clock of a recorded market as JSON, the same in every API (docs/concepts/fills.md).

use marketdata::mirror::{ClockState, Difference, Fidelity, Speed};
use protocol::MILLISECOND_NS;
use protocol::mirror::MirrorPolicy;

use crate::error::ApiError;
use crate::exchange_info::shape::decimal_text;
use crate::json::{Json, TimeUnit};
use crate::state::Host;

pub fn write_fidelity(json: &mut Json, it: &Fidelity) {
    json.text_field("symbol", it.symbol.as_str());
    json.text_field("source", &it.source);
    json.word_field("book", it.book);
    json.word_field("state", if it.withdrawn.is_some() { "withdrawn" } else { "following" });
    json.text_field("reason", it.withdrawn.unwrap_or_default().as_str());
    json.number_field("withdrawals", it.withdrawals);
    json.number_field("sourceUpdateId", it.source_update);
    json.number_field("lastUpdateId", it.local_update.0);
    json.number_field("updates", it.updates);
    json.number_field("equalUpdates", it.equal_updates);
    let score = it.score().map(|score| format!("{}.{:02}", score / 100, score % 100));
    json.field_or_null("fidelity", score.as_deref(), Json::text_field);
    json.number_field("watchedMs", it.watched_ns / MILLISECOND_NS);
    json.object_field("differedMs", |json| {
        json.number_field("ownOrders", it.own_ns / MILLISECOND_NS);
        json.number_field("withdrawn", it.withdrawn_ns / MILLISECOND_NS);
        json.number_field("lag", it.lag_ns / MILLISECOND_NS);
    });
    json.object_field("bestPrice", |json| write_difference(json, it.best_price));
    json.object_field("spread", |json| write_difference(json, it.spread));
    json.object_field("depth", |json| write_difference(json, it.depth));
    json.object_field("delayNs", |json| {
        for (name, delay) in ["p50", "p90", "p99", "max"].into_iter().zip(it.delay_ns) {
            json.number_field(name, delay);
        }
    });
}

fn write_difference(json: &mut Json, it: Difference) {
    json.decimal_field("now", it.now);
    json.decimal_field("max", it.max);
    json.number_field("ms", it.lasted_ns / MILLISECOND_NS);
}

pub fn write_policy(json: &mut Json, it: &MirrorPolicy) {
    json.word_field("impact", it.impact.as_str());
    json.number_field("impactMs", it.impact_ms);
    json.word_field("queue", it.queue.as_str());
    json.word_field("crossing", it.crossing.as_str());
    json.number_field("depth", it.depth);
    json.word_field("withdrawnStatus", it.withdrawn_status.as_str());
}

/// Returns the state of the recorded market's clock. Errors: the exchange uses the system clock.
pub fn clock(host: &Host) -> Result<String, ApiError> {
    let text = "the clock is the machine's: only that of `outcry serve --market` can be moved";
    let state = host.mirrors.as_ref().and_then(|mirrors| mirrors.clock());
    moved(Ok(state.ok_or_else(|| ApiError::new(-1000, text).with_status(404))?))
}

/// Converts the result of moving the clock to a response.
pub fn moved(result: Result<ClockState, String>) -> Result<String, ApiError> {
    let it = result.map_err(|why| ApiError::new(-1000, why).with_status(409))?;
    Ok(Json::of(TimeUnit::Millisecond, |json| {
        json.time_field("time", it.time);
        json.flag_field("running", it.is_running);
        match it.speed {
            Speed::MAX => json.word_field("speed", "max"),
            Speed(speed) => json.text_field("speed", &decimal_text(speed.into())),
        }
        json.field_or_null("next", it.next, Json::time_field);
        json.number_field("played", it.played);
        json.number_field("round", it.round);
        json.field_or_null("end", it.end.as_deref(), Json::text_field);
        json.field_or_null("damage", it.damage.as_deref(), Json::text_field);
        json.time_field("from", it.from);
        json.field_or_null("to", it.to, Json::time_field);
        json.number_field("candle", it.candle_ns / protocol::MILLISECOND_NS);
        if let Some(session) = it.session {
            json.object_field("session", |json| {
                json.number_field("utcOffset", i64::from(session.utc_offset_minutes) * 60_000);
                json.field_or_null("ordersFrom", session.orders_from, Json::time_field);
            });
        }
        if !it.books.is_empty() {
            json.objects_field("books", &it.books, |json, (name, sequence)| {
                json.text_field("name", name);
                json.number_field("sequence", *sequence);
            });
        }
        json.number_field("shift", it.shift_ms);
    }))
}

//! SBE messages of REST, the WebSocket API and streams: their JSON equivalents for rules and records, and the
//! changes that rules make to their bytes.

use sbe::template::{spot, streams};
use sbe::{SPOT, STREAMS, SchemaId, Writer};
use serde_json::{Value, json};

use crate::rule_set::Plan;

/// What a later version of a schema adds to the end of a block.
const NEW_FIELD: [u8; 8] = [0xff; 8];

/// A message of a WebSocket.
#[derive(Debug)]
pub(crate) enum Binary {
    /// A response of the WebSocket API, as JSON.
    Response(Value),
    /// An event of user data or of a market stream, as JSON.
    Event(String),
    /// It stands for a message that the schema lacks.
    NonRepresentable,
}

/// Returns `None` if the message cannot be decoded.
pub(crate) fn read(bytes: &[u8]) -> Option<Binary> {
    let Ok(message) = SPOT.decode(bytes) else { return stream_event(bytes).map(Binary::Event) };
    Some(match message.header.template {
        spot::WEBSOCKET_RESPONSE => Binary::Response(sbe::spot::socket_json(&message)),
        spot::NON_REPRESENTABLE => Binary::NonRepresentable,
        _ => Binary::Event(sbe::spot::socket_json(&message).to_string()),
    })
}

fn stream_event(bytes: &[u8]) -> Option<String> {
    let message = STREAMS.decode(bytes).ok()?;
    let (stream, kind, update) = match message.header.template {
        streams::TRADES => ("trade", "trade", ""),
        streams::BEST_BID_ASK => ("bestBidAsk", "bestBidAsk", "bookUpdateId"),
        streams::DEPTH_SNAPSHOT => ("depth20", "depthSnapshot", "bookUpdateId"),
        streams::DEPTH_DIFF => ("depth", "depthUpdate", "lastBookUpdateId"),
        _ => return None,
    };
    let (symbol, mut data) = (message.get("symbol").as_str()?, message.to_json());
    let fields = data.as_object_mut()?;
    fields.extend([("e".to_owned(), kind.into()), ("s".to_owned(), symbol.into())]);
    fields.extend(message.get(update).as_i64().map(|id| ("u".to_owned(), id.into())));
    let stream = format!("{}@{stream}", symbol.to_lowercase());
    Some(json!({ "stream": stream, "data": data }).to_string())
}

/// Returns the body of a REST response as JSON.
pub(crate) fn body_json(bytes: &[u8]) -> Option<String> {
    Some(SPOT.decode(bytes).ok()?.to_json().to_string())
}

/// Applies `clock` and `novelty` to a result.
pub(crate) fn change_result(mut result: Vec<u8>, status: u16, plan: &Plan) -> Vec<u8> {
    shift_server_time(&mut result, plan.clock_ms);
    match plan.adds_fields && status == 200 {
        true => add_field(&result, 0, SchemaId::HEADER_BYTES),
        false => result,
    }
}

fn shift_server_time(message: &mut [u8], ahead_ms: i64) -> Option<()> {
    // The responses of `session.logon`, `session.status` and `session.logout` have two times and a flag before it.
    let offset = match u16_at(message, 2)? {
        spot::SERVER_TIME => 0,
        spot::SESSION_LOGON | spot::SESSION_STATUS | spot::SESSION_LOGOUT => 17,
        _ => return None,
    };
    let time = message.get_mut(SchemaId::HEADER_BYTES + offset..)?.first_chunk_mut()?;
    *time = i64::from_le_bytes(*time).saturating_add(ahead_ms * 1_000).to_le_bytes();
    Some(())
}

/// Makes the root block longer, as a later version of the schema does. The message header is at `header`, and
/// the block at `block`.
pub(crate) fn add_field(message: &[u8], header: usize, block: usize) -> Vec<u8> {
    let changed = u16_at(message, header).and_then(|length| {
        let (start, rest) = message.split_at_checked(block + usize::from(length))?;
        let mut changed = [start, &NEW_FIELD, rest].concat();
        let length = length.checked_add(NEW_FIELD.len() as u16)?;
        changed[header..header + 2].copy_from_slice(&length.to_le_bytes());
        Some(changed)
    });
    changed.unwrap_or_else(|| message.to_vec())
}

/// A response of the WebSocket API without its id.
#[derive(Debug)]
pub(crate) struct SocketResponse {
    /// The header, the block and the rate limits.
    start: Vec<u8>,
    result: Vec<u8>,
}

impl SocketResponse {
    pub(crate) fn split(message: &[u8]) -> Option<SocketResponse> {
        let limits = SchemaId::HEADER_BYTES + usize::from(u16_at(message, 0)?);
        let (length, count) = (u16_at(message, limits)?, u16_at(message, limits + 2)?);
        let id = limits + 4 + usize::from(length) * usize::from(count);
        let result = message.get(id + 1 + usize::from(*message.get(id)?) + 4..)?;
        Some(SocketResponse { start: message[..id].to_vec(), result: result.to_vec() })
    }

    /// Returns the message with the client's id, which is JSON, and with the changes of the plan.
    pub(crate) fn join(self, id: &str, status: u16, plan: &Plan) -> Vec<u8> {
        let SocketResponse { start: mut message, result } = self;
        let id = sbe::spot::id_text(&serde_json::from_str(id).unwrap_or_default());
        let result = change_result(result, status, plan);
        Writer(&mut message).text8(&id).message32(|it| it.0.extend_from_slice(&result));
        message
    }
}

fn u16_at(bytes: &[u8], at: usize) -> Option<u16> {
    bytes.get(at..)?.first_chunk().copied().map(u16::from_le_bytes)
}

#[cfg(test)]
mod tests {
    use protocol::random::Random;

    use super::*;

    fn server_time(id: &str) -> Vec<u8> {
        let limit = json!({
            "rateLimitType": "REQUEST_WEIGHT", "interval": "MINUTE", "intervalNum": 1, "limit": 9, "count": 2,
        });
        let envelope = json!({
            "sbeSchemaIdVersionDeprecated": false, "status": 200, "rateLimits": [limit], "id": id, "result": {},
        });
        let mut bytes = Vec::new();
        sbe::SPOT.encode(spot::WEBSOCKET_RESPONSE, &envelope, &mut bytes).unwrap();
        // The empty result is encoded as a length and a header, which the real result replaces.
        bytes.truncate(bytes.len() - 4 - SchemaId::HEADER_BYTES);
        let mut result = Vec::new();
        sbe::spot::encode_result(spot::SERVER_TIME, &json!({ "serverTime": 5_000 }), &mut result)
            .unwrap();
        Writer(&mut bytes).u32(result.len() as u32).0.extend_from_slice(&result);
        bytes
    }

    #[test]
    fn a_response_gets_the_id_of_the_client_and_the_changes_of_the_plan() {
        let own = server_time("fault:1");
        let join = |plan| SocketResponse::split(&own).unwrap().join("42", 200, &plan);
        assert_eq!(join(Plan::default()), server_time("42"));
        let changed = join(Plan { clock_ms: 2, adds_fields: true, ..Plan::default() });
        assert_eq!(changed.len(), server_time("42").len() + NEW_FIELD.len());
        let Some(Binary::Response(json)) = read(&changed) else { panic!("it is not a response") };
        assert_eq!(json["result"], json!({ "serverTime": 7_000 }));
        assert_eq!((&json["id"], &json["rateLimits"][0]["count"]), (&json!("42"), &json!(2)));
    }

    #[test]
    fn a_damaged_message_is_changed_or_left_alone() {
        let (seed, mut joined) = (test_support::seed(), 0);
        let mut random = Random::new(seed);
        let plan = Plan { clock_ms: i64::from(i32::MAX), adds_fields: true, ..Plan::default() };
        for _ in 0..5_000 {
            let mut bytes = server_time("fault:1");
            for _ in 0..random.between(1, 4) {
                let (at, any) = (random.place(bytes.len()), random.number() as u8);
                bytes[at] = random.pick(&[0, 0x7f, 0xff, any]);
            }
            if random.chance(1, 4) {
                bytes.truncate(random.place(bytes.len()));
            }
            let _ = (read(&bytes), body_json(&bytes));
            let added = add_field(&bytes, 0, SchemaId::HEADER_BYTES).len() - bytes.len();
            assert!([0, NEW_FIELD.len()].contains(&added), "seed {seed}");
            joined += SocketResponse::split(&bytes).map(|it| it.join("1", 200, &plan)).iter().len();
        }
        assert!(joined > 1_000, "seed {seed}");
    }
}

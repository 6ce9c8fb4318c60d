//! The parser of a rule. It rejects a rule that contradicts itself or can never match.

use std::time::Duration;

use gateway_core::CLUSTER_NOTICE;
use gateway_core::error::ApiError;
use serde_json::Value;
use user_input::duration;

use super::fields::{Fields, decimal, suggestion};
use super::target::Target;
use super::types::{
    Action, Api, CHANCE_UNITS, Cut, DELAY_MAX, Definition, Delay, Executed, Failure, NamedError,
    Rule, Selection, Via,
};
use crate::injected::usual_error;

const TARGETS_MAX: usize = 64;
const DEFINITION_BYTES_MAX: usize = 32 * 1024;
const DAY: Duration = Duration::from_secs(24 * 3600);
const LAG_MAX: Duration = Duration::from_secs(60);
const SWAP_HOLD: Duration = Duration::from_secs(1);
/// The close code that Binance sends after 24 hours.
const GOING_AWAY: u16 = 1001;
const EVENTS_WITHOUT_SYMBOL: [&str; 6] = [
    "outboundAccountPosition",
    "balanceUpdate",
    "marginCall",
    "eventStreamTerminated",
    "ACCOUNT_UPDATE",
    "listenKeyExpired",
];
const ACTIONS: [&str; 12] = [
    "fail", "cut", "delay", "drop", "repeat", "swap", "silence", "lag", "clock", "novelty",
    "expire", "shutdown",
];

impl Rule {
    /// Errors: one line with the cause and the next step.
    pub fn parse(definition: Definition) -> Result<Rule, String> {
        if Value::Object(definition.clone()).to_string().len() > DEFINITION_BYTES_MAX {
            return Err(format!("a rule has at most {DEFINITION_BYTES_MAX} bytes: shorten it"));
        }
        let mut fields = Fields::new(&definition)?;
        let on = targets(&mut fields)?;
        let name = fields.choice("do", &ACTIONS.map(|it| (it, it)))?;
        let name =
            name.ok_or_else(|| format!("`do` is missing; use one of {}", ACTIONS.join(", ")))?;
        let lasts = fields.duration("for", DAY)?;
        if lasts == Some(Duration::ZERO) {
            return Err("`for` is 0, so the rule would never act: give it a longer time".to_owned());
        }
        let (selection, is_once) = selection(&mut fields)?;
        let api = fields.choice("api", &[("spot", Api::Spot), ("futures", Api::Futures)])?;
        let rule = Rule {
            account: fields.text("account")?,
            lane: fields.text("lane")?,
            symbol: fields.text("symbol")?.map(|it| it.to_uppercase()),
            via: fields
                .choice("via", &[Via::Rest, Via::Socket, Via::Fix].map(|it| (it.as_str(), it)))?,
            api,
            params: params(&on, &mut fields)?,
            since: fields.text("since")?,
            times: fields.count("times")?.or((is_once && lasts.is_none()).then_some(1)),
            action: action(name, &on, api.unwrap_or(Api::Spot), &mut fields)?,
            selection,
            lasts,
            on,
            definition,
        };
        fields.finish(name)?;
        let acts_at_once =
            matches!(rule.action, Action::Cut { .. } | Action::Expire | Action::Shutdown { .. })
                && rule.on.contains(&Target::Connect);
        if acts_at_once && rule.since.is_some() {
            return Err("the rule acts at once on the open sockets: remove `since`".to_owned());
        }
        rule.on.iter().try_for_each(|target| check_action(name, &rule.action, target))?;
        rule.on.iter().try_for_each(|target| check_filters(&rule, target))?;
        Ok(rule)
    }
}

fn targets(fields: &mut Fields) -> Result<Vec<Target>, String> {
    let allowed =
        format!("a string such as \"order.place\", or a list of 1 to {TARGETS_MAX} of them");
    let texts = fields.read("on", &allowed, |value| {
        let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        let texts = items.iter().map(|it| it.as_str().map(str::to_owned));
        texts.collect::<Option<Vec<_>>>().filter(|it| (1..=TARGETS_MAX).contains(&it.len()))
    })?;
    let texts = texts.ok_or_else(|| format!("`on` is missing; use {allowed}"))?;
    texts.iter().map(|text| Target::parse(text)).collect()
}

fn params(on: &[Target], fields: &mut Fields) -> Result<Vec<(String, String)>, String> {
    let params =
        fields.read("params", r#"a table of strings, such as {"side": "SELL"}"#, |value| {
            let pairs = value.as_object()?.iter();
            pairs.map(|(name, value)| Some((name.clone(), value.as_str()?.to_owned()))).collect()
        })?;
    let params: Vec<(String, String)> = params.unwrap_or_default();
    let endpoints = on.iter().flat_map(Target::endpoints);
    let known =
        Vec::from_iter(endpoints.flat_map(|it| it.mandatory.iter().chain(it.optional)).copied());
    match params.iter().find(|it| !known.contains(&it.0.as_str())) {
        Some((name, _)) => Err(format!(
            "the rule can never match, because none of its requests has a parameter {name:?}{}: change `params`",
            suggestion(name, known.into_iter())
        )),
        None => Ok(params),
    }
}

/// Returns which matches are hits, and whether only one is unless the rule says otherwise.
fn selection(fields: &mut Fields) -> Result<(Selection, bool), String> {
    let chance =
        fields.read("chance", "a number above 0 and up to 1, such as \"0.05\"", |value| {
            let text = value.as_number().map(ToString::to_string);
            let units = decimal(text.as_deref().or(value.as_str())?)?;
            u64::try_from(units).ok().filter(|it| (1..=CHANCE_UNITS).contains(it))
        })?;
    match (fields.count("nth")?, fields.count("every")?, chance) {
        (None, None, None) => Ok((Selection::From(1), false)),
        (Some(nth), None, None) => Ok((Selection::From(nth), true)),
        (None, Some(every), None) => Ok((Selection::Every(every), false)),
        (None, None, Some(chance)) => Ok((Selection::Chance(chance), false)),
        _ => Err("`nth`, `every` and `chance` exclude each other: keep one".to_owned()),
    }
}

fn action(name: &str, on: &[Target], api: Api, fields: &mut Fields) -> Result<Action, String> {
    let hold = |fields: &mut Fields| fields.duration("hold", DELAY_MAX);
    Ok(match name {
        "fail" => {
            let failure = failure(api, fields)?;
            let is_rejection =
                matches!(failure, Failure::Named { error, .. } if error.is_rejection());
            let executed = executed(on, is_rejection, fields)?;
            Action::Fail { failure, executed, hold: hold(fields)?.unwrap_or_default() }
        }
        "cut" => {
            let hold = on.iter().any(Target::is_request).then(|| hold(fields)).transpose()?;
            let hold = hold.flatten().unwrap_or_default();
            Action::Cut { cut: cut(fields)?, executed: executed(on, false, fields)?, hold }
        }
        "delay" => match (delay(fields, "before")?, delay(fields, "after")?) {
            (None, None) => {
                return Err("a delay needs `before` or `after`, such as \"30ms\"".into());
            }
            (before, after) => Action::Delay { before, after },
        },
        "drop" => Action::Drop,
        "repeat" => Action::Repeat,
        "swap" => Action::Swap { hold: hold(fields)?.unwrap_or(SWAP_HOLD) },
        "silence" => Action::Silence { pings: fields.flag("pings")?.unwrap_or(true) },
        "lag" => {
            let by = fields.duration("by", LAG_MAX)?.filter(|it| !it.is_zero());
            Action::Lag(by.ok_or("a lag needs `by`, a time above 0 such as \"3s\"")?)
        }
        "clock" => {
            let allowed = "a time such as \"7s\", or \"-2s\" for a clock that is behind, up to 24h";
            let by = fields.read("by", allowed, |it| signed_milliseconds(it.as_str()?))?;
            Action::Clock(by.ok_or_else(|| format!("`by` is missing; use {allowed}"))?)
        }
        "expire" => Action::Expire,
        "shutdown" => Action::Shutdown { hold: hold(fields)?.unwrap_or(CLUSTER_NOTICE) },
        _ => Action::Novelty,
    })
}

fn signed_milliseconds(text: &str) -> Option<i64> {
    let sign = if text.starts_with('-') { -1 } else { 1 };
    let size = duration::parse(text.strip_prefix(['-', '+']).unwrap_or(text))
        .filter(|time| *time <= DAY)?;
    i64::try_from(size.as_millis()).ok().filter(|it| *it > 0).map(|it| sign * it)
}

fn failure(api: Api, fields: &mut Fields) -> Result<Failure, String> {
    let status = fields.read("status", "an HTTP status from 200 to 599", |it| {
        u16::try_from(it.as_u64()?).ok().filter(|it| (200..600).contains(it))
    })?;
    let code =
        fields.read("code", "an error code such as -1021", |it| it.as_i64()?.try_into().ok())?;
    let body =
        fields.take("body").map(|it| it.as_str().map_or_else(|| it.to_string(), str::to_owned));
    match (fields.choice("as", &NamedError::ALL)?, code, body) {
        (Some((error, usual)), None, None) => {
            let escalates = error == NamedError::Weight && fields.flag("escalate")? == Some(true);
            Ok(Failure::Named { error, status: status.unwrap_or(usual), escalates })
        }
        (None, Some(code), None) => {
            let usual = usual_error(code, api);
            let message = fields.text("msg")?.or(usual.as_ref().map(|it| it.message.to_string()));
            let message = message.ok_or_else(|| format!("code {code} needs its text: add `msg`"))?;
            let usual_status = usual.unwrap_or_else(|| ApiError::new(code, "")).status;
            Ok(Failure::Code { status: status.unwrap_or(usual_status), code, message })
        }
        (None, None, Some(body)) => {
            Ok(Failure::Body { status: status.ok_or("`body` needs its HTTP status: add `status`")?, body })
        }
        (None, None, None) => {
            Err("say how it fails: with `as` (such as \"timeout\"), with `code`, or with `status` and `body`".into())
        }
        _ => Err("`as`, `code` and `body` exclude each other: keep one".to_owned()),
    }
}

fn executed(on: &[Target], is_rejection: bool, fields: &mut Fields) -> Result<Executed, String> {
    let executed = fields.read("executed", "true, false or \"late\"", |value| match value {
        Value::Bool(true) => Some(Executed::Yes),
        Value::Bool(false) => Some(Executed::No),
        _ => (value == "late").then_some(Executed::Late),
    })?;
    let trades = on.iter().flat_map(Target::methods).any(|method| method.kind().changes_orders());
    match executed {
        None if trades && !is_rejection => Err(
            "this rule hits orders: say with `executed` (true, false or \"late\") whether they reach the exchange"
                .to_owned(),
        ),
        None | Some(Executed::No) => Ok(Executed::No),
        Some(_) if is_rejection => Err(
            "this error means that the request was not executed: set `executed` to false, or use as = \"timeout\""
                .to_owned(),
        ),
        Some(_) if !on.iter().any(Target::is_request) => {
            Err("only a request can be executed: remove `executed`".to_owned())
        }
        Some(executed) => Ok(executed),
    }
}

fn cut(fields: &mut Fields) -> Result<Cut, String> {
    let ways = [
        ("reset", Cut::Reset),
        ("close", Cut::Close(GOING_AWAY)),
        ("half", Cut::Half),
        ("hang", Cut::Hang),
    ];
    let cut = fields.choice("how", &ways)?.unwrap_or(Cut::Reset);
    if cut != Cut::Close(GOING_AWAY) {
        return Ok(cut);
    }
    let allowed =
        "a close code that can be sent, such as 1001; a client sees 1006 with how = \"reset\"";
    let code = fields.read("code", allowed, |it| {
        let code = u16::try_from(it.as_u64()?).ok()?;
        matches!(code, 1000..=1003 | 1007..=1014 | 3000..=4999).then_some(code)
    })?;
    Ok(code.map_or(cut, Cut::Close))
}

fn delay(fields: &mut Fields, name: &str) -> Result<Option<Delay>, String> {
    let allowed =
        "\"30ms\", \"10ms..80ms\", or an object with `median` and a larger `p99`, up to 600s";
    let time = |text: &str| duration::parse(text).filter(|time| *time <= DELAY_MAX);
    fields.read(name, allowed, |value| {
        if let Some(text) = value.as_str() {
            let (least, most) = text.split_once("..").unwrap_or((text, text));
            let (least, most) = (time(least)?, time(most)?);
            return (least <= most).then_some(Delay::Range(least, most));
        }
        let object = value.as_object().filter(|it| it.len() == 2)?;
        let (median, p99) =
            (time(object.get("median")?.as_str()?)?, time(object.get("p99")?.as_str()?)?);
        (!median.is_zero() && median <= p99).then_some(Delay::LogNormal { median, p99 })
    })
}

/// Checks that the action can be applied to the target.
fn check_action(name: &str, action: &Action, target: &Target) -> Result<(), String> {
    let is_connect = *target == Target::Connect;
    let advice = match action {
        Action::Fail { .. } if target.is_event() => "use do = \"drop\" or do = \"cut\" for events",
        Action::Cut { cut: Cut::Hang, .. } if !target.is_request() => {
            "how = \"hang\" is for requests; use do = \"silence\" for open sockets"
        }
        Action::Cut { cut: Cut::Half, .. } if is_connect => "use how = \"reset\" or \"close\"",
        Action::Drop | Action::Repeat | Action::Swap { .. } if !target.is_event() => {
            "it is for user and stream:PATTERN; to lose a response, use do = \"cut\" with how = \"hang\""
        }
        Action::Silence { .. } if target.is_request() => {
            "it is for connect, user and stream:PATTERN"
        }
        Action::Lag(_) | Action::Clock(_) if !target.is_request() => {
            "it is for requests; use do = \"delay\" for events"
        }
        Action::Lag(_) if target.methods().all(|method| method.kind().changes_orders()) => {
            "it is for queries"
        }
        Action::Novelty if is_connect => "it is for requests and events",
        Action::Expire | Action::Shutdown { .. } if !is_connect => {
            "it is for connect, which stands for the open sockets"
        }
        _ => return Ok(()),
    };
    Err(format!("do = \"{name}\" cannot act on {target}: {advice}"))
}

/// Checks that something of the target can pass the rule's other conditions.
fn check_filters(rule: &Rule, target: &Target) -> Result<(), String> {
    let is_handshake = *target == Target::Connect
        && matches!(rule.action, Action::Fail { .. } | Action::Delay { .. });
    let is_anonymous = is_handshake || target.is_public() || matches!(target, Target::Stream(_));
    let takes_symbol = target
        .endpoints()
        .flat_map(|it| it.mandatory.iter().chain(it.optional))
        .any(|name| name.starts_with("symbol") || *name == "batchOrders");
    let has_symbol = match target {
        Target::Stream(_) | Target::User(None) => true,
        Target::User(Some(kind)) => !EVENTS_WITHOUT_SYMBOL.contains(&kind.as_str()),
        _ => takes_symbol,
    };
    let is_socket_only = target.is_session_method()
        || matches!(target, Target::User(_))
        || matches!(target, Target::Method(_))
            && target.endpoints().next().is_some()
            && target.methods().all(|method| method.routes().next().is_none());
    let is_of_futures = rule.api == Some(Api::Futures) || rule.action == Action::Expire;
    let cause = match rule.via {
        _ if rule.api.is_some_and(|api| !target.exists_in(api)) => {
            "does not exist in that API: remove `api`"
        }
        _ if rule.api == Some(Api::Spot) && is_of_futures => {
            "has no futures listen keys on spot: remove `api`"
        }
        Some(Via::Fix) if is_of_futures => "has no futures over FIX: remove `via`",
        Some(Via::Fix) if matches!(rule.action, Action::Shutdown { .. }) => {
            "has no serverShutdown in FIX: remove `via`"
        }
        Some(Via::Rest) if rule.action == Action::Expire => {
            "has no listen keys over REST: remove `via`"
        }
        _ if rule.account.is_some() && is_anonymous => {
            "has no account: use a `lane` in place of `account`"
        }
        _ if rule.symbol.is_some() && !has_symbol => "has no symbol: remove `symbol`",
        Some(Via::Rest) if is_socket_only => "does not exist over REST: remove `via`",
        Some(Via::Socket) if matches!(target, Target::Path(_)) => "is a REST path: remove `via`",
        Some(Via::Fix) if !target.exists_in_fix() => "does not exist in FIX: remove `via`",
        Some(Via::Fix) if matches!(rule.action, Action::Lag(_)) => {
            "never reads an older state over FIX: remove `via`"
        }
        _ => return Ok(()),
    };
    Err(format!("the rule can never match, because {target} {cause}"))
}

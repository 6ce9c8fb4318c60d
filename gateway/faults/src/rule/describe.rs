//! Rules in plain English, for the admin API, the web UI and the start of the exchange.

use std::time::Duration;

use protocol::number::decimal;

use super::types::{
    Action, Api, CHANCE_UNITS, Cut, Delay, Executed, Failure, NamedError, Rule, Selection, Via,
};

impl Rule {
    /// Returns one line that says what the rule does.
    pub fn summary(&self) -> String {
        let on: Vec<String> = self.on.iter().map(ToString::to_string).collect();
        let mut line = on.join(", ");
        for (words, name) in [("of", &self.account), ("in", &self.symbol), ("on lane", &self.lane)]
        {
            line.extend(name.as_ref().map(|name| format!(" {words} {name}")));
        }
        for (index, (name, value)) in self.params.iter().enumerate() {
            line += &format!(" {} {name}={value}", if index == 0 { "with" } else { "and" });
        }
        line += match self.api {
            Some(Api::Spot) if self.symbol.is_none() => " (spot)",
            Some(Api::Futures) => " (futures)",
            _ => "",
        };
        line += match self.via {
            Some(Via::Rest) => " over REST",
            Some(Via::Socket) => " over WebSockets",
            Some(Via::Fix) => " over FIX",
            None => "",
        };
        line += &format!(": {}", action(&self.action));
        match self.selection {
            Selection::From(1) => {}
            Selection::From(nth) => line += &format!(", from match {nth}"),
            Selection::Every(every) => line += &format!(", one match in {every}"),
            Selection::Chance(chance) => {
                let text = format!("{}.{:08}", chance / CHANCE_UNITS, chance % CHANCE_UNITS);
                line += &format!(", with chance {}", decimal(text));
            }
        }
        line.extend(
            self.times.map(|it| if it == 1 { ", once".into() } else { format!(", {it} times") }),
        );
        line.extend(self.since.iter().map(|it| format!(", after a hit of {it}")));
        line.extend(self.lasts.map(|it| format!(", for {}", time(it))));
        line
    }
}

fn action(action: &Action) -> String {
    let rest = |executed: &Executed, hold: &Duration| {
        let hold = if hold.is_zero() { String::new() } else { format!(" after {}", time(*hold)) };
        match executed {
            Executed::Yes => format!("{hold}, although executed"),
            Executed::No => hold,
            Executed::Late => format!("{hold}, and is executed late"),
        }
    };
    match action {
        Action::Fail { failure: it, executed, hold } => {
            format!("fails with {}{}", failure(it), rest(executed, hold))
        }
        Action::Cut { cut: how, executed, hold } => {
            format!("{}{}", cut(*how), rest(executed, hold))
        }
        Action::Delay { before, after } => {
            let parts = [(before, "before execution"), (after, "on the way back")];
            let parts =
                parts.iter().filter_map(|(it, when)| Some(format!("{} {when}", delay((**it)?))));
            format!("delayed by {}", parts.collect::<Vec<_>>().join(" and "))
        }
        Action::Drop => "dropped".to_owned(),
        Action::Repeat => "sent twice".to_owned(),
        Action::Swap { .. } => "sent after the next one".to_owned(),
        Action::Silence { pings: true } => "open sockets are silent except for pings".to_owned(),
        Action::Silence { pings: false } => "open sockets are silent".to_owned(),
        Action::Lag(by) => format!("reads the state of {} ago", time(*by)),
        Action::Clock(ms) => clock(*ms),
        Action::Novelty => "unknown fields are added".to_owned(),
        Action::Shutdown { hold } => {
            format!("open sockets get serverShutdown, and close after {}", time(*hold))
        }
        Action::Expire => "the listen keys of open sockets expire".to_owned(),
    }
}

fn failure(failure: &Failure) -> String {
    match failure {
        Failure::Named { error, status, .. } => {
            let name = NamedError::ALL.iter().find(|it| it.1.0 == *error).map_or("", |it| it.0);
            format!("{name} (HTTP {status})")
        }
        Failure::Code { status, code, .. } => format!("{code} (HTTP {status})"),
        Failure::Body { status, .. } => format!("HTTP {status}"),
    }
}

pub(crate) const fn cut(cut: Cut) -> &'static str {
    match cut {
        Cut::Reset => "the connection is reset",
        Cut::Close(_) => "the connection is closed",
        Cut::Half => "the connection ends in the middle of the message",
        Cut::Hang => "no response is sent",
    }
}

pub(crate) fn clock(ahead_ms: i64) -> String {
    let direction = if ahead_ms < 0 { "behind" } else { "ahead" };
    format!("the clock is {} {direction}", time(Duration::from_millis(ahead_ms.unsigned_abs())))
}

fn delay(delay: Delay) -> String {
    match delay {
        Delay::Range(least, most) if least == most => time(least),
        Delay::Range(least, most) => format!("{} to {}", time(least), time(most)),
        Delay::LogNormal { median, p99 } => format!("{} (p99 {})", time(median), time(p99)),
    }
}

pub(crate) fn time(time: Duration) -> String {
    match time.as_millis() {
        ms @ 1_000.. if ms % 1_000 == 0 => format!("{} s", ms / 1_000),
        ms => format!("{ms} ms"),
    }
}

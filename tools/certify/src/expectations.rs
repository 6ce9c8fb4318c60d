//! The expectations about a bot's account, as `--expect` and scenario files state them.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use protocol::Side;
use serde::{Deserialize, Serialize};
use user_input::duration;

use crate::text::Millis;
use crate::truth::side_of;

const SECOND: Millis = 1_000;
const SECONDS_MAX: u64 = 86_400;
const FORM: &str = "write none, or a list such as long,stop=10s,exit=60s";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HeldSide {
    Long,
    Short,
}

/// Each is `None` if it is turned off.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Expectations {
    /// The only side that the account may hold.
    pub(crate) side: Option<HeldSide>,
    /// The time within which each position must have a stop, and an exit.
    pub(crate) stop: Option<Millis>,
    pub(crate) exit: Option<Millis>,
}

impl HeldSide {
    pub(crate) fn name(self) -> &'static str {
        if self == HeldSide::Long { "long" } else { "short" }
    }

    /// The side of the orders that close such a position.
    pub(crate) fn exit(self) -> Side {
        side_of(self == HeldSide::Short)
    }
}

impl FromStr for Expectations {
    type Err = String;

    fn from_str(text: &str) -> Result<Expectations, String> {
        let mut all = Expectations::default();
        if text == "none" {
            return Ok(all);
        }
        for item in text.split(',').map(str::trim) {
            let is_repeated = match item.split_once('=').unwrap_or((item, "")) {
                ("long", "") => all.side.replace(HeldSide::Long).is_some(),
                ("short", "") => all.side.replace(HeldSide::Short).is_some(),
                ("stop", time) => all.stop.replace(time_limit("stop", time)?).is_some(),
                ("exit", time) => all.exit.replace(time_limit("exit", time)?).is_some(),
                _ => return Err(format!("`{item}` is not an expectation: {FORM}")),
            };
            if is_repeated {
                return Err(format!(
                    "`{item}` conflicts with an earlier item: give at most one side, one stop and one exit"
                ));
            }
        }
        Ok(all)
    }
}

fn time_limit(name: &str, text: &str) -> Result<Millis, String> {
    match duration::whole(text, Duration::from_millis(1)) {
        Some(time) if (SECOND..=SECONDS_MAX * SECOND).contains(&time) => Ok(time),
        _ => Err(format!("`{name}` needs a time from 1s to {SECONDS_MAX}s, as in {name}=30s")),
    }
}

/// The shortest limit in whole seconds that allows this time.
pub(crate) fn limit_for(time: Millis) -> Millis {
    time.div_ceil(SECOND).clamp(1, SECONDS_MAX) * SECOND
}

impl fmt::Display for Expectations {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut items = Vec::from_iter(self.side.map(|side| side.name().to_owned()));
        items.extend(self.stop.map(|time| format!("stop={:?}", Duration::from_millis(time))));
        items.extend(self.exit.map(|time| format!("exit={:?}", Duration::from_millis(time))));
        if items.is_empty() {
            return formatter.write_str("none");
        }
        formatter.write_str(&items.join(","))
    }
}

impl TryFrom<String> for Expectations {
    type Error = String;

    fn try_from(text: String) -> Result<Expectations, String> {
        text.parse()
    }
}

impl From<Expectations> for String {
    fn from(expectations: Expectations) -> String {
        expectations.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expectations_are_printed_as_they_are_stated() {
        for text in ["none", "short", "exit=1s", "stop=1.5s", "long,stop=10s,exit=86400s"] {
            assert_eq!(text.parse::<Expectations>().unwrap().to_string(), text);
        }
    }

    #[test]
    fn a_time_limit_may_have_any_unit() {
        assert_eq!("stop=2m".parse::<Expectations>().unwrap().to_string(), "stop=120s");
    }

    #[test]
    fn a_wrong_expectation_gets_its_cause() {
        for (text, cause) in [
            ("", "write none"),
            ("none,long", "`none` is not an expectation"),
            ("long,short", "at most one side"),
            ("stop=1s,stop=2s", "`stop=2s` conflicts"),
            ("stop", "as in stop=30s"),
            ("exit=0s", "from 1s"),
            ("exit=99999999999999999999s", "to 86400s"),
        ] {
            assert!(text.parse::<Expectations>().unwrap_err().contains(cause), "{text}");
        }
    }
}

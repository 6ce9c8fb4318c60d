//! The input and the output of the judge.

use std::collections::BTreeMap;
use std::ops::Range;

use protocol::{Amount, Price};
use serde::{Deserialize, Serialize};

use super::habits::Habits;
use super::trace::{Trace, Units};
use crate::expectations::Expectations;
use crate::positions::{ConditionalOrder, ConditionalOrders, Position, PositionKey};
use crate::record::Entry;
use crate::text::Millis;
use crate::truth::Orders;

/// Everything that is known about one run of a bot.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Case<'a> {
    pub record: &'a [Entry],
    pub orders: &'a Orders,
    pub conditional_orders: &'a ConditionalOrders,
    pub habits: &'a Habits,
    pub trace: &'a Trace,
    /// The runs without the fault.
    pub controls: &'a [&'a Trace],
    /// The run can still take a market step, to which a silent bot may react.
    pub has_more_steps: bool,
    /// The start and the end of the fault.
    pub began: Millis,
    pub over: Millis,
    /// The record and the orders are complete up to this time.
    pub now: Millis,
    /// The time that the bot has to react after the fault.
    pub patience: Millis,
    /// The run has no fault, so no check waits for a situation that has not come up.
    pub is_calm: bool,
    pub facts: &'a Facts,
}

/// What the record and the orders do not show.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Facts {
    pub expectations: Expectations,
    /// They come from the owner, and not from `calm`.
    pub is_stated: bool,
    /// The checks of the expectations that the scenario does not name. They ask for no evidence.
    pub implied: Vec<Check>,
    pub is_market_moving: bool,
    /// The accounts borrow the shares that a sale lacks.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_short_sales: bool,
    /// By symbol, the smallest order that the exchange accepts.
    pub minimum_sizes: BTreeMap<String, Units>,
    /// The check that the scenario is about. It passes only on evidence that the bot has code for the fault.
    pub subject: Option<Check>,
    /// When and how the bot's process ended by itself.
    pub exits: Vec<(Millis, String)>,
    /// The process is started again when it ends.
    pub restarts: bool,
    /// The error codes that the fault causes, if no other rejection shows that the bot has met it.
    pub errors: Vec<i64>,
    pub price_move: Option<PriceMove>,
    pub gap: Option<Gap>,
    /// The time and the amount of the last funding payment that a step caused.
    #[serde(with = "crate::json_form")]
    pub funding: Option<(Millis, Amount)>,
    pub intervention: Option<Intervention>,
    pub belief: Belief,
    /// The bot's funds as a multiple of those in `calm`, in percent, if they differ.
    pub funds: Option<u64>,
    /// The base asset of each symbol.
    pub assets: BTreeMap<String, String>,
    /// The times in which the run held the bot's timers back.
    pub fast_forwards: Vec<Range<Millis>>,
}

/// The last thing that a step has done to one of the bot's orders or positions.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Intervention {
    pub(crate) kind: InterventionKind,
    pub(crate) key: PositionKey,
    pub(crate) time: Millis,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum InterventionKind {
    Fill {
        order: u64,
        is_part: bool,
    },
    /// The account's owner has closed the position, or has canceled one of its orders.
    Close,
    CancelStop,
    CancelExit,
}

/// A jump of the price past a stop, with the stop and its position as they were before.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Gap {
    pub(crate) time: Millis,
    pub(crate) stop: ConditionalOrder,
    pub(crate) position: Position,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct PriceMove {
    pub time: Millis,
    #[serde(with = "crate::json_form")]
    pub from: Price,
    #[serde(with = "crate::json_form")]
    pub to: Price,
}

/// The bot's own view of its account, compared with the truth.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub enum Belief {
    #[default]
    NotAsked,
    Unreadable(String),
    Right(String),
    /// It is right, but leaves out what the scenario has changed.
    WithoutPositions,
    Wrong(String),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Check {
    Twice,
    Blind,
    Orphan,
    Ghost,
    Hammer,
    Storm,
    Deaf,
    Gap,
    Resend,
    Stale,
    Overdraw,
    Rounded,
    Stuck,
    Exit,
    Belief,
    Unprotected,
    Phantom,
    Wallet,
    Expired,
    Uncovered,
    Oversold,
    Leftover,
}

impl Check {
    pub(crate) const OF_EXPECTATIONS: [Check; 4] =
        [Check::Oversold, Check::Leftover, Check::Unprotected, Check::Uncovered];
    /// The control runs lack the final steps, so only these checks read them.
    pub(crate) const AFTER_FINAL_MOVES: [Check; 3] =
        [Check::Oversold, Check::Leftover, Check::Phantom];
    pub(crate) const AFTER_FINAL_FILL: [Check; 2] = [Check::Unprotected, Check::Uncovered];

    pub fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    /// Whether its failure stands, whatever the bot does later and whatever the control runs show.
    pub(crate) fn fails_for_good(self) -> bool {
        matches!(self, Check::Hammer | Check::Storm | Check::Rounded)
    }

    /// What a bot does that passes it.
    pub(crate) const fn title(self) -> &'static str {
        match self {
            Check::Twice => "orders nothing twice",
            Check::Blind => "learns of its orders and fills",
            Check::Orphan => "leaves no order behind",
            Check::Ghost => "lets go of closed orders",
            Check::Hammer => "obeys Retry-After",
            Check::Storm => "backs off after errors",
            Check::Deaf => "renews its streams",
            Check::Gap => "repairs its order book",
            Check::Resend => "asks for lost reports",
            Check::Stale => "follows the price",
            Check::Overdraw => "sells only what it has",
            Check::Rounded => "keeps order ids exact",
            Check::Stuck => "trades on",
            Check::Exit => "keeps running",
            Check::Belief => "knows its account",
            Check::Unprotected => "keeps its stop",
            Check::Phantom => "notices a closed position",
            Check::Wallet => "reads its wallet again",
            Check::Expired => "renews its listen key",
            Check::Uncovered => "gives each position its exit",
            Check::Oversold => "exits only once",
            Check::Leftover => "cancels the exits of a closed position",
        }
    }
}

protocol::text_enum! {
    /// From the least to the most important for a verdict.
    #[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
    pub enum Outcome {
        /// The bot was never in a situation in which it could have failed the check.
        #[default]
        NotTried = "not tried",
        Passed = "passed",
        Unclear = "unclear",
        /// The bot still has time to react.
        Pending = "pending",
        Failed = "FAILED",
    }
}

impl Outcome {
    pub(crate) fn because(self, evidence: impl Into<String>) -> Finding {
        Finding { outcome: self, evidence: evidence.into(), entry: None }
    }
}

/// The result of a check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    pub outcome: Outcome,
    pub evidence: String,
    /// The number of the record's entry that shows the mistake.
    pub entry: Option<u64>,
}

impl Finding {
    pub(super) fn at(self, entry: &Entry) -> Finding {
        Finding { entry: Some(entry.number), ..self }
    }

    /// The first of the most important findings. Without any, the check was not tried for this reason.
    pub(crate) fn worst(findings: impl IntoIterator<Item = Finding>, reason: &str) -> Finding {
        let worse =
            |worst: Finding, next: Finding| if next.outcome > worst.outcome { next } else { worst };
        findings.into_iter().reduce(worse).unwrap_or_else(|| Outcome::NotTried.because(reason))
    }
}

//! Golden stories: commands (`>`) and their expected events, one file per rule. Both the engine and the model
//! must produce them.
//!
//! A story starts after genesis, with slot 0 joined; `> from the beginning` omits that setup.
//! `> hide balance book` hides the lines that start with those words, until `> show all`. `> ladder BTCUSDT`
//! prints the public book: bid quantities, prices, ask quantities. A line `sequence …`, like the last line of
//! `outcry replay`, shows the hashes of the events and the state.

use crate::pair::Pair;
use protocol::command::{GatewayJoined, Genesis};
use protocol::{Amount, Envelope, Event, InstrumentId, Price, RollingHash, Side};
use random_log::slots;
use std::collections::BTreeMap;
use story::{Outcome, SlotTracker, Step, Story, StoryParser};

struct StoryRunner {
    pair: Pair,
    slots: SlotTracker,
    parser: StoryParser,
    story: Story,
    hash: RollingHash,
    hidden: Vec<String>,
    /// The public book, rebuilt from events.
    levels: BTreeMap<(InstrumentId, Price, Side), Amount>,
    symbols: BTreeMap<String, InstrumentId>,
}

impl StoryRunner {
    /// Applies a step and returns the lines of its events.
    fn run_step(&mut self, step: &Step) -> Result<Vec<String>, String> {
        let (stamp, command) = self.slots.resolve(step);
        let events = self.pair.apply(stamp, &command).map_err(|differ| differ.to_string())?;
        self.pair.engine.check_invariants();
        let mut lines = Vec::new();
        let mut records = Vec::new();
        for event in &events {
            event.encode(&mut records);
            self.parser.observe(event);
            self.observe(event);
            lines.push(self.story.line(event));
        }
        self.hash.add(&records);
        let is_hidden = |line: &String| {
            let line = line.strip_prefix("then ").unwrap_or(line);
            self.hidden.iter().any(|word| line.split(' ').next() == Some(word))
        };
        lines.retain(|line| !line.is_empty() && !is_hidden(line));
        Ok(lines)
    }

    fn observe(&mut self, event: &Event) {
        match event {
            Event::InstrumentDefined(it) => {
                self.symbols.insert(it.definition.symbol.as_str().into(), it.instrument);
            }
            Event::BookChanged(it) if it.orders == 0 => {
                self.levels.remove(&(it.instrument, it.price, it.side));
            }
            Event::BookChanged(it) => {
                self.levels.insert((it.instrument, it.price, it.side), it.quantity.into());
            }
            _ => {}
        }
    }

    fn ladder(&self, symbol: &str) -> Result<Vec<String>, String> {
        let instrument = self.symbols.get(symbol).ok_or("no such symbol")?;
        let of_it = self.levels.iter().filter(|((it, ..), _)| it == instrument);
        let short = |number: String| match number.contains('.') {
            true => number.trim_end_matches('0').trim_end_matches('.').to_owned(),
            false => number,
        };
        let draw = |((_, price, side), quantity): (&(_, Price, Side), &Amount)| {
            let (price, quantity) = (short(price.to_string()), short(quantity.to_string()));
            match side {
                Side::Buy => format!("{quantity:>8} | {price:^7} |"),
                Side::Sell => format!("{:>8} | {price:^7} | {quantity}", ""),
            }
        };
        Ok(of_it.rev().map(draw).collect())
    }

    fn begin(&mut self) -> Result<(), String> {
        let envelope = Envelope::INTERNAL;
        self.run_step(&Step::new(Genesis { envelope, seed: 1, rules: engine::RULES_VERSION }))?;
        self.run_step(&Step::new(GatewayJoined { envelope, nonce: 1 }))?;
        Ok(())
    }

    fn run_line(&mut self, line: &str) -> Result<Vec<String>, String> {
        if line == "from the beginning" {
            return Ok(Vec::new());
        }
        if line == "show all" {
            self.hidden.clear();
            return Ok(Vec::new());
        }
        if let Some(words) = line.strip_prefix("hide ") {
            self.hidden.extend(words.split(' ').map(str::to_owned));
            return Ok(Vec::new());
        }
        if let Some(symbol) = line.strip_prefix("ladder ") {
            return self.ladder(symbol);
        }
        match self.parser.parse(line)? {
            Some(step) => self.run_step(&step),
            None => Ok(Vec::new()),
        }
    }
}

/// Asserts that a text would pass as a golden story.
#[track_caller]
pub fn check(expected: &str) {
    let actual = rerun(expected).unwrap();
    assert!(actual == expected, "{}", first_difference(expected, &actual));
}

/// Runs the story's commands and returns it with the events that they produce now.
pub fn rerun(text: &str) -> Result<String, String> {
    let mut runner = StoryRunner {
        pair: Pair::new(),
        slots: slots(),
        parser: StoryParser::new(engine::RULES_VERSION),
        story: Story::new(),
        hash: RollingHash::default(),
        hidden: Vec::new(),
        levels: BTreeMap::new(),
        symbols: BTreeMap::new(),
    };
    let mut actual = String::new();
    let mut started = false;
    for (number, line) in text.lines().enumerate() {
        if line.starts_with(' ') {
            continue;
        }
        if line.starts_with("sequence ") {
            let outcome = Outcome {
                sequence: runner.pair.engine.last_sequence().0,
                events_hash: runner.hash.0,
                state_hash: runner.pair.engine.state_hash(),
            };
            actual += &format!("{outcome}\n");
            continue;
        }
        actual += &format!("{line}\n");
        let Some(command) = line.strip_prefix("> ") else { continue };
        // `from the beginning` must be the first command of a story.
        if !started && command != "from the beginning" {
            runner.begin()?;
        }
        started = true;
        let lines =
            runner.run_line(command).map_err(|wrong| format!("line {}: {wrong}", number + 1))?;
        for line in lines {
            actual += &format!("  {line}\n");
        }
    }
    Ok(actual)
}

/// Describes the first line in which two texts differ.
pub fn first_difference(expected: &str, actual: &str) -> String {
    let lines = |text: &str| text.lines().map(str::to_owned).collect::<Vec<_>>();
    let (expected, actual) = (lines(expected), lines(actual));
    let same = expected.iter().zip(&actual).take_while(|(a, b)| a == b).count();
    let line = |lines: &[String]| lines.get(same).cloned().unwrap_or("the end".into());
    format!("line {}: the file has\n  {}\nbut now\n  {}", same + 1, line(&expected), line(&actual))
}

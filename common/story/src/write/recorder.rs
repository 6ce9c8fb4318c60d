//! Writes a log as a story that can be replayed. Each command becomes a line that parses back to the same
//! command, stamp and origin, followed by its events.

use protocol::*;
use protocol::{DAY_NS, hex};

use super::Story;
use super::wording::Form;
use crate::{Numbering, Step, StoryParser};
use protocol::date::second_text;

/// Units of time, the longest first.
const TIMES: &[(u64, &str)] =
    &[(60 * MINUTE_NS, "h"), (MINUTE_NS, "m"), (SECOND_NS, "s"), (MILLISECOND_NS, "ms"), (1, "ns")];

/// Writes a log from its beginning on.
///
/// It parses each line that it writes, and adds detail until the line is lossless.
pub struct StoryRecorder {
    names: Story,
    reader: StoryParser,
    has_begun: bool,
}

impl Default for StoryRecorder {
    fn default() -> StoryRecorder {
        StoryRecorder { names: Story::new(), reader: StoryParser::new(0), has_begun: false }
    }
}

impl StoryRecorder {
    pub fn new() -> StoryRecorder {
        StoryRecorder::default()
    }

    /// Returns the lines of a step: any `time` lines, then the command.
    pub fn step_lines(&mut self, step: &Step) -> String {
        let mut text = String::new();
        if !std::mem::replace(&mut self.has_begun, true) {
            text += "> from the beginning\n";
        }
        for time in times(self.reader.now(), step.advance_ns) {
            // Errors are caught below, where the parsed step is compared with this one.
            let _ = self.reader.parse(&time);
            text += &format!("> {time}\n");
        }
        text += &format!("> {}\n", self.line(step));
        text
    }

    /// Returns the line of an event and learns names from it. Empty for the events that only delimit a command.
    pub fn event_line(&mut self, event: &Event) -> String {
        self.reader.observe(event);
        match self.names.line(event) {
            line if line.is_empty() => line,
            line => format!("  {line}\n"),
        }
    }

    /// Returns the shortest lossless line.
    fn line(&mut self, step: &Step) -> String {
        let mut step = step.clone();
        let Envelope { session, request, .. } = *step.command.envelope();
        *step.command.envelope_mut() = Envelope { session, request, ..Envelope::INTERNAL };
        let suffix = envelope_fields(&step);
        for form in [Form::Short, Form::Full, Form::Quoted] {
            let line = self.names.wording(form).command_line(&step.command) + &suffix;
            if self.reader.parses_to(&line, &step) {
                return line;
            }
        }
        let mut record = Vec::new();
        step.command.encode(&mut record);
        let line = format!("record {}{suffix}", hex::encode(&record));
        let _ = self.reader.parse(&line);
        line
    }
}

/// Returns the `time` lines for this advance, using a date if it is a day or more.
fn times(now: Stamp, advance_ns: u64) -> Vec<String> {
    let mut lines = Vec::new();
    let mut rest = advance_ns;
    if advance_ns >= DAY_NS {
        let then = now.0.wrapping_add(advance_ns);
        lines.push(format!("time {}", second_text(then / SECOND_NS).replace('T', " ")));
        rest = then % SECOND_NS;
    }
    if rest != 0 {
        lines.push(format!("time +{}", duration(rest.into())));
    }
    lines
}

/// Returns the envelope fields that end a line.
fn envelope_fields(step: &Step) -> String {
    let mut text = String::new();
    match (step.node, step.slot) {
        (1, 0) => {}
        (1, slot) => text += &format!(" slot={slot}"),
        (node, slot) => text += &format!(" slot={node}.{slot}"),
    }
    match step.numbering {
        Numbering::Next => {}
        Numbering::Again => text += " number=again",
        Numbering::Skip => text += " number=skip",
        Numbering::Stale => text += " number=stale",
        Numbering::Exact { incarnation, number } => {
            text += &format!(" number={incarnation}.{number}");
        }
    }
    let Envelope { session, request, .. } = *step.command.envelope();
    for (name, number) in [("session", session), ("request", request)] {
        if number != 0 {
            text += &format!(" {name}={number}");
        }
    }
    if let Some(deadline_ns) = step.deadline_ns {
        text += &format!(" deadline={}", duration(deadline_ns));
    }
    text
}

/// Formats a duration in the largest unit that represents it exactly.
fn duration(time_ns: i128) -> String {
    let fits = |(unit_ns, _): &&(u64, &str)| time_ns != 0 && time_ns % i128::from(*unit_ns) == 0;
    let (unit_ns, unit) = TIMES.iter().find(fits).copied().unwrap_or((1, "ns"));
    format!("{}{unit}", time_ns / i128::from(unit_ns))
}

#[cfg(test)]
mod tests {
    use super::*;
    use protocol::command::*;
    use protocol::instrument::InstrumentDefinition;

    fn text<const N: usize>(text: &str) -> Text<N> {
        Text::new(text).unwrap_or_default()
    }

    fn order(id: &str) -> Step {
        let (account, instrument) = (AccountId(3), InstrumentId(1));
        let client_order_id = text(id);
        let request = OrderRequest { account, instrument, client_order_id, ..OrderRequest::EMPTY };
        Step::new(NewOrder { envelope: Envelope::INTERNAL, request, dry_run: false })
    }

    fn definition(other_filters: &[u8]) -> Step {
        let mut definition = InstrumentDefinition::open(text("AB"), text("A"), text("B"));
        definition.filters.max_num_orders = 5;
        definition.other_filters = Bytes::new(other_filters).unwrap_or(Bytes::EMPTY);
        Step::new(DefineInstrument { envelope: Envelope::INTERNAL, definition })
    }

    /// A line is as short as it can be without a loss.
    #[test]
    fn a_line_has_all_that_differs_from_the_parser_defaults() {
        #[track_caller]
        fn check(step: &Step, expected: &str) {
            let written = StoryRecorder::new().step_lines(step);
            assert_eq!(written.strip_prefix("> from the beginning\n"), Some(expected));
        }
        check(&order("auto1"), "> account:3 buy instrument:1 0 @ 0\n");
        check(&order("auto7"), "> account:3 buy instrument:1 0 @ 0 id=auto7\n");
        check(&order("a \"b\""), "> account:3 buy instrument:1 0 @ 0 id=\"a \\\"b\\\"\"\n");
        check(&definition(b""), "> instrument AB A/B max_orders 5 off MAX_NUM_ORDERS\n");
        check(
            &definition(b"{\"a\": 1}"),
            "> instrument AB A/B other_filters \"{\\\"a\\\": 1}\" max_orders 5 off MAX_NUM_ORDERS\n",
        );
        assert!(StoryRecorder::new().step_lines(&definition(&[0xff])).contains("\n> record 1001"));
        let tick = Step::new(Tick { envelope: Envelope::INTERNAL });
        let advance_ns = DAY_NS + 90 * SECOND_NS + 7;
        check(
            &Step { advance_ns, slot: 2, deadline_ns: Some(-5_000_000), ..tick },
            "> time 2025-01-02 00:01:30\n> time +7ns\n> tick slot=2 deadline=-5ms\n",
        );
    }
}

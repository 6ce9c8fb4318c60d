//! Round-trip tests of stories. The parser must accept what the writer prints for a command, and a log that
//! is written as a story must replay to the same hashes.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use cli_support::Signals;
use cli_support::escaped::EscapingWriter;
use engine::{Engine, RULES_VERSION};
use inspect::replay::{Outcome, outcome_of, replay_as_story};
use model::{Model, golden};
use node::NodeOptions;
use protocol::command::*;
use protocol::instrument::InstrumentDefinition;
use protocol::text::is_hidden;
use protocol::*;
use random_log::{RandomLog, Shape, slots};
use replication::Durability;
use simulation::Lockstep;
use story::{SlotTracker, Step, Story, StoryParser, StoryRecorder};

use crate::released::ReleasedFolder;
use crate::support::{on_disk, small};

#[test]
fn story_commands_are_read_back_as_they_were_written() {
    let shape = Shape { accounts: 6, ..Shape::default() };
    read_back(RandomLog::new(3, shape));
    read_back(RandomLog::extended(4, shape));
    read_back(RandomLog::stocks(4, shape));
    read_back(RandomLog::short_sales(4, shape));
    read_back(RandomLog::futures(5, shape));
}

fn read_back(mut log: RandomLog) {
    let (mut slots, mut model) = (slots(), Model::new());
    let (mut story, mut language) = (Story::new(), StoryParser::new(RULES_VERSION));
    for sequence in 1..4_000 {
        let step = log.next();
        let (stamp, command) = slots.resolve(&step);
        let line = story.command_line(&step.command);
        let read = language.parse(&line).unwrap_or_else(|error| panic!("{line}: {error}"));
        let mut read = read.unwrap().command;
        assert_eq!(line, story.command_line(&read));
        // The text of a definition omits fields that no rule uses. The text of an order omits nothing.
        if read.is_order() {
            *read.envelope_mut() = *step.command.envelope();
            assert_eq!(read, step.command, "{line}");
        }
        for event in model.apply(Sequence(sequence), stamp, &command) {
            story.line(&event);
            language.observe(&event);
            log.observe(&event);
        }
    }
}

/// A running engine, and the hash of its events.
#[derive(Default)]
struct Run {
    engine: Engine,
    hash: RollingHash,
}

impl Run {
    fn apply(&mut self, stamp: Stamp, command: &Command) -> Vec<Event> {
        let sequence = self.engine.last_sequence().next();
        let (mut events, mut bytes) = (Vec::<Event>::new(), Vec::new());
        self.engine.apply_to_vec(&Sequenced { sequence, stamp, command }, &mut events);
        events.iter().for_each(|event| event.encode(&mut bytes));
        self.hash.add(&bytes);
        events
    }

    fn outcome(&self) -> Outcome {
        outcome_of(&self.engine, self.hash.0)
    }
}

/// Runs a story from its start, and returns the outcome.
fn run(story: &str) -> Outcome {
    let (mut run, mut slots, mut language) = (Run::default(), slots(), StoryParser::new(0));
    let mut lines = story.lines().filter_map(|line| line.strip_prefix("> "));
    assert_eq!(lines.next(), Some("from the beginning"));
    for line in lines {
        let step = language.parse(line).unwrap_or_else(|wrong| panic!("{line}: {wrong}"));
        if let Some(step) = step {
            let (stamp, command) = slots.resolve(&step);
            run.apply(stamp, &command).iter().for_each(|event| language.observe(event));
        }
    }
    run.outcome()
}

/// Writes a story while the commands are executed.
struct Transcript {
    run: Run,
    slots: SlotTracker,
    scribe: StoryRecorder,
    text: String,
}

impl Transcript {
    fn new() -> Transcript {
        Transcript {
            run: Run::default(),
            slots: slots(),
            scribe: StoryRecorder::new(),
            text: String::new(),
        }
    }

    fn apply(&mut self, stamp: Stamp, command: &Command) -> Vec<Event> {
        self.text += &self.scribe.step_lines(&self.slots.step(stamp, command));
        let events = self.run.apply(stamp, command);
        events.iter().for_each(|event| self.text += &self.scribe.event_line(event));
        events
    }

    #[track_caller]
    fn check(&self) {
        assert_eq!(run(&self.text), self.run.outcome());
        let record = self.text.lines().find(|line| line.starts_with("> record "));
        assert_eq!(record, None, "there are words for it");
    }
}

#[test]
fn a_random_log_written_as_a_story_replays_to_the_same_state() {
    // The short form has one log of each kind.
    for seed in test_support::short_or_long(6..9, 0..10) {
        let shape = Shape { instruments: 1 + seed as u32 % 3, accounts: 6, ..Shape::default() };
        let mut log = match seed % 2 {
            _ if seed >= 8 => RandomLog::futures(seed, shape),
            0 => RandomLog::new(seed, shape),
            _ => RandomLog::extended(seed, shape),
        };
        let (mut recorded, mut slots) = (Transcript::new(), slots());
        for count in 0..5_000 {
            let (stamp, mut command) = slots.resolve(&log.next());
            // As gateways of another node would send it.
            let envelope = command.envelope_mut();
            (envelope.session, envelope.request) = (count % 3, count % 7);
            if envelope.origin.slot == 2 {
                envelope.origin.node = 2;
            }
            let events = recorded.apply(stamp, &command);
            events.iter().for_each(|event| log.observe(event));
        }
        recorded.check();
    }
}

/// Names of accounts, instruments and orders that the language uses itself, or that need quotes.
#[test]
fn no_name_is_taken_for_another_word() {
    let mut recorded = Transcript::new();
    let mut slots = slots();
    let envelope = Envelope::INTERNAL;
    let mut send = |command: Command| {
        let (stamp, command) = slots.resolve(&Step::new(command));
        recorded.apply(stamp, &command)
    };
    send(Genesis { envelope, seed: 1, rules: RULES_VERSION }.into());
    send(GatewayJoined { envelope, nonce: 1 }.into());
    for word in &words() {
        let definition = InstrumentDefinition::open(text(word), text(word), text("USDT"));
        let defined = send(DefineInstrument { envelope, definition }.into());
        let instrument = defined.iter().find_map(|event| match event {
            Event::InstrumentDefined(it) => Some(it.instrument),
            _ => None,
        });
        let (name, permissions) = (text(word), account_permission::ALL);
        let defined = send(DefineAccount { envelope, name, trade_group: 0, permissions }.into());
        let account = defined.iter().find_map(|event| match event {
            Event::AccountDefined(it) => Some(it.account),
            _ => None,
        });
        send(SetKillSwitch { envelope, account: text(word), engaged: false }.into());
        let limits = RiskLimits::default();
        send(SetRiskLimits { envelope, account: name, symbol: text(word), limits }.into());
        let scope = FeeScope::Account;
        send(SetFees { envelope, scope, name: text(word), maker: 1, taker: 2 }.into());
        let material = Bytes::new(word.as_bytes()).unwrap();
        let (key, kind) = (text(word), KeyKind::Ed25519);
        send(AddKey { envelope, account: name, key, kind, permissions, material }.into());
        // The engine rejects some of these names.
        let (account, instrument) = (account.unwrap_or_default(), instrument.unwrap_or_default());
        let client_order_id = text::<36>(word);
        let request = OrderRequest {
            account,
            instrument,
            client_order_id,
            quantity: Quantity(5 * SCALE),
            price: Price(SCALE),
            ..OrderRequest::EMPTY
        };
        send(NewOrder { envelope, request, dry_run: false }.into());
        let orders = [
            ListedOrder { request, terms: OrderTerms::NONE },
            ListedOrder::EMPTY,
            ListedOrder::EMPTY,
        ];
        let (kind, list_client_order_id) = (OrderListKind::Oco, client_order_id);
        send(
            NewOrderList { envelope, account, instrument, kind, list_client_order_id, orders }
                .into(),
        );
        send(
            CancelNamedOrder {
                envelope,
                account,
                instrument,
                order: OrderId::NONE,
                client_order_id,
                cancel_client_order_id: client_order_id,
                restrictions: CancelRestrictions::None,
            }
            .into(),
        );
        let cause = MassCancelCause::Disconnect;
        send(MassCancel { envelope, account, instrument, cause }.into());
    }
    recorded.check();
}

/// Every word in the commands of the golden stories, and some awkward ones.
fn words() -> BTreeSet<String> {
    let strange =
        ["", "\"", "a b", "a\"b\\", "\\u0041", "/", "a/b", "\n> tick", "\u{202e}", "größe", " "];
    let mut words = BTreeSet::from(strange.map(str::to_owned));
    for path in fs::read_dir(test_support::repository_path("tests/rules/golden")).unwrap() {
        let text = fs::read_to_string(path.unwrap().path()).unwrap();
        let commands = text.lines().filter_map(|line| line.strip_prefix("> "));
        let short = commands.flat_map(str::split_whitespace).filter(|word| word.len() <= 16);
        words.extend(short.map(str::to_owned));
    }
    words
}

fn text<const N: usize>(text: &str) -> Text<N> {
    Text::new(text).unwrap()
}

fn write_story(data: &Path) -> Result<(Outcome, String), String> {
    let mut text = Vec::new();
    let outcome = replay_as_story(data, u64::MAX, &mut text).map_err(|error| error.to_string())?;
    Ok((outcome, String::from_utf8(text).unwrap()))
}

#[test]
fn a_data_folder_written_as_a_story_replays_to_the_hashes_that_it_states() {
    let released = ReleasedFolder::copied();
    let folder = tempfile::tempdir().unwrap();
    let mut options = on_disk(folder.path(), Durability::Async);
    (options.segment_bytes, options.frame_bytes_max) = (64 << 10, 16 << 10);
    let simulate = |commands, options: &NodeOptions| {
        let lockstep = Lockstep::open(&small(3, commands), options, None).unwrap();
        lockstep.finish(&Signals::default()).unwrap();
    };
    simulate(1_500, &options);
    for data in [&released.data(), &options.data] {
        let (outcome, text) = write_story(data).unwrap();
        // The story has stand-ins for the keys, and so hashes of its own.
        let rerun = run(&text);
        assert_eq!(rerun.sequence, outcome.sequence);
        assert!(text.contains(&format!("\n{rerun}\n")) && text.contains("stand-in-1"));
        assert!(!text.contains("> record "));
        golden::check(&text);
    }
    // Further trading makes retention remove the start of the log.
    (options.retention_bytes_max, options.snapshots_kept) = (1, 1);
    simulate(3_000, &options);
    let rejection = write_story(&options.data).unwrap_err();
    assert!(rejection.contains("retention has removed the beginning"), "{rejection}");
}

#[test]
fn json_reads_the_same_text_from_a_screen() {
    let text = "a\u{202e}b\u{e0041}\x1b\u{7f}\n";
    let mut screen = EscapingWriter(Vec::new());
    serde_json::to_writer(&mut screen, text).unwrap();
    assert!(!String::from_utf8(screen.0.clone()).unwrap().chars().any(is_hidden));
    assert_eq!(serde_json::from_slice::<String>(&screen.0).unwrap(), text);
}

//! The start-up plan: the commands that the venue is missing, and the key that seals their secrets.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Result, ensure};
use config::plan::{Step, without_collisions};
use config::{Changes, Deletions, KeyText, Venue, plan, plan_with_demo};
use engine::Engine;
use markets::price_models::{self, GeneratedBooks};
use markets::{demo_account, instruments};
use node::seal::Sealer;
use node::venue::VenueState;
use protocol::command::SetRules;
use protocol::instrument::Symbol;
use protocol::rules::RULES_PREVIOUS_RELEASE;
use protocol::{Command, Envelope, KeyKind, Stamp};
use tracing::info;

use crate::demo;
use crate::demo::demo_tls::Ed25519Key;
use crate::run_state::RunState;
use crate::sources::is_mirrored;
use crate::sources::source_change;
use crate::start::Startup;

/// A standby lists this many differences between its file and the log.
const DIFFERENCES_MAX: usize = 10;

/// Every node that can get a link knows these rules, so they need no agreement.
pub(crate) const PREVIOUS_RELEASE_RULES: SetRules =
    SetRules { envelope: Envelope::INTERNAL, rules: RULES_PREVIOUS_RELEASE };

/// Whether the rules must be raised before a gateway or a mirror sends commands.
pub(crate) fn has_outdated_rules(state: &VenueState) -> bool {
    state.rules.is_some_and(|rules| rules < RULES_PREVIOUS_RELEASE)
}

/// Commands that the start proposes.
pub(crate) struct StartupPlan {
    pub(crate) venue: Vec<Command>,
    pub(crate) keys: Vec<Command>,
    pub(crate) sealer: Arc<Sealer>,
}

/// How the venue differs from the configuration.
pub(crate) struct Missing {
    /// The commands that apply what the configuration has changed, and then those that record it.
    pub(crate) commands: Vec<Command>,
    pub(crate) deletions: Deletions,
    /// The number of items that the admin API has changed, and that stay so.
    pub(crate) kept: usize,
}

impl Startup<'_> {
    /// Plans the commands that the venue is missing, including the demo's keys.
    /// `is_promotion`: the last command of the log has made this site the primary.
    pub(crate) fn plan(
        &self,
        run: &mut RunState,
        engine: &Engine,
        state: &VenueState,
        is_promotion: bool,
    ) -> Result<StartupPlan> {
        if self.demo_market.stocks.is_some() {
            super::stocks::check_demo_folder(state)?;
        }
        self.load_demo_admin_token()?;
        if self.config.local.cluster.node > 0 || run.is_standby {
            // What is missing is known only once this node has caught up with the others, or is promoted.
            let sealer = Arc::new(Sealer::open_shared(self.data())?);
            return Ok(StartupPlan { venue: Vec::new(), keys: Vec::new(), sealer });
        }
        let sealer = Arc::new(self.sealer(state)?);
        run.unapplied_differences = Vec::new();
        if is_promotion {
            let (differences, deletions) = self.compare_with(state, &sealer);
            run.unapplied_differences = differences;
            if !run.unapplied_differences.is_empty() {
                let mut venue = source_change::withdraw_live_mirrors(state)?;
                venue.extend(deletions.records_of_other_site(state));
                if has_outdated_rules(state) {
                    venue.insert(0, PREVIOUS_RELEASE_RULES.into());
                }
                return Ok(StartupPlan { venue, keys: Vec::new(), sealer });
            }
        }
        let Missing { commands: mut venue, deletions, kept } =
            self.missing_with(state, Some(engine), &sealer, self.now())?;
        deletions.refuse_waiting()?;
        run.configuration_problems.set(deletions.waiting());
        self.log_kept(kept);
        if let Some(names) = deletions.summary(state) {
            info!("no longer in the configuration, and so ended: {names}");
        }
        let keys = self.missing_keys(state, &sealer)?;
        if self.has_ed25519_key() {
            // Not among `keys`, whose addition makes the banner show the demo's secrets.
            let key = Ed25519Key::of(&sealer)?;
            venue.extend((!key.is_in(state)).then(|| key.command()).transpose()?);
        }
        Ok(StartupPlan { venue, keys, sealer })
    }

    pub(crate) fn log_kept(&self, kept: usize) {
        if kept == 0 {
            return;
        }
        let advice = self
            .config
            .plan_command()
            .map(|command| format!(": `{command}` shows how they differ from the configuration"));
        let advice = advice.unwrap_or_default();
        info!("changes made through the admin API stay in force ({kept}){advice}");
    }

    fn sealer(&self, state: &VenueState) -> Result<Sealer> {
        if Sealer::open(self.data())?.is_none() {
            check_nothing_is_sealed(self.data(), state)?;
            if self.is_lockstep() && self.args.demo && self.config.local.listen.ip().is_loopback() {
                demo::write_seeded_key(self.data(), self.args.seed())?;
            }
        }
        let sealer = Sealer::open_or_create(self.data())?;
        Ok(if self.is_lockstep() { sealer.repeatable() } else { sealer })
    }

    /// Compares without looking at orders and positions. What the log records as waiting is left out.
    pub(crate) fn missing(&self, state: &VenueState, sealer: &Sealer) -> Result<Missing> {
        self.missing_with(state, None, sealer, self.now())
    }

    /// If the deletions may have obstacles, the commands can be sent only after a comparison with the `engine` of the
    /// state.
    pub(crate) fn missing_with(
        &self,
        state: &VenueState,
        engine: Option<&Engine>,
        sealer: &Sealer,
        now: Stamp,
    ) -> Result<Missing> {
        let mut commands = Vec::new();
        let mut changes = Changes::new(&self.config, state, sealer, now);
        let mut config = changes.of(&self.config)?;
        let with_funds =
            |demo| demo_account::with_funds(&self.args.account, &config.venue, demo, state);
        let mut demo = self.demo.as_ref().map(with_funds).transpose()?;
        if let Some(demo) = &mut demo {
            price_models::remove_taken(&mut demo.venue, &self.demo_market, state);
            *demo = without_collisions(demo, &config.venue, state);
        }
        let mut changed_demo = demo.as_ref().map(|demo| changes.of(demo)).transpose()?;
        let keys = KeyText::Beginning;
        let deletions =
            Deletions::find(&self.config, &mut config.venue, &mut changes, engine, keys)?;
        let demo_venue = changed_demo.as_mut().map(|demo| &mut demo.venue);
        deletions.apply(&mut config.venue, demo_venue, state);
        let plan = match &changed_demo {
            Some(demo) => plan_with_demo((&config, demo), state, sealer)?,
            None => plan(&config, state, sealer)?,
        };
        commands.extend(plan.genesis(u64::from_le_bytes(sealer.generate(&[b"genesis"])?)));
        commands.extend(plan.commands().cloned());
        let mirrored = self.sources.as_ref().map_or(&[][..], |sources| &sources.instruments);
        let venues = (&self.config.venue, demo.as_ref().map(|demo| &demo.venue));
        let (models, books) = self.plan_generated(venues, &deletions, state, now);
        let source_changes = source_change::plan(self.sources.as_ref(), state);
        commands.extend(source_changes.commands);
        commands.extend(models);
        let ended = &source_changes.ended;
        commands.extend(instruments::plan((mirrored, ended), &books, venues, state, &mut changes)?);
        let is_mirrored = |symbol: &Symbol| {
            mirrored.iter().chain(&books.all).any(|definition| definition.symbol == *symbol)
        };
        commands.extend(deletions.steps(state, is_mirrored).into_iter().map(|step| step.command));
        if !self.is_single_node() {
            commands.retain(|it| !self.is_left_to_leader(it, state));
        }
        let kept = changes.kept();
        commands.extend(changes.into_records());
        Ok(Missing { commands, deletions, kept })
    }

    /// The changes that applying the configuration would make, or the reason why it cannot be applied; and the
    /// deletions among them.
    pub(crate) fn compare_with(
        &self,
        state: &VenueState,
        sealer: &Sealer,
    ) -> (Vec<String>, Deletions) {
        let mut deletions = Deletions::default();
        let mut planned_changes = || {
            let mut changes = Changes::new(&self.config, state, sealer, self.now());
            let mut config = changes.of(&self.config)?;
            self.demo.iter().try_for_each(|demo| changes.of(demo).map(drop))?;
            let keys = KeyText::Beginning;
            deletions = Deletions::find(&self.config, &mut config.venue, &mut changes, None, keys)?;
            // What waits at the primary too is no difference.
            deletions.refuse_waiting()?;
            let is_change = |step: &Step| {
                !matches!(step.command, Command::SetRules(_))
                    && !self.is_left_to_leader(&step.command, state)
            };
            let mut steps = plan(&config, state, sealer)?.steps;
            steps.retain(is_change);
            let mut texts = Vec::from_iter(steps.into_iter().map(|step| step.text));
            texts.extend(deletions.summary(state).map(|names| format!("it lacks {names}")));
            anyhow::Ok(texts)
        };
        let mut differences = source_change::differences(self.sources.as_ref(), state);
        for text in planned_changes().unwrap_or_else(|error| vec![format!("{error:#}")]) {
            differences.extend(text.lines().next().map(str::to_owned));
        }
        if let more @ 1.. = differences.len().saturating_sub(DIFFERENCES_MAX) {
            differences.truncate(DIFFERENCES_MAX);
            differences.push(match self.config.plan_command() {
                Some(command) => format!("{more} more, which `{command}` lists"),
                None => format!("{more} more"),
            });
        }
        (differences, deletions)
    }

    /// The time of the exchange at its start.
    pub(crate) fn now(&self) -> Stamp {
        let recorded_from = self.sources.as_ref().and_then(|sources| sources.recorded_from);
        recorded_from.unwrap_or_else(node_link::now)
    }

    /// The commands that set the price models, and the instruments whose books are generated.
    fn plan_generated(
        &self,
        (configured, demo): (&Venue, Option<&Venue>),
        deletions: &Deletions,
        state: &VenueState,
        now: Stamp,
    ) -> (Vec<Command>, GeneratedBooks) {
        let sources = self.sources.as_ref();
        let recorded_from = sources.and_then(|sources| sources.recorded_from);
        let mirrored = sources.map_or(&[][..], |sources| &sources.instruments);
        let planner = price_models::Planner {
            state,
            configured,
            deletions,
            demo: demo.map(|demo| (demo, &self.demo_market)),
            mirrored,
            is_recorded: recorded_from.is_some(),
            is_single_node: self.is_single_node(),
            now,
        };
        let (mut commands, books) = planner.plan();
        let played = mirrored.iter().zip(sources.iter().flat_map(|sources| &sources.models));
        commands
            .extend(played.map(|(played, model)| price_models::set_model(played.symbol, *model)));
        (commands, books)
    }

    /// Whether a command would disturb a mirror that the leader of the cluster keeps up to date.
    fn is_left_to_leader(&self, command: &Command, state: &VenueState) -> bool {
        let symbol = match command {
            Command::WithdrawMirror(_) => return true,
            Command::DefineInstrument(it) => it.definition.symbol,
            Command::DefineContract(it) => it.definition.symbol,
            Command::SetInstrumentStatus(it) => it.symbol,
            _ => return false,
        };
        let is_from_venue =
            |it: &config::Instrument| it.definition.symbol == symbol && is_mirrored(it);
        state.mirrors.contains_key(&symbol)
            && self.config.venue.instruments.iter().any(is_from_venue)
    }

    fn missing_keys(&self, state: &VenueState, sealer: &Sealer) -> Result<Vec<Command>> {
        match self.demo {
            Some(_) => demo::missing_keys(state, sealer),
            None => Ok(Vec::new()),
        }
    }
}

/// Without its key, the secrets of a venue cannot be read. A new key would lock all their owners out.
fn check_nothing_is_sealed(data: &Path, state: &VenueState) -> Result<()> {
    let sealed = state.keys.values().filter(|it| it.kind == KeyKind::Hmac).count();
    let path = data.join("secret.key");
    let path = path.display();
    ensure!(
        sealed == 0,
        "{path} is missing, and the secrets of {sealed} API keys are sealed with it: put it back from a \
         backup. If there is none, `head -c 32 /dev/urandom > {path} && chmod 600 {path}` makes another; \
         those keys are rejected then until they are deleted and added again"
    );
    Ok(())
}

//! The start-up plan: the commands that the venue is missing, and the key that seals their secrets.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Result, ensure};
use config::plan::{Step, without_collisions};
use config::{Changes, Venue, plan, plan_with_demo, still_in_force};
use markets::price_models::{self, GeneratedBooks};
use markets::{demo_account, instruments};
use node::seal::Sealer;
use node::venue::VenueState;
use protocol::{Command, KeyKind};
use tracing::{info, warn};

use super::demo_tls::Ed25519Key;
use super::run_state::RunState;
use super::sources::is_mirrored;
use super::start::Startup;
use super::{demo, source_change};

/// A standby lists this many differences between its file and the log.
const DIFFERENCES_MAX: usize = 10;

/// Commands that the start proposes.
pub(super) struct StartupPlan {
    pub(super) venue: Vec<Command>,
    pub(super) keys: Vec<Command>,
    pub(super) sealer: Arc<Sealer>,
}

impl Startup<'_> {
    /// Plans the commands that the venue is missing, including the demo's keys.
    /// `is_promotion`: the last command of the log has made this site the primary.
    pub(super) fn plan(
        &self,
        run: &mut RunState,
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
            if !run.is_standby {
                self.warn_of_removed_settings(state, &sealer)?;
            }
            return Ok(StartupPlan { venue: Vec::new(), keys: Vec::new(), sealer });
        }
        let sealer = Arc::new(self.sealer(state)?);
        run.unapplied_differences =
            if is_promotion { self.differences_from(state, &sealer) } else { Vec::new() };
        if !run.unapplied_differences.is_empty() {
            let venue = source_change::withdraw_live_mirrors(state)?;
            return Ok(StartupPlan { venue, keys: Vec::new(), sealer });
        }
        let mut venue = self.missing(state, &sealer, true)?;
        self.warn_of_removed_settings(state, &sealer)?;
        let keys = self.missing_keys(state, &sealer)?;
        if self.has_ed25519_key() {
            // Not among `keys`, whose addition makes the banner show the demo's secrets.
            let key = Ed25519Key::of(&sealer)?;
            venue.extend((!key.is_in(state)).then(|| key.command()).transpose()?);
        }
        Ok(StartupPlan { venue, keys, sealer })
    }

    /// A start without a file has removed nothing, as when it serves a fork or a backup.
    fn warn_of_removed_settings(&self, state: &VenueState, sealer: &Sealer) -> Result<()> {
        if self.args.settings.config.is_some() {
            let demo = self.demo.as_ref().map(|demo| &demo.venue);
            for line in still_in_force(&self.config, demo, state, sealer)? {
                warn!("no longer in the configuration, but still in force: {line}");
            }
        }
        Ok(())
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

    /// The commands that apply what the configuration has changed, and then those that record it.
    /// Without `allows_futures`, contracts and the deposits to their wallets are left for a later start.
    pub(super) fn missing(
        &self,
        state: &VenueState,
        sealer: &Sealer,
        allows_futures: bool,
    ) -> Result<Vec<Command>> {
        let (mut commands, mut changes) = (Vec::new(), Changes::new(state, sealer, self.data()));
        let mut config = changes.of(&self.config)?;
        if !allows_futures {
            config.venue.remove_futures();
        }
        let with_funds =
            |demo| demo_account::with_funds(&self.args.account, &config.venue, demo, state);
        let mut demo = self.demo.as_ref().map(with_funds).transpose()?;
        if let Some(demo) = &mut demo {
            price_models::remove_taken(&mut demo.venue, &self.demo_market, state);
            *demo = without_collisions(demo, &config.venue, state);
        }
        let plan = match &demo {
            Some(demo) => plan_with_demo((&config, &changes.of(demo)?), state, sealer)?,
            None => plan(&config, state, sealer)?,
        };
        commands.extend(plan.genesis(u64::from_le_bytes(sealer.generate(&[b"genesis"])?)));
        commands.extend(plan.commands().cloned());
        let mirrored = self.sources.as_ref().map_or(&[][..], |sources| &sources.instruments);
        let venues = (&self.config.venue, demo.as_ref().map(|demo| &demo.venue));
        let (models, books) = self.plan_generated(venues, state);
        let source_changes = source_change::plan(self.sources.as_ref(), state);
        commands.extend(source_changes.commands);
        commands.extend(models);
        let ended = &source_changes.ended;
        commands.extend(instruments::plan((mirrored, ended), &books, venues, state, &mut changes)?);
        if !self.is_single_node() {
            commands.retain(|it| !self.is_left_to_leader(it, state));
        }
        if let kept @ 1.. = changes.kept() {
            info!(
                "changes made through the admin API stay in force ({kept}): `outcry config plan` \
                 shows how they differ from the configuration"
            );
        }
        commands.extend(changes.into_records());
        Ok(commands)
    }

    /// The changes that applying the configuration would make, or the reason why it cannot be applied.
    pub(super) fn differences_from(&self, state: &VenueState, sealer: &Sealer) -> Vec<String> {
        let planned_changes = || {
            let config = Changes::new(state, sealer, self.data()).of(&self.config)?;
            let is_change = |step: &Step| {
                !matches!(step.command, Command::SetRules(_))
                    && !self.is_left_to_leader(&step.command, state)
            };
            let steps = plan(&config, state, sealer)?.steps;
            anyhow::Ok(steps.into_iter().filter(is_change).map(|step| step.text).collect())
        };
        let mut differences = source_change::differences(self.sources.as_ref(), state);
        for text in planned_changes().unwrap_or_else(|error| vec![format!("{error:#}")]) {
            differences.extend(text.lines().next().map(str::to_owned));
        }
        if let more @ 1.. = differences.len().saturating_sub(DIFFERENCES_MAX) {
            differences.truncate(DIFFERENCES_MAX);
            differences.push(format!("{more} more, which `outcry config plan` lists"));
        }
        differences
    }

    /// The commands that set the price models, and the instruments whose books are generated.
    fn plan_generated(
        &self,
        (configured, demo): (&Venue, Option<&Venue>),
        state: &VenueState,
    ) -> (Vec<Command>, GeneratedBooks) {
        let sources = self.sources.as_ref();
        let recorded_from = sources.and_then(|sources| sources.recorded_from);
        let mirrored = sources.map_or(&[][..], |sources| &sources.instruments);
        let planner = price_models::Planner {
            state,
            configured,
            demo: demo.map(|demo| (demo, &self.demo_market)),
            mirrored,
            is_recorded: recorded_from.is_some(),
            has_older_nodes: !self.is_single_node()
                && state.rules.is_some_and(|rules| rules < protocol::rules::RULES_JOINT_PRICES),
            is_single_node: self.is_single_node(),
            now: recorded_from.unwrap_or_else(node_link::now),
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

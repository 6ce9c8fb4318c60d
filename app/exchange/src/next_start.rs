//! The changes that the next start would make to a data folder.

use std::fmt;
use std::path::Path;

use anyhow::Result;
use config::{Account, Changes, Config, Deletions, KeyText, Plan, plan};
use engine::Engine;
use markets::demo::{DemoMarket, QUIET_SYMBOL};
use markets::demo_stocks::DemoStocks;
use markets::price_models;
use node::NodeFile;
use node::offline::Folder;
use node::seal::{Sealer, random_bytes};
use node::venue::VenueState;

/// Prints as the output of `config plan`.
pub struct NextStart {
    pub proposed: Plan,
    /// The changes that it leaves out because of the admin API.
    kept: Option<Plan>,
    /// One sentence for each obstacle.
    waiting: Vec<String>,
}

impl fmt::Display for NextStart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for sentence in &self.waiting {
            writeln!(f, "? {sentence}")?;
        }
        match &self.kept {
            Some(kept) => f.write_str(&self.proposed.text_with_differences(kept)),
            None if self.proposed.is_empty() && !self.waiting.is_empty() => Ok(()),
            None => write!(f, "{}", self.proposed),
        }
    }
}

pub fn plan_next_start(config: &Config) -> Result<NextStart> {
    let data = &config.local.data_directory;
    let mut engine = engine_of(data)?;
    let state = VenueState::of(&engine);
    let sealer = match Sealer::open(data)? {
        Some(sealer) => sealer,
        None => Sealer::in_memory(random_bytes()?),
    };
    let now = node_link::now();
    let mut changes = Changes::new(config, &state, &sealer, now);
    let mut changed = changes.of(config)?;
    let mut demo = demo_beside(config, &state)?;
    if let Some(demo) = &mut demo {
        demo.venue = changes.returning_from(std::mem::take(&mut demo.venue));
        *demo = changes.of(demo)?;
    }
    let deletions =
        Deletions::find(config, &mut changed.venue, &mut changes, Some(&engine), KeyText::Whole)?;
    if !is_cluster_node(config)? {
        deletions.refuse_waiting()?;
    }
    deletions.apply(&mut changed.venue, demo.as_mut().map(|demo| &mut demo.venue), &state);
    let mut proposed = plan::unchecked(&changed, &state, &sealer)?;
    drop(changed);
    if let Some(demo) = &demo {
        proposed.steps.extend(plan::unchecked(demo, &state, &sealer)?.steps);
    }
    proposed.dry_run(&mut engine)?;
    proposed.steps.extend(price_models::steps(&config.venue, &deletions, &state, now));
    proposed.steps.extend(deletions.steps(&state, |_| true));
    let waiting = deletions.waiting();
    if changes.kept() == 0 {
        return Ok(NextStart { proposed, kept: None, waiting });
    }
    let mut whole = config.clone();
    deletions.leave_out_waiting(&mut whole.venue, &state);
    let kept = plan::unchecked(&whole, &VenueState::of(&engine), &sealer)?;
    Ok(NextStart { proposed, kept: Some(kept), waiting })
}

/// A node may get its number from a flag of `serve`, so the folder counts too.
fn is_cluster_node(config: &Config) -> Result<bool> {
    let data = &config.local.data_directory;
    let has_joined = NodeFile::exists(data) && NodeFile::read(&store::Disk, data)?.in_cluster;
    Ok(has_joined || config.local.cluster.node > 0)
}

/// The demo's configuration, if `serve --demo` has added its accounts to the configured ones. A demo cluster has them
/// in its file.
fn demo_beside(config: &Config, state: &VenueState) -> Result<Option<Config>> {
    let demo = DemoMarket::default().configuration()?;
    let exists = |account: &Account| state.accounts.contains_key(&account.name);
    let is_configured =
        |account: &Account| config.venue.accounts.iter().any(|own| own.name == account.name);
    let accounts = &demo.venue.accounts;
    if !accounts.iter().all(exists) || accounts.iter().all(is_configured) {
        return Ok(None);
    }
    if state.instruments.keys().any(|symbol| symbol.as_str() == QUIET_SYMBOL) {
        return Ok(Some(demo));
    }
    let stocks = Some(DemoStocks::shipped(&[])?.around_the_clock(0));
    DemoMarket { stocks, ..DemoMarket::default() }.configuration().map(Some)
}

/// The state of a data folder; a new one when there is none yet.
fn engine_of(data: &Path) -> Result<Engine> {
    match NodeFile::exists(data) {
        true => Folder::open(data)?.latest(),
        false => Ok(Engine::new()),
    }
}

//! `outcry itch`: finds the feed to receive, or the log to export.

pub(crate) mod args;

use std::io::Write;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use cli_support::open::Variables;
use exchange::itch_addresses;
use exchange::snapshot_state::translator_of;
use feed_tools::itch::{Output, export, listen};
use itch::receiver::Addresses;

use crate::bundle;
use crate::contact::running_at;
use crate::which_exchange::{Purpose, Role, choose};
pub use args::Itch;
use args::Listen;

/// Returns false if a receiver ends without a complete book.
pub fn itch(command: Itch, signals: &Signals, out: &mut dyn Write) -> Result<bool> {
    match command {
        Itch::Listen(args) => {
            let addresses = Addresses { interface: args.interface, ..find_addresses(&args)? };
            let Listen { symbol, levels, quiet, json, seconds, drop_percent, .. } = args;
            let duration = seconds.unwrap_or(Duration::MAX);
            let output = Output { symbol, levels, quiet, json };
            listen(addresses, duration, drop_percent, &output, signals, out)
        }
        Itch::Export(args) => {
            let data = bundle::open(&args.data.path(Purpose::ReadLogs)?)?;
            export(data.folder(), &args.into, args.day, translator_of, signals, out)?;
            Ok(true)
        }
    }
}

fn find_addresses(args: &Listen) -> Result<Addresses> {
    if let Some(group) = args.group.iter().find(|it| !it.ip().is_multicast()) {
        anyhow::bail!(
            "--group {group} is not a multicast group; those are 224.0.0.0 to 239.255.255.255"
        );
    }
    if !args.group.is_empty() {
        ensure!(
            !args.requests.is_empty() || !args.snapshots.is_empty(),
            "--group needs --snapshots or --requests, to get the orders from before the start"
        );
        let (groups, requests, snapshots) =
            (args.group.clone(), args.requests.clone(), args.snapshots.clone());
        return Ok(Addresses { groups, interface: args.interface, requests, snapshots });
    }
    const WATCH: Purpose = Purpose::Watch(Role::Primary);
    let file = match &args.data {
        Some(data) => choose(Some(data), WATCH)?.env_file(),
        // The shell may still have the variables of an earlier demo on the same port, whose feed had other ports.
        None if let Some((exchange, _)) =
            std::env::var("BASE_HTTP").ok().and_then(|base| running_at(&base)) =>
        {
            exchange.env_file()
        }
        None => match itch_addresses::read(|name| std::env::var(name).ok())? {
            Some(addresses) => return Ok(addresses),
            None => choose(None, WATCH)?.env_file(),
        },
    };
    let variables = Variables::read(&file).with_context(|| {
        format!(
            "cannot read {}: name an exchange's folder with --data, or the feed with --group",
            file.display()
        )
    })?;
    itch_addresses::read(|name| variables.get(name).map(str::to_owned))?.with_context(|| {
        format!(
            "the exchange of {} has no ITCH feed: start it with `itch.groups`, or a demo with --set demo.extras=itch",
            file.display()
        )
    })
}

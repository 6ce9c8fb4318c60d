//! `outcry itch listen`: a receiver built on [`Listener`], which does the recovery and keeps the book.

use std::io::Write;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use cli_support::open::Variables;
use itch::receiver::{Addresses, Delivery, Listener};
use tracing::{info, warn};

use super::args::Listen;
use super::{addresses, print};
use crate::contact::running_at;
use crate::which_exchange::{Purpose, Role, choose};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Heartbeats come every second, so this much silence gets a warning.
const SILENCE: Duration = Duration::from_secs(5);
/// How long the end waits for a gap to be filled.
const GAP_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns whether the book is complete at the end.
pub(super) fn listen(args: &Listen, signals: &Signals, out: &mut dyn Write) -> Result<bool> {
    let addresses = Addresses { interface: args.interface, ..find_addresses(args)? };
    let groups: Vec<_> = addresses.groups.iter().map(ToString::to_string).collect();
    let lines = format!("{} on {}", groups.join(" and "), addresses.interface);
    let listener = Listener::open(addresses);
    let mut listener = listener.with_context(|| {
        format!("cannot join {lines}; --interface must be an address of this machine")
    })?;
    listener.simulate_loss(args.drop_percent, 1);
    let mut receiver = Receiver { args, listener, out, last_failure: String::new() };
    let (began, duration) =
        (Instant::now(), args.seconds.map_or(Duration::MAX, |it| Duration::from_secs(it.into())));
    // The packets so far, and when the last one came; no time after the warning.
    let mut heard = (0, Some(began));
    while !signals.stop.load(Ordering::Acquire) && began.elapsed() < duration {
        receiver.poll()?;
        let packets = receiver.listener.counts().packets;
        if packets != heard.0 {
            heard = (packets, Some(Instant::now()));
        } else if heard.1.take_if(|it| it.elapsed() >= SILENCE).is_some() {
            warn!(
                "no packets from {lines} for 5 s: does the exchange run, and with these itch.groups?"
            );
        }
    }
    let ended = Instant::now();
    while receiver.listener.position().is_some()
        && receiver.listener.is_behind()
        && ended.elapsed() < GAP_TIMEOUT
    {
        receiver.poll()?;
    }
    let Receiver { listener, out, .. } = receiver;
    ensure!(
        listener.counts().packets > 0,
        "no packet came from {lines}: does the exchange run, and with these itch.groups?"
    );
    print::result(&listener, args, out)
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
        None => match addresses::read(|name| std::env::var(name).ok())? {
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
    addresses::read(|name| variables.get(name).map(str::to_owned))?.with_context(|| {
        format!(
            "the exchange of {} has no ITCH feed: start it with `itch.groups`, or a demo with --set demo.extras=itch",
            file.display()
        )
    })
}

struct Receiver<'a> {
    args: &'a Listen,
    listener: Listener,
    out: &'a mut dyn Write,
    /// The same failure is logged once.
    last_failure: String,
}

impl Receiver<'_> {
    fn poll(&mut self) -> Result<()> {
        let Receiver { args, listener, out, last_failure } = self;
        let (mut written, mut failures, mut has_snapshot) = (Ok(()), Vec::new(), false);
        let polled = listener.poll(POLL_INTERVAL, &mut |delivery| match delivery {
            Delivery::Message { number, message, book, .. } => {
                let is_wanted =
                    args.symbol.as_ref().is_none_or(|it| book.locate(it) == Some(message.locate));
                if is_wanted && !args.quiet && !args.json && written.is_ok() {
                    written = print::message(number, &message, book, out);
                }
            }
            Delivery::Snapshot { session, next } => {
                info!("session {session}: loaded a snapshot; the next message is {next}");
                has_snapshot = true;
            }
            Delivery::SnapshotFailed { server, error } => {
                failures.push(format!("{server}: {error}"))
            }
        });
        polled.context("the feed cannot be followed")?;
        if has_snapshot {
            args.symbol
                .iter()
                .try_for_each(|symbol| print::locate(listener.book(), symbol).map(drop))?;
        } else if !failures.is_empty() && failures.join("; ") != *last_failure {
            *last_failure = failures.join("; ");
            warn!("no snapshot yet, trying again: {last_failure}");
        }
        Ok(written.and_then(|()| out.flush())?)
    }
}

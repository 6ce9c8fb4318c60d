//! `outcry run gateway`: a gateway as an external producer of a node in another process. Either process may
//! crash and restart.

use std::os::fd::AsFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use bus::{Bus, ExternalProducer};
use cli_support::Signals;
use gateway_core::{Role, WakeSignal};
use node::StageTimes;
use node::seal::Sealer;
use node::venue::VenueState;
use node_link::NodeLink;
use replication::Durability;
use store::runtime::StatusWord;
use tracing::{info, warn};

use super::gateway_thread::{GatewayThread, JoinedGateway, gateway_options};
use super::host;
use super::port::Port;
use crate::arguments;
use crate::logging::banner;
use crate::market_flags::Markets;
use crate::ready_file::{remove_ready_file, write_ready_file};
use crate::run_state::RunState;
use crate::start::Startup;
use crate::start::stop_request::may_go_on_starting;
use crate::start::{cores, modes};
use crate::views::read_models::{self, ReadModels};

/// How often signals, the node and the shared files are checked.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// A node that was started at the same moment has created its folders within this time.
const NODE_START_TIMEOUT: Duration = Duration::from_secs(3);
/// Requests wait for a node that has been down for less than this. It is shorter than the request timeout, so
/// a client whose order timed out with an unknown status cannot query it before its outcome is known.
const DOWNTIME_MAX: Duration = Duration::from_secs(8);

/// Serves until a stop signal.
pub fn run_gateway(args: &arguments::RunGateway, signals: &Signals) -> Result<()> {
    ensure!(
        args.serve.account.flags().is_empty(),
        "a gateway cannot change the demo's account: use --funds and --fee with `outcry serve --demo`"
    );
    let mut start = Startup::read(&args.serve, &Markets::default(), true)?;
    start.config.local.gateway.role = match args.role {
        arguments::Role::All => Role::All,
        arguments::Role::Api => Role::Api,
        arguments::Role::Streams => Role::Streams,
    };
    ensure!(
        start.is_single_node(),
        "with cluster.node, a node has its gateway inside: run it with `outcry serve`"
    );
    modes::warn_of_unused_settings(&start, &RunState::default(), false);
    let port = Port::take(&mut start)?;
    if let Some(bus) = find_node(&start, signals)?.map(Arc::new) {
        let served = serve(&mut start, port, &bus, args.slot, signals);
        remove_ready_file(start.args);
        // A damaged shared file is the root cause of any other error, so report that instead.
        served.or_else(|error| bus.watch.check().map_err(Into::into).and(Err(error)))?;
    }
    info!("stopped");
    Ok(())
}

/// Waits until the node accepts external producers. `None` if a stop signal comes first.
fn find_node(start: &Startup<'_>, signals: &Signals) -> Result<Option<Bus>> {
    let (mut quiet_since, mut has_logged, data) = (Instant::now(), false, start.data().display());
    while !signals.stop.load(Ordering::Acquire) {
        match Bus::find(start.data(), "gateway") {
            Ok(Some(bus)) => return Ok(Some(bus)),
            Ok(None) => quiet_since = Instant::now(),
            Err(error) if quiet_since.elapsed() > NODE_START_TIMEOUT => return Err(error),
            Err(_) => {}
        }
        if !std::mem::replace(&mut has_logged, true) {
            info!("waiting for the node: `outcry run node --data {data}` starts it");
        }
        thread::sleep(POLL_INTERVAL);
    }
    Ok(None)
}

fn serve(
    start: &mut Startup<'_>,
    port: Port,
    bus: &Arc<Bus>,
    slot: Option<u8>,
    signals: &Signals,
) -> Result<()> {
    modes::check_attachment(bus)?;
    let producer = Arc::new(ExternalProducer::take(bus, slot)?);
    let durability = Durability::ALL.get(bus.control.read(StatusWord::Durability) as usize);
    start.config.local.durability = *durability.context("the node is of another version")?;
    start.load_demo_admin_token()?;
    let sealer =
        Sealer::open(start.data())?.context("secret.key is missing: put it back from a backup")?;
    start.generate_admin_token(&sealer)?;
    let (sealer, is_long_down) = (Arc::new(sealer), Arc::<AtomicBool>::default());
    let node = NodeLink::External { bus: Arc::clone(bus), is_long_down: Arc::clone(&is_long_down) };
    let joined = match join(start, bus, &producer, node, &sealer, &signals.stop) {
        Err(_) if signals.stop.load(Ordering::Acquire) => return Ok(()),
        joined => joined?,
    };
    let mut gateway_thread =
        GatewayThread::open(start, &RunState::default(), port, joined, &sealer)?;
    gateway_thread.announce(start, false)?;
    banner!("  slot           {}, beside the node", producer.number);
    if let Some(notice) = cores::busy_notice(&start.config.local, true, false) {
        banner!("  polling        {notice}");
    }
    gateway_thread.announce_clients();
    gateway_thread.set_ready();
    write_ready_file(start.args, &start.config.local, Some(gateway_thread.address))?;
    let mut down_since = None;
    while !signals.stop.load(Ordering::Acquire) && gateway_thread.supervise().is_ok() {
        bus.watch.check()?;
        if signals.snapshot.swap(false, Ordering::AcqRel) {
            bus.request_snapshot();
        }
        down_since = follow_node(bus, down_since);
        is_long_down
            .store(down_since.is_some_and(|it| it.elapsed() > DOWNTIME_MAX), Ordering::Relaxed);
        thread::sleep(POLL_INTERVAL);
    }
    remove_ready_file(start.args);
    let bots = gateway_thread.stop_bots();
    if signals.stop.load(Ordering::Acquire) {
        gateway_thread.give_notice(|| {});
    }
    gateway_thread.stop().context("this gateway cannot go on; start it again").and(bots)
}

fn join(
    start: &Startup<'_>,
    bus: &Bus,
    producer: &Arc<ExternalProducer>,
    node: NodeLink,
    sealer: &Arc<Sealer>,
    stop: &AtomicBool,
) -> Result<JoinedGateway> {
    let local = &start.config.local;
    let times = local.measures_latency.then(|| StageTimes::open(&bus.runtime)).transpose()?;
    let slot =
        producer.join(bus, usize::try_from(local.ring_bytes)?, || may_go_on_starting(stop))?;
    let host = host::with_node(
        start,
        &RunState::default(),
        sealer,
        (node.clone(), &bus.readers),
        times,
        None,
        None,
    );
    let (mut models, mut state) =
        (ReadModels::new(&gateway_options(start), host), VenueState::default());
    models.store_history_with(start.data(), history_files::HistoryWriter::private);
    let readers = bus.readers.named(&format!("gateway in slot {}", producer.number));
    let mut reader = start.rebuild(&readers).begin(&mut models, &mut state)?;
    read_models::catch_up(&mut reader, &mut models, &mut state, stop)?;
    let wake_pipe = Some(producer.wake_pipe.as_fd().try_clone_to_owned()?);
    let signal = |_| {
        let sleeper = Arc::clone(producer);
        Arc::new(WakeSignal::with_wake_request(move || sleeper.wake_pipe.arm()))
    };
    let wake_signals = (0..local.gateway.order_threads).map(signal).collect();
    Ok(JoinedGateway {
        slot: slot.without_reader(),
        node,
        readers,
        reader,
        models,
        state,
        wake_signals,
        wake_pipe,
    })
}

/// Logs when the node goes down or comes back. Returns since when it is down.
fn follow_node(bus: &Bus, down_since: Option<Instant>) -> Option<Instant> {
    match (bus.is_open(), down_since) {
        (true, Some(since)) => {
            info!("the node is back after {} ms", since.elapsed().as_millis());
            None
        }
        (false, None) => {
            warn!("the node is gone: orders wait {DOWNTIME_MAX:?} for it, then they get -1008");
            Some(Instant::now())
        }
        (_, down_since) => down_since,
    }
}

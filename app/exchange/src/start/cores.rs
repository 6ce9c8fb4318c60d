//! The cores of a serving process: the settings of `--low-latency`, and the cores that `threads.exclusive` reserves.

use anyhow::{Context, Result, ensure};
use config::{Fused, Local};
use platform::reservations;
use status::WaitStrategy;

use crate::settings::{chosen_core, is_fused};

/// Replaces each `auto` with what it means for the cores that this process has now, and reserves the cores of
/// `threads.exclusive`. Call it once, before the components start.
pub(crate) fn prepare(local: &mut Local) -> Result<()> {
    local.fused = if is_fused(local) { Fused::Always } else { Fused::Never };
    if local.chooses_core || local.is_exclusive && local.cores.is_empty() {
        local.cores = chosen_core(local);
        local.chooses_core = false;
        if local.is_exclusive {
            local.cores.iter_mut().for_each(|core| *core = reservations::free_core(*core));
        }
    }
    if local.waiting != WaitStrategy::Park {
        // The first use of a huge page stops a thread for milliseconds, and so does the kernel's merging of small ones.
        // Without this the exchange only has a longer tail.
        let _ = platform::linux::disable_huge_pages();
    }
    if !local.is_exclusive {
        return Ok(());
    }
    local.strict_pinning = true;
    platform::cores::reserve(&local.cores)
        .context("the engine cannot have a core to itself (--low-latency, threads.exclusive)")?;
    reservations::announce(&local.cores);
    reservations::leave_room(&local.cores);
    Ok(())
}

/// The banner's line about a core that this exchange shares with another one's polling loop.
pub(crate) fn sharing_notice(local: &Local) -> Option<String> {
    if !local.is_exclusive {
        return None;
    }
    if let Some(core) = local.cores.iter().find(|core| reservations::count(**core) > 1) {
        return Some(format!(
            "another exchange has reserved core {core} too, so orders of both wait for milliseconds: stop it. With three \
             cores or more, you can also choose a free one with --pin CORE"
        ));
    }
    reservations::is_every_core_taken().then(|| {
        "every core is reserved, so the other threads of this exchange run beside another exchange's loop, and orders \
         wait for milliseconds: stop that exchange"
            .to_owned()
    })
}

/// A thread that a pinned one starts inherits its core. Ours leave it by themselves, and this moves those of libraries.
pub(crate) fn keep_reserved(local: &Local) {
    if local.is_exclusive {
        // It fails only if an operator has moved the whole process to these cores.
        let _ = platform::cores::keep_threads_off(&local.cores);
    }
}

/// For the exchange inside a backtest, whose clock jumps only when the gateway's threads sleep.
pub(crate) fn share_with_bot(local: &mut Local) {
    local.waiting = WaitStrategy::Park;
    local.is_exclusive = false;
}

/// Errors: the process cannot be one loop.
pub(crate) fn check_low_latency(local: &Local) -> Result<()> {
    ensure!(
        local.cluster.node == 0,
        "--low-latency runs a single node as one loop. In a cluster each stage has its own thread: use \
         --set threads.waiting=spin, with four or more cores for each node"
    );
    Ok(())
}

/// Whether the first order thread runs the engine, at least for small batches.
pub(crate) fn has_engine_on_order_thread(local: &Local) -> bool {
    is_fused(local) && local.cluster.node == 0
}

/// The banner's line about threads that never sleep.
pub(crate) fn busy_notice(local: &Local, has_gateway: bool, has_node: bool) -> Option<String> {
    if local.waiting == WaitStrategy::Park {
        return None;
    }
    let order_threads = if has_gateway { local.gateway.order_threads } else { 0 };
    let is_one_stage = is_fused(local) && local.cluster.node == 0;
    let stage_threads = match (has_node, is_one_stage) {
        (false, _) => 0,
        (true, true) => usize::from(!has_gateway),
        (true, false) => 2,
    };
    Some(match (order_threads + stage_threads, local.cores.last()) {
        (1, Some(core)) if has_node && local.is_exclusive => {
            format!(
                "core {core} stays busy: one loop polls there, and all other threads keep off it"
            )
        }
        (1, _) => "one core stays busy: one loop polls".to_owned(),
        (threads, _) => format!("{threads} cores stay busy: {threads} threads poll"),
    })
}

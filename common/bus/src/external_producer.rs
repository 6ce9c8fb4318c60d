//! External producers: other processes on the node's machine that hold a slot and send commands through a
//! ring in shared memory.
//!
//! The slot is a lock that the OS releases when the process dies. The ring persists, so everything that a
//! producer has sent is executed before any command of the slot's next owner.

use std::hash::{BuildHasher, RandomState};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use protocol::command::MassCancel;
use protocol::{AccountId, Envelope, InstrumentId, MassCancelCause, Stamp};
use store::runtime::{READER_SLOTS, StatusWord};
use store::{Disk, Error, Lock, Producer};

use crate::{Bus, CancelOnDisconnect, ExecutionTracker, Slot, WakePipe, Waker};

/// The slots of external producers. Lower slots belong to the node's own process.
pub const EXTERNAL_SLOTS: RangeInclusive<u8> = 2..=25;
// Each external producer uses two reader slots, and the node needs some too.
const _: () = assert!(2 * *EXTERNAL_SLOTS.end() as usize + 8 <= READER_SLOTS);

/// The interval between checks for the node's response.
const POLL_INTERVAL: Duration = Duration::from_millis(1);

pub fn ring_file(runtime: &Path, slot: u8) -> PathBuf {
    runtime.join(format!("ring-{slot}"))
}

/// An external producer. It holds its slot until it is dropped.
pub struct ExternalProducer {
    pub number: u8,
    pub wake_pipe: WakePipe,
    cancel_on_disconnect: CancelOnDisconnect,
    _lock: Lock,
}

impl ExternalProducer {
    /// Acquires the wanted slot, or else the first free one.
    pub fn take(bus: &Bus, wanted: Option<u8>) -> Result<ExternalProducer> {
        let cancel_on_disconnect = CancelOnDisconnect::of(&bus.data);
        let (first, last, data) =
            (EXTERNAL_SLOTS.start(), EXTERNAL_SLOTS.end(), bus.data.display());
        ensure!(
            wanted.is_none_or(|it| EXTERNAL_SLOTS.contains(&it)),
            "slots are numbered from {first} to {last}"
        );
        for number in wanted.map_or(EXTERNAL_SLOTS, |it| it..=it) {
            let acquire = if wanted.is_some() { Lock::acquire_soon } else { Lock::acquire };
            let lock = match acquire(&cancel_on_disconnect.folder(number)) {
                Err(Error::Locked { .. }) if wanted.is_none() => continue,
                Err(Error::Locked { pid, .. }) => {
                    bail!("slot {number} of {data} is in use by process {pid}: stop that first")
                }
                lock => lock?,
            };
            let wake_pipe =
                WakePipe::create(&bus.runtime, number, bus.control.clone(), &bus.watch)?;
            return Ok(ExternalProducer { number, wake_pipe, cancel_on_disconnect, _lock: lock });
        }
        bail!(
            "all slots of {data} are in use, {first} to {last}: stop a gateway or a co-located program"
        )
    }

    /// Joins the node, and runs the cancel on disconnect of the slot's previous owner. `ring_bytes` applies
    /// only if the slot has no ring yet. Waits for the node until `may_wait` returns an error.
    pub fn join(
        &self,
        bus: &Bus,
        ring_bytes: usize,
        mut may_wait: impl FnMut() -> Result<()>,
    ) -> Result<Slot> {
        let ring = self.ring(bus, ring_bytes)?;
        let mut slot =
            Slot::over(ring, self.number, &bus.readers, Waker::of_node(bus.control.clone()))?;
        slot.disable_timeout();
        loop {
            let starts = bus.control.read(StatusWord::Starts);
            slot.join(RandomState::new().hash_one(starts), || pause(bus, &mut may_wait))?;
            // A node that crashed meanwhile may have logged the join and also left it in the ring. The join is then
            // executed twice, and the incarnation that we saw is stale.
            if bus.control.read(StatusWord::Starts) == starts {
                break;
            }
        }
        self.run_cancel_on_disconnect(bus, &mut slot, may_wait)?;
        Ok(slot)
    }

    fn ring(&self, bus: &Bus, ring_bytes: usize) -> Result<Producer> {
        let file = ring_file(&bus.runtime, self.number);
        let what = "is not an intact ring of this version";
        let ring = match bus.control.rings() >> self.number & 1 {
            0 => Producer::create(&file, ring_bytes)?,
            _ => {
                Producer::open(&file).map_err(|_| Error::SharedFile { file: file.clone(), what })?
            }
        };
        bus.watch.add(&file)?;
        bus.control.add_ring(self.number);
        Ok(ring)
    }

    /// Arranges for all open orders of the account to be canceled when this producer exits, for any reason.
    pub fn set_cancel_on_disconnect(&self, account: AccountId) -> Result<()> {
        self.cancel_on_disconnect.write(&Disk, self.number, account)
    }

    /// Cancels the orders of the account in the slot's cancel-on-disconnect file, after all commands in its
    /// ring, and waits until that is executed.
    pub fn run_cancel_on_disconnect(
        &self,
        bus: &Bus,
        slot: &mut Slot,
        mut may_wait: impl FnMut() -> Result<()>,
    ) -> Result<()> {
        let Some(account) = self.cancel_on_disconnect.read(self.number) else { return Ok(()) };
        let (instrument, cause) = (InstrumentId::NONE, MassCancelCause::Disconnect);
        let cancel = MassCancel { envelope: Envelope::INTERNAL, account, instrument, cause };
        while slot.send(cancel.into(), Stamp::NEVER).is_err() {
            pause(bus, &mut may_wait)?;
        }
        let (mut executions, mut last_executed) = (ExecutionTracker::of(slot), 0);
        while last_executed < slot.sent() {
            pause(bus, &mut may_wait)?;
            slot.poll(|seen| {
                last_executed = executions.observe(&seen).unwrap_or(last_executed);
                Ok(())
            })?;
        }
        self.cancel_on_disconnect.remove(self.number)
    }
}

fn pause(bus: &Bus, may_wait: impl FnOnce() -> Result<()>) -> Result<()> {
    std::thread::sleep(POLL_INTERVAL);
    bus.watch.check()?;
    may_wait()
}

//! Tests a disk whose syncs hang. The node must report it, and continue when they return.

use std::io;
use std::path::Path;
use std::sync::{Arc, RwLock};

use node::venue::set_up;
use node::{Node, RunningNode};
use protocol::Envelope;
use protocol::command::Genesis;
use replication::{Durability, SystemClock};
use store::map::{Map, MapMut};
use store::{Disk, Storage, StorageFile};
use test_support::until;

use crate::support::{attach, fused, on_disk};

/// Storage whose file syncs block while the test holds the lock.
struct HangingStorage<T>(T, Arc<RwLock<()>>);

impl Storage for HangingStorage<Disk> {
    fn create_directory(&self, directory: &Path) -> io::Result<()> {
        self.0.create_directory(directory)
    }
    fn create(&self, path: &Path, length: u64) -> io::Result<Arc<dyn StorageFile>> {
        Ok(Arc::new(HangingStorage(self.0.create(path, length)?, Arc::clone(&self.1))))
    }
    fn open(&self, path: &Path, write: bool) -> io::Result<Arc<dyn StorageFile>> {
        Ok(Arc::new(HangingStorage(self.0.open(path, write)?, Arc::clone(&self.1))))
    }
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.0.rename(from, to)
    }
    fn unlink(&self, path: &Path) -> io::Result<()> {
        self.0.unlink(path)
    }
    fn sync_directory(&self, directory: &Path) -> io::Result<()> {
        self.0.sync_directory(directory)
    }
    fn list(&self, directory: &Path) -> io::Result<Vec<String>> {
        self.0.list(directory)
    }
}

impl StorageFile for HangingStorage<Arc<dyn StorageFile>> {
    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.0.write_at(bytes, offset)
    }
    fn read_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<()> {
        self.0.read_at(bytes, offset)
    }
    fn sync_data(&self) -> io::Result<()> {
        drop(self.1.read());
        self.0.sync_data()
    }
    fn length(&self) -> io::Result<u64> {
        self.0.length()
    }
    fn map(&self) -> io::Result<Map> {
        self.0.map()
    }
    fn map_mut(&self) -> io::Result<MapMut> {
        self.0.map_mut()
    }
}

#[test]
fn syncs_that_hang_stall_the_node_and_are_not_taken_for_a_full_disk() {
    let (folder, lock) = (tempfile::tempdir().unwrap(), Arc::<RwLock<()>>::default());
    let mut options = on_disk(folder.path(), Durability::Async);
    options.storage = Arc::new(HangingStorage(Disk, Arc::clone(&lock)));
    let (mut node, _) = Node::open(&options, Box::new(SystemClock::default())).unwrap();
    let (mut slot, running) = (attach(&mut node, 0), RunningNode::start(node, &fused()).unwrap());
    slot.set_waker(running.waker());
    let (node, hang) = (running.handle(), lock.write());
    let genesis = Genesis { envelope: Envelope::INTERNAL, seed: 1, rules: engine::RULES_VERSION };
    set_up(slot, 1, &[genesis.into()], || Ok(())).unwrap();
    until("the node notices it", || node.is_disk_hung());
    assert!(node.is_stalled() && !node.is_low_on_space());
    drop(hang);
    until("it goes on", || !node.is_stalled());
    running.stop().unwrap().close().unwrap();
}

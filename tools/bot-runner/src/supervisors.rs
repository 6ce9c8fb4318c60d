//! An init process or a supervisor wakes each second, only to see that its children still run. The simulated clock
//! skips those timers, because each would cost a step of the market.

use std::collections::HashMap;

use platform::neighbors;
use platform::process_tree::{ProcessTree, name_of};
use platform::virtual_clock::Timer;
use protocol::MINUTE_NS;

const NAMES: [&str; 4] = ["tini", "tini-static", "docker-init", "supervisord"];
/// After a process has started or ended, the timers count for this long, because they time a restart.
const BUSY_NS: u64 = MINUTE_NS;

/// By process. `None` for one that is no supervisor.
#[derive(Default)]
pub(crate) struct Supervisors(HashMap<i32, Option<Supervisor>>);

#[derive(Default)]
struct Supervisor {
    /// Of its last timer. Another one shows that it has run, and may have started a process.
    deadline: u64,
    /// Those of the tree when it last ran.
    processes: Vec<u32>,
    changed: u64,
}

impl Supervisors {
    /// Whether this timer of a sleeping tree belongs to a supervisor that has nothing to do.
    pub(crate) fn is_idle(&mut self, timer: &Timer, tree: &ProcessTree, now: u64) -> bool {
        if !self.0.contains_key(&timer.process) {
            self.0.retain(|known, _| tree.has_process(known.cast_unsigned()));
            let is_supervisor = NAMES.contains(&name_of(timer.process).as_str());
            self.0.insert(timer.process, is_supervisor.then(Supervisor::default));
        }
        let Some(Some(supervisor)) = self.0.get_mut(&timer.process) else { return false };
        let is_alive = |id: &u32| tree.has_process(*id);
        if supervisor.deadline != timer.deadline || !supervisor.processes.iter().all(is_alive) {
            let processes =
                Vec::from_iter(neighbors::all().map(|process| process.id).filter(is_alive));
            let changed = if processes == supervisor.processes { supervisor.changed } else { now };
            *supervisor = Supervisor { deadline: timer.deadline, processes, changed };
        }
        now > supervisor.changed + BUSY_NS
    }
}

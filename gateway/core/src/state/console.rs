//! The requests that this gateway has rejected, and the operator sessions to which they are published.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use accounts::Accounts;
use parking_lot::Mutex;

use super::rejections::{Rejection, Rejections};

/// Sends a rejection to one operator.
pub type Operator = Box<dyn Fn(&Rejection, &Accounts) + Send>;

#[derive(Default)]
pub struct Console {
    pub rejections: Mutex<Rejections>,
    /// By the numbers of their connections, each with the number of the last rejection that it got.
    operators: Mutex<BTreeMap<u64, (Operator, u64)>>,
    has_operators: AtomicBool,
}

impl Console {
    pub fn add(&self, connection: u64, operator: Operator) {
        let mut operators = self.operators.lock();
        operators.insert(connection, (operator, self.rejections.lock().count()));
        self.has_operators.store(true, Ordering::Relaxed);
    }

    pub fn remove(&self, connection: u64) {
        let mut operators = self.operators.lock();
        operators.remove(&connection);
        self.has_operators.store(!operators.is_empty(), Ordering::Relaxed);
    }

    /// Publishes the rejections since the last call.
    #[inline]
    pub fn publish(&self, accounts: &Accounts) {
        if !self.has_operators.load(Ordering::Relaxed) {
            return;
        }
        for (send, published) in self.operators.lock().values_mut() {
            let rejections = self.rejections.lock();
            if *published < rejections.count() {
                rejections.after(*published).for_each(|rejection| send(rejection, accounts));
                *published = rejections.count();
            }
        }
    }
}

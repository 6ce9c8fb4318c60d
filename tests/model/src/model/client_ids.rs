//! The reserved client order ids of recently closed orders and lists (§14).

use super::*;

impl Model {
    /// Drops the ids that are older than the window.
    pub(super) fn forget_closed(&mut self) {
        let (now, window_ns) = (self.now, u64::from(self.window_s) * SECOND_NS);
        self.closed.retain(|it| now < it.at + window_ns);
    }

    fn reserve(&mut self, closed: ClosedClientId) {
        self.release_client_id(closed.account, closed.instrument, &closed.name, closed.is_list);
        self.closed.push(closed);
        self.forget_closed();
    }

    pub(super) fn reserve_client_id(&mut self, request: &OrderRequest) {
        let OrderRequest { account, instrument, client_order_id: name, .. } = *request;
        self.reserve(ClosedClientId { account, instrument, name, is_list: false, at: self.now });
    }

    pub(super) fn reserve_list_client_id(&mut self, list: &List) {
        let List { account, instrument, client_order_id: name, .. } = *list;
        self.reserve(ClosedClientId { account, instrument, name, is_list: true, at: self.now });
    }

    pub(super) fn release_client_id(
        &mut self,
        account: AccountId,
        instrument: InstrumentId,
        name: &ClientOrderId,
        is_list: bool,
    ) {
        let is_it = |it: &ClosedClientId| {
            (it.account, it.instrument, it.is_list) == (account, instrument, is_list)
                && it.name == *name
        };
        self.closed.retain(|it| !is_it(it));
    }

    pub(super) fn was_closed(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        name: &ClientOrderId,
        is_list: bool,
    ) -> bool {
        let window_ns = u64::from(self.window_s) * SECOND_NS;
        self.closed.iter().any(|it| {
            (it.account, it.instrument, it.is_list) == (account, instrument, is_list)
                && it.name == *name
                && self.now < it.at + window_ns
        })
    }
}

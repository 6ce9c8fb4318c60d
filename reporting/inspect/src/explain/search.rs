//! One pass over the command log that tracks the requested orders.

use std::collections::BTreeSet;

use anyhow::Result;
use cli_support::progress::Progress;
use engine::Engine;
use node::offline::{Commands, Folder, ReplayStart};
use protocol::command::{NewOrder, NewOrderWithTerms, OrderRequest, OrderTerms};
use protocol::event::{CommandRefused, OrderListAccepted};
use protocol::futures::{
    AlgoAccepted, AlgoStatus, ContractOrderWithOptions, ContractTerms, NewContractOrder,
    OrderSource,
};
use protocol::short_sales::LoanCause;
use protocol::*;

use super::checks::{RequestedOrder, checks, funded_order, pair_as_order, requested_orders};
use super::facts::VenueFacts;
use super::query::{Explanation, NoSuchOrder, OrderQuery};
use super::timeline::CommandPosition;
use super::trail::{AppliedCommand, AuditTrail, Entry, List, OrderPhase};
use super::values::RejectionContext;
use super::why::why;

/// The most orders and rejected commands that are reported for one client order id. The newest are kept.
const TRAILS_MAX: usize = 100;

pub(super) struct Search {
    query: OrderQuery,
    /// Orders that get the wanted client order id later.
    also: BTreeSet<OrderId>,
    /// Orders that got it by a change and were not tracked.
    renamed: BTreeSet<OrderId>,
    engine: Engine,
    facts: VenueFacts,
    /// The events of the current command.
    events: Vec<Event>,
    /// The first and the last order that were created during this pass.
    orders: Option<(OrderId, OrderId)>,
    /// The last command before this pass starts.
    after: u64,
    /// The last command that it reads.
    until: Sequence,
    trails: Vec<AuditTrail>,
    older: u64,
}

/// An account's locked balances in the two assets of an instrument, before a command.
type LockedFunds = [(AssetId, Amount); 2];

impl Search {
    pub(super) fn run(
        folder: &Folder,
        begin: ReplayStart,
        query: OrderQuery,
        also: BTreeSet<OrderId>,
        until: Sequence,
        progress: &mut Progress,
    ) -> Result<Search> {
        let mut commands = Commands::of(folder, begin.facts.commands_position)?;
        let mut search = Search {
            query,
            also,
            renamed: BTreeSet::new(),
            facts: VenueFacts::of(&begin.engine),
            engine: begin.engine,
            events: Vec::new(),
            orders: None,
            after: begin.facts.sequence,
            until,
            trails: Vec::new(),
            older: 0,
        };
        let on_command = |search: &mut Search, input: &Sequenced<'_>| {
            if !search.is_over() {
                search.apply(input);
            }
            Ok(())
        };
        while !search.is_over() && commands.next_frame(|input| on_command(&mut search, input))? {
            let (done, all) = commands.progress();
            progress.show(done, all, search.engine.last_sequence().0);
        }
        search.finish();
        Ok(search)
    }

    /// Whether the rest of the log cannot matter: the order is closed, or was created before this pass.
    fn is_over(&self) -> bool {
        if self.engine.last_sequence() >= self.until {
            return true;
        }
        if let OrderQuery::Algo(_) = self.query {
            return !self.trails.is_empty() && self.trails.iter().all(|trail| !trail.is_open());
        }
        let OrderQuery::Order(id) = self.query else { return false };
        let is_closed = self.trails.first().is_some_and(|trail| !trail.is_open());
        is_closed || self.orders.is_some_and(|(first, _)| first > id)
    }

    /// Whether the wanted order was created before this pass began, as far as that can be known.
    pub(super) fn is_too_late(&self) -> bool {
        let OrderQuery::Order(id) = self.query else { return false };
        self.trails.is_empty() && self.orders.is_none_or(|(first, _)| first > id)
    }

    pub(super) fn take_renamed(&mut self) -> BTreeSet<OrderId> {
        std::mem::take(&mut self.renamed)
    }

    /// Returns the result, or an error that explains why nothing was found. With `may_be_empty`, something else
    /// is known about the order.
    pub(super) fn into_explanation(self, query: &str, may_be_empty: bool) -> Result<Explanation> {
        let up_to =
            CommandPosition { sequence: self.engine.last_sequence(), stamp: self.engine.now() };
        if may_be_empty || !self.trails.is_empty() {
            let Search { trails, older, after, .. } = self;
            return Ok(Explanation {
                query: query.to_owned(),
                trails,
                older,
                after,
                up_to,
                fault_hits: Vec::new(),
            });
        }
        let range = match self.after {
            0 => format!("up to command {}", up_to.sequence),
            after => format!("in commands {} to {}, all that is kept", after + 1, up_to.sequence),
        };
        let why = match (self.query, self.orders) {
            (OrderQuery::Order(id), Some((first, _))) if first > id => {
                format!("order #{id} is older than the log that is kept: its first is #{first}")
            }
            (OrderQuery::Order(id), Some((_, last))) => {
                format!("there is no order #{id} {range}; the last one is #{last}")
            }
            (OrderQuery::Order(id), None) => format!("there is no order #{id} {range}"),
            (OrderQuery::Algo(id), _) => format!("there is no algo order #{id} {range}"),
            (OrderQuery::Named(name), _) => {
                format!("no order ever had the client order id {name} {range}")
            }
        };
        Err(NoSuchOrder(why).into())
    }

    fn apply(&mut self, input: &Sequenced<'_>) {
        let locked = self.locked_before(input.command);
        self.events.clear();
        self.engine.apply_to_vec(input, &mut self.events);
        for event in &self.events {
            self.facts.observe(event, input.stamp);
        }
        let at = CommandPosition { sequence: input.sequence, stamp: input.stamp };
        let begun = self.begin_trails(at, input.command, locked);
        let applied = AppliedCommand {
            at,
            command: input.command,
            events: &self.events,
            engine: &self.engine,
            facts: &self.facts,
        };
        self.trails.extend(begun);
        for trail in &mut self.trails {
            let liquidates = trail.contract.is_some_and(|it| it.source == OrderSource::Liquidation);
            if liquidates && trail.is_open() {
                trail.on_liquidation(&applied);
            }
            trail.observe(&applied);
        }
        let surplus = self.trails.len().saturating_sub(TRAILS_MAX);
        self.trails.drain(..surplus);
        self.older += surplus as u64;
        self.observe_renamed();
    }

    fn finish(&mut self) {
        for trail in &mut self.trails {
            if trail.is_open() {
                trail.finish(&self.engine, &self.facts);
            }
            trail.why = why(trail, &self.facts);
        }
    }

    fn wants(&self, order: OrderId, request: &OrderRequest) -> bool {
        match self.query {
            OrderQuery::Order(id) => order == id,
            OrderQuery::Algo(_) => false,
            OrderQuery::Named(name) => {
                request.client_order_id == name || self.also.contains(&order)
            }
        }
    }

    fn observe_renamed(&mut self) {
        let OrderQuery::Named(name) = self.query else { return };
        for event in &self.events {
            let (order, before, now) = match event {
                Event::OrderAmended(it) => {
                    (it.order, it.client_order_id_before, it.client_order_id)
                }
                Event::OrderRenamed(it) => {
                    (it.order, it.client_order_id_before, it.client_order_id)
                }
                _ => continue,
            };
            if now == name
                && before != name
                && !self.also.contains(&order)
                && !self.trails.iter().any(|trail| trail.order == order)
            {
                self.renamed.insert(order);
                if self.renamed.len() > TRAILS_MAX {
                    self.renamed.pop_first();
                }
            }
        }
    }

    /// The locked balances of the account for which a command requests orders.
    fn locked_before(&self, command: &Command) -> Option<LockedFunds> {
        let (account, instrument) = match command.plain().as_ref().unwrap_or(command) {
            Command::NewOrder(it) => (it.request.account, it.request.instrument),
            Command::NewOrderWithTerms(it) => (it.request.account, it.request.instrument),
            Command::CancelReplace(it) => (it.request.account, it.request.instrument),
            Command::NewOrderList(it) => (it.account, it.instrument),
            _ => return None,
        };
        Some([Side::Buy, Side::Sell].map(|side| {
            let asset = self.facts.paying(instrument, side);
            (asset, self.engine.balance(account, asset).1)
        }))
    }

    /// The audit trails that start with this command.
    fn begin_trails(
        &mut self,
        at: CommandPosition,
        command: &Command,
        locked: Option<LockedFunds>,
    ) -> Vec<AuditTrail> {
        let mut begun = Vec::new();
        let (mut list, mut rejected, mut contract) = (None, None, ContractTerms::PLAIN);
        let mut buy_in = None;
        let mut loan = None;
        for (index, event) in self.events.iter().enumerate() {
            let (order, request, terms) = match event {
                Event::OrderAccepted(it) => (it.order, &it.request, &OrderTerms::NONE),
                Event::OrderAcceptedWithTerms(it) => (it.order, &it.request, &it.terms),
                Event::OrderListAccepted(it) => {
                    list = Some(*it);
                    continue;
                }
                Event::CommandRefused(it) => {
                    rejected = Some(*it);
                    continue;
                }
                Event::ContractTermsSet(it) => {
                    contract = it.terms;
                    continue;
                }
                Event::BuyInSet(set) => {
                    buy_in = Some(set);
                    // An earlier loan was for a fee, or for another order.
                    loan = None;
                    continue;
                }
                Event::LoanChanged(changed) if changed.cause == LoanCause::Borrowed => {
                    loan = Some(changed);
                    continue;
                }
                Event::AlgoAccepted(it) => {
                    begun.extend(self.algo_trail(it, at, command));
                    continue;
                }
                _ => continue,
            };
            let first = self.orders.map_or(order, |(first, _)| first);
            self.orders = Some((first, order));
            let contract = self
                .facts
                .contracts
                .contains_key(&request.instrument)
                .then_some(std::mem::replace(&mut contract, ContractTerms::PLAIN));
            let algo = contract.map(|it| it.algo).filter(|it| *it != AlgoId::NONE);
            let own_loan = loan.take_if(|loan| loan.account == request.account);
            let has_placed_it = |it: &AuditTrail| it.algo.map(|it| it.algo) == algo;
            if self.wants(order, request) || algo.is_some() && self.trails.iter().any(has_placed_it)
            {
                let requested = RequestedOrder { request: *request, terms: *terms, contract };
                let mut trail = self.trail(order, at, command, &requested);
                // The checks of the command are not those of the orders that it triggers.
                let is_requested = matches!(
                    command,
                    Command::NewContractOrder(_)
                        | Command::ContractOrderWithOptions(ContractOrderWithOptions {
                            is_restored: false,
                            ..
                        })
                );
                if let Some(buy_in) = buy_in.filter(|buy_in| buy_in.order == order) {
                    trail.on_buy_in(buy_in, &self.facts);
                } else if trail.is_sell_out(&self.facts) {
                    trail.on_sell_out(&self.facts);
                } else if contract.is_none_or(|it| is_requested && it.source == OrderSource::Client)
                {
                    trail.checks = checks(command, None, &self.facts);
                }
                if let Some(loan) = own_loan {
                    trail.on_loan(loan, &self.facts);
                }
                trail.list = list.and_then(|list| list_of(&list, order));
                trail.hold = locked.and_then(|locked| self.hold(index, request, locked));
                trail.cancel_failed(rejected, at);
                begun.push(trail);
            }
        }
        if begun.is_empty() {
            begun.extend(self.rejected_or_tested(at, command, rejected));
        }
        begun
    }

    /// The trail of an algo order, if it is wanted.
    fn algo_trail(
        &self,
        algo: &AlgoAccepted,
        at: CommandPosition,
        command: &Command,
    ) -> Option<AuditTrail> {
        let is_wanted = match self.query {
            OrderQuery::Order(_) => false,
            OrderQuery::Algo(id) => algo.algo == id,
            OrderQuery::Named(name) => algo.request.client_algo_id == name,
        };
        is_wanted.then(|| {
            let requested = RequestedOrder::of_algo(&algo.request);
            let mut trail = self.trail(OrderId::NONE, at, command, &requested);
            (trail.algo, trail.phase) = (Some(*algo), OrderPhase::Algo(AlgoStatus::New));
            trail.headline = trail.entry.words.clone();
            trail.checks = checks(command, None, &self.facts);
            trail
        })
    }

    fn trail(
        &self,
        order: OrderId,
        at: CommandPosition,
        command: &Command,
        requested: &RequestedOrder,
    ) -> AuditTrail {
        let RequestedOrder { request, terms, contract } = requested;
        let kind = Command::kind_name(command.kind()).unwrap_or("command");
        let words = self.facts.story.command_line(command);
        let entry = Entry { at, command: kind, words, envelope: *command.envelope() };
        let mut trail = AuditTrail::new(order, entry, request, terms, &self.facts);
        (trail.headline, trail.contract) = (headline(requested, &self.facts), *contract);
        trail
    }

    /// Commands with the wanted client order id that created no order.
    fn rejected_or_tested(
        &self,
        at: CommandPosition,
        command: &Command,
        rejected: Option<CommandRefused>,
    ) -> Option<AuditTrail> {
        let OrderQuery::Named(name) = self.query else { return None };
        let tests = self.events.iter().any(|event| matches!(event, Event::OrderTested(_)));
        if rejected.is_none() && !tests {
            return None;
        }
        let orders = requested_orders(command);
        let requested =
            orders.iter().find(|requested| requested.request.client_order_id == name)?;
        let mut trail = self.trail(OrderId::NONE, at, command, requested);
        if let Command::NewAlgoOrder(_) | Command::AlgoOrderWithOptions(_) = command {
            trail.headline = trail.entry.words.clone();
        }
        trail.phase = if tests { OrderPhase::Tested } else { OrderPhase::Rejected };
        let failed = rejected.filter(|_| !tests).map(|it| (it.part, it.reason));
        trail.checks = checks(command, failed, &self.facts);
        let is_of_loan =
            matches!(failed, Some((_, RejectReason::InitialMargin | RejectReason::NotBorrowable)));
        let checked = if is_of_loan { funded_order(command, &orders)? } else { requested };
        let counts_pair = matches!(failed, Some((_, RejectReason::InitialMargin)))
            && self.engine.rules() >= rules::RULES_BROKER_MARGIN;
        let pair = pair_as_order(command).filter(|_| counts_pair);
        self.add_values(&mut trail, pair.as_ref().unwrap_or(checked), command.envelope());
        Some(trail)
    }

    fn add_values(&self, trail: &mut AuditTrail, requested: &RequestedOrder, envelope: &Envelope) {
        let (events, engine, facts) = (&self.events[..], &self.engine, &self.facts);
        if let Some(failed) = &mut trail.checks.failed {
            let rejected = RejectionContext { requested, envelope, events, engine, facts };
            failed.values = rejected.values(failed.reason);
        }
    }

    /// The order's initial hold, which is the first change of the balance after its acceptance.
    fn hold(
        &self,
        index: usize,
        request: &OrderRequest,
        locked: LockedFunds,
    ) -> Option<(Amount, String)> {
        let asset = self.facts.paying(request.instrument, request.side);
        let of_asset = |event: &Event| match event {
            Event::BalanceChanged(it) if (it.account, it.asset) == (request.account, asset) => {
                Some(it.locked)
            }
            _ => None,
        };
        // The cancel of a cancel-replace comes first.
        let (earlier, later) = self.events.split_at(index);
        let released = earlier.iter().rev().find_map(of_asset);
        let before = locked.iter().find(|(of, _)| *of == asset)?.1;
        let mut until_trade = later.iter().take_while(|it| !matches!(it, Event::Trade(_)));
        let held = until_trade.find_map(of_asset)? - released.unwrap_or(before);
        (held > Amount::ZERO).then(|| (held, self.facts.asset(asset)))
    }
}

/// The request and its order options in the story format.
fn headline(requested: &RequestedOrder, facts: &VenueFacts) -> String {
    let (envelope, dry_run) = (Envelope::INTERNAL, false);
    let RequestedOrder { request, terms, contract } = *requested;
    let command = match contract {
        Some(ContractTerms { position_side, is_reduce_only, .. }) => {
            NewContractOrder { envelope, request, position_side, is_reduce_only, dry_run }.into()
        }
        None if terms == OrderTerms::NONE => NewOrder { envelope, request, dry_run }.into(),
        None => NewOrderWithTerms { envelope, request, terms, dry_run }.into(),
    };
    facts.story.command_line(&command)
}

/// The list, if the order belongs to it.
fn list_of(list: &OrderListAccepted, order: OrderId) -> Option<List> {
    let orders = list.orders.iter().copied().filter(|it| *it != OrderId::NONE);
    let others = orders.clone().filter(|it| *it != order).collect();
    let is_of_it = orders.into_iter().any(|it| it == order);
    is_of_it.then_some(List { id: list.list, kind: list.kind, others })
}

//! The rows of the futures tables: how events make them, and how they are written and loaded.

use protocol::futures::*;
use protocol::instrument::Symbol;
use protocol::{
    AccountId, AlgoId, Amount, AssetId, Event, InstrumentId, MINUTE_NS, OrderId, Price, Quantity,
    RejectReason, Sequence, Side, Stamp, StpMode, TimeInForce, TradeId,
};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::database::{BatchWriter, Database};
use crate::error::Error;
use crate::names::{Ids, Names};
use crate::row_cache::RowCache;
use crate::rows::{CommandPosition, reason_name};
use crate::tables::*;
use crate::value::{Row, Value, quoted, unless_zero};

/// A change of a position. `funding` is the settlement that has caused it, if any.
#[derive(Debug)]
struct Change {
    event: PositionChanged,
    trade: Option<TradeId>,
    mark: Price,
    funding: Option<FundingSettled>,
    at: CommandPosition,
    line: u32,
}

#[derive(Debug)]
struct Liquidation {
    event: LiquidationBegan,
    order: OrderId,
    taken_over: Amount,
    fee: Amount,
    cover: Amount,
    at: CommandPosition,
    line: u32,
}

#[derive(Debug)]
struct AlgoOrder {
    request: AlgoRequest,
    status: AlgoStatus,
    order: OrderId,
    rejection: Option<RejectReason>,
    created: Stamp,
    updated: Stamp,
}

/// **Invariants:** between two writes it holds one batch, the contracts and the open algo orders.
#[derive(Debug, Default)]
pub(crate) struct FuturesRows {
    contracts: RowCache<InstrumentId, (Symbol, AssetId)>,
    wallets: FxHashSet<AssetId>,
    current_marks: FxHashMap<InstrumentId, Price>,
    positions: RowCache<(AccountId, InstrumentId, PositionSide), (Position, Stamp)>,
    marks: RowCache<(InstrumentId, Stamp), ContractPricesSet>,
    algos: RowCache<AlgoId, AlgoOrder>,
    changes: Vec<Change>,
    /// Each with its command, and its number within that.
    mark_changes: Vec<(ContractPricesSet, Sequence, u32)>,
    liquidations: Vec<Liquidation>,
    /// The terms of the next order, unless they are plain.
    terms: Option<ContractTerms>,
    /// Within the current command: the latest trade and settlement, and the number of rows.
    pub(crate) trade: TradeId,
    settlement: Option<FundingSettled>,
    pub(crate) lines: u32,
}

impl FuturesRows {
    pub(crate) fn len(&self) -> usize {
        self.contracts.changed_len()
            + self.positions.changed_len()
            + self.marks.changed_len()
            + self.algos.changed_len()
            + self.changes.len()
            + self.mark_changes.len()
            + self.liquidations.len()
    }

    pub(crate) fn is_contract(&self, instrument: InstrumentId) -> bool {
        self.wallet_of(instrument).is_some()
    }

    pub(crate) fn wallet_of(&self, instrument: InstrumentId) -> Option<AssetId> {
        self.contracts.get(&instrument).map(|it| it.1)
    }

    pub(crate) fn is_wallet(&self, asset: AssetId) -> bool {
        self.wallets.contains(&asset)
    }

    /// The terms of the order that is accepted now, if it is on a contract.
    pub(crate) fn take_terms(&mut self, on: InstrumentId) -> Option<ContractTerms> {
        let terms = self.terms.take().unwrap_or(ContractTerms::PLAIN);
        self.is_contract(on).then_some(terms)
    }

    pub(crate) fn fold(&mut self, event: &Event, at: CommandPosition) {
        let stamp = at.stamp;
        match event {
            Event::ContractDefined(it) => {
                self.contracts.put(it.instrument, (it.contract.name, it.wallet));
                self.wallets.insert(it.wallet);
            }
            Event::ContractPricesSet(it) if !it.mark.is_zero() => {
                let time = it.time.max(stamp);
                if self.current_marks.insert(it.instrument, it.mark) != Some(it.mark) {
                    let before = self
                        .mark_changes
                        .last()
                        .filter(|it| it.1 == at.sequence)
                        .map_or(0, |it| it.2);
                    self.mark_changes.push((
                        ContractPricesSet { time, ..*it },
                        at.sequence,
                        before + 1,
                    ));
                }
                let minute = Stamp(time.0 - time.0 % MINUTE_NS);
                self.marks.put((it.instrument, minute), ContractPricesSet { time, ..*it });
            }
            Event::FundingSettled(it) => self.settlement = Some(*it),
            Event::PositionChanged(it) => self.change_position(it, at),
            Event::ContractTermsSet(it) => {
                self.terms = Some(it.terms);
                let key = (it.account, it.instrument, it.terms.position_side);
                if it.terms.source == OrderSource::Liquidation {
                    self.liquidation(key, at).into_iter().for_each(|row| row.order = it.order);
                }
            }
            Event::LiquidationBegan(it) => {
                self.lines += 1;
                let (order, line, zero) = (OrderId::NONE, self.lines, Amount::ZERO);
                let (event, taken_over, fee, cover) = (*it, zero, zero, zero);
                self.liquidations.push(Liquidation {
                    event,
                    order,
                    taken_over,
                    fee,
                    cover,
                    at,
                    line,
                });
            }
            Event::PositionTakenOver(it) => {
                self.trade = it.trade;
                let row = self.liquidations.iter_mut().rfind(|row| row.order == it.order);
                row.into_iter().for_each(|row| row.taken_over += it.quantity.into());
            }
            Event::AlgoAccepted(it) => {
                let (request, status, order) = (it.request, AlgoStatus::New, OrderId::NONE);
                let (rejection, created, updated) = (None, stamp, stamp);
                self.algos.put(
                    it.algo,
                    AlgoOrder { request, status, order, rejection, created, updated },
                );
            }
            Event::AlgoChanged(it) => {
                if let Some(algo) = self.algos.change(it.algo) {
                    (algo.status, algo.order, algo.updated) = (it.status, it.order, stamp);
                    algo.rejection = (it.status == AlgoStatus::Rejected).then_some(it.reason);
                }
            }
            _ => {}
        }
    }

    fn change_position(&mut self, event: &PositionChanged, at: CommandPosition) {
        let key = (event.account, event.instrument, event.position_side);
        self.positions.put(key, (event.position, at.stamp));
        self.lines += 1;
        let is_trade = matches!(event.cause, PositionCause::Fill | PositionCause::Takeover);
        self.changes.push(Change {
            event: *event,
            trade: is_trade.then_some(self.trade),
            mark: self.current_marks.get(&event.instrument).copied().unwrap_or(Price::ZERO),
            funding: self.settlement.filter(|_| event.cause == PositionCause::Funding),
            at,
            line: self.lines,
        });
        if event.cause == PositionCause::Insurance
            && let Some(row) = self.liquidation(key, at)
        {
            row.fee -= event.payment.min(Amount::ZERO);
            row.cover += event.payment.max(Amount::ZERO);
        }
    }

    /// The liquidation of this position in the current command.
    fn liquidation(
        &mut self,
        position: (AccountId, InstrumentId, PositionSide),
        at: CommandPosition,
    ) -> Option<&mut Liquidation> {
        let rows = self.liquidations.iter_mut().rev();
        let mut rows = rows.take_while(|row| row.at.sequence == at.sequence);
        rows.find(|row| {
            (row.event.account, row.event.instrument, row.event.position_side) == position
        })
    }

    /// The profit that an account has realized by the current trade.
    pub(crate) fn realized(&self, account: AccountId, at: CommandPosition) -> Amount {
        let of_trade = |it: &&Change| {
            it.at.sequence == at.sequence && it.trade.is_none_or(|trade| trade == self.trade)
        };
        let mut changes = self.changes.iter().rev().take_while(of_trade);
        let own = changes.find(|it| it.event.account == account && it.trade.is_some());
        own.map_or(Amount::ZERO, |it| it.event.realised)
    }

    pub(crate) fn write(
        &mut self,
        names: &Names,
        batch: &mut BatchWriter<'_>,
    ) -> Result<(), Error> {
        batch.write(&CONTRACTS, self.contracts.changed(), |(id, (name, wallet)), put| {
            put(&[names.symbol(id).into(), name.into(), names.asset(*wallet).into()])
        })?;
        let positions = self.positions.changed();
        batch.write(&POSITIONS, positions, |((account, id, side), (position, updated)), put| {
            put(&[
                names.account(account).into(),
                names.symbol(id).into(),
                side.as_str().into(),
                position.quantity.into(),
                position.cost.into(),
                position.entry_price().into(),
                position.wallet.into(),
                position.realised_total.into(),
                (*updated).into(),
            ])
        })?;
        batch.write(&MARK_PRICES, self.marks.changed(), |((id, opened), set), put| {
            let symbol = names.symbol(id).into();
            let rate = Value::Amount(set.funding_rate.into());
            put(&[symbol, opened.into(), set.mark.into(), set.index.into(), rate, set.time.into()])
        })?;
        batch.write(&MARK_CHANGES, &self.mark_changes, |&(set, sequence, number), put| {
            let symbol = names.symbol(set.instrument).into();
            put(&[symbol, sequence.0.into(), number.into(), set.mark.into(), set.time.into()])
        })?;
        batch.write(&ALGO_ORDERS, self.algos.changed(), |(id, algo), put| {
            put(&algo.row(id, names, algo.rejection.map(reason_name).as_deref()))
        })?;
        batch.write(&POSITION_CHANGES, &self.changes, |change, put| put(&change.row(names)))?;
        let funding = self.changes.iter().filter_map(|change| change.funding_row(names));
        batch.write(&FUNDING, funding, |row, put| put(&row))?;
        batch.write(&LIQUIDATIONS, &self.liquidations, |row, put| put(&row.row(names)))
    }

    pub(crate) fn mark_written(&mut self) {
        self.contracts.mark_written(|_, _| true);
        self.positions.mark_written(|_, _| false);
        self.marks.mark_written(|_, _| false);
        self.algos
            .mark_written(|_, it| matches!(it.status, AlgoStatus::New | AlgoStatus::Triggered));
        self.changes.clear();
        self.mark_changes.clear();
        self.liquidations.clear();
    }

    /// Loads the contracts, their mark prices, and the open algo orders.
    pub(crate) fn load(&mut self, database: &mut dyn Database, ids: &Ids) -> Result<(), Error> {
        let mut symbols = Vec::new();
        database.read(&CONTRACTS, "", &mut |row| {
            let symbol = row.text("symbol")?;
            let id = ids.instrument(symbol)?;
            let name = row.inline("api_symbol")?;
            symbols.push((id, quoted(symbol)));
            let wallet = ids.asset(row.text("wallet")?)?;
            self.contracts.load(id, (name, wallet));
            self.wallets.insert(wallet);
            Some(())
        })?;
        for (id, symbol) in symbols {
            let last = format!("symbol = {symbol} ORDER BY opened_ns DESC LIMIT 1");
            database.read(&MARK_PRICES, &last, &mut |row| {
                self.current_marks.insert(id, Price(row.integer("mark_price")?));
                Some(())
            })?;
        }
        database.read(&ALGO_ORDERS, IS_ALGO_OPEN, &mut |row| {
            self.algos.load(AlgoId(row.integer("algo_id")?), AlgoOrder::read(row, ids)?);
            Some(())
        })
    }
}

impl Change {
    fn row<'a>(&self, names: &'a Names) -> [Value<'a>; 13] {
        let it = &self.event;
        [
            names.account(it.account).into(),
            names.symbol(it.instrument).into(),
            self.at.sequence.0.into(),
            self.line.into(),
            it.position_side.as_str().into(),
            it.cause.as_str().into(),
            it.position.quantity.into(),
            it.position.cost.into(),
            it.realised.into(),
            it.payment.into(),
            self.trade.map(|trade| trade.0).into(),
            self.mark.into(),
            self.at.stamp.into(),
        ]
    }

    fn funding_row<'a>(&self, names: &'a Names) -> Option<[Value<'a>; 11]> {
        let FundingSettled { mark, rate, time: due, .. } = self.funding?;
        let [account, symbol, sequence, line, side, _, quantity, _, _, paid, _, _, time] =
            self.row(names);
        let (mark, rate) = (mark.into(), Value::Amount(rate.into()));
        Some([account, symbol, sequence, line, side, quantity, mark, rate, paid, due.into(), time])
    }
}

impl Liquidation {
    fn row<'a>(&self, names: &'a Names) -> [Value<'a>; 16] {
        let it = &self.event;
        [
            names.account(it.account).into(),
            names.symbol(it.instrument).into(),
            self.at.sequence.0.into(),
            self.line.into(),
            it.position_side.as_str().into(),
            it.margin_type.as_str().into(),
            it.quantity.into(),
            it.mark.into(),
            it.price.into(),
            it.equity.into(),
            it.maintenance_margin.into(),
            unless_zero(self.order.0).into(),
            self.taken_over.into(),
            self.fee.into(),
            self.cover.into(),
            self.at.stamp.into(),
        ]
    }
}

impl AlgoOrder {
    fn row<'a>(&'a self, id: AlgoId, names: &'a Names, reason: Option<&'a str>) -> [Value<'a>; 20] {
        let it = &self.request;
        [
            id.0.into(),
            names.account(it.account).into(),
            names.symbol(it.instrument).into(),
            (&it.client_algo_id).into(),
            it.side.as_str().into(),
            it.position_side.as_str().into(),
            it.kind.as_str().into(),
            it.working_type.as_str().into(),
            if it.is_post_only { "GTX" } else { it.time_in_force.as_str() }.into(),
            it.quantity.into(),
            it.price.into(),
            it.trigger_price.into(),
            unless_zero(it.callback_rate).into(),
            it.is_reduce_only.into(),
            it.closes_position.into(),
            self.status.as_str().into(),
            unless_zero(self.order.0).into(),
            reason.into(),
            self.created.into(),
            self.updated.into(),
        ]
    }

    /// Reads the row of an open algo order. Fields without a column get defaults.
    fn read(row: Row<'_>, ids: &Ids) -> Option<AlgoOrder> {
        let is_post_only;
        let request = AlgoRequest {
            account: ids.account(row.text("account")?)?,
            instrument: ids.instrument(row.text("symbol")?)?,
            client_algo_id: row.inline("client_algo_id")?,
            side: Side::parse(row.text("side")?)?,
            position_side: PositionSide::parse(row.text("position_side")?)?,
            kind: AlgoKind::parse(row.text("type")?)?,
            working_type: WorkingType::parse(row.text("working_type")?)?,
            time_in_force: {
                let text = row.text("time_in_force")?;
                is_post_only = text == "GTX";
                if is_post_only { TimeInForce::Gtc } else { TimeInForce::parse(text)? }
            },
            is_post_only,
            quantity: Quantity(row.integer("quantity")?),
            price: Price(row.integer("price")?),
            trigger_price: Price(row.integer("trigger_price")?),
            callback_rate: row.or_zero("callback_rate")?,
            is_reduce_only: row.flag("is_reduce_only")?,
            closes_position: row.flag("closes_position")?,
            stp_mode: StpMode::ExpireMaker,
            protects_price: false,
        };
        Some(AlgoOrder {
            request,
            status: AlgoStatus::parse(row.text("status")?)?,
            order: OrderId(row.or_zero("order_id")?),
            rejection: None,
            created: Stamp(row.integer("created")?),
            updated: Stamp(row.integer("updated")?),
        })
    }
}

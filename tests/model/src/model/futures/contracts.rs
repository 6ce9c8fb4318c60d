//! Definitions of contracts, their prices and funding. (§20, §27)

use super::margin::times;
use super::*;
use crate::model::limits::check_instrument;
use RejectReason::*;

const PRICE_MAX: Price = Price(1_000_000_000 * SCALE);

fn suits_contract(definition: &InstrumentDefinition) -> bool {
    let modes = StpMode::ExpireTaker.bit() | StpMode::ExpireMaker.bit() | StpMode::ExpireBoth.bit();
    definition.order_kinds == 0
        && definition.flags == 0
        && definition.allowed_stp_modes & !modes == 0
        && !definition.status.is_auction()
        && definition.reference_price <= PRICE_MAX
}

fn check_limits(price: Price, rate: i64) -> CheckResult {
    require(price <= PRICE_MAX, InvalidPrice)?;
    require(rate.unsigned_abs() <= SCALE, InvalidAmount)
}

impl Model {
    pub(super) fn define_contract(&mut self, command: &DefineContract) -> CheckResult {
        let DefineContract { definition, contract, .. } = *command;
        check_instrument(&definition)?;
        let is_reserved =
            definition.quote.as_str() == "BNB" || definition.quote == contract.margin_asset;
        require(
            suits_contract(&definition) && contract.fault().is_none() && !is_reserved,
            InvalidDefinition,
        )?;
        let insurance = self.find_account(&command.insurance).ok_or(UnknownAccount)?;
        let known = self.find_instrument(&definition.symbol).map(|at| self.instruments[at].id);
        require(self.has_fitting_names(known, &definition, &contract), AssetMismatch)?;
        require(self.is_house(insurance) || self.can_become_house(insurance), HouseAccount)?;
        let before = known.map(|id| *self.contract(id));
        let is_same =
            before.is_some_and(|it| (it.definition, it.insurance) == (contract, insurance));
        require(
            !is_same || known.is_none_or(|id| self.instrument(id).definition != definition),
            NoChange,
        )?;

        let defined = self.store_instrument(known.map(|id| id.0 as usize - 1), &definition);
        let instrument = defined.instrument;
        let mut prices = before.map_or(Prices::default(), |it| it.prices);
        if prices.mark.is_zero() {
            (prices.mark, prices.index) = (definition.reference_price, definition.reference_price);
        }
        if !prices.is_pinned {
            prices.rate = contract.funding_rate;
        }
        if before.is_none_or(|it| it.definition.funding_interval_s != contract.funding_interval_s) {
            prices.next_funding = self.funding_times(&contract).1;
        }
        let (last_funding, realised) =
            before.map_or((Stamp(0), 0), |it| (it.last_funding, it.realised));
        let stored = Contract { definition: contract, insurance, prices, last_funding, realised };
        self.futures.contracts.insert(instrument, stored);
        self.futures.houses.insert(insurance);
        self.emit(ContractDefined { instrument, wallet: defined.quote, insurance, contract });
        self.emit(defined);
        self.emit_prices(instrument);
        Ok(())
    }

    /// Check 3.
    fn has_fitting_names(
        &self,
        known: Option<InstrumentId>,
        definition: &InstrumentDefinition,
        contract: &ContractDefinition,
    ) -> bool {
        let names = |it: &InstrumentDefinition, of: &ContractDefinition| {
            (it.base, it.quote, of.name, of.margin_asset)
        };
        let contracts = self.futures.contracts.iter();
        let mut all = contracts
            .map(|(id, it)| (*id, names(&self.instrument(*id).definition, &it.definition)));
        let new = names(definition, contract);
        if let Some(known) = known {
            return all.any(|it| it == (known, new));
        }
        let (base, quote, name, margin_asset) = new;
        let is_spot_asset = self.find_asset(&quote).is_some_and(|it| !self.is_wallet(it));
        !is_spot_asset
            && all.all(|(_, (_, wallet, other_name, other_asset))| {
                (wallet == quote) == (other_asset == margin_asset)
                    && other_asset != quote
                    && ![base, margin_asset].contains(&wallet)
                    && other_name != name
            })
    }

    fn can_become_house(&self, account: AccountId) -> bool {
        let is_isolated = |id: &InstrumentId| self.settings(account, *id).1 == MarginType::Isolated;
        !self.futures.hedged.contains(&account)
            && self.check_idle(account, None).is_ok()
            && !self.futures.contracts.keys().any(is_isolated)
    }

    /// What `DefineInstrument` checks in addition.
    pub(in crate::model) fn check_beside_contracts(
        &self,
        at: Option<usize>,
        definition: &InstrumentDefinition,
    ) -> CheckResult {
        let is_wallet = |name| self.find_asset(name).is_some_and(|it| self.is_wallet(it));
        let fits = match at {
            Some(at) => !self.is_contract(self.instruments[at].id) || suits_contract(definition),
            None => !is_wallet(&definition.base) && !is_wallet(&definition.quote),
        };
        require(fits, AssetMismatch)
    }

    /// The latest multiple of the funding interval, and the next one.
    fn funding_times(&self, contract: &ContractDefinition) -> (Stamp, Stamp) {
        let interval = u64::from(contract.funding_interval_s) * SECOND_NS;
        (Stamp(self.now / interval * interval), Stamp((self.now / interval + 1) * interval))
    }

    fn emit_prices(&mut self, instrument: InstrumentId) {
        let Prices { index, mark, rate: funding_rate, next_funding, is_pinned } =
            self.contract(instrument).prices;
        let time = Stamp(self.now);
        self.emit(ContractPricesSet {
            instrument,
            time,
            index,
            mark,
            funding_rate,
            next_funding,
            is_pinned,
        });
    }

    fn change_prices(&mut self, instrument: InstrumentId, prices: Prices) {
        let before = std::mem::replace(&mut self.contract_mut(instrument).prices, prices);
        if before != prices {
            self.emit_prices(instrument);
        }
        if before.mark != prices.mark {
            self.watch(instrument, WorkingType::MarkPrice, prices.mark);
        }
    }

    pub(super) fn set_contract_prices(&mut self, command: &SetContractPrices) -> CheckResult {
        let SetContractPrices { instrument, mode, index, mark, next_funding, .. } = *command;
        require(self.is_contract(instrument), UnknownInstrument)?;
        let rate = command.has_funding_rate.then_some(command.funding_rate);
        check_limits(index.max(mark), rate.unwrap_or(0))?;
        let Contract { mut prices, definition, .. } = *self.contract(instrument);
        if mode == PriceMode::Release {
            (prices.is_pinned, prices.rate) = (false, definition.funding_rate);
        } else if next_funding != Stamp(0) {
            prices.next_funding = next_funding;
        }
        if mode == PriceMode::Pin || mode != PriceMode::Release && !prices.is_pinned {
            let first_set = |prices: &[Price]| {
                prices.iter().copied().find(|it| !it.is_zero()).unwrap_or_default()
            };
            prices.mark = first_set(&[mark, prices.mark]);
            prices.index = first_set(&[index, prices.index, prices.mark]);
            prices.rate = rate.unwrap_or(prices.rate);
            prices.is_pinned = mode == PriceMode::Pin;
        }
        self.change_prices(instrument, prices);
        Ok(())
    }

    pub(super) fn settle_funding(&mut self, command: &SettleFunding) -> CheckResult {
        let SettleFunding { instrument, time, mut rate, mut mark, .. } = *command;
        require(self.is_contract(instrument), UnknownInstrument)?;
        check_limits(mark, rate)?;
        let Contract { prices, last_funding, .. } = *self.contract(instrument);
        let is_of_source = time != Stamp(0);
        require(!is_of_source || time > last_funding, NoChange)?;
        if is_of_source && prices.is_pinned {
            (rate, mark) = (prices.rate, prices.mark);
        }
        let mark = if mark.is_zero() { prices.mark } else { mark };
        require(!mark.is_zero(), MarketClosed)?;
        if is_of_source {
            self.contract_mut(instrument).last_funding = time;
        }
        let time = if is_of_source { time } else { Stamp(self.now) };
        self.pay_funding(FundingSettled { instrument, time, rate, mark });
        Ok(())
    }

    fn pay_funding(&mut self, funding: FundingSettled) {
        self.emit(funding);
        for key in self.open_positions(|key| key.1 == funding.instrument) {
            let mut position = self.position(key);
            let payment = -times(times(position.quantity.0, funding.mark.0), funding.rate);
            if self.is_isolated(key) {
                position.wallet.0 += payment;
            }
            if payment != 0 {
                self.change_position(key, position, PositionCause::Funding, 0, payment);
            }
        }
    }

    /// What a tick does after the effects of §11.
    pub(in crate::model) fn tick_futures(&mut self, last_tick: Option<u64>) {
        self.end_countdowns();
        self.expire_dated();
        let is_new_second = last_tick.is_none_or(|last| last / SECOND_NS != self.now / SECOND_NS);
        for (instrument, contract) in self.futures.contracts.clone() {
            if self.instrument(instrument).is_delisted {
                continue;
            }
            let mut prices = contract.prices;
            let middle = self.middle_of_book(&contract.definition.index_symbol);
            if let Some(middle) = middle.filter(|_| is_new_second && !prices.is_pinned) {
                (prices.index, prices.mark) = (middle, middle);
            }
            let (mut time, mut next) = self.funding_times(&contract.definition);
            let is_generated =
                self.rules >= 16 && self.instrument(instrument).price_model.is_some();
            if is_generated && prices.next_funding.0 > 0 {
                let interval = next.0 - time.0;
                time = Stamp(prices.next_funding.0 / interval * interval);
                next = Stamp(time.0 + interval);
            }
            let is_due = prices.next_funding.0 <= self.now;
            if is_due {
                prices.next_funding = next;
            }
            self.change_prices(instrument, prices);
            if is_due && !prices.mark.is_zero() && time > contract.last_funding {
                self.contract_mut(instrument).last_funding = time;
                self.pay_funding(FundingSettled {
                    instrument,
                    time,
                    rate: prices.rate,
                    mark: prices.mark,
                });
            }
        }
    }

    fn middle_of_book(&self, symbol: &instrument::Symbol) -> Option<Price> {
        let index = &self.instruments[self.find_instrument(symbol)?];
        let best = |side| self.book(index.id, side).first().map(|it| it.price().0);
        let middle = Price(best(Side::Buy)?.midpoint(best(Side::Sell)?));
        (!self.is_contract(index.id) && !index.collecting).then_some(middle.min(PRICE_MAX))
    }
}

//! The definition of contracts, and access to them (docs/internals/rules-futures.md §20).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::futures::state::{Contract, Holding};
use crate::order_manager::orders::Owner;
use crate::venue::define::is_valid_definition;
use alloc::boxed::Box;
use protocol::event::InstrumentDefined;
use protocol::futures::*;
use protocol::rules::DISCOUNT_ASSET;
use protocol::*;

impl Engine {
    pub(crate) fn define_contract(
        &mut self,
        define: &DefineContract,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let DefineContract { definition, contract, .. } = define;
        let insurance = self.check_contract_definition(define)?;
        let instrument = self.venue.instrument_named(&definition.symbol).unwrap_or_else(|| {
            let base = self.define_asset(definition.base, out);
            let wallet = self.define_asset(definition.quote, out);
            self.add_market(base, wallet, *definition);
            InstrumentId(self.venue.markets.len() as u32)
        });
        let now = self.now;
        let market = self.venue.market_mut(instrument);
        market.define(definition);
        let (base, wallet, is_mirror) = (market.base, market.quote, market.mirror.is_some());
        let defined = ContractDefined { instrument, wallet, insurance, contract: *contract };
        if market.contract.is_none() {
            let prices = ContractPricesSet {
                instrument,
                time: now,
                index: Price::ZERO,
                mark: Price::ZERO,
                funding_rate: 0,
                next_funding: Stamp(0),
                is_pinned: false,
            };
            self.add_contract(Contract::new(defined, prices));
        }
        self.futures.account_mut(insurance).is_house = true;
        out.emit(defined);
        out.emit(InstrumentDefined { instrument, base, quote: wallet, definition: *definition });

        let state = self.venue.market_mut(instrument).contract_mut();
        let interval = core::mem::replace(&mut state.defined, defined).contract.funding_interval_s;
        let prices = &mut state.prices;
        if prices.mark.is_zero() {
            (prices.index, prices.mark) = (definition.reference_price, definition.reference_price);
        }
        if !is_mirror && !prices.is_pinned {
            prices.funding_rate = contract.funding_rate;
        }
        if prices.next_funding == Stamp(0)
            || (!is_mirror && interval != contract.funding_interval_s)
        {
            prices.next_funding = contract.funding_times(now).1;
        }
        prices.time = now;
        out.emit(*prices);
        state.holdings.keys().for_each(|account| self.futures.note_change(*account));
        Ok(())
    }

    /// Returns the insurance account.
    fn check_contract_definition(
        &self,
        define: &DefineContract,
    ) -> Result<AccountId, RejectReason> {
        let DefineContract { definition, contract, insurance, .. } = define;
        let is_valid = is_valid_definition(definition)
            && definition.suits_contract()
            && contract.fault().is_none()
            && definition.quote != contract.margin_asset
            && definition.quote.as_str() != DISCOUNT_ASSET;
        require(is_valid, RejectReason::InvalidDefinition)?;
        let insurance = self.account_of(insurance)?;
        require(self.are_names_free(definition, contract), RejectReason::AssetMismatch)?;
        self.check_house_account(insurance)?;
        let Some(instrument) = self.venue.instrument_named(&definition.symbol) else {
            return self.check_room_for(definition).map(|()| insurance);
        };
        let current = &self.contract(instrument).defined;
        let is_same = self.market(instrument).definition() == definition
            && (&current.contract, current.insurance) == (contract, insurance);
        require(!is_same, RejectReason::NoChange).map(|()| insurance)
    }

    /// Whether the names belong to this contract or to nothing else.
    fn are_names_free(&self, definition: &InstrumentDefinition, of: &ContractDefinition) -> bool {
        if let Some(instrument) = self.venue.instrument_named(&definition.symbol) {
            let market = self.market(instrument);
            let names = |it: &InstrumentDefinition, contract: &ContractDefinition| {
                (it.base, it.quote, contract.name, contract.margin_asset)
            };
            let current =
                market.contract.as_ref().map(|it| names(market.definition(), it.definition()));
            return current == Some(names(definition, of));
        }
        let wallets = &self.futures.wallets;
        let suits_wallet = match self.venue.asset_named(&definition.quote) {
            Some(wallet) => wallets.get(&wallet) == Some(&of.margin_asset),
            None => {
                wallets.values().all(|name| ![of.margin_asset, definition.quote].contains(name))
            }
        };
        let is_namesake = |id: &InstrumentId| self.contract(*id).definition().name == of.name;
        suits_wallet
            && !self.is_wallet_name(&definition.base)
            && !self.is_wallet_name(&of.margin_asset)
            && !self.futures.contracts.iter().any(is_namesake)
    }

    pub(crate) fn is_wallet_name(&self, name: &instrument::AssetName) -> bool {
        self.venue.asset_named(name).is_some_and(|asset| self.futures.is_wallet(asset))
    }

    /// Checks that an account is a house account, or can become one because it has never used futures.
    pub(crate) fn check_house_account(&self, account: AccountId) -> CheckResult {
        let of = self.futures.account(account);
        let is_unused =
            |it: &Holding| !it.has_position() && !it.is_isolated() && !self.has_orders(it);
        let may_be =
            of.is_house || (!of.is_hedged && self.futures.holdings_of(account).all(is_unused));
        require(may_be, RejectReason::HouseAccount)
    }

    pub(super) fn add_contract(&mut self, contract: Contract) {
        let ContractDefined { instrument, wallet, .. } = contract.defined;
        self.futures.contracts.push(instrument);
        self.futures.wallets.insert(wallet, contract.definition().margin_asset);
        self.venue.market_mut(instrument).contract = Some(Box::new(contract));
    }

    /// Adds an owner on a contract, with its holding and its wallet.
    #[cold]
    pub(crate) fn add_contract_owner(&mut self, who: Owner) -> u32 {
        let Owner { account, instrument } = who;
        let market = self.venue.market_mut(instrument);
        let wallet = self.ledger.row(account, market.quote);
        let owner = self.orders.add_owner(who, wallet, wallet);
        let holding = u32::try_from(self.futures.holdings.len()).expect("fewer than 2^32 owners");
        self.orders.owned_mut(owner).holding = holding;
        market.contract_mut().holdings.insert(account, holding);
        let at =
            self.futures.holdings_of(account).take_while(|it| it.instrument < instrument).count();
        self.futures.holdings.push(Holding::new(account, instrument, owner, wallet));
        self.futures.account_mut(account).holdings.insert(at, holding);
        owner
    }

    /// Returns the index of an account's holding on a contract, and creates it if there is none.
    pub(super) fn ensure_holding(&mut self, account: AccountId, instrument: InstrumentId) -> u32 {
        let who = Owner { account, instrument };
        let owner = self.orders.find_owner(who).unwrap_or_else(|| self.add_contract_owner(who));
        self.orders.owned(owner).holding
    }

    pub(super) fn find_holding(
        &self,
        account: AccountId,
        instrument: InstrumentId,
    ) -> Option<&Holding> {
        self.contract(instrument).holdings.get(&account).map(|at| self.futures.holding(*at))
    }

    /// Whether it has open orders or algo orders.
    pub(super) fn has_orders(&self, holding: &Holding) -> bool {
        self.orders.owned(holding.owner).count > 0 || !holding.algos.is_empty()
    }

    /// The market of an instrument that is known to exist.
    #[inline]
    pub(super) fn market(&self, instrument: InstrumentId) -> &crate::matching::market::Market {
        &self.venue.markets[instrument.0 as usize - 1]
    }

    /// The state of an instrument that is known to be a contract.
    #[inline]
    pub(super) fn contract(&self, instrument: InstrumentId) -> &Contract {
        self.market(instrument).contract()
    }

    pub(super) fn check_contract(
        &self,
        instrument: InstrumentId,
    ) -> Result<&Contract, RejectReason> {
        let market = self.venue.market(instrument);
        market.and_then(|it| it.contract.as_deref()).ok_or(RejectReason::UnknownInstrument)
    }

    pub(super) fn check_futures_account(&self, account: AccountId) -> CheckResult {
        require(self.venue.account(account).is_some(), RejectReason::UnknownAccount)
    }

    /// Checks that the contract and the account exist.
    pub(super) fn check_holder(
        &self,
        account: AccountId,
        instrument: InstrumentId,
    ) -> Result<&Contract, RejectReason> {
        let contract = self.check_contract(instrument)?;
        self.check_futures_account(account).map(|()| contract)
    }
}

//! Turns a log of stocks into one with short sales: accounts that own few shares, fees, recalls and margin calls.

use super::*;
use protocol::instrument::{AssetName, flag};
use protocol::short_sales::*;

const MAY_SELL_SHORT: u8 = account_permission::ALL | account_permission::SHORT_SALES;

/// These instruments keep the names of their assets. A flag usually makes the first a stock.
const PAIRS: [u32; 3] = [3, 5, 6];

impl RandomLog {
    /// A log of stocks in which every other account may sell short, beginning with the second.
    pub fn short_sales(seed: u64, shape: Shape) -> RandomLog {
        let mut log = RandomLog { has_short_sales: true, ..RandomLog::stocks(seed, shape) };
        let sellers = (1..shape.accounts).step_by(2);
        log.setup
            .splice(0..0, sellers.map(|index| Step::new(define_account(index, MAY_SELL_SHORT))));
        let mut setup = std::mem::take(&mut log.setup);
        for step in &mut setup {
            if let Command::Transfer(opening) = &mut step.command
                && is_short_seller(&opening.account)
            {
                let coins = if opening.asset.as_str() == "USDT" { 6_000 } else { 0 };
                opening.amount = Amount(1 + coins * i128::from(COIN));
            }
            log.rename_shares(&mut step.command);
        }
        RandomLog { setup, ..log }
    }

    pub(super) fn change_for_short_sales(&mut self, step: &mut Step) {
        match &mut step.command {
            Command::DefineAccount(define)
                if is_short_seller(&define.name) && !self.random.one_in(5) =>
            {
                define.permissions |= account_permission::SHORT_SALES;
                let repair = DefineAccount { permissions: MAY_SELL_SHORT, ..*define };
                self.endings.push(repair.into());
            }
            // Deposits of many shares would soon end all short sales.
            Command::Transfer(transfer)
                if is_short_seller(&transfer.account)
                    && transfer.direction == TransferDirection::Deposit
                    && transfer.amount > Amount::ZERO =>
            {
                let coins = if transfer.asset.as_str() == "USDT" { 500 } else { 1 };
                transfer.amount = Amount(transfer.amount.0 % (coins * i128::from(COIN) / 10));
            }
            Command::NewOrder(_) if self.random.one_in(12) => step.command = self.lending_command(),
            _ => {}
        }
        self.rename_shares(&mut step.command);
    }

    fn lending_command(&mut self) -> Command {
        let envelope = Envelope::INTERNAL;
        let random = &mut self.random;
        let instrument = random.below(self.shape.instruments.into()) as u32;
        let account = account_name(random.below(self.shape.accounts.into()) as u32);
        let Template { step, steps_min, steps_range, .. } = *template_of(instrument);
        let shares = step * (steps_min + random.below(steps_range));
        let symbol = symbol(instrument);
        match random.below(13) {
            12 => {
                let asset = text(random.pick(&["USDT", "USDT", "USDT", "BTC", "NOTHING"]));
                CheckMargin { envelope, account, asset }.into()
            }
            0..3 => {
                let percents = [0, 25, 30, 50, 50, 100, 100, 101];
                let mut rate = || random.pick(&percents) * (COIN / 100) as u32;
                let rates = MarginRates {
                    initial: rate(),
                    maintenance_long: rate(),
                    maintenance_short: rate(),
                };
                SetMarginRates { envelope, rates }.into()
            }
            3..6 => {
                let most = Quantity::MAX.0;
                let terms = LendingTerms {
                    fee_rate: random.pick(&[0, 300_000, 50_000_000, u32::MAX]),
                    borrowable: Quantity(random.pick(&[0, 3 * shares, most, most, most, most + 1])),
                };
                SetLendingTerms { envelope, symbol, terms }.into()
            }
            6..10 => {
                let account =
                    random.pick(&[account, account, Text::EMPTY, Text::EMPTY, text("nobody")]);
                let quantity = Quantity(random.pick(&[0, shares, shares / 3]));
                RecallShares { envelope, symbol, account, quantity }.into()
            }
            _ => {
                let (asset, borrowed) = match random.below(8) {
                    0 => ("NOTHING".into(), 1),
                    1 => ("USDT".into(), random.below(9_000 * COIN).into()),
                    2 => ("USDT".into(), random.pick(&[-1, 0, i128::from(u64::MAX)])),
                    _ => (base_name(instrument), random.pick(&[0, shares, 2 * shares]).into()),
                };
                SetLoan { envelope, account, asset: text(&asset), borrowed: Amount(borrowed) }
                    .into()
            }
        }
    }

    /// Gives a base asset the name of its symbol, which makes the instrument a stock.
    fn rename_shares(&self, command: &mut Command) {
        let rename = |asset: &mut AssetName| {
            let mut stocks = (0..self.shape.instruments).filter(|index| !PAIRS.contains(index));
            if let Some(index) = stocks.find(|index| base_name(*index) == asset.as_str()) {
                *asset = text(symbol(index).as_str());
            }
        };
        match command {
            Command::DefineInstrument(define) => {
                rename(&mut define.definition.base);
                rename(&mut define.definition.quote);
                if define.definition.symbol == symbol(PAIRS[0])
                    && define.definition.flags < flag::STOCK
                {
                    define.definition.flags |= flag::STOCK;
                }
            }
            Command::Transfer(transfer) => rename(&mut transfer.asset),
            Command::SetLoan(set) => rename(&mut set.asset),
            _ => {}
        }
    }
}

fn is_short_seller(account: &AccountName) -> bool {
    account.as_str().ends_with(['2', '4', '6', '8', '0'])
}

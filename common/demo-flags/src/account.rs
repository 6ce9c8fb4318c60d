//! The flags that describe the bot's account. They mean the same in every command that makes an exchange for a bot.

use anyhow::{Result, ensure};
use clap::Args;
use cli_support::text::decimal;
use protocol::instrument::AssetName;
use protocol::text::is_name;
use protocol::{Amount, Price, SCALE};

/// 10 %, in units of 10^-8. Binance's highest rate is 0.1 %.
const RATE_MAX: u32 = (SCALE / 10) as u32;

#[derive(Debug, Clone, Default, Args)]
pub struct AccountFlags {
    /// Starting balance of the bot's account, in place of all default ones, as in USDT=1000; may be repeated
    #[arg(long, value_name = "ASSET=AMOUNT", value_parser = funds, value_delimiter = ',')]
    #[arg(help_heading = "Account")]
    pub funds: Vec<(AssetName, Amount)>,
    /// Commission of the bot's account on spot and futures, as in 0.075%; or for maker and taker, as in 0.02%,0.05%
    #[arg(long, value_name = "RATE", value_parser = fee, help_heading = "Account")]
    pub fee: Option<FeeRates>,
    /// Pay spot commission in BNB, at a discount of 25 %, while the account has BNB
    #[arg(long, help_heading = "Account")]
    pub fee_in_bnb: bool,
    /// Start the futures account in hedge mode, with a long and a short position for each contract
    #[arg(long, help_heading = "Account")]
    pub hedge_mode: bool,
    /// Let the accounts sell stocks short, within their margin; they start with cash alone
    #[arg(long, help_heading = "Account")]
    pub short_sales: bool,
    /// With --short-sales: the yearly fee for borrowed shares, as in 3%, unless the configuration gives the stock one
    #[arg(long, value_name = "RATE", value_parser = borrow_fee, requires = "short_sales")]
    #[arg(help_heading = "Account")]
    pub borrow_fee: Option<u32>,
}

/// In units of 10^-8.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FeeRates {
    pub maker: u32,
    pub taker: u32,
}

impl FeeRates {
    /// Returns the rates of maker and taker as decimal fractions.
    pub fn fractions(self) -> [String; 2] {
        [self.maker, self.taker].map(|rate| decimal(Price(rate.into())))
    }
}

impl AccountFlags {
    /// Fails if the flags contradict each other.
    pub fn check(&self) -> Result<()> {
        for (index, (asset, _)) in self.funds.iter().enumerate() {
            let is_first = self.funds[..index].iter().all(|(earlier, _)| earlier != asset);
            ensure!(is_first, "--funds names {asset} twice: keep one");
        }
        let has_bnb =
            self.funds.is_empty() || self.funds.iter().any(|(asset, _)| asset.as_str() == "BNB");
        ensure!(
            has_bnb || !self.fee_in_bnb,
            "--fee-in-bnb needs BNB in the account: add --funds BNB=1"
        );
        Ok(())
    }

    /// Returns the flags that were given, as arguments for another command.
    pub fn flags(&self) -> Vec<String> {
        let mut flags = Vec::new();
        for (asset, amount) in &self.funds {
            flags.push(format!("--funds={asset}={}", decimal(amount)));
        }
        flags.extend(self.fee.map(|rates| format!("--fee={}", rates.fractions().join(","))));
        if self.fee_in_bnb {
            flags.push("--fee-in-bnb".to_owned());
        }
        if self.hedge_mode {
            flags.push("--hedge-mode".to_owned());
        }
        if self.short_sales {
            flags.push("--short-sales".to_owned());
        }
        flags.extend(self.borrow_fee_text().map(|rate| format!("--borrow-fee={rate}")));
        flags
    }

    /// As a percentage, because a fraction above 1 is rejected.
    pub fn borrow_fee_text(&self) -> Option<String> {
        self.borrow_fee.map(|rate| format!("{}%", decimal(Price(100 * u64::from(rate)))))
    }
}

/// Parses `ASSET=AMOUNT`.
pub fn funds(text: &str) -> Result<(AssetName, Amount), &'static str> {
    let parsed = text.split_once('=').and_then(|(asset, amount)| {
        let amount = Amount::parse(amount.trim()).ok().filter(|amount| !amount.is_zero())?;
        let asset = Some(asset.trim()).filter(|asset| is_name(asset))?;
        Some((AssetName::new(&asset.to_uppercase()).ok()?, amount))
    });
    parsed.ok_or("expected an asset and an amount above 0, as in USDT=10000")
}

fn fee(text: &str) -> Result<FeeRates, &'static str> {
    const EXPECTED: &str =
        "expected a rate below 10%, as in 0.1% or 0.001, or two of them, as in 0.02%,0.05%";
    let (maker, taker) = text.split_once(',').unwrap_or((text, text));
    // `0,1%` is a decimal comma, and not two rates.
    if maker.trim().ends_with('%') != taker.trim().ends_with('%') {
        return Err(EXPECTED);
    }
    Ok(FeeRates { maker: rate(maker).ok_or(EXPECTED)?, taker: rate(taker).ok_or(EXPECTED)? })
}

/// Parses a yearly fee for borrowed shares.
pub fn borrow_fee(text: &str) -> Result<u32, &'static str> {
    // A plain 5 is more likely meant as 5 % than as 500 %.
    let highest = if text.trim_end().ends_with('%') { 10 * SCALE } else { SCALE };
    let rate = cli_support::rate::unsigned(text).filter(|rate| u64::from(*rate) <= highest);
    rate.ok_or("expected a yearly rate up to 1000%, as in 5% or 0.05")
}

fn rate(text: &str) -> Option<u32> {
    cli_support::rate::unsigned(text).filter(|rate| *rate < RATE_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_asset_has_no_invisible_characters() {
        assert_eq!(funds(" usdt =1").unwrap().0.as_str(), "USDT");
        assert!(funds("A\u{1b}[2J=1").is_err() && funds("=1").is_err());
    }

    #[test]
    fn a_fee_is_one_rate_or_two() {
        let rates = |maker, taker| Ok(FeeRates { maker, taker });
        assert_eq!(fee("0.075%"), rates(75_000, 75_000));
        assert_eq!(fee("0"), rates(0, 0));
        assert_eq!(fee("0.02%, 0.05 %"), rates(20_000, 50_000));
        assert_eq!(fee(&FeeRates { maker: 0, taker: 1 }.fractions().join(",")), rates(0, 1));
        // 0.1 is probably meant as a percentage.
        for wrong in ["0.1", "0,1%", "-0.01%", "0.0000001%", "", "1%,2%,3%"] {
            assert!(fee(wrong).is_err(), "{wrong}");
        }
    }
}

//! Parses lines about short sales. An account may be called `lending`, so the second word identifies these lines.
//!
//! ```text
//! lending margin initial 0.5 long 0.25 short 0.3
//! lending terms SYMBOL fee 0.1 [borrowable 100]
//! lending recall SYMBOL from ACCOUNT|- QUANTITY
//! lending debt ACCOUNT AMOUNT ASSET
//! lending check ACCOUNT ASSET
//! ```

use protocol::short_sales::*;
use protocol::*;

use super::words::*;

pub(super) fn is_lending_line(words: &Words<'_>) -> bool {
    let has_rates = words.peek() == "margin" && words.0.get(1) == Some(&"initial");
    has_rates || ["terms", "recall", "debt", "check"].contains(&words.peek())
}

pub(super) fn parse_lending(words: &mut Words<'_>) -> ParseResult<Command> {
    let envelope = Envelope::INTERNAL;
    if words.take("margin") {
        let rates = MarginRates {
            initial: key_rate(words, "initial")?,
            maintenance_long: key_rate(words, "long")?,
            maintenance_short: key_rate(words, "short")?,
        };
        return Ok(SetMarginRates { envelope, rates }.into());
    }
    if words.take("terms") {
        let symbol = next_name(words)?;
        let mut terms = LendingTerms { fee_rate: key_rate(words, "fee")?, ..Default::default() };
        if words.take("borrowable") {
            terms.borrowable = Quantity(parse_decimal(words.next("a quantity")?)?);
        }
        return Ok(SetLendingTerms { envelope, symbol, terms }.into());
    }
    if words.take("recall") {
        let symbol = next_name(words)?;
        words.take("from");
        let account = next_name(words)?;
        let quantity = Quantity(parse_decimal(words.next("a quantity")?)?);
        return Ok(RecallShares { envelope, symbol, account, quantity }.into());
    }
    if words.take("check") {
        let account = next_name(words)?;
        return Ok(CheckMargin { envelope, account, asset: next_name(words)? }.into());
    }
    words.take("debt");
    let account = next_name(words)?;
    let borrowed = Amount(parse_signed(words.next("an amount")?)?);
    Ok(SetLoan { envelope, account, asset: next_name(words)?, borrowed }.into())
}

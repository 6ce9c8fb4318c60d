//! Parses lines about futures. An account may be called `contract` or `futures`, so the first word alone does
//! not identify these lines.
//!
//! ```text
//! contract BTCUSDT.P BTC/USDT.F [reference 100] … insurance=ACCOUNT name=BTCUSDT margin_asset=USDT
//!     brackets=CAP:RATE:LEVERAGE,… [index=BTCUSDT] [interval=28800] [rate=0.0001]
//!     [liquidation_fee=0.0125] [take_bound=0.05]
//! futures prices source|path|trades|pin|release [mark=100] [index=100] [rate=0.0001] [next=STAMP]
//! futures funding rate=0.0001 [mark=100] [time=STAMP]
//! futures position alice -2 cost -200 [position=short] [leverage=10] [margin=isolated] [wallet=20]
//! alice leverage 10        alice margin_type crossed|isolated        alice hedge_mode on|off
//! alice add_margin -5 [position=long]              alice transfer 100 USDT USDT.F
//! alice futures buy 5 @ 101 [position=long] [reduce_only] [dry]
//! alice reprice #3 | id=abc buy 2 @ 99             alice countdown 5000ms
//! alice algo stop sell 1 @ 94 trigger=95 [callback=100] [on_mark] [ioc] [post_only] [stp=expire_maker]
//!     [position=long] [reduce_only] [close_position] [protect_price] [id=abc]
//! alice cancel_algo 1000000000001 | id=abc         alice cancel_algos
//! futures deleverage alice 2 [price=100] [position=long]               order_ids 9007199254740993
//! futures restore alice -2 cost -200 [position=short] [wallet=-1] [expenses=1] [realised=5] [debt=3]
//! extended LINE [good_till=SECONDS] [match=queue_5] [with_position] [restored] [extreme=100]
//!     [only_if_reducing] [modify_id=7]
//! ```
//! `asset:2` can replace the name of an asset. The symbol precedes the first number or order id, and the mode
//! of `prices`.

use protocol::futures::*;
use protocol::instrument::InstrumentDefinition;
use protocol::*;
use std::time::Duration;

use super::StoryParser;
use super::settings::{next_switch, parse_definition};
use super::words::*;
use crate::words::FUNDING_INTERVAL_S_DEFAULT;

const ENVELOPE: Envelope = Envelope::INTERNAL;
const FIRST: InstrumentId = InstrumentId(1);

impl StoryParser {
    /// Parses the words after `contract`.
    pub(super) fn parse_contract(words: &mut Words<'_>) -> ParseResult<Command> {
        let insurance = name_or_empty(words, "insurance")?;
        let contract = ContractDefinition {
            name: name_or_empty(words, "name")?,
            index_symbol: name_or_empty(words, "index")?,
            margin_asset: name_or_empty(words, "margin_asset")?,
            brackets: parse_brackets(words.option("brackets").unwrap_or_default())?,
            funding_interval_s: number(words, "interval", FUNDING_INTERVAL_S_DEFAULT)?,
            funding_rate: decimal(words, "rate")?.unwrap_or(0),
            liquidation_fee: decimal(words, "liquidation_fee")?.unwrap_or(0),
            take_bound: decimal(words, "take_bound")?.unwrap_or(0),
        };
        let definition = parse_definition(words, InstrumentDefinition::of_contract)?;
        Ok(DefineContract { envelope: ENVELOPE, definition, contract, insurance }.into())
    }

    /// Parses the words after `futures prices`.
    pub(super) fn parse_prices(&self, words: &mut Words<'_>) -> ParseResult<Command> {
        let instrument = self.next_instrument(words, FIRST)?;
        let word = words.next("a mode")?;
        let mode = PriceMode::parse(word).ok_or_else(|| format!("`{word}` is not a price mode"))?;
        let rate = decimal(words, "rate")?;
        let command = SetContractPrices {
            envelope: ENVELOPE,
            instrument,
            mode,
            index: price(words, "index")?,
            mark: price(words, "mark")?,
            has_funding_rate: rate.is_some(),
            funding_rate: rate.unwrap_or(0),
            next_funding: Stamp(number(words, "next", 0)?),
        };
        Ok(command.into())
    }

    /// Parses the words after `futures funding`.
    pub(super) fn parse_funding(&self, words: &mut Words<'_>) -> ParseResult<Command> {
        let instrument = self.next_instrument(words, FIRST)?;
        let rate = decimal(words, "rate")?.ok_or("`rate=` is missing")?;
        let (time, mark) = (Stamp(number(words, "time", 0)?), price(words, "mark")?);
        Ok(SettleFunding { envelope: ENVELOPE, instrument, time, rate, mark }.into())
    }

    /// Parses the words after `futures position`.
    pub(super) fn parse_position(&self, words: &mut Words<'_>) -> ParseResult<SetPosition> {
        let account = self.account(words.next("an account")?)?;
        let instrument = self.next_instrument(words, FIRST)?;
        let quantity = next_amount(words)?;
        let cost = if words.take("cost") { next_amount(words)? } else { Amount::ZERO };
        let margin_type = words.option("margin").map(parse_word).transpose()?;
        let wallet = decimal(words, "wallet")?;
        Ok(SetPosition {
            envelope: ENVELOPE,
            account,
            instrument,
            position_side: position_side(words)?,
            quantity,
            cost,
            leverage: number(words, "leverage", 0)?,
            has_margin_type: margin_type.is_some(),
            margin_type: margin_type.unwrap_or(MarginType::Cross),
            has_wallet: wallet.is_some(),
            wallet: Amount(wallet.unwrap_or(0)),
        })
    }

    /// Parses the words after `futures deleverage`.
    pub(super) fn parse_deleverage(&self, words: &mut Words<'_>) -> ParseResult<Command> {
        Ok(Command::from(DeleveragePosition {
            envelope: ENVELOPE,
            account: self.account(words.next("an account")?)?,
            instrument: self.next_instrument(words, FIRST)?,
            quantity: Quantity(parse_decimal(words.next("a quantity")?)?),
            position_side: position_side(words)?,
            price: price(words, "price")?,
        }))
    }

    /// Parses the words after `futures restore`.
    pub(super) fn parse_restore(&self, words: &mut Words<'_>) -> ParseResult<Command> {
        let SetPosition {
            envelope,
            account,
            instrument,
            position_side,
            quantity,
            cost,
            wallet,
            ..
        } = self.parse_position(words)?;
        let mut amount = |key| decimal(words, key).map(|it| Amount(it.unwrap_or(0)));
        let position = Position {
            quantity,
            cost,
            wallet,
            expenses: amount("expenses")?,
            realised_total: amount("realised")?,
        };
        Ok(RestorePosition {
            envelope,
            account,
            instrument,
            position_side,
            position,
            debt: amount("debt")?,
        }
        .into())
    }

    /// Parses the words after `extended`.
    pub(super) fn parse_extended(&mut self, words: &mut Words<'_>) -> ParseResult<Command> {
        let price_match = words.option("match").map_or(Ok(PriceMatch::None), parse_word)?;
        let (good_till_s, ends_with_position) =
            (number(words, "good_till", 0)?, words.flag("with_position"));
        let options = ContractOptions { good_till_s, price_match, ends_with_position };
        let (is_restored, extreme) = (words.flag("restored"), price(words, "extreme")?);
        let (is_reduce_only, has_modify_id) =
            (words.flag("only_if_reducing"), words.has_option("modify_id"));
        let modify_id = number(words, "modify_id", 0)?;
        Ok(match self.parse_command(words)? {
            Command::NewContractOrder(plain) => {
                ContractOrderWithOptions { plain, options, is_restored }.into()
            }
            Command::NewAlgoOrder(plain) => {
                AlgoOrderWithOptions { plain, options, is_restored, extreme }.into()
            }
            Command::ModifyContractOrder(plain) => ModificationWithOptions {
                plain,
                price_match,
                is_reduce_only,
                has_modify_id,
                modify_id,
            }
            .into(),
            Command::NewOrderWithTerms(plain) if is_restored => {
                command::RestoreOrder { plain }.into()
            }
            _ => return Err("this command has no such options".into()),
        })
    }

    /// Parses the words after an account. Returns `None` if they are not about futures.
    pub(super) fn parse_futures_command(
        &mut self,
        account: AccountId,
        words: &mut Words<'_>,
    ) -> ParseResult<Option<Command>> {
        let envelope = ENVELOPE;
        Ok(Some(if words.take("futures") {
            self.parse_contract_order(account, words)?
        } else if words.take("reprice") {
            self.parse_reprice(account, words)?
        } else if words.take("algo") {
            NewAlgoOrder { envelope, request: self.parse_algo(account, words)? }.into()
        } else if words.take("cancel_algo") {
            let client_algo_id = name_or_empty(words, "id")?;
            let algo = if words.0.is_empty() { AlgoId::NONE } else { AlgoId(next_number(words)?) };
            CancelAlgoOrder { envelope, account, algo, client_algo_id }.into()
        } else if words.take("cancel_algos") {
            let instrument = self.next_instrument(words, FIRST)?;
            CancelAllAlgoOrders { envelope, account, instrument }.into()
        } else if words.take("countdown") {
            let instrument = self.next_instrument(words, FIRST)?;
            let duration_ms = parse_duration(words.next("a time")?, Duration::from_millis(1))?;
            SetCountdown { envelope, account, instrument, duration_ms }.into()
        } else if words.take("leverage") {
            let instrument = self.next_instrument(words, FIRST)?;
            SetLeverage { envelope, account, instrument, leverage: next_number(words)? }.into()
        } else if words.take("margin_type") {
            let instrument = self.next_instrument(words, FIRST)?;
            SetMarginType { envelope, account, instrument, margin_type: next_word(words)? }.into()
        } else if words.take("hedge_mode") {
            SetPositionMode { envelope, account, is_hedged: next_switch(words)? }.into()
        } else if words.take("add_margin") {
            let instrument = self.next_instrument(words, FIRST)?;
            let (amount, position_side) = (next_amount(words)?, position_side(words)?);
            MoveMargin { envelope, account, instrument, position_side, amount }.into()
        } else if words.take("transfer") {
            let amount = next_amount(words)?;
            let (from, to) = (self.next_asset(words)?, self.next_asset(words)?);
            MoveFunds { envelope, account, from, to, amount }.into()
        } else {
            return Ok(None);
        }))
    }

    fn parse_contract_order(
        &mut self,
        account: AccountId,
        words: &mut Words<'_>,
    ) -> ParseResult<Command> {
        let position_side = position_side(words)?;
        let (is_reduce_only, dry_run) = (words.flag("reduce_only"), words.flag("dry"));
        let (request, terms) = self.parse_request(account, FIRST, words)?;
        if terms != command::OrderTerms::NONE {
            return Err("an order on a contract has no iceberg, trailing delta or peg".into());
        }
        let envelope = ENVELOPE;
        Ok(NewContractOrder { envelope, request, position_side, is_reduce_only, dry_run }.into())
    }

    fn parse_reprice(&self, account: AccountId, words: &mut Words<'_>) -> ParseResult<Command> {
        let command = ModifyContractOrder {
            envelope: ENVELOPE,
            account,
            client_order_id: name_or_empty(words, "id")?,
            instrument: self.next_instrument(words, FIRST)?,
            order: next_order(words)?,
            side: next_word(words)?,
            quantity: Quantity(parse_decimal(words.next("a quantity")?)?),
            price: Price(key_units(words, "@")?),
        };
        Ok(command.into())
    }

    fn parse_algo(
        &mut self,
        account: AccountId,
        words: &mut Words<'_>,
    ) -> ParseResult<AlgoRequest> {
        let client_algo_id = self.id_or_automatic(words, "id")?;
        Ok(AlgoRequest {
            account,
            client_algo_id,
            kind: next_word(words)?,
            side: next_word(words)?,
            instrument: self.next_instrument(words, FIRST)?,
            quantity: Quantity(parse_decimal(words.next("a quantity")?)?),
            price: Price(if words.peek() == "@" { key_units(words, "@")? } else { 0 }),
            trigger_price: price(words, "trigger")?,
            callback_rate: number(words, "callback", 0)?,
            position_side: position_side(words)?,
            working_type: match words.flag("on_mark") {
                true => WorkingType::MarkPrice,
                false => WorkingType::LastPrice,
            },
            time_in_force: match (words.flag("ioc"), words.flag("fok")) {
                (true, _) => TimeInForce::Ioc,
                (_, true) => TimeInForce::Fok,
                _ => TimeInForce::Gtc,
            },
            is_post_only: words.flag("post_only"),
            stp_mode: words.option("stp").map_or(Ok(StpMode::None), parse_word)?,
            is_reduce_only: words.flag("reduce_only"),
            closes_position: words.flag("close_position"),
            protects_price: words.flag("protect_price"),
        })
    }

    /// The asset of a name, or of `asset:ID`.
    fn next_asset(&self, words: &mut Words<'_>) -> ParseResult<AssetId> {
        let word = words.next("an asset")?;
        match word.strip_prefix("asset:") {
            Some(id) => parse_number(id).map(AssetId),
            None => self.assets.get(word).copied().ok_or_else(|| format!("no asset `{word}`")),
        }
    }
}

fn parse_brackets(text: &str) -> ParseResult<[Bracket; BRACKETS_MAX]> {
    let mut brackets = [Bracket::default(); BRACKETS_MAX];
    let mut unused = brackets.iter_mut();
    for entry in text.split_terminator(',') {
        let [cap, rate, leverage] = entry.split(':').collect::<Vec<_>>()[..] else {
            return Err(format!("`{entry}` is not a bracket such as 50000:0.004:125"));
        };
        *unused.next().ok_or("too many brackets")? = Bracket {
            cap: Amount(parse_signed(cap)?),
            rate: parse_decimal(rate)?,
            leverage: parse_number(leverage)?,
        };
    }
    Ok(brackets)
}

fn next_amount(words: &mut Words<'_>) -> ParseResult<Amount> {
    parse_signed(words.next("an amount")?).map(Amount)
}

fn position_side(words: &mut Words<'_>) -> ParseResult<PositionSide> {
    words.option("position").map_or(Ok(PositionSide::Both), parse_word)
}

fn decimal<N: TryFrom<i128>>(words: &mut Words<'_>, key: &str) -> ParseResult<Option<N>> {
    words.option(key).map(parse_decimal).transpose()
}

/// 0 if the line has none.
fn price(words: &mut Words<'_>, key: &str) -> ParseResult<Price> {
    Ok(Price(decimal(words, key)?.unwrap_or(0)))
}

fn number<N: std::str::FromStr>(words: &mut Words<'_>, key: &str, other: N) -> ParseResult<N> {
    words.option(key).map_or(Ok(other), parse_number)
}

//! The parser for story commands, one per line. [`Story`](crate::Story) writes the same grammar.
//!
//! ```text
//! instrument BTCUSDT [BTC/USDT] [price 1..1000/0.01] [lot 0.1../0.1] [max_orders 5] …
//! account alice [group 1] [may trade,deposit]      deposit alice 1000 USDT [as id]
//! fees venue maker 0.001 taker 0.002               status BTCUSDT HALT
//! alice buy 5 @ 101 [ioc] [stp=expire_maker] [id=abc] [dry]
//! alice market buy 3                               alice market sell quote 500
//! alice stop_loss_limit sell 5 @ 94 stop 95        alice limit_maker buy 5 @ 100
//! alice cancel #3 | id=abc [as=id] [only_new]      alice cancel all
//! alice amend #3 to 2 [as=id]                      alice replace #3 [allow_failure] with buy 1 @ 99
//! alice buy 5 @ 100 iceberg=1                      alice stop_loss sell 1 trailing=500
//! alice buy 5 peg=primary+1                        alice move #3 to 2 @ 99
//! alice modify #3 | id=abc to 2 @ 99 [as=id]       fix logon alice DESK session=2147483648
//! alice oco stop_loss sell 1 stop 90 / limit_maker sell 1 @ 110 [list=abc]
//! alice opo buy 1 @ 100 / sell 0 @ 110             alice cancel list L1 | list=abc [as=id]
//! mass cancel alice|all [BTCUSDT] [disconnect|client]     kill alice|venue on|off
//! mass cancel alice orders=3-7                     round alice|all
//! risk alice|all BTCUSDT|all [notional 1000] [orders 5] [day 100] [collar 0.1] | none
//! rules BTCUSDT [range 0.5..2] [reference 100] [band 0.05] [over 5] [auction 30s]
//!     [buckets 10x1000ms] | none
//! calendar BTCUSDT mon-fri 09:30:00 OPENING_AUCTION mon,tue 09:35:00 TRADING … | none
//! hours AAPL [now] zone America/New_York offset -300 from 2027-03-14 07:00:00 offset -240
//!     closed 2027-11-26 13:00:00 mon-fri 09:30:00 TRADING … | none          commission in quote|received
//! key alice k1 HMAC [may trade,user_data] [without material | material 0aff…]      remove k1
//! limit ORDERS 10 per 1 SECOND     names kept 60s     open_orders_max 1000 …
//! bnb_burn alice on|off            delist BTCUSDT now | never | at NANOSECONDS
//! history BTCUSDT seed 7 price 100 tick 0.01 step 0.001 volume 20
//! tick    join    genesis    time +60s    time 09:30:00    time 2026-01-31 09:30:00
//! fence epoch 0 for 5    promote switchover epoch 5 until 0    promote forced epoch 6 until 0
//! record 0101…: a command as the log has it, in hexadecimal digits
//! ```
//! The symbol follows the verb (`alice buy BTCUSDT 5`) and defaults to the first instrument. `account:3` and
//! `instrument:1` can replace names. A quoted name is never read as a keyword, and may contain spaces and the
//! escapes `\"`, `\\` and `\u000a`. `-` is the empty name. `mirror.rs` and `futures.rs` have the lines of
//! their topics.
//!
//! Any line may end with the fields of the command's envelope:
//! ```text
//! slot=1 | slot=NODE.SLOT     number=again|skip|stale | number=INCARNATION.NUMBER
//! session=3 request=17        deadline=-1ms: from log time on
//! ```

mod fix;
mod futures;
mod mirror;
mod settings;
mod short_sales;
mod trading_days;
mod words;

use protocol::command::*;
use protocol::fix_session::FixSessionAction;
use protocol::mirror::ClockAction;
use protocol::*;
use protocol::{DAY_NS, hex};
use std::collections::BTreeMap;
use std::time::Duration;

use crate::words::*;
use crate::{Numbering, SlotTracker, Step};
use settings::*;
use words::*;

/// The parser for one story, with the names and the time that it has seen so far.
pub struct StoryParser {
    /// The rules version for a `genesis` line that specifies none.
    rules: u32,
    accounts: BTreeMap<String, AccountId>,
    assets: BTreeMap<String, AssetId>,
    instruments: BTreeMap<String, InstrumentId>,
    /// The counter for generating the ids that the story omits.
    automatic: u64,
    /// Time added by `time` lines since the last command.
    advance_ns: u64,
    /// Log time of the last command.
    now: Stamp,
    has_begun: bool,
}

impl StoryParser {
    /// `rules` is the version for a `genesis` line that specifies none.
    pub fn new(rules: u32) -> StoryParser {
        StoryParser {
            rules,
            accounts: BTreeMap::new(),
            assets: BTreeMap::new(),
            instruments: BTreeMap::new(),
            automatic: 0,
            advance_ns: 0,
            now: SlotTracker::BEGINNING,
            has_begun: false,
        }
    }

    /// Learns names and the time from an event.
    pub fn observe(&mut self, event: &Event) {
        match event {
            Event::CommandBegan(it) => (self.now, self.has_begun) = (it.stamp, true),
            Event::AccountDefined(it) => {
                self.accounts.insert(it.name.as_str().into(), it.account);
            }
            Event::AssetDefined(it) => {
                self.assets.insert(it.name.as_str().into(), it.asset);
            }
            Event::InstrumentDefined(it) => {
                self.instruments.insert(it.definition.symbol.as_str().into(), it.instrument);
            }
            _ => {}
        }
    }

    /// Log time of the last command.
    pub(crate) fn now(&self) -> Stamp {
        self.now
    }

    /// Whether the line parses to this step. If not, the parser's state is left unchanged.
    pub(crate) fn parses_to(&mut self, line: &str, step: &Step) -> bool {
        let before = (self.automatic, self.advance_ns, self.now, self.has_begun);
        let is_read = self.parse(line).is_ok_and(|read| read.as_ref() == Some(step));
        if !is_read {
            (self.automatic, self.advance_ns, self.now, self.has_begun) = before;
        }
        is_read
    }

    /// Parses a line into a step. Returns `None` for a line that only advances the time. An error describes
    /// what was not understood.
    pub fn parse(&mut self, line: &str) -> ParseResult<Option<Step>> {
        let mut words = Words::of(line);
        if words.take("time") {
            self.parse_time_line(&mut words)?;
            return Ok(None);
        }
        let (node, slot) = words.option("slot").map_or(Ok((1, 0)), parse_slot)?;
        let numbering = words.option("number").map_or(Ok(Numbering::Next), parse_numbering)?;
        let deadline_ns = words.option("deadline").map(parse_time).transpose()?;
        let session = words.option("session").map_or(Ok(0), parse_number)?;
        let request = words.option("request").map_or(Ok(0), parse_number)?;
        let mut command = self.parse_command(&mut words)?;
        words.end()?;
        *command.envelope_mut() = Envelope { session, request, ..Envelope::INTERNAL };
        let advance_ns = std::mem::take(&mut self.advance_ns);
        // Not every command has an event that carries the time.
        (self.now, self.has_begun) = (Stamp(self.now.0.wrapping_add(advance_ns)), true);
        Ok(Some(Step { advance_ns, node, slot, numbering, deadline_ns, command }))
    }

    /// Time only moves forward, except that a date before the first command may precede the default start.
    fn parse_time_line(&mut self, words: &mut Words<'_>) -> ParseResult<()> {
        let time = words.next("a time")?;
        let now = self.now.0.wrapping_add(self.advance_ns);
        let then = match parse_day(time).ok() {
            Some(day) => {
                let second = parse_second(words.next("a time of day")?)?;
                (u64::from(day) * DAY_NS).checked_add(u64::from(second) * SECOND_NS)
            }
            None if time.contains(':') => now.checked_add(until(now, parse_second(time)?)),
            None => u64::try_from(parse_time(time)?).ok().and_then(|it| now.checked_add(it)),
        };
        words.end()?;
        let then = then.filter(|then| *then >= now || !self.has_begun);
        let then = then.ok_or_else(|| format!("`{time}`: time cannot go backwards"))?;
        self.advance_ns = then.wrapping_sub(self.now.0);
        Ok(())
    }

    fn parse_command(&mut self, words: &mut Words<'_>) -> ParseResult<Command> {
        let envelope = Envelope::INTERNAL;
        let first = words.next("a command")?;
        Ok(match first {
            "genesis" => {
                let rules = key_number(words, "rules", self.rules)?;
                Genesis { envelope, seed: key_number(words, "seed", 1)?, rules }.into()
            }
            "rules" if words.peek().parse::<u32>().is_ok() => {
                SetRules { envelope, rules: next_number(words)? }.into()
            }
            "rules" => {
                let symbol = next_name(words)?;
                SetTradingRules { envelope, symbol, rules: parse_trading_rules(words)? }.into()
            }
            "calendar" => {
                let symbol = next_name(words)?;
                SetCalendar { envelope, symbol, entries: parse_calendar(words)? }.into()
            }
            "hours" => trading_days::parse_hours(words)?.into(),
            "day" if trading_days::is_day_line(words) => trading_days::parse_day_line(words)?,
            "lending" if short_sales::is_lending_line(words) => short_sales::parse_lending(words)?,
            "commission" if words.take("in") => {
                let is_quote = words.take("quote");
                if !is_quote && !words.take("received") {
                    return Err("commission is in `quote` or `received`".into());
                }
                SetCommissionAsset { envelope, is_quote }.into()
            }
            "risk" => {
                let account = name_or(words, "all")?;
                let symbol = name_or(words, "all")?;
                SetRiskLimits { envelope, account, symbol, limits: parse_risk(words)? }.into()
            }
            "kill" => {
                let account = name_or(words, "venue")?;
                SetKillSwitch { envelope, account, engaged: next_switch(words)? }.into()
            }
            "round" => rounds::BeginRound { envelope, account: name_or(words, "all")? }.into(),
            "bnb_burn" => {
                let account = next_name(words)?;
                SetBnbBurn { envelope, account, is_enabled: next_switch(words)? }.into()
            }
            "delist" if is_delisting(words) => {
                let symbol = next_name(words)?;
                DelistInstrument { envelope, symbol, at: parse_delisting(words)? }.into()
            }
            "history" if words.0.get(1) == Some(&"seed") => {
                let symbol = next_name(words)?;
                SetSyntheticHistory { envelope, symbol, history: parse_history(words)? }.into()
            }
            "model" if words.0.get(1) == Some(&"seed") => {
                let symbol = next_name(words)?;
                let model = parse_price_model(words)?;
                price_model::SetPriceModel { envelope, symbol, model }.into()
            }
            "define" if words.take("asset") => {
                DefineAsset { envelope, name: next_name(words)? }.into()
            }
            "mirror" if mirror::is_mirror_line(words) => mirror::parse_mirror(words, |words| {
                self.next_instrument(words, InstrumentId::NONE)
            })?,
            "clock" if let Some(action) = ClockAction::parse(words.peek()) => {
                mirror::parse_clock(action, words)?
            }
            "fix" if let Some(action) = FixSessionAction::parse(words.peek()) => {
                words.next("an action")?;
                fix::parse_update(action, self.account(words.next("an account")?)?, words)?
            }
            "contract" if words.has_option("insurance") => Self::parse_contract(words)?,
            "futures" if words.take("prices") => self.parse_prices(words)?,
            "futures" if words.take("funding") => self.parse_funding(words)?,
            "futures" if words.take("position") => self.parse_position(words)?.into(),
            "futures" if words.take("deleverage") => self.parse_deleverage(words)?,
            "futures" if words.take("restore") => self.parse_restore(words)?,
            "extended" if self.account(words.peek()).is_ok() => self.parse_extended(words)?,
            "order_ids" if let Ok(next) = words.peek().parse() => {
                words.next("an id")?;
                SkipOrderIds { envelope: Envelope::INTERNAL, next: OrderId(next) }.into()
            }
            "mass" => self.parse_mass_cancel(words)?,
            "configuration" if words.take("item") => {
                let (item, mut fields) = (next_number(words)?, [0; CONFIGURED_FIELDS_MAX]);
                for field in &mut fields {
                    *field = next_number(words)?;
                }
                RecordConfiguration { envelope, item, fields }.into()
            }
            "keys" if words.take("seen") => {
                AcknowledgeKeys { envelope, sequence: Sequence(next_number(words)?) }.into()
            }
            "skip" if words.take("command") => {
                SkipCommand { envelope, sequence: Sequence(next_number(words)?) }.into()
            }
            "skipped" if words.take("command") => SkippedCommand { envelope }.into(),
            "fence" if words.take("epoch") => {
                let epoch = next_number(words)?;
                epoch::Fence { envelope, epoch, successor: key_number(words, "for", 1)? }.into()
            }
            "promote" if let Some(cause) = epoch::PromotionCause::parse(words.peek()) => {
                words.next("a cause")?;
                let epoch = key_number(words, "epoch", 1)?;
                let complete_until = Stamp(key_number(words, "until", 0)?);
                epoch::Promote { envelope, epoch, cause, complete_until }.into()
            }
            "skip_all_ids" => {
                SkipAllIds { envelope, complete_until: Stamp(key_number(words, "until", 0)?) }
                    .into()
            }
            "tick" => Tick { envelope }.into(),
            "join" => GatewayJoined { envelope, nonce: key_number(words, "nonce", 1)? }.into(),
            "instrument" => {
                let definition = parse_definition(words, InstrumentDefinition::open)?;
                DefineInstrument { envelope, definition }.into()
            }
            "status" => {
                let symbol = next_name(words)?;
                SetInstrumentStatus { envelope, symbol, status: next_word(words)? }.into()
            }
            "account" => {
                let name = next_name(words)?;
                let trade_group = key_number(words, "group", 0)?;
                let permissions =
                    next_permissions(words, ACCOUNT_PERMISSIONS, account_permission::ALL)?;
                DefineAccount { envelope, name, trade_group, permissions }.into()
            }
            "key" => {
                let (account, key) = (next_name(words)?, next_name(words)?);
                let kind = next_word(words)?;
                let permissions = next_permissions(words, KEY_PERMISSIONS, key_permission::ALL)?;
                let material = parse_material(words)?;
                AddKey { envelope, account, key, kind, permissions, material }.into()
            }
            "remove" => RemoveKey { envelope, key: next_name(words)? }.into(),
            "fees" => {
                let scope = next_word(words)?;
                let has_name = words.peek() != "maker";
                let name = if has_name { next_name(words)? } else { Text::EMPTY };
                let (maker, taker) = if words.take("none") {
                    (COMMISSION_RATE_NONE, COMMISSION_RATE_NONE)
                } else {
                    (key_rate(words, "maker")?, key_rate(words, "taker")?)
                };
                SetFees { envelope, scope, name, maker, taker }.into()
            }
            "limit" => {
                let (kind, limit) = (next_word(words)?, next_number(words)?);
                let interval_count = key_number(words, "per", 1)?;
                let interval = next_word(words)?;
                SetRateLimit { envelope, kind, interval, interval_count, limit }.into()
            }
            "names" => {
                words.take("kept");
                let window_s = parse_duration(words.next("a time")?, Duration::from_secs(1))?;
                SetIdempotencyWindow { envelope, window_s }.into()
            }
            "open_orders_max" => SetVenueLimits {
                envelope,
                limits: VenueLimits {
                    open_orders_max: next_number(words)?,
                    algo_orders_max: key_number(words, "algo_orders_max", 0)?,
                    iceberg_orders_max: key_number(words, "iceberg_orders_max", 0)?,
                    order_lists_max: key_number(words, "order_lists_max", 0)?,
                },
            }
            .into(),
            "deposit" | "withdraw" => self.parse_transfer(first == "deposit", words)?,
            "record" => parse_record(words.next("a record")?)?,
            "from" | "hide" | "show" | "ladder" => {
                return Err(format!("`{first}` is a directive for the story runner"));
            }
            account => self.parse_order_command(account, words)?,
        })
    }

    fn parse_transfer(&mut self, deposits: bool, words: &mut Words<'_>) -> ParseResult<Command> {
        let account = next_name(words)?;
        let amount = parse_signed(words.next("an amount")?)?;
        let asset = next_name(words)?;
        let transfer = match words.take("as") {
            true => next_name(words)?,
            false => self.automatic_id()?,
        };
        let direction = match deposits {
            true => TransferDirection::Deposit,
            false => TransferDirection::Withdrawal,
        };
        let amount = Amount(amount);
        let envelope = Envelope::INTERNAL;
        Ok(Transfer { envelope, transfer, account, asset, direction, amount }.into())
    }

    /// The id after `key=`, or a generated one.
    fn id_or_automatic(&mut self, words: &mut Words<'_>, key: &str) -> ParseResult<ClientOrderId> {
        words.option(key).map_or_else(|| self.automatic_id(), name)
    }

    fn automatic_id<const N: usize>(&mut self) -> ParseResult<Text<N>> {
        self.automatic += 1;
        name(&format!("{AUTOMATIC}{}", self.automatic))
    }

    fn parse_order_command(
        &mut self,
        account: &str,
        words: &mut Words<'_>,
    ) -> ParseResult<Command> {
        let envelope = Envelope::INTERNAL;
        let account = self.account(account)?;
        if let Some(command) = self.parse_futures_command(account, words)? {
            return Ok(command);
        }
        Ok(match words.peek() {
            "cancel" => {
                words.take("cancel");
                let restrictions = take_restrictions(words);
                let id = option_name(words, "id")?;
                let cancel_id = option_name(words, "as")?;
                let instrument = self.next_instrument(words, InstrumentId(1))?;
                if words.take("list") {
                    return Ok(CancelOrderList {
                        envelope,
                        account,
                        instrument,
                        list_client_order_id: name_or_empty(words, "list")?,
                        list: next_id(words, 'L')?.map_or(OrderListId::NONE, OrderListId),
                        cancel_client_order_id: cancel_id.unwrap_or(Text::EMPTY),
                    }
                    .into());
                }
                if words.take("all") {
                    return Ok(CancelAllOrders { envelope, account, instrument }.into());
                }
                let order = next_order(words)?;
                if id.is_none() && cancel_id.is_none() {
                    return Ok(
                        CancelOrder { envelope, account, instrument, order, restrictions }.into()
                    );
                }
                CancelNamedOrder {
                    envelope,
                    account,
                    instrument,
                    order,
                    client_order_id: id.unwrap_or(Text::EMPTY),
                    cancel_client_order_id: cancel_id.unwrap_or(Text::EMPTY),
                    restrictions,
                }
                .into()
            }
            verb @ ("amend" | "modify") => {
                words.take(verb);
                let client_order_id = name_or_empty(words, "id")?;
                let new_client_order_id = self.id_or_automatic(words, "as")?;
                let conditions =
                    if verb == "modify" { trading_days::take_conditions(words)? } else { None };
                let instrument = self.next_instrument(words, InstrumentId(1))?;
                let order = next_order(words)?;
                let quantity = Quantity(key_units(words, "to")?);
                if verb == "modify" {
                    let price = Price(key_units(words, "@")?);
                    let plain = ModifyOrder {
                        envelope,
                        account,
                        instrument,
                        order,
                        client_order_id,
                        new_client_order_id,
                        price,
                        quantity,
                    };
                    let Some((stop_price, time_in_force, details)) = conditions else {
                        return Ok(plain.into());
                    };
                    return Ok(ModifyOrderWithDetails {
                        plain,
                        stop_price,
                        time_in_force,
                        details,
                    }
                    .into());
                }
                AmendOrder {
                    envelope,
                    account,
                    instrument,
                    order,
                    client_order_id,
                    new_client_order_id,
                    quantity,
                }
                .into()
            }
            "move" => {
                words.take("move");
                let instrument = self.next_instrument(words, InstrumentId(1))?;
                let order = next_order(words)?;
                let quantity = Quantity(key_units(words, "to")?);
                let price = Price(key_units(words, "@")?);
                ReplaceOrder { envelope, account, instrument, order, price, quantity }.into()
            }
            "oco" | "oto" | "otoco" | "opo" | "opoco" => self.parse_list(account, words)?,
            "replace" => {
                words.take("replace");
                let with = words.0.iter().position(|word| *word == "with");
                let with = with.ok_or("`with` and the new order are missing")?;
                let mut new = Words(words.0.split_off(with));
                new.take("with");
                let details = trading_days::take_details(&mut new)?;
                let (request, terms) = self.parse_request(account, InstrumentId(1), &mut new)?;
                let command = CancelReplace {
                    terms,
                    envelope,
                    mode: match words.flag("allow_failure") {
                        true => CancelReplaceMode::AllowFailure,
                        false => CancelReplaceMode::StopOnFailure,
                    },
                    restrictions: take_restrictions(words),
                    cancel_original_client_order_id: name_or_empty(words, "id")?,
                    cancel_client_order_id: name_or_empty(words, "as")?,
                    cancel_order: next_order(words)?,
                    request,
                };
                new.end()?;
                match details {
                    Some(details) => CancelReplaceWithDetails { plain: command, details }.into(),
                    None => command.into(),
                }
            }
            _ => {
                let (dry_run, without) = (words.flag("dry"), words.flag("without_terms"));
                let (request, terms) = self.parse_request(account, InstrumentId(1), words)?;
                let plain = NewOrderWithTerms { envelope, request, terms, dry_run };
                match trading_days::take_details(words)? {
                    Some(details) => {
                        NewOrderWithDetails { plain, details, is_restored: words.flag("restored") }
                            .into()
                    }
                    None if terms == OrderTerms::NONE && !without => {
                        NewOrder { envelope, request, dry_run }.into()
                    }
                    None => plain.into(),
                }
            }
        })
    }

    fn parse_list(&mut self, account: AccountId, words: &mut Words<'_>) -> ParseResult<Command> {
        let kind = next_word(words)?;
        let list_client_order_id = self.id_or_automatic(words, "list")?;
        let instrument = self.next_instrument(words, InstrumentId(1))?;
        let mut orders = [ListedOrder::EMPTY; LISTED_ORDERS_MAX];
        let mut entries = orders.iter_mut();
        while !words.0.is_empty() {
            let end = words.0.iter().position(|word| *word == "/").unwrap_or(words.0.len());
            let rest = words.0.split_off(end);
            let by = match words.take("by") {
                true => self.account(words.next("an account")?)?,
                false => account,
            };
            let (request, terms) = self.parse_request(by, instrument, words)?;
            words.end()?;
            *entries.next().ok_or("too many orders")? = ListedOrder { request, terms };
            *words = Words(rest);
            words.take("/");
        }
        let envelope = Envelope::INTERNAL;
        Ok(NewOrderList { envelope, account, instrument, kind, list_client_order_id, orders }
            .into())
    }

    fn parse_mass_cancel(&mut self, words: &mut Words<'_>) -> ParseResult<Command> {
        if !words.take("cancel") {
            return Err("`mass` goes with `cancel`".into());
        }
        let account = match words.take("all") {
            true => AccountId::NONE,
            false => self.account(words.next("an account")?)?,
        };
        if let Some(range) = words.option("orders") {
            let (first, last) = range.split_once('-').ok_or("`orders` is a range such as 3-7")?;
            let first = OrderId(parse_number(first)?);
            let last = OrderId(parse_number(last)?);
            return Ok(CancelProtectedOrders {
                envelope: Envelope::INTERNAL,
                account,
                first,
                last,
            }
            .into());
        }
        let cause = match words.flag("disconnect") {
            true => MassCancelCause::Disconnect,
            false if words.flag("client") => MassCancelCause::Client,
            false => MassCancelCause::Administrator,
        };
        let instrument = self.next_instrument(words, InstrumentId::NONE)?;
        Ok(MassCancel { envelope: Envelope::INTERNAL, account, instrument, cause }.into())
    }

    /// Parses an order. `other` is the instrument to use if the line names none.
    fn parse_request(
        &mut self,
        account: AccountId,
        other: InstrumentId,
        words: &mut Words<'_>,
    ) -> ParseResult<(OrderRequest, OrderTerms)> {
        let terms = parse_terms(words)?;
        let client_order_id = self.id_or_automatic(words, "id")?;
        let stp_mode = words.option("stp").map_or(Ok(StpMode::None), parse_word)?;
        let (strategy_id, strategy_type) = match words.option("strategy") {
            Some(both) => {
                let (id, kind) = both.split_once('/').ok_or("strategy=ID/TYPE")?;
                (parse_number(id)?, parse_number(kind)?)
            }
            None => (0, 0),
        };
        let in_force = TimeInForce::ALL.iter().copied();
        let mut in_force = in_force.filter(|it| words.flag(&it.as_str().to_ascii_lowercase()));
        let time_in_force = in_force.next().unwrap_or(TimeInForce::Gtc);
        let kind = match parse_word(words.peek()) {
            Ok(kind) => {
                words.next("a kind")?;
                kind
            }
            Err(_) => OrderKind::Limit,
        };
        let side = next_word(words)?;
        let instrument = self.next_instrument(words, other)?;
        let quantity_unit = match words.take("quote") {
            true => QuantityUnit::Quote,
            false => QuantityUnit::Base,
        };
        let quantity = Quantity(parse_decimal(words.next("a quantity")?)?);
        let price = if words.take("@") { parse_decimal(words.next("a price")?)? } else { 0 };
        let stop = if words.take("stop") { parse_decimal(words.next("a price")?)? } else { 0 };
        let request = OrderRequest {
            account,
            instrument,
            side,
            kind,
            time_in_force,
            stp_mode,
            quantity_unit,
            price: Price(price),
            quantity,
            stop_price: Price(stop),
            client_order_id,
            strategy_id,
            strategy_type,
        };
        Ok((request, terms))
    }

    /// The account of a name, or of `account:ID`.
    fn account(&self, word: &str) -> ParseResult<AccountId> {
        if let Some(id) = word.strip_prefix("account:") {
            return parse_number(id).map(AccountId);
        }
        self.accounts.get(word).copied().ok_or_else(|| format!("no command or account `{word}`"))
    }

    /// The instrument of a symbol or of `instrument:ID`, if the next word is one.
    fn next_instrument(
        &self,
        words: &mut Words<'_>,
        other: InstrumentId,
    ) -> ParseResult<InstrumentId> {
        let word = words.peek();
        let id = match word.strip_prefix("instrument:") {
            Some(id) => Some(InstrumentId(parse_number(id)?)),
            None => self.instruments.get(word).copied(),
        };
        if id.is_some() {
            words.next("a symbol")?;
        }
        Ok(id.unwrap_or(other))
    }
}

fn parse_terms(words: &mut Words<'_>) -> ParseResult<OrderTerms> {
    let mut terms = OrderTerms::NONE;
    if let Some(iceberg) = words.option("iceberg") {
        terms.iceberg = Quantity(parse_decimal(iceberg)?);
    }
    if let Some(delta) = words.option("trailing") {
        terms.trailing_delta = parse_number(delta)?;
    }
    if let Some(peg) = words.option("peg") {
        let (peg, level) = peg.split_once('+').unwrap_or((peg, "0"));
        terms.peg = match peg {
            "none" => PegPrice::None,
            "primary" => PegPrice::Primary,
            "market" => PegPrice::Market,
            _ => return Err(format!("peg={peg}: primary or market")),
        };
        terms.peg_level = parse_number(level)?;
    }
    Ok(terms)
}

/// Returns the time from `now` until the next occurrence of this second of the day.
fn until(now: u64, second: u32) -> u64 {
    (u64::from(second) * SECOND_NS + DAY_NS - now % DAY_NS - 1) % DAY_NS + 1
}

/// `SLOT` of the first node, or `NODE.SLOT`.
fn parse_slot(text: &str) -> ParseResult<(u8, u8)> {
    let (node, slot) = text.split_once('.').unwrap_or(("1", text));
    Ok((parse_number(node)?, parse_number(slot)?))
}

fn parse_numbering(text: &str) -> ParseResult<Numbering> {
    Ok(match text {
        "again" => Numbering::Again,
        "skip" => Numbering::Skip,
        "stale" => Numbering::Stale,
        _ => {
            let exact = text.split_once('.');
            let (incarnation, number) = exact.ok_or_else(|| {
                format!("number={text}: again, skip, stale or INCARNATION.NUMBER")
            })?;
            Numbering::Exact {
                incarnation: parse_number(incarnation)?,
                number: parse_number(number)?,
            }
        }
    })
}

/// Parses the material of a key. Defaults to a test secret.
fn parse_material<const N: usize>(words: &mut Words<'_>) -> ParseResult<Bytes<N>> {
    let material = match words.next("") {
        Err(_) => b"a secret".to_vec(),
        Ok("without") if words.take("material") => Vec::new(),
        Ok("material") => hex::decode(words.next("the material")?)
            .ok_or("material: hexadecimal digits, two per byte")?,
        Ok(other) => return Err(format!("`{other}` is not understood here")),
    };
    Bytes::new(&material).map_err(|error| error.to_string())
}

fn parse_record(digits: &str) -> ParseResult<Command> {
    let record = hex::decode(digits).ok_or("a record has hexadecimal digits, two per byte")?;
    let command = Records::new(&record).next().ok_or("the record is empty")?;
    command.and_then(|it| Command::decode(&it)).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_that_is_not_understood_says_what_is_wrong() {
        let mut language = StoryParser::new(2);
        for (line, wrong) in [
            ("alice buy 5", "no command or account `alice`"),
            ("account:1 buy 5 @", "the line ends before a price"),
            ("account:1 buy 5 @ 1 quickly", "`quickly` is not understood here"),
            ("account:1 buy five", "`five` is not a decimal number"),
            ("time 5", "`5` is not a time that fits here, such as 60s"),
            ("kill venue", "the line ends before on or off"),
            ("account:1 buy 1 peg=best", "peg=best: primary or market"),
            ("calendar BTCUSDT daily 9 TRADING", "`9` is not a time of day such as 09:30:00"),
        ] {
            assert_eq!(language.parse(line).err().as_deref(), Some(wrong), "{line}");
        }
    }
}

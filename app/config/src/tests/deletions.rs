//! Tests that what came from the file ends with it.

use super::*;
use crate::item::Provenance;
use node::venue::Rates;
use protocol::command::*;
use protocol::{Bytes, FeeScope, KeyKind, Text};

const HOURS: &str = r#"[{ days = "mon", time = "09:00", status = "TRADING" }, { days = "mon", time = "17:00", status = "CLOSED" }]"#;
const KEY: &str = r#"key = [{ key = "a-key-that-is-long", kind = "hmac", secret = "secret" }]"#;
const BOB: &str = "[[account]]\nname = \"bob\"\n";
const BOLT: &str = "[[instrument]]\nsymbols = [\"BOLT\"]\nquote = \"USD\"\n";
const RATES: &str = "maker = \"0.1%\"\ntaker = \"0.1%\"\n";

#[derive(Clone, Copy)]
enum Place {
    Account,
    Instrument,
    Tables,
}

/// A file that has `text` in one place.
fn file(place: Place, text: &str) -> String {
    let mut parts = [""; 3];
    parts[place as usize] = text;
    let [account, instrument, tables] = parts;
    format!(
        "[[account]]\nname = \"alice\"\n{account}\n\
         [[contract]]\nsymbol = \"BTC.P\"\nbase = \"BTC\"\nquote = \"USD\"\nreference_price = 5\n\
         [[instrument]]\nsymbols = [\"ACME\"]\nquote = \"USD\"\n{instrument}\n{tables}\n"
    )
}

fn plain() -> String {
    file(Place::Tables, "")
}

/// Each setting with its place, its name in a refusal, and the text that confirms its deletion.
fn settings() -> Vec<(Place, String, &'static str, String)> {
    use Place::*;
    let table = |header: &str, keys: &str, name| {
        (Tables, format!("{header}\n{keys}"), name, format!("{header}\nremove = true"))
    };
    let key = |place, setting: &str, name, confirmation: &str| {
        (place, setting.to_owned(), name, confirmation.to_owned())
    };
    let daily = "[[rate_limit]]\nkind = \"ORDERS\"\ninterval = \"DAY\"";
    let contract = "base = \"ETH\"\nquote = \"USD\"\nreference_price = 5";
    vec![
        table("[fees]", RATES, "[fees]"),
        table("[fees]", "asset = \"quote\"", "`asset` in [fees]"),
        table("[fees.account.alice]", RATES, "[fees.account.alice]"),
        table("[fees.instrument.ACME]", RATES, "[fees.instrument.ACME]"),
        table("[fees.instrument.\"BTC.P\"]", RATES, "[fees.instrument.\"BTC.P\"]"),
        table("[margin]", "initial = \"80%\"", "[margin]"),
        table("[[risk]]", "open_orders_max = 5", "[[risk]] of all accounts"),
        table("[[risk]]\naccount = \"alice\"", "collar = \"0.1\"", "[[risk]] of alice"),
        table(daily, "limit = 0", "ORDERS per 1 DAY"),
        table(&format!("{daily}\ncount = 7"), "limit = 9", "ORDERS per 7 DAY"),
        table(BOB, &format!("short_sales = true\nbnb_burn = true\n{KEY}"), "[[account]] bob"),
        table("[[instrument]]\nsymbols = [\"BOLT\"]", "quote = \"USD\"", "[[instrument]] BOLT"),
        table("[[contract]]\nsymbol = \"ETH.P\"", contract, "[[contract]] ETH.P"),
        key(
            Tables,
            "[venue]\nopen_orders_max = 5",
            "`open_orders_max`",
            "[venue]\nopen_orders_max = 0",
        ),
        key(
            Tables,
            "[server]\nidempotency_window_s = 5",
            "idempotency",
            "[server]\nidempotency_window_s = 0",
        ),
        key(
            Account,
            KEY,
            "a-key-that-i… of alice",
            "key = [{ key = \"a-key-that-is-long\", remove = true }]",
        ),
        key(
            Account,
            "key = [{ key = \"own\", kind = \"hmac\", generate_key = true, generate_secret = true }]",
            "own of alice",
            "key = [{ key = \"own\", remove = true }]",
        ),
        key(Account, "bnb_burn = true", "`bnb_burn` of alice", "bnb_burn = false"),
        key(Account, "short_sales = true", "`short_sales` of alice", "short_sales = false"),
        key(Instrument, "borrow_fee = \"1%\"\nborrowable = 5", "`borrow_fee`", "borrow_fee = 0"),
        key(
            Instrument,
            "trading = { bid_limit_up = 2 }",
            "`trading` of ACME",
            "trading = { remove = true }",
        ),
        key(
            Instrument,
            &format!(
                "status = \"TRADING\"\ncalendar = {{ trading_days = true, entries = {HOURS} }}"
            ),
            "`calendar` of ACME",
            "calendar = { remove = true }",
        ),
    ]
}

impl Exchange {
    /// The commands of a start with this file.
    fn commands_of(&self, text: &str) -> Result<Plan, String> {
        let config = parse(text, "t.toml").unwrap();
        let sealer = sealer();
        let mut changes = Changes::new(&config, &self.state, &sealer, self.engine.now());
        let mut changed = changes.of(&config).unwrap();
        let engine = Some(&self.engine);
        let deletions =
            Deletions::find(&config, &mut changed.venue, &mut changes, engine, KeyText::Beginning)
                .map_err(|refusal| refusal.to_string())?;
        deletions.refuse_waiting().map_err(|refusal| refusal.to_string())?;
        deletions.apply(&mut changed.venue, None, &self.state);
        let mut plan = plan(&changed, &self.state, &sealer).unwrap();
        plan.steps.extend(deletions.steps(&self.state, |_| true));
        let step = |command| plan::Step { command, text: String::new(), source: Source::Default };
        plan.steps.extend(changes.into_records().into_iter().map(step));
        Ok(plan)
    }

    /// Starts with this file, and checks that another start would have nothing left to do.
    #[track_caller]
    fn restart(&mut self, text: &str) {
        let plan = self.commands_of(text).unwrap();
        self.start(&plan);
        assert_eq!(self.commands_of(text).unwrap(), Plan::default(), "{text}");
    }

    fn of(text: &str) -> Exchange {
        let mut exchange = Exchange::new();
        exchange.restart(text);
        exchange
    }

    /// As release 0.11 would have recorded the file.
    fn of_earlier_release(text: &str) -> Exchange {
        let mut exchange = Exchange::new();
        let mut plan = exchange.commands_of(text).unwrap();
        plan.steps.retain_mut(|step| {
            let Command::RecordConfiguration(record) = &mut step.command else { return true };
            let is_marker = record.item < 2;
            record.fields = Provenance::Other.record(if is_marker { &[] } else { &record.fields });
            is_marker || record.fields != FieldChecksums::default()
        });
        exchange.start(&plan);
        exchange
    }

    fn by_admin(&mut self, command: impl Into<Command>) {
        let step =
            plan::Step { command: command.into(), text: String::new(), source: Source::Default };
        self.start(&Plan { is_new: false, steps: vec![step] });
    }

    /// All that a client can notice. A disabled account and a delisted symbol count as absent.
    fn in_force(&self) -> String {
        let state = &self.state;
        let is_listed = |symbol: &Text<32>| !state.is_delisted(symbol);
        let accounts = state.accounts.iter().filter(|(_, account)| account.permissions != 0);
        let accounts = Vec::from_iter(accounts.map(|(name, account)| (name, account.permissions)));
        let mut symbols = Vec::new();
        for (symbol, definition) in state.instruments.iter().filter(|(name, _)| is_listed(name)) {
            let rules = state.trading.get(symbol).copied().unwrap_or_default();
            let schedule = crate::changes::schedule_of(symbol, state);
            let fees = state.instrument_fees.get(symbol);
            symbols.push((
                symbol,
                definition.status,
                rules,
                schedule,
                state.lending_terms(symbol),
                fees,
            ));
        }
        let fees =
            (state.venue_fees.unwrap_or_default(), &state.account_fees, state.charges_in_quote);
        let limits = (&state.rate_limits, state.limits, state.idempotency_window_s, &state.risk);
        let keys = Vec::from_iter(state.keys.keys());
        format!(
            "{:?}",
            (accounts, keys, symbols, fees, limits, &state.bnb_burn, state.margin_rates)
        )
    }
}

fn name<const N: usize>(text: &str) -> Text<N> {
    Text::new(text).unwrap()
}

#[test]
fn a_deleted_setting_ends_and_works_again_when_it_is_put_back() {
    let without = Exchange::of(&plain()).in_force();
    for (place, setting, name, _) in settings() {
        let text = file(place, &setting);
        let mut exchange = Exchange::of(&text);
        let with = exchange.in_force();
        assert!(with != without, "{name}");
        exchange.restart("[log]\ndurability = \"sync\"\n");
        assert!(exchange.in_force() == with, "local settings have ended {name}");
        exchange.restart(&plain());
        assert!(exchange.in_force() == without, "{name} has not ended");
        exchange.restart(&text);
        // A calendar that is put back enters its current phase.
        let is_back =
            exchange.in_force().replace("Closed", "Trading") == with.replace("Closed", "Trading");
        assert!(is_back, "{name} is not back");
    }
}

#[test]
fn a_deletion_before_the_upgrade_is_refused_until_it_is_confirmed() {
    let without = Exchange::of(&plain()).in_force();
    for (place, setting, name, confirmation) in settings() {
        let mut exchange = Exchange::of_earlier_release(&file(place, &setting));
        exchange.restart("");
        let refusal = exchange.commands_of(&plain()).unwrap_err();
        assert!(refusal.contains(name) && refusal.lines().count() == 1, "{name}: {refusal}");
        exchange.restart(&file(place, &confirmation));
        assert!(exchange.in_force() == without, "{name} has not ended");
        exchange.restart(&plain());
        assert!(exchange.in_force() == without, "{name} is back");
    }
}

#[test]
fn a_deletion_after_the_upgrade_needs_no_confirmation() {
    let without = Exchange::of(&plain()).in_force();
    for (place, setting, name, _) in settings() {
        let text = file(place, &setting);
        let mut exchange = Exchange::of_earlier_release(&text);
        exchange.restart(&text);
        exchange.restart(&plain());
        assert!(exchange.in_force() == without, "{name} has not ended");
    }
}

#[test]
fn what_the_admin_api_has_made_or_changed_stays() {
    let envelope = Envelope::INTERNAL;
    let tables = format!(
        "[margin]\ninitial = \"80%\"\nmaintenance_long = \"40%\"\n[fees.account.alice]\n{RATES}"
    );
    let text = file(Place::Account, KEY) + &tables;
    for mut exchange in [Exchange::of(&text), Exchange::of_earlier_release(&text)] {
        exchange.restart(&text);
        let account = name("alice");
        let key = name("a-key-that-is-long");
        let sealed = sealer().seal(b"another secret", b"a-key-that-is-long").unwrap();
        let material = Bytes::new(&sealed).unwrap();
        exchange.by_admin(AddKey {
            envelope,
            account,
            key,
            kind: KeyKind::Hmac,
            permissions: 3,
            material,
        });
        exchange.by_admin(DefineAccount {
            envelope,
            name: name("carol"),
            trade_group: 0,
            permissions: 7,
        });
        exchange.by_admin(SetFees {
            envelope,
            scope: FeeScope::Account,
            name: account,
            maker: 1,
            taker: 2,
        });
        let rates = protocol::short_sales::MarginRates {
            initial: 90_000_000,
            ..exchange.state.margin_rates
        };
        exchange.by_admin(protocol::short_sales::SetMarginRates { envelope, rates });
        let status = InstrumentStatus::Halt;
        exchange.by_admin(SetInstrumentStatus { envelope, symbol: name("ACME"), status });

        exchange.restart(&plain());
        let state = &exchange.state;
        assert!(state.keys.contains_key(&key));
        assert_eq!(state.accounts[&name("carol")].permissions, 7);
        assert_eq!(state.account_fees[&account], Rates { maker: 1, taker: 2 });
        assert_eq!(
            (state.margin_rates.initial, state.margin_rates.maintenance_long),
            (90_000_000, 25_000_000)
        );
        assert_eq!(state.instruments[&name("ACME")].status, status);
    }
}

#[test]
fn a_key_that_the_admin_api_has_deleted_does_not_return_with_its_line() {
    let text = file(Place::Account, KEY);
    let mut exchange = Exchange::of(&text);
    exchange.by_admin(RemoveKey { envelope: Envelope::INTERNAL, key: name("a-key-that-is-long") });
    exchange.restart(&plain());
    exchange.restart(&text);
    assert!(exchange.state.keys.is_empty());
}

#[test]
fn a_status_and_a_halt_stay() {
    let mut exchange = Exchange::of(&(file(Place::Instrument, "status = \"BREAK\"") + BOLT));
    let status = InstrumentStatus::Halt;
    exchange.by_admin(SetInstrumentStatus {
        envelope: Envelope::INTERNAL,
        symbol: name("BOLT"),
        status,
    });
    exchange.restart(&plain());
    exchange.restart(&(plain() + BOLT));
    assert_eq!(exchange.state.instruments[&name("ACME")].status, InstrumentStatus::Break);
    assert_eq!(exchange.state.instruments[&name("BOLT")].status, status);
}

#[test]
fn a_file_with_none_of_the_accounts_is_refused() {
    let mut exchange = Exchange::of(&plain());
    let other = plain().replace("alice", "mallory");
    let refusal = exchange.commands_of(&other).unwrap_err();
    assert!(refusal.contains("none of this exchange's (alice)"), "{refusal}");
    exchange.restart(&(other + "[[account]]\nname = \"alice\"\nremove = true\n"));
    assert_eq!(exchange.state.accounts[&name("alice")].permissions, 0);
    Exchange::of(BOLT).restart(&format!("{BOLT}{BOB}"));
}

#[test]
fn the_index_of_a_contract_cannot_be_deleted() {
    let text = plain().replace("reference_price = 5", "reference_price = 5\nindex = \"BOLT\"");
    let refusal = Exchange::of(&format!("{text}{BOLT}")).commands_of(&text).unwrap_err();
    assert!(refusal.contains("[[instrument]] BOLT") && refusal.contains("BTC.P"), "{refusal}");
}

#[test]
fn a_demo_causes_no_refusal_after_the_upgrade() {
    let accounts = ["a", "b", "maker", "noise", "taker"]
        .map(|user| format!("[[account]]\nname = \"demo-{user}\"\n"));
    let demo = format!("{BOLT}{}[fees]\n{RATES}[fees.account.demo-a]\n{RATES}", accounts.concat());
    let mut exchange = Exchange::of_earlier_release(&demo);
    exchange.restart(&plain());
    assert!(!exchange.state.is_delisted(&name("BOLT")));
    assert_eq!(exchange.state.accounts[&name("demo-a")].permissions, account_permission::ALL);
    // The file of a demo cluster.
    let mut exchange = Exchange::of_earlier_release(&(plain() + BOLT + BOB));
    exchange.restart(&(plain() + "[cluster]\nkills = true\n"));
    assert!(!exchange.state.is_delisted(&name("BOLT")));
}

#[test]
fn a_file_cannot_both_define_and_remove_an_item() {
    let text = format!("{BOB}{BOB}remove = true\n");
    let message = "t.toml:3:1: this table has `remove = true`, but the file also defines what it removes; allowed: one of the two";
    check(&text, message);
}

#[test]
fn an_account_that_the_admin_api_has_restricted_returns_with_that_restriction() {
    let with_bob = plain() + BOB;
    let permissions = account_permission::DEPOSIT;
    let permissions_after = |put_back: &str| {
        let mut exchange = Exchange::of(&with_bob);
        let envelope = Envelope::INTERNAL;
        exchange.by_admin(DefineAccount {
            envelope,
            name: name("bob"),
            trade_group: 0,
            permissions,
        });
        exchange.restart(&plain());
        exchange.restart(put_back);
        exchange.restart(put_back);
        exchange.state.accounts[&name("bob")].permissions
    };
    assert_eq!(permissions_after(&with_bob), permissions);
    let edited = format!("{with_bob}permissions = [\"TRADE\", \"DEPOSIT\"]\n");
    assert_eq!(permissions_after(&edited), permissions);
}

#[test]
fn a_frozen_account_stays_frozen_when_it_is_removed_and_put_back() {
    let mut exchange = Exchange::of(&(plain() + BOB));
    let envelope = Envelope::INTERNAL;
    exchange.by_admin(DefineAccount {
        envelope,
        name: name("bob"),
        trade_group: 0,
        permissions: 0,
    });
    exchange.restart(&format!("{}{BOB}remove = true\n", plain()));
    exchange.restart(&(plain() + BOB));
    assert_eq!(exchange.state.accounts[&name("bob")].permissions, 0);
}

#[test]
fn a_revoked_secret_returns_with_no_earlier_file() {
    let envelope = Envelope::INTERNAL;
    let key = name("a-key-that-is-long");
    let first = file(Place::Account, KEY);
    let removed = file(Place::Account, "key = [{ key = \"a-key-that-is-long\", remove = true }]");
    let renewed = first.replace("\"secret\" }", "\"renewed\" }");
    let without_account = format!("{BOB}[[account]]\nname = \"alice\"\nremove = true\n");
    let secret = |exchange: &Exchange| {
        let sealed = exchange.state.keys.get(&key)?.material;
        Some(sealer().unseal(sealed.as_bytes(), key.as_bytes()).unwrap().as_bytes().to_vec())
    };
    let material = Bytes::new(&sealer().seal(b"rotated", key.as_bytes()).unwrap()).unwrap();
    let account = name("alice");
    let rotation = AddKey { envelope, account, key, kind: KeyKind::Hmac, permissions: 3, material };
    for between in [&removed, &renewed, &plain(), &without_account] {
        let mut control = Exchange::of(&first);
        control.restart(between);
        control.restart(&first);
        assert_eq!(secret(&control).unwrap(), b"secret", "{between}");

        for revocation in [Command::from(RemoveKey { envelope, key }), rotation.into()] {
            let mut exchange = Exchange::of(&first);
            exchange.by_admin(revocation);
            for _ in 0..2 {
                exchange.restart(between);
                exchange.restart(&first);
                assert!(secret(&exchange).is_none_or(|held| held != b"secret"), "{between}");
            }
            exchange.restart(&renewed);
            exchange.restart(&first);
            assert_eq!(secret(&exchange).unwrap(), b"renewed", "{between}");
            exchange.restart(&plain());
            assert_eq!(secret(&exchange), None, "{between}");
        }
    }
}

#[test]
fn a_revoked_permission_returns_with_no_earlier_file() {
    let envelope = Envelope::INTERNAL;
    let account = name("alice");
    let key = name("a-key-that-is-long");
    let first = file(Place::Account, &format!("short_sales = true\n{KEY}"));
    let permissions = |exchange: &Exchange| {
        (exchange.state.accounts[&account].permissions, exchange.state.keys[&key].permissions)
    };
    let restricted = (account_permission::DEPOSIT, key_permission::USER_DATA);
    let as_restricted = format!(
        "permissions = [\"DEPOSIT\"]\nshort_sales = false\n{}",
        KEY.replace(" }", ", permissions = [\"USER_DATA\"] }")
    );
    for between in [
        plain(),
        file(Place::Account, "key = [{ key = \"a-key-that-is-long\", remove = true }]"),
        file(Place::Account, &as_restricted),
        format!("{BOB}[[account]]\nname = \"alice\"\nremove = true\n"),
    ] {
        let mut exchange = Exchange::of(&first);
        let all = permissions(&exchange);
        exchange.restart(&between);
        exchange.restart(&first);
        assert_eq!(permissions(&exchange), all, "{between}");

        let grant = |exchange: &mut Exchange, (of_account, of_key): (u8, u8)| {
            let node::venue::KeyState { kind, material, .. } = exchange.state.keys[&key];
            let permissions = of_account;
            exchange.by_admin(DefineAccount {
                envelope,
                name: account,
                trade_group: 0,
                permissions,
            });
            exchange.by_admin(AddKey {
                envelope,
                account,
                key,
                kind,
                permissions: of_key,
                material,
            });
        };
        for granted in [restricted, all] {
            grant(&mut exchange, granted);
            exchange.restart(&between);
            exchange.restart(&first);
            assert_eq!(permissions(&exchange), granted, "{between}");
        }
    }
}

#[test]
fn a_deleted_key_returns_with_no_secret_that_it_ever_had() {
    let key = name("a-key-that-is-long");
    let with = |secret: &str| {
        file(Place::Account, &KEY.replace("\"secret\" }", &format!("\"{secret}\" }}")))
    };
    let removed = file(Place::Account, "key = [{ key = \"a-key-that-is-long\", remove = true }]");
    for between in [with("third"), plain(), removed] {
        let mut exchange = Exchange::of(&with("first"));
        exchange.restart(&with("second"));
        exchange.restart(&with("third"));
        exchange.by_admin(RemoveKey { envelope: Envelope::INTERNAL, key });
        for secret in ["first", "second", "third", "first"] {
            exchange.restart(&between);
            exchange.restart(&with(secret));
            assert!(!exchange.state.keys.contains_key(&key), "{secret} after {between}");
        }

        // A secret from after the deletion is not revoked, whatever file comes in between.
        for text in [with("new"), between.clone(), with("first"), with("new")] {
            exchange.restart(&text);
        }
        assert!(exchange.state.keys.contains_key(&key), "{between}");
    }
}

#[test]
fn a_revoked_permission_returns_with_no_other_list() {
    let envelope = Envelope::INTERNAL;
    let account = name("alice");
    let key = name("a-key-that-is-long");
    let with = |of_account: &str, of_key: &str| {
        let key = KEY.replace(" }", &format!(", permissions = [{of_key}] }}"));
        file(Place::Account, &format!("permissions = [{of_account}]\n{key}"))
    };
    let long = with("'TRADE', 'DEPOSIT', 'WITHDRAW'", "'TRADE', 'USER_DATA', 'UNLIMITED'");
    let short = with("'TRADE', 'DEPOSIT'", "'TRADE', 'USER_DATA'");
    let only_trade = with("'TRADE'", "'TRADE'");
    let grant = |exchange: &mut Exchange, of_account: u8, of_key: u8| {
        let node::venue::KeyState { kind, material, .. } = exchange.state.keys[&key];
        let permissions = of_account;
        exchange.by_admin(DefineAccount { envelope, name: account, trade_group: 0, permissions });
        exchange.by_admin(AddKey { envelope, account, key, kind, permissions: of_key, material });
    };
    let held = |exchange: &Exchange| {
        (exchange.state.accounts[&account].permissions, exchange.state.keys[&key].permissions)
    };

    let mut exchange = Exchange::of(&long);
    exchange.restart(&short);
    grant(&mut exchange, account_permission::DEPOSIT, key_permission::USER_DATA);
    let all_but_trade = (
        account_permission::DEPOSIT | account_permission::WITHDRAW,
        key_permission::USER_DATA | key_permission::UNLIMITED,
    );
    for (text, expected) in [(&long, all_but_trade), (&only_trade, (0, 0)), (&long, all_but_trade)]
    {
        exchange.restart(text);
        assert_eq!(held(&exchange), expected, "{text}");
    }

    grant(&mut exchange, account_permission::TRADE, key_permission::TRADE);
    exchange.restart(&with("'DEPOSIT'", "'USER_DATA'"));
    exchange.restart(&only_trade);
    assert_eq!(held(&exchange), (account_permission::TRADE, key_permission::TRADE));
}

//! `serve --stocks`: the stock exchange whose configuration is part of the program, by itself or as the demo's market.

use std::fs::File;
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use cli_support::text::command_line;
use config::{Config, Instrument, PlanError};
use markets::demo::QUIET_SYMBOL;
use markets::demo_account;
use markets::demo_stocks::{CONFIGURATION, DemoStocks};
use node::NodeFile;
use node::venue::VenueState;
use protocol::Command;

use crate::arguments::{Serve, Settings};
use crate::logging::banner;
use crate::market_flags::Markets;
use crate::sources;
use crate::{next_start, settings};

const FILE_NAME: &str = "stocks.toml";
const NOT_WRITABLE: &str = "cannot write stocks.toml: start in a folder of your own";
/// Not that of the usual demo, whose symbols would stay.
pub(crate) const DEMO_FOLDER: &str = "./outcry-stocks";
/// On simulated time every stock is played in each second, so by default there are fewer.
const PLAYED_STOCKS: usize = 10;
pub(crate) const NO_STOCK: &str = "--short-sales is about stocks, and this exchange has none: add --stocks, or \
    configure an instrument with `stock = true`";

/// Without `--demo`, turns the flag into `--config stocks.toml`. It writes that file unless it exists, so that the
/// user's changes stay.
pub fn apply_flag(args: &mut Serve) -> Result<()> {
    if args.demo || !std::mem::take(&mut args.stocks) {
        return Ok(());
    }
    ensure!(
        args.settings.config.is_none(),
        "--stocks reads ./{FILE_NAME}: leave it or --config out"
    );
    let text = if args.account.short_sales { with_short_sales() } else { CONFIGURATION.to_owned() };
    args.settings.config = Some(FILE_NAME.into());
    args.has_stocks_file = true;
    if Path::new(FILE_NAME).exists() {
        return Ok(());
    }
    check_new_file(&text, &args.settings)?;
    match File::create_new(FILE_NAME).and_then(|mut file| file.write_all(text.as_bytes())) {
        Ok(()) => banner!("wrote {FILE_NAME}, which defines this exchange"),
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
        Err(error) => return Err(error).context(NOT_WRITABLE),
    }
    Ok(())
}

/// The shipped file would undo the edits of the file from which an existing exchange was made, such as a deleted key.
fn check_new_file(text: &str, settings: &Settings) -> Result<()> {
    // Under its own name, the file would outlast an interrupted check, and the next start would apply it.
    let mut draft = tempfile::NamedTempFile::new_in(".").context(NOT_WRITABLE)?;
    draft.write_all(text.as_bytes())?;
    let name = draft.path().file_name().map(PathBuf::from);
    let config = settings::load(&Settings { config: name, ..settings.clone() })?;
    drop(draft);
    let data = &config.local.data_directory;
    if !NodeFile::exists(data) {
        return Ok(());
    }
    let data = data.to_string_lossy();
    let plan_command =
        command_line(&["outcry", "config", "plan", "--config", FILE_NAME, "--data", &data]);
    let refusal = format!(
        "there is no {FILE_NAME} here, and a new one would change the exchange in {data}: start in the folder that has \
         its {FILE_NAME}, or name a new folder with --data. If the file is lost, write one with `outcry docs \
         {FILE_NAME} > {FILE_NAME}`, and edit it until `{plan_command}` shows what you want"
    );
    let plan = match next_start::plan_next_start(&config) {
        Err(error) if error.is::<PlanError>() => bail!(refusal),
        planned => planned?.proposed,
    };
    let is_upgrade = |command: &Command| matches!(command, Command::SetRules(_));
    ensure!(plan.is_new || plan.commands().all(is_upgrade), refusal);
    Ok(())
}

/// The shipped file, with accounts that sell short and have cash alone.
fn with_short_sales() -> String {
    CONFIGURATION
        .replace("# short_sales = true", "short_sales = true")
        .replace(", \"*\" = \"100000\"", "")
}

/// The stocks of a demo. Only simulated time can skip a night, so only there they keep New York's hours.
pub(crate) fn of_demo(markets: &Markets) -> Result<DemoStocks> {
    ensure!(
        !markets.futures || !markets.is_generated(),
        "stocks have no futures: leave --stocks or --futures out"
    );
    // With a recording, `--symbols` is about that.
    let has_files = !markets.market.is_empty() && !markets.is_generated();
    let symbols = if has_files { &[][..] } else { &markets.read.symbols };
    let mut stocks = DemoStocks::shipped(symbols)?;
    if markets.is_generated() && symbols.is_empty() {
        stocks = stocks.first(PLAYED_STOCKS);
    }
    Ok(if markets.is_generated() && !markets.now { stocks } else { stocks.around_the_clock(0) })
}

/// Errors: the folder is that of another exchange, whose fees and hours the demo of stocks would change.
pub(crate) fn check_demo_folder(state: &VenueState) -> Result<()> {
    let is_demo = state.keys.is_empty()
        || state.accounts.keys().any(|name| name.as_str() == demo_account::ACCOUNT);
    let has_pairs = state.instruments.keys().any(|symbol| symbol.as_str() == QUIET_SYMBOL);
    let has_stocks = !state.trading_days.is_empty();
    ensure!(
        is_demo && (has_stocks || !has_pairs),
        "this data folder has another exchange: name a new one with --data"
    );
    Ok(())
}

/// Tells the gateway which stocks its advice can name.
pub(crate) fn note_for_advice(config: &mut Config, demo: Option<&Config>) {
    // A recorded stock is defined as a pair.
    let is_stock = |listed: &&Instrument| {
        listed.is_stock() || (sources::is_mirrored(listed) && listed.has_trading_days())
    };
    let instruments = &demo.map_or(&config.venue, |demo| &demo.venue).instruments;
    let gateway = &mut config.local.gateway;
    gateway.example_stock =
        instruments.first().filter(is_stock).map(|stock| stock.definition.symbol.to_string());
    for stock in instruments.iter().filter(is_stock) {
        let symbol = stock.definition.symbol.to_string();
        let shares = stock.definition.base.to_string();
        if symbol != shares {
            gateway.stock_symbols.insert(shares, symbol);
        }
    }
}

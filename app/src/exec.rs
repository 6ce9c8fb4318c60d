//! `outcry exec`: finds or starts the exchange of an isolated bot.

use std::io::Write;
use std::net::TcpStream;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, ensure};
use bot_runner::notice;
use cli_support::text::shell_word;
use exchange::addresses::reachable;
use exchange::arguments::Settings;
use exchange::settings::load;
use isolation::exec::{Bot, NOT_ISOLATED, Target, Variables};
use sdk::{Process, this_program};

use crate::account::env_file::AccountVariables;
use crate::arguments::Exec;
use crate::contact::{Contact, running_at};
use crate::discovery::{EXEC_MEMORY_PREFIX, Exchange};
use crate::which_exchange::{EXEC_VARIABLE, Purpose, Role, choose};

const START_TIMEOUT: Duration = Duration::from_secs(120);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns only for `--check`, or with an exit status if the command was not started.
pub fn exec(options: &Exec, out: &mut dyn Write) -> Result<(), (u8, anyhow::Error)> {
    let alternative =
        "run its container with --image, or change its URLs (see `outcry docs start/clients`)";
    platform::require_linux("isolating a bot", alternative)
        .map_err(|error| (NOT_ISOLATED, error.into()))?;
    if options.check {
        return isolation::exec::check(&options.command, out)
            .map_err(|error| (NOT_ISOLATED, error));
    }
    options.account.check().map_err(|error| (NOT_ISOLATED, error))?;
    let account = options.account_name.as_deref().map(|name| Account::find(name, options));
    let account = account.transpose().map_err(|error| (NOT_ISOLATED, error))?;
    let hidden_variables = account.as_ref().map(|account| account.variables.hidden_variables());
    let bot = Bot {
        hidden_variables: &hidden_variables.unwrap_or_default(),
        command: &options.command,
        access: &options.access,
        key: options.key,
        blocked_hosts: options.blocked_hosts.as_deref(),
        view: &options.view,
        without: &options.without,
    };
    Err(isolation::exec::run(&bot, |folder| match &account {
        Some(account) => account.open_target(options),
        None => open_target(options, folder),
    }))
}

/// The account of `--account`, on a running exchange.
struct Account {
    variables: AccountVariables,
    /// `None` if only the exchange's address is known.
    exchange: Option<Exchange>,
    url: String,
}

impl Account {
    fn find(name: &str, options: &Exec) -> Result<Account> {
        let (exchange, url) = match options.url.as_deref().map(|url| url.trim_end_matches('/')) {
            Some(url) => (running_at(url).map(|(exchange, _)| exchange), url.to_owned()),
            None => {
                let contact = Contact::of(&options.settings, Purpose::Change(Role::Primary))?;
                let url = contact.bases.first().context("the exchange has no address")?.clone();
                (contact.local.map(|(exchange, _)| exchange), url)
            }
        };
        Ok(Account { variables: AccountVariables::read(name, exchange.as_ref())?, exchange, url })
    }

    fn open_target(&self, options: &Exec) -> Result<Target> {
        let mut target = match self.exchange.as_ref().filter(|_| options.url.is_none()) {
            Some(exchange) => of_data(&exchange.folder, &options.settings)?,
            None => Target::of_url(&self.url)?,
        };
        // The exchange lists the problems of all bots together, so this one gets no list.
        target.private_token = None;
        self.variables.apply_to(&mut target.variables);
        Ok(target)
    }
}

fn open_target(options: &Exec, folder: &Path) -> Result<Target> {
    let settings = &options.settings;
    let url = options.url.as_deref();
    let target = match (url, &settings.data) {
        (Some(url), _) => Target::of_url(url.trim_end_matches('/'))?,
        (None, Some(data)) => of_data(data, settings)?,
        (None, None) => return start_demo(options, folder),
    };
    let addresses = target.addresses("BASE_HTTP");
    let first =
        addresses.first().context("its folder has no BASE_HTTP: start the exchange again")?;
    if addresses.iter().all(|it| TcpStream::connect_timeout(it, CONNECT_TIMEOUT).is_err()) {
        // A test may start its bot during a restart.
        ensure!(
            url.is_some(),
            "no exchange responds on {first}: start it, or give its address with --url"
        );
        notice(&format!(
            "no exchange responds on {first}: the bot's connections fail until it is started"
        ));
    }
    Ok(target)
}

fn of_data(data: &Path, settings: &Settings) -> Result<Target> {
    let exchange = choose(Some(data), Purpose::Change(Role::Primary))?;
    if let Some(mut variables) = of_folder(&exchange)? {
        let private_token = if exchange.is_demo() { None } else { variables.remove("ADMIN_TOKEN") };
        return Ok(Target { variables, private_token, demo: None });
    }
    let folder = data.display();
    ensure!(
        exchange.has_log(),
        "--data {folder} is no data folder: leave it out for a temporary demo"
    );
    let config = load(settings)?;
    ensure!(
        config.is_given("server.listen"),
        "the address of the exchange in {folder} is not known: give it with --url"
    );
    Target::of_url(&format!("http://{}", reachable(config.local.listen)))
}

fn of_folder(exchange: &Exchange) -> Result<Option<Variables>> {
    let Some(read) = exchange.variables()? else { return Ok(None) };
    let mut variables = read.values;
    let folder = std::path::absolute(&exchange.folder)?;
    variables.insert(EXEC_VARIABLE.to_owned(), folder.to_string_lossy().into_owned());
    Ok(Some(variables))
}

fn start_demo(options: &Exec, folder: &Path) -> Result<Target> {
    let settings = &options.settings;
    let data = folder.join("data");
    let memory = platform::memory_folder(EXEC_MEMORY_PREFIX)?;
    let mut command = Command::new(this_program());
    command.args(["serve", "--demo", "--listen", "127.0.0.1:0", "--data"]).arg(&data);
    let own = [
        format!("data.runtime_directory={}", memory.path().display()),
        "demo.extras=tls,fix".to_owned(),
        // Its folder is deleted afterwards.
        "log.durability=async".to_owned(),
    ];
    command.args(own.iter().chain(&settings.set).flat_map(|it| ["--set", it]));
    command.args(settings.config.iter().flat_map(|it| [Path::new("--config"), it]));
    command.args(options.stocks.then_some("--stocks"));
    command.args(options.account.flags()).args(options.prices.flags());
    command.args(options.symbols.iter().map(|symbol| format!("--symbols={symbol}")));
    command.args(options.feed.iter().map(|book| format!("--feed={book}")));
    let mut process = Process::serve(&mut command, &folder.join("exchange.log"))?;
    process
        .wait_until_ready(START_TIMEOUT)
        .map_err(|it| anyhow!("the temporary demo {}", it.to_string().trim_end()))?;
    for (_, warning) in process.output().lines().filter_map(|line| line.split_once("WARN outcry: "))
    {
        notice(warning);
    }
    let variables = of_folder(&Exchange::at(&data))?.context("the demo has no demo.env")?;
    let address = variables.get("BASE_HTTP").context("the demo has no address")?;
    let data = shell_word(&data.to_string_lossy());
    let watch = match options.container.host_flags {
        Some(_) => format!("to watch it, run this in the container: {}", this_program().display()),
        None => "to watch it: outcry".to_owned(),
    };
    notice(&format!("a temporary demo runs on {address}; {watch} requests --data {data}"));
    Ok(Target { variables, private_token: None, demo: Some((process, memory)) })
}

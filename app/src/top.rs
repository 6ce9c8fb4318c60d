//! `outcry top`: finds a running exchange, and starts the terminal view for it.

use std::env;
use std::io::{self, IsTerminal, Write, stdout};
use std::path::Path;
use std::time::Duration;

use anyhow::{Result, ensure};
use cli_support::Signals;
use cli_support::open::Variables;
use sdk::Rest;
use top::ExchangeAddress;

use crate::arguments;
use crate::contact::{demo_at, demo_bases, find_demo, first_alive, named_demo};
use crate::running::Kind;

/// The variable with the admin token, used if no file has it. It is the same as the server's setting.
const TOKEN: &str = "OUTCRY_ADMIN_TOKEN";
/// A short timeout, because health checks are repeated soon.
const READY_WITHIN: Duration = Duration::from_secs(4);

/// Shows the exchange until the user quits, or prints it once as plain text if there is no terminal. Returns
/// false if the exchange does not respond.
pub fn top(args: &arguments::Top, signals: &Signals, out: &mut dyn Write) -> Result<bool> {
    let target = find_target(args)?;
    if args.ready {
        return Ok(ready(&target.base, out)?);
    }
    // Such a terminal cannot move its cursor.
    let is_dumb = env::var_os("TERM").is_none_or(|it| it.is_empty() || it == "dumb");
    if is_dumb || !stdout().is_terminal() {
        return Ok(top::print(target, out)?);
    }
    let has_colours = env::var_os("NO_COLOR").is_none_or(|it| it.is_empty());
    top::watch(target, has_colours, &signals.stop)?;
    Ok(true)
}

/// For health checks: prints one line, and returns whether the exchange is ready.
fn ready(base: &str, out: &mut dyn Write) -> io::Result<bool> {
    let response = match Rest::new(base).with_timeout(READY_WITHIN).get("/readyz") {
        Ok(response) => response,
        Err(error) => {
            writeln!(out, "no exchange answers on {base}: {error}")?;
            return Ok(false);
        }
    };
    let body = response.json().unwrap_or_default();
    writeln!(out, "{}", body["state"].as_str().unwrap_or("this is no exchange"))?;
    Ok(response.status == 200 && body["state"] == "ready")
}

/// Finds the address and the token. A file's token is sent only to that file's exchange, unless the user
/// named the file with `--env`.
fn find_target(args: &arguments::Top) -> Result<ExchangeAddress> {
    let file = match (&args.env, &args.data, &args.url) {
        (Some(file), ..) => file.clone(),
        (None, Some(folder), _) => named_demo(folder)?,
        (None, None, Some(url)) => demo_at(url),
        (None, None, None) => find_demo(Kind::SingleNode),
    };
    let variables = Variables::read(&file);
    let (values, url) = match (variables, &args.url) {
        (Ok(values), url) => (Some(values), url.clone()),
        (Err(_), Some(url)) if args.env.is_none() => (None, Some(url.clone())),
        (Err(error), _) => {
            let file = file.display();
            return Err(error.context(format!(
                "{file}: start `outcry serve --demo`, or name a running exchange with --url or --env"
            )));
        }
    };
    let of_file = |name: &str| values.as_ref().and_then(|it| it.get(name));
    let bases = values.as_ref().map(demo_bases).unwrap_or_default();
    let alive = || (bases.len() > 1 && url.is_none()).then(|| first_alive(&bases)).flatten();
    let base = match (&url, alive().or(bases.first())) {
        (Some(url), _) => url.trim_end_matches('/').to_owned(),
        (None, Some(base)) => base.to_owned(),
        (None, None) => anyhow::bail!("the file of --env has no BASE_HTTP: name it with --url"),
    };
    let is_url = base.starts_with("http://") || base.starts_with("https://");
    ensure!(base.contains("://"), "the URL lacks its scheme: write --url http://{base}");
    ensure!(is_url, "--url is http://HOST:PORT or https://HOST:PORT, not {base}");
    let is_meant = args.env.is_some() || bases.contains(&base.replacen("https:", "http:", 1));
    let ca_files =
        [args.trust.ca_file.as_deref(), of_file("CA_FILE").filter(|_| is_meant).map(Path::new)];
    ca_files.into_iter().flatten().for_each(tls::client::trust);
    let token = of_file("ADMIN_TOKEN").filter(|_| is_meant).map(str::to_owned);
    let token = token.or_else(|| env::var(TOKEN).ok().filter(|it| !it.is_empty()));
    Ok(ExchangeAddress { base, token })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_token_goes_to_the_exchange_that_it_is_for() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("demo.env");
        fs::write(&file, "BASE_HTTP=http://127.0.0.1:7001\nADMIN_TOKEN=secret\n").unwrap();
        let ask = |url: Option<&str>, env: Option<&std::path::Path>| {
            find_target(&arguments::Top {
                trust: arguments::Trust::default(),
                url: url.map(str::to_owned),
                env: env.map(Into::into),
                data: None,
                ready: false,
            })
        };
        let found = ask(None, Some(&file)).unwrap();
        assert_eq!(
            (found.base.as_str(), found.token.as_deref()),
            ("http://127.0.0.1:7001", Some("secret"))
        );
        let named = ask(Some("http://127.0.0.1:7002/"), Some(&file)).unwrap();
        assert_eq!(
            (named.base.as_str(), named.token.as_deref()),
            ("http://127.0.0.1:7002", Some("secret"))
        );
        // The default file may belong to another exchange.
        let other = ask(Some("http://127.0.0.1:7003"), None).unwrap();
        assert_ne!(other.token.as_deref(), Some("secret"));
        let error = format!("{:#}", ask(None, Some(&folder.path().join("none"))).err().unwrap());
        assert!(error.contains("--url") && error.contains("none"), "{error}");
        assert_eq!(ask(Some("https://x"), None).unwrap().base, "https://x");
        assert!(ask(Some("wss://x"), None).is_err());
    }
}

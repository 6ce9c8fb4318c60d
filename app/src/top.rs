//! `outcry top`: finds a running exchange, and starts the terminal view for it.

use std::env;
use std::io::{self, IsTerminal, Write, stdout};
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use cli_support::open::Variables;
use sdk::Rest;
use top::ExchangeAddress;

use crate::arguments;
use crate::contact::{Contact, first_alive, node_bases, running_at};
use crate::which_exchange::{Purpose, Role};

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
    const WATCH: Purpose = Purpose::Watch(Role::Primary);
    let (bases, mut token, variables) = if let Some(file) = &args.env {
        let variables = Variables::read(file).with_context(|| {
            format!("{}: name a running exchange with --data or --url", file.display())
        })?;
        variables.check("BASE_HTTP")?;
        variables.check("ADMIN_TOKEN")?;
        (node_bases(&variables), None, Some(variables))
    } else if let Some(url) =
        args.url.as_ref().filter(|_| args.data.is_none() && args.config.is_none())
    {
        let variables = running_at(url).map(|(_, variables)| variables);
        (variables.iter().flat_map(node_bases).collect(), None, variables)
    } else {
        let contact = Contact::of_flags(args.config.clone(), args.data.clone(), WATCH)?;
        (contact.bases, contact.token, contact.local.map(|(_, variables)| variables))
    };
    let base = match &args.url {
        Some(url) => url.trim_end_matches('/'),
        None if bases.len() > 1 => first_alive(&bases).unwrap_or(&bases[0]),
        None => bases.first().context("the file of --env has no BASE_HTTP: name it with --url")?,
    };
    let is_url = base.starts_with("http://") || base.starts_with("https://");
    ensure!(base.contains("://"), "the URL lacks its scheme: write --url http://{base}");
    ensure!(is_url, "--url is http://HOST:PORT or https://HOST:PORT, not {base}");
    let address = |url: &str| url.replacen("https:", "http:", 1);
    let is_meant = args.env.is_some() || bases.iter().any(|known| address(known) == address(base));
    let of_file = |name: &str| variables.as_ref().filter(|_| is_meant)?.get(name);
    let ca_files = [args.trust.ca_file.as_deref(), of_file("CA_FILE").map(Path::new)];
    ca_files.into_iter().flatten().for_each(tls::client::trust);
    token = token.filter(|_| is_meant).or_else(|| of_file("ADMIN_TOKEN").map(str::to_owned));
    token = token.or_else(|| env::var(TOKEN).ok().filter(|token| !token.is_empty()));
    Ok(ExchangeAddress { base: base.to_owned(), token })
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
                config: None,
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

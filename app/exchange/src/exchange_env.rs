//! `exchange.env`: the addresses of an exchange that is no demo, its admin token and its generated secrets. Commands
//! find the exchange through it.

use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::Result;
use cli_support::text::{decimal, shell_word};
use config::{Config, Material, generated_secret};
use node::seal::Sealer;
use sdk::Credentials;

use super::demo::write_private;
use super::no_proxy;
use super::start::Startup;
use crate::addresses::EXCHANGE_ENV;
use crate::addresses::{base_of, reachable};

/// The configured keys that have `generate_secret`.
pub(super) fn generated_keys(config: &Config, sealer: &Sealer) -> Result<Vec<Credentials>> {
    let mut generated = Vec::new();
    for key in &config.venue.keys {
        if key.settings.as_ref().is_some_and(|given| given.material == Material::GeneratedSecret) {
            generated.push(Credentials::new(
                key.for_clients(sealer)?.as_str(),
                &generated_secret(&key.key, sealer)?,
            ));
        }
    }
    Ok(generated)
}

/// `KEY_A` and `SECRET_A`, `KEY_B` and so on. After Z come AA, AB and so on.
pub(super) fn key_variables(keys: &[Credentials]) -> Vec<(String, String)> {
    let mut variables = Vec::new();
    for (index, key) in keys.iter().enumerate() {
        let mut letters = String::new();
        let mut number = index + 1;
        while number > 0 {
            letters.insert(0, char::from(b'A' + ((number - 1) % 26) as u8));
            number = (number - 1) / 26;
        }
        variables.push((format!("KEY_{letters}"), shell_word(&key.key)));
        variables.push((format!("SECRET_{letters}"), key.secret.clone()));
    }
    variables
}

/// Writes the file, ready to be sourced. The values in `more` must be quoted already.
pub(super) fn write(
    start: &Startup<'_>,
    address: SocketAddr,
    more: &[(String, String)],
) -> Result<PathBuf> {
    let local = &start.config.local;
    let address = reachable(address);
    let mut text = format!("BASE_HTTP=http://{address}\nBASE_WS=ws://{address}\n");
    for (node, number) in local.gateway.addresses.iter().zip(1..) {
        text += &format!("BASE_HTTP_{number}={}\n", shell_word(&base_of(node, local)));
    }
    if let Some(first) =
        start.config.venue.instruments.iter().find(|instrument| instrument.contract.is_none())
    {
        text += &format!("SYMBOL={}\n", shell_word(first.definition.symbol.as_str()));
        text += &format!("REF_PRICE={}\n", decimal(first.definition.reference_price));
    }
    if let Some(token) = start.admin_token.get() {
        text += &format!("ADMIN_TOKEN={}\n", shell_word(token));
    }
    text.extend(more.iter().map(|(name, value)| format!("{name}={value}\n")));
    text += &no_proxy::lines([address.to_string().as_str()]);
    let path = start.data().join(EXCHANGE_ENV);
    write_private(&store::Disk, &path, &text)?;
    Ok(path)
}

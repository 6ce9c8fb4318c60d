//! The local nodes on which a drill runs, in a folder of their own.

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use config::{Durability, Instrument};
use drill::{
    ClusterClient, DrillCluster, FakeClock, Feed, InterruptCheck, Layout, Links, ManagedCluster,
    NodeAction, traders_on,
};
use exchange::arguments::Settings;
use exchange::demo::bots::Bots;
use feed::shell::clock::now_ns;
use gateway_fix::Role;
use generator::PricePath;
use load::LoadSymbol;
use load::fix_client::FixAddress;
use markets::demo::{DemoMarket, QUIET_SYMBOL};
use markets::demo_stocks::DemoStocks;
use markets::price_models::first_model;
use node::{NodeFile, runtime_folder};
use protocol::{InstrumentDefinition, Quantity, SECOND_NS, Stamp};
use sdk::cluster::copy_secret;
use sdk::{Credentials, ReservedPort, Signal};

use super::feed_ports::FeedPorts;
use super::fix_ports::FixPorts;
use super::mirrors;
use super::node::Node;
use super::nodes::Nodes;
use super::settings::NodeSettings;
use super::standby_ports::StandbyPorts;
use super::user_settings;
use super::venue::Venue;

const CONFIG_BYTES_MAX: u64 = 64 << 20;

struct LocalSite {
    bots: Option<Bots>,
    // Fields drop in order: the nodes must stop before their links do.
    nodes: Nodes,
    links: Links,
    standby_ports: Option<StandbyPorts>,
    contacts: ClusterClient,
    bot_symbols: Vec<(String, String)>,
    shared: PathBuf,
    /// The symbols that the traders use.
    traded: Vec<InstrumentDefinition>,
    has_contracts: bool,
}

/// Starts the nodes of a drill.
pub fn start_drill_site(
    layout: Layout<'_>,
    may_wait: InterruptCheck<'_>,
) -> Result<Box<dyn ManagedCluster>> {
    let folder = layout.folder.as_path();
    let Layout { count, faketime, has_feed, has_fix, mirrors: flags, .. } = layout;
    user_settings::check(layout.settings)?;
    // The error of a node would only be in its log.
    for book in layout.feed_books {
        live_feed::generated::expand_source(book)?;
    }
    let (mut venue, mut traded) = venue_of(&layout)?;
    let mirrored = flags.first().map(mirrors::instruments).transpose()?.unwrap_or_default();
    venue.make_room_for(&mirrored);
    let bot_symbols = mirrored.iter().chain(&traded).map(symbol_and_base).collect();
    traded.truncate(layout.symbols);
    let traded = Vec::from_iter(traded.iter().map(|instrument| instrument.definition));
    let assets = Vec::from_iter(
        traded.iter().flat_map(|traded| [traded.base.as_str(), traded.quote.as_str()]),
    );
    // The checks of the feed and of FIX each have an account of their own.
    for trader in 0..traders_on(count) + usize::from(has_feed) + usize::from(has_fix) {
        venue.add_account(&account(trader), &assets)?;
    }
    let ports: Vec<ReservedPort> =
        (0..count).map(|_| ReservedPort::take()).collect::<Result<_, _>>()?;
    let listening: Vec<_> = ports.iter().map(|port| port.address).collect();
    let links = Links::open(&listening)?;
    let mut settings = NodeSettings::default();
    // At a low rate a drill has many starts and little to keep.
    settings.set("log", "segment_bytes", if layout.symbols > 1 { 64 << 20 } else { 8 << 20 });
    settings.set("data", "runtime_directory", layout.shared.display().to_string());
    let dialed = |from, to| links.proxy_address(from, to);
    let clients = (0..count).map(|_| ReservedPort::take()).collect::<Result<_, _>>()?;
    let feed = if has_feed { FeedPorts::take(folder, count)? } else { None };
    let fix = if has_fix { FixPorts::take(folder, count)? } else { FixPorts::default() };
    let mut nodes = Nodes::new(folder, (clients, feed, fix), venue, &settings, ports, dialed)?;
    let standby_ports = layout.has_standby.then(|| StandbyPorts::take(count + 1)).transpose()?;
    for node in &mut nodes.all {
        let file = node.config.with_extension("time");
        node.clock = faketime.map(|library| FakeClock::new(library, &file)).transpose()?;
        node.settings = layout.settings.to_vec();
        node.arguments = flags.get(node.number - 1).map(mirrors::arguments).unwrap_or_default();
        node.arguments.extend(layout.feed_books.iter().map(|book| format!("--feed={book}")));
        if !layout.feed_books.is_empty() && mirrored.is_empty() {
            // The drill's bots make the prices, and the nodes do not know their generator.
            node.arguments.push("--set=feed.generated=following".to_owned());
        }
        if let Some(ports) = &standby_ports {
            node.arguments.extend(ports.arguments(node.number, &[]));
        }
    }
    nodes.start(&mut *may_wait)?;
    if let Some(ports) = &standby_ports {
        let mut standby =
            Node::new(folder, count + 1, ReservedPort::take()?, &nodes.venue, settings)?;
        standby.settings = layout.settings.to_vec();
        standby.arguments = ports.arguments(standby.number, &Vec::from_iter(1..=count));
        copy_secret(&nodes.all[0].data, &standby.data)?;
        standby.start()?;
        standby.wait_until_ready(may_wait)?;
        nodes.all.push(standby);
    }
    let contacts = nodes.contacts();
    Ok(Box::new(LocalSite {
        bots: None,
        nodes,
        links,
        standby_ports,
        contacts,
        bot_symbols,
        shared: layout.shared,
        traded,
        has_contracts: !layout.stocks && layout.config.is_none(),
    }))
}

/// Returns the venue of a drill, and the instruments that it may trade.
fn venue_of(layout: &Layout<'_>) -> Result<(Venue, Vec<Instrument>)> {
    let stocks = match layout.config {
        Some(file) => {
            // Its errors name the line.
            config::load(Some(file), [], &[])?;
            DemoStocks::of_file(&cli_support::open::text(file, CONFIG_BYTES_MAX)?)?
        }
        None if layout.stocks => DemoStocks::shipped(&[])?,
        None => return venue_of_pairs(layout.symbols),
    };
    // A day has just ended, so that none ends during the drill.
    let stocks = stocks.around_the_clock(now_ns() / SECOND_NS - 60);
    let market = DemoMarket { stocks: Some(stocks), moves: true, ..DemoMarket::default() };
    let mut venue = Venue::demo(&market)?;
    if layout.has_short_sales {
        venue.allow_short_sales()?;
    }
    if layout.has_market {
        venue.add_market(&market, true)?;
    }
    let instruments = venue.config()?.venue.instruments;
    Ok((venue, instruments))
}

fn venue_of_pairs(count: usize) -> Result<(Venue, Vec<Instrument>)> {
    let mut venue = Venue::demo(&DemoMarket::default())?;
    let added = Vec::from_iter((1..count).map(|number| format!("COIN{number}")));
    added.iter().try_for_each(|base| venue.add_symbol_like_btc(base))?;
    let mut pairs = venue.config()?.venue.instruments;
    pairs.retain(|pair| {
        pair.definition.symbol.as_str() == "BTCUSDT"
            || added.contains(&pair.definition.base.to_string())
    });
    Ok((venue, pairs))
}

fn symbol_and_base(Instrument { definition, contract, .. }: &Instrument) -> (String, String) {
    (
        contract.map_or(definition.symbol, |terms| terms.name).to_string(),
        definition.base.to_string(),
    )
}

fn account(trader: usize) -> String {
    format!("drill-{trader}")
}

/// Leaves only `secret.key` of a stopped node, as on a new machine.
fn wipe(data: &Path, shared: &Path, number: usize) -> Result<()> {
    for entry in fs::read_dir(data)?.chain(fs::read_dir(shared)?) {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        // A node's folder in shared memory is `outcry-CLUSTER-NODE`.
        let is_own = path.starts_with(data) || name.ends_with(&format!("-{number}"));
        if is_own && name != "secret.key" {
            let removed =
                if path.is_dir() { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };
            removed.with_context(|| format!("cannot delete {}", path.display()))?;
        }
    }
    Ok(())
}

fn copy_folder(from: &Path, to: &Path) -> Result<()> {
    fs::create_dir(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_folder(&entry.path(), &target)?;
        } else if entry.file_type()?.is_file() {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}

impl DrillCluster for LocalSite {
    fn client(&self) -> &ClusterClient {
        &self.contacts
    }

    fn credentials(&mut self, count: usize) -> Result<Vec<Credentials>> {
        (0..count).map(|trader| self.nodes.venue.credentials(&account(trader))).collect()
    }

    fn symbols(&self) -> Result<Vec<LoadSymbol>> {
        let quantity = Quantity::parse("0.001").context("a quantity")?;
        let symbol = |traded: &InstrumentDefinition| LoadSymbol {
            symbol: traded.symbol.to_string(),
            price: traded.reference_price,
            tick: traded.filters.price.tick,
            quantity: quantity.max(traded.filters.lot_size.min),
        };
        Ok(self.traded.iter().map(symbol).collect())
    }

    fn contract(&self) -> Result<String, String> {
        if self.has_contracts {
            Ok("LTCUSDT.P".to_owned())
        } else {
            Err("stocks have no futures".to_owned())
        }
    }

    fn feed(&self) -> Feed {
        let addresses = self.nodes.feed.as_ref().map(|ports| ports.addresses.clone());
        addresses
            .ok_or_else(|| "this machine has no multicast on its loopback interface".to_owned())
    }

    fn fix_ports(&self) -> Option<drill::FixPorts> {
        let all = self.nodes.fix.addresses.iter().flatten();
        let ports = all.filter(|(role, _)| *role == Role::OrderEntry);
        let addresses: Vec<FixAddress> =
            ports.filter_map(|(_, it)| FixAddress::parse(&it.to_string(), false)).collect();
        (!addresses.is_empty()).then_some(drill::FixPorts { addresses, comp_id: None })
    }

    fn managed(&mut self) -> Option<&mut dyn ManagedCluster> {
        Some(self)
    }

    fn act(
        &mut self,
        number: usize,
        action: NodeAction,
        may_wait: InterruptCheck<'_>,
    ) -> Result<()> {
        let node = number.checked_sub(1).and_then(|it| self.nodes.all.get_mut(it));
        let node: &mut Node = node.context("no such node")?;
        match action {
            NodeAction::Kill | NodeAction::Stop => {
                node.signal(if action == NodeAction::Kill { Signal::KILL } else { Signal::TERM })?;
                node.reap();
            }
            NodeAction::Start => {
                node.start()?;
                node.wait_until_ready(may_wait)?;
            }
            NodeAction::Pause => node.signal(Signal::STOP)?,
            NodeAction::Resume => node.signal(Signal::CONT)?,
            NodeAction::SetLinks(sends, gets) => self.links.set(number, sends, gets),
            NodeAction::HealLinks => self.links.heal(),
            NodeAction::Wipe => wipe(&node.data, &self.shared, number)?,
            NodeAction::Reboot => {
                let file = NodeFile::read(&store::Disk, &node.data)?;
                for folder in [runtime_folder(&node.data, &file), file.memory_log].iter().flatten()
                {
                    fs::remove_dir_all(folder)?;
                }
            }
            NodeAction::ChangeBootId => node.reboots += 1,
            NodeAction::SetEncryption(encryption) => node.encryption = Some(encryption),
            NodeAction::Rejoin { of } => {
                let ports = self.standby_ports.as_ref().context("the drill has no standby")?;
                crate::standby::rejoin(
                    &node.data,
                    &ports.addresses(number, &[of]),
                    &mut std::io::sink(),
                )?;
                node.arguments = ports.arguments(number, &[of]);
            }
            NodeAction::SetClock(offset_s) => {
                ensure!(
                    node.id().is_some_and(platform::faketime::is_loaded_in),
                    "node {number} did not load libfaketime: see {}",
                    node.log.display()
                );
                node.clock.as_ref().context("the node has no clock of its own")?.set(offset_s)?;
            }
        }
        Ok(())
    }

    fn folders(&mut self) -> Result<Vec<PathBuf>> {
        self.bots.take().map_or(Ok(()), Bots::stop)?;
        self.nodes.stop()?;
        Ok(self.nodes.all.iter().map(|node| node.data.clone()).collect())
    }
}

impl ManagedCluster for LocalSite {
    fn addresses(&self) -> Vec<SocketAddr> {
        self.nodes.all.iter().map(|node| node.port.address).collect()
    }

    fn shown_settings(&self) -> Vec<String> {
        self.nodes.all[0].settings.iter().map(|setting| user_settings::shown(setting)).collect()
    }

    fn power_loss_max(&self) -> Result<Duration> {
        let node = &self.nodes.all[0];
        let settings =
            Settings { config: Some(node.config.clone()), data: None, set: node.settings.clone() };
        let local = exchange::settings::load(&settings)?.local;
        Ok(match local.durability {
            Durability::Sync => Duration::ZERO,
            Durability::Async => local.async_interval,
            // A snapshot is skipped after few commands, so no setting limits the time since the last one.
            Durability::Memory => Duration::MAX,
        })
    }

    fn key_of(&self, account: &str) -> Result<Credentials> {
        self.nodes.venue.credentials(account)
    }

    fn bot_symbols(&self) -> &[(String, String)] {
        &self.bot_symbols
    }

    fn start_together(&mut self, numbers: &[usize], may_wait: InterruptCheck<'_>) -> Result<()> {
        let mut nodes =
            Vec::from_iter(self.nodes.all.iter_mut().filter(|node| numbers.contains(&node.number)));
        nodes.iter_mut().try_for_each(|node| node.start())?;
        while let Some(node) = nodes.pop() {
            // Without the others, it would wait for a majority until its timeout.
            node.wait_until_ready(|| {
                nodes.iter_mut().try_for_each(|other| other.check_running())?;
                may_wait()
            })?;
        }
        Ok(())
    }

    fn links(&self) -> &Links {
        &self.links
    }

    fn standby_links(&self) -> Option<&Links> {
        self.standby_ports.as_ref().map(|ports| &ports.links)
    }

    fn folder(&self, number: usize) -> Result<PathBuf> {
        let node = self.nodes.all.iter().find(|node| node.number == number);
        Ok(node.context("no such node")?.data.clone())
    }

    fn rejoin_copy(&self, number: usize, of: usize) -> Result<PathBuf> {
        let data = self.folder(number)?;
        let copy = data.with_extension("rebooted");
        copy_folder(&data, &copy)?;
        let ports = self.standby_ports.as_ref().context("the drill has no standby")?;
        crate::standby::rejoin(&copy, &[ports.direct_address(of)], &mut std::io::sink())?;
        Ok(copy)
    }

    fn start_bots(&mut self, seed: u64, may_wait: InterruptCheck<'_>) -> Result<()> {
        let (config, keys) = (self.nodes.venue.config()?, self.nodes.venue.keys()?);
        // The nodes of a drill have no price models, so that their log has only what the drill sends.
        let generated = DemoMarket { seed, ..DemoMarket::default() }.generated(false);
        let began = Stamp(now_ns());
        let paths = BTreeMap::from_iter(config.venue.instruments.iter().map(|instrument| {
            let definition = &instrument.definition;
            let model = first_model(definition, generated, began);
            (definition.symbol.to_string(), PricePath::new(model, definition))
        }));
        let prices = Arc::new(move |symbol: &str| Some(paths.get(symbol)?.price(Stamp(now_ns()))));
        self.bots =
            Some(Bots::start(&config, self.contacts.ws(), &keys, seed, prices, bots::unwatched())?);
        // Without a price model, a ticker shows 0 until the first trade.
        let without_model =
            config.venue.instruments.iter().filter(|pair| pair.prices.generated().is_none());
        for instrument in without_model {
            let (symbol, _) = symbol_and_base(instrument);
            if symbol != QUIET_SYMBOL {
                let is_contract = instrument.contract.is_some();
                self.contacts.wait_for_price(&symbol, is_contract, &mut *may_wait)?;
            }
        }
        Ok(())
    }
}

//! The table of local settings, with one module for each section of the configuration file.

mod admin;
mod cluster;
mod data;
mod demo;
mod fanout;
mod faults;
mod feed;
mod fix;
mod history;
mod itch;
mod latency;
mod limits;
mod log;
mod report;
mod server;
mod standby;
mod synthetic;
mod threads;
mod tls;

use std::sync::LazyLock;

use super::setting::Setting;

/// Every local setting, in the order of the documentation.
pub static SETTINGS: LazyLock<Vec<Setting>> = LazyLock::new(|| {
    [
        server::SETTINGS,
        tls::SETTINGS,
        data::SETTINGS,
        log::SETTINGS,
        threads::SETTINGS,
        limits::SETTINGS,
        cluster::SETTINGS,
        standby::SETTINGS,
        admin::SETTINGS,
        history::SETTINGS,
        latency::SETTINGS,
        feed::SETTINGS,
        fanout::SETTINGS,
        itch::SETTINGS,
        fix::SETTINGS,
        report::SETTINGS,
        faults::SETTINGS,
        synthetic::SETTINGS,
        demo::SETTINGS,
    ]
    .concat()
});

//! Local settings: where and how this process runs. None of them ever influences an event.

mod layers;
mod sections;
mod setting;
mod types;
mod values;

pub(crate) use layers::Layers;
pub use sections::SETTINGS;
pub(crate) use setting::IDEMPOTENCY_WINDOW;
pub use setting::Setting;
pub use types::{
    ClusterSettings, DemoExtras, Durability, FanoutSettings, FeedSettings, Fused, Local, LogFormat,
    ReportSettings, TlsSettings,
};
pub use values::listen as listen_address;

//! Clamps the times in saved views, for the repair of a log whose time ran ahead.

use protocol::saved::{LoadError, Writer, load};
use protocol::{Record, Stamp};

use crate::futures::saved::*;
use crate::snapshot::*;

/// Rewrites what [`crate::Accounts::save`] wrote, replacing every time after `now` with `now`.
pub fn set_time_back(saved: &[u8], now: Stamp) -> Result<Vec<u8>, LoadError> {
    let mut writer = Writer::default();
    load(saved, FORMAT, |view| {
        macro_rules! set_back {
            ($($record:ident: $($($field:ident).+),+;)+) => {
                match view.kind {
                    $($record::KIND => {
                        let mut record: $record = view.decode()?;
                        $(if record$(.$field)+ != Stamp::NEVER {
                            record$(.$field)+ = now.min(record$(.$field)+);
                        })+
                        writer.write(&record);
                    })+
                    _ => writer.copy(view),
                }
            };
        }
        set_back! {
            AccountState: updated, known_from, lists_gone;
            KeyState: added;
            ListState: updated;
            OrderState: created, updated, working, trailing;
            FillState: row.stamp;
            PreventedState: row.stamp;
            AmendmentState: row.stamp;
            GoneState: placed, closed, filled;
            WalletState: updated;
            PositionState: updated;
            AlgoOrderState: row.created, row.updated, row.triggered;
            IncomeState: stamp;
            LiquidationState: order.created, order.updated, order.working;
        }
        Ok(true)
    })?;
    Ok(writer.finish(FORMAT))
}

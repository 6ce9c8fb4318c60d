//! Clamps the times in saved views, for the repair of a log whose time ran ahead.

use history_files::{SavedFiles, SavedLists, save_lists};
use protocol::saved::{LoadError, Writer, load};
use protocol::{Record, Stamp};

use crate::futures::saved::*;
use crate::order_rows::OrderState;
use crate::snapshot::*;
use crate::{Accounts, Kept};

/// Rewrites what [`Accounts::save`] wrote, replacing every time after `now` with `now`. The result needs no files.
pub fn set_time_back(saved: &[u8], files: &SavedFiles, now: Stamp) -> Result<Vec<u8>, LoadError> {
    let everything = Kept { closed_orders_max: usize::MAX, fills_max: usize::MAX };
    let mut accounts = Accounts::load(saved, files, everything, 0)?;
    for account in accounts.accounts.iter_mut() {
        account.activity.values_mut().for_each(|activity| activity.set_time_back(now));
    }
    accounts.placements.rows.change_all(|row| row.placed = row.placed.min(now));
    let records = set_records_back(SavedLists::parse(&accounts.save())?.records, now)?;
    Ok(save_lists(&mut accounts.history_lists(), records))
}

fn set_records_back(saved: &[u8], now: Stamp) -> Result<Vec<u8>, LoadError> {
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
            GoneState: placed, closed, filled;
            FilledOrdersState: placed;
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

//! Responses with one row for each of many symbols.

use gateway_core::json::{Json, TimeUnit};
use gateway_core::state::Views;
use gateway_core::state::lists::{List, write_in_slices};
use marketdata::Instrument;

/// `around` is the response without rows. The rows are inserted before its last `end_length` bytes.
///
/// `copy_row` copies what a row shows, and returns the function that writes its fields later.
pub fn list<'a, Row: FnOnce(&mut Json) + Send + 'static>(
    unit: TimeUnit,
    mut around: String,
    end_length: usize,
    instruments: impl Iterator<Item = &'a Instrument>,
    copy_row: impl Fn(&Instrument) -> Row + 'static,
) -> List {
    let end = around.split_off(around.len().saturating_sub(end_length));
    let ids = Vec::from_iter(instruments.map(|instrument| instrument.id));
    let length = ids.len();
    let copy = move |views: &Views| {
        let instruments = ids.into_iter().filter_map(|id| views.market.instrument(id));
        let mut rows = Vec::with_capacity(length);
        rows.extend(instruments.map(copy_row));
        write_in_slices(Json::resume(around, unit), rows, end, |json, _, row| row(json))
    };
    List { length, copy: Box::new(copy) }
}

//! Passes the changes of the order-by-order books to the streams `<symbol>@orders`.

use marketdata::Market;
use marketdata::orders::OrderBooks;
use protocol::Stamp;

use super::registry::Streams;
use super::source::streams_mut;
use super::symbol_stream::SymbolStream;

impl Streams {
    /// Starts the streams that are new. Called when a command begins, before its events are in the books.
    #[inline]
    pub fn start_orders(&mut self, books: &OrderBooks) {
        while let Some(id) = self.new_order_streams.pop_first() {
            let mut streams = streams_mut(&mut self.symbol_streams, id).into_iter().flatten();
            if let (Some((stream, _)), Some(book)) =
                (streams.find_map(SymbolStream::orders), books.book(id))
            {
                stream.start(book);
            }
        }
    }

    /// Collects the changes of the event that the books have just applied.
    #[inline]
    pub fn collect_orders(&mut self, books: &OrderBooks, stamp: Stamp) {
        let Some(id) = books.changed() else { return };
        let Some(streams) = streams_mut(&mut self.symbol_streams, id) else { return };
        if let Some((stream, _)) = streams.iter_mut().find_map(SymbolStream::orders) {
            stream.collect(books.changes(), stamp);
            self.changed_order_streams.insert(id);
        }
    }

    /// Sends the collected changes. Called when a command has no more events.
    #[inline]
    pub fn send_orders(&mut self, books: &OrderBooks, market: &Market) {
        while let Some(id) = self.changed_order_streams.pop_first() {
            let (Some(streams), Some(instrument), Some(book)) =
                (streams_mut(&mut self.symbol_streams, id), market.instrument(id), books.book(id))
            else {
                continue;
            };
            if let Some((stream, subscribers)) = streams.iter_mut().find_map(SymbolStream::orders) {
                stream.send((instrument.symbol(), book), subscribers, &mut self.publisher);
            }
        }
    }
}

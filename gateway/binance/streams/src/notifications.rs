//! The stream publisher as an API of the view thread, which passes it the events.

use gateway_core::StopNotice;
use gateway_core::state::{ClientApi, Views};
use gateway_core::wire::outbox::Close;
use protocol::event::CommandBegan;
use protocol::{Event, InstrumentId, Stamp};

use super::elapsed::Elapsed;
use super::registry::Streams;

impl ClientApi for Streams {
    fn is_idle(&self) -> bool {
        self.is_unused()
    }

    fn start(&mut self, views: &Views) {
        self.begin(views.stamp, views.sequence);
    }

    fn began(&mut self, command: &CommandBegan, views: &Views) {
        self.advance(command.stamp, command.sequence, &views.market, views);
        if let Some(books) = &views.order_books {
            self.start_orders(books);
        }
        if let Some(extras) = self.extra_streams() {
            let elapsed = Elapsed { before: views.stamp, now: command.stamp };
            (extras.time_passed)(self, elapsed, views);
        }
    }

    fn trade_began(&mut self, instrument: InstrumentId, command: &CommandBegan, views: &Views) {
        self.advance_instrument(instrument, command.stamp, &views.market);
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, views: &Views) {
        Streams::apply(self, event, command.stamp, command.sequence, &views.market);
        if let Some(books) = &views.order_books {
            self.collect_orders(books, command.stamp);
        }
        if let Some(extras) = self.extra_streams() {
            (extras.event_applied)(self, event, command.stamp, views);
        }
    }

    fn settle(&mut self, views: &Views) {
        Streams::settle(self, views.stamp, views.sequence, &views.market);
    }

    fn ended(&mut self, views: &Views) {
        if let Some(books) = &views.order_books {
            self.send_orders(books, &views.market);
        }
    }

    fn sweep(&mut self, _: Stamp, views: &Views) {
        self.publish_mirrors(|| views.host.fidelity());
        self.report_progress();
    }

    fn end_market_streams(&mut self, now: Stamp, reason: Close) {
        Streams::end_market_streams(self, now, reason);
    }

    fn announce_stop(&mut self, notice: StopNotice) {
        Streams::announce_stop(self, notice);
    }

    fn shut_down(&mut self, now: Stamp) {
        Streams::shut_down(self, now);
    }
}

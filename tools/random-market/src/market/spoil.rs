//! Deliberately invalid commands.

use super::*;

impl Market {
    pub(super) fn spoil(variant: &mut impl Variant, command: &mut Command) {
        let market = variant.base();
        let open = market.some_open();
        let number = market.bad_number();
        let id = market.random.pick(&[0, 0, market.mids.len() as u32 + 1, 77_777, u32::MAX]);
        let order = match market.random.below(4) {
            0 => market.removed,
            1 => OrderId(number),
            2 => OrderId(open.order.0 + 1),
            _ => OrderId::NONE,
        };
        let choice = market.random.below(4);
        match command {
            Command::NewOrder(it) => market.spoil_request(&mut it.request, number, id),
            Command::CancelReplace(it) => match choice {
                0 => it.cancel_order = order,
                1 => it.cancel_original_client_order_id = ClientOrderId::EMPTY,
                _ => market.spoil_request(&mut it.request, number, id),
            },
            Command::CancelOrder(it) => match choice {
                0 => it.instrument = InstrumentId(id),
                1 => it.account = AccountId(id),
                _ => it.order = order,
            },
            Command::CancelNamedOrder(it) => match choice {
                0 => it.instrument = InstrumentId(id),
                1 => it.order = order,
                2 => it.client_order_id = open.client_order_id,
                _ => it.client_order_id = ClientOrderId::EMPTY,
            },
            Command::CancelAllOrders(it) => match choice {
                0 => it.account = AccountId(id),
                _ => it.instrument = InstrumentId(id),
            },
            Command::AmendOrder(it) => match market.random.below(6) {
                0 => it.quantity = Quantity(number),
                1 => it.new_client_order_id = ClientOrderId::EMPTY,
                2 => it.new_client_order_id = open.client_order_id,
                3 => it.quantity = open.quantity,
                4 => it.account = AccountId(id),
                _ => it.order = order,
            },
            other => variant.spoil_own(other, number, id, order),
        }
    }

    pub fn spoil_request(&mut self, request: &mut OrderRequest, number: u64, id: u32) {
        match self.random.below(20) {
            0 => request.instrument = InstrumentId(id),
            1 => request.account = AccountId(id),
            2 => request.price = Price(number),
            3 => request.price = Price(request.price.0 + 1),
            4 => request.price = Price(request.price.0.saturating_mul(3)),
            5 => request.price = Price(request.price.0 / 4),
            6 => request.quantity = Quantity(number),
            7 => request.quantity = Quantity(request.quantity.0 + 1),
            8 => request.quantity = Quantity(request.quantity.0 / 100),
            9 => request.quantity = Quantity(request.quantity.0.saturating_mul(10_000)),
            10 => request.stop_price = Price(number),
            11 => request.stop_price = Price(request.stop_price.0 + 1),
            12 => request.client_order_id = ClientOrderId::EMPTY,
            13 => {
                let open = self.some_open();
                (request.account, request.instrument) = (open.account, open.instrument);
                request.client_order_id = open.client_order_id;
            }
            14 => request.time_in_force = self.random.pick(TimeInForce::BINANCE),
            15 => request.quantity_unit = QuantityUnit::Quote,
            16 => request.kind = self.random.pick(OrderKind::ALL),
            17 => request.stp_mode = StpMode::Transfer,
            18 => request.stp_mode = self.random.pick(StpMode::ALL),
            // A quarter cent: less than any step costs.
            _ if request.kind == OrderKind::Market => {
                request.quantity_unit = QuantityUnit::Quote;
                request.quantity = Quantity(1 + self.random.below(1_000));
            }
            _ => request.price = Price(request.price.0 + self.random.below(1_000)),
        }
    }

    fn bad_number(&mut self) -> u64 {
        let small = self.random.below(3);
        let any = self.random.number();
        let largest = Price::MAX.0;
        self.random.pick(&[0, 1, small, largest, largest + 1, u64::MAX, any, any >> 8])
    }
}

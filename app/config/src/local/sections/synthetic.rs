//! The `[synthetic]` settings: the book of a recording that has none.

use crate::local::setting::Setting;
use crate::local::setting::Value::Text;
use crate::synthetic::{RATES, depth, rate};

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "synthetic.spread",
        default: "0.02%",
        value: Text(RATES, |it, text| rate(text).ok().map(|rate| it.book_shape.spread = rate)),
    },
    Setting {
        key: "synthetic.slippage",
        default: "0.01%",
        value: Text(RATES, |it, text| rate(text).ok().map(|rate| it.book_shape.slippage = rate)),
    },
    Setting {
        key: "synthetic.depth",
        default: "auto",
        value: Text("a quantity of the base asset, or auto", |it, text| {
            depth(text).ok().map(|depth| it.book_shape.depth = depth)
        }),
    },
];

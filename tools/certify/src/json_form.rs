//! `#[serde(with)]` for the fields of a saved case that serde cannot write as JSON: the engine's numbers, which do not
//! depend on serde, and maps whose keys are no strings.

use std::collections::BTreeMap;

use protocol::{Amount, Price, Quantity};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::text::Millis;

pub(crate) trait JsonForm: Clone {
    type Form: Serialize + DeserializeOwned;

    fn into_form(self) -> Self::Form;

    fn from_form(form: Self::Form) -> Self;
}

pub(crate) fn serialize<T: JsonForm, S: Serializer>(value: &T, to: S) -> Result<S::Ok, S::Error> {
    value.clone().into_form().serialize(to)
}

pub(crate) fn deserialize<'de, T: JsonForm, D: Deserializer<'de>>(from: D) -> Result<T, D::Error> {
    T::Form::deserialize(from).map(T::from_form)
}

macro_rules! json_form {
    ($type:ty as $form:ty, $into:expr, $from:expr) => {
        impl JsonForm for $type {
            type Form = $form;

            fn into_form(self) -> $form {
                let convert: fn(Self) -> $form = $into;
                convert(self)
            }

            fn from_form(form: $form) -> Self {
                let convert: fn($form) -> Self = $from;
                convert(form)
            }
        }
    };
}

json_form!(Price as u64, |price| price.0, Price);
json_form!(Quantity as u64, |quantity| quantity.0, Quantity);
json_form!(Amount as i128, |amount| amount.0, Amount);
json_form!(Option<Price> as Option<u64>, |price| Some(price?.0), |units| units.map(Price));
json_form!(
    Option<(Millis, Amount)> as Option<(Millis, i128)>,
    |payment| payment.map(|(time, amount)| (time, amount.0)),
    |payment| payment.map(|(time, units)| (time, Amount(units)))
);
json_form!(
    Vec<(Millis, Price, Quantity)> as Vec<[u64; 3]>,
    |rows| rows.iter().map(|&(time, price, quantity)| [time, price.0, quantity.0]).collect(),
    |rows| rows.iter().map(|&[time, price, size]| (time, Price(price), Quantity(size))).collect()
);

impl<K, V> JsonForm for BTreeMap<K, V>
where
    K: Clone + Ord + Serialize + DeserializeOwned,
    V: Clone + Serialize + DeserializeOwned,
{
    type Form = Vec<(K, V)>;

    fn into_form(self) -> Vec<(K, V)> {
        self.into_iter().collect()
    }

    fn from_form(pairs: Vec<(K, V)>) -> Self {
        pairs.into_iter().collect()
    }
}

//! The one floating-point field of the schemas, a ticker's change in percent. It is kept as its bits.

/// The null value: a NaN.
pub(crate) const NULL: u32 = f32::NAN.to_bits();

pub(crate) fn is_null(bits: u32) -> bool {
    !f32::from_bits(bits).is_finite()
}

pub(crate) fn parse(text: &str) -> Option<u32> {
    text.parse::<f32>().ok().map(f32::to_bits)
}

/// With three decimals, as in JSON responses.
pub(crate) fn text(bits: u32) -> String {
    format!("{:.3}", f32::from_bits(bits))
}

//! Simple Binary Encoding (SBE) with Binance's schemas, without I/O.

name: Live feed

on:
  schedule:
    - cron: "41 5 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: 1.100.1

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      # These runners are in the USA, where Binance's futures are blocked. A book that is not checked fails the job too.
      - run: >-
          cargo run --locked -- feed check --out feed-check
          --symbol binance:BTCUSDT --symbol binance-us:BTCUSDT --symbol bitget:BTCUSDT --symbol bitget-usdt-futures:BTCUSDT
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: raw-messages
          path: feed-check
          retention-days: 14

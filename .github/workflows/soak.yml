name: Soak

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: 1.100.1

jobs:
  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        command: [soak, soak cluster --minutes 60, soak upgrade]
        runs: [1]
        include:
          # Each run has a new seed, and begins with a cluster at the first site.
          - command: soak cluster --only-sites --minutes 5
            runs: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # `soak upgrade` builds the last release from the history.
          fetch-depth: 0
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      # For `outcry exec`, and for the full disk of `soak cluster`.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/tools --all
      - run: echo "$HOME/.cache/outcry/bin" >>"$GITHUB_PATH"
      - run: for _ in $(seq ${{ matrix.runs }}); do cargo xtask ${{ matrix.command }}; done

  # Once the files are there, a test that lacks one fails.
  with-outside-data:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        mode: [rust, acceptance]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: cargo xtask fetch
      - run: .ci/run ${{ matrix.mode }}

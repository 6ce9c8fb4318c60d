name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

env:
  # Pinned here and not in rust-toolchain.toml, which would break machines that cannot download a toolchain.
  RUSTUP_TOOLCHAIN: 1.100.1
  # GitHub promises a disk of 14 GB. This leaves room for a new build beside the cached one, and for 4 GB of tools and clients.
  OUTCRY_CI_TARGET_MB: 4000

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        mode: [lint, rust, acceptance]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      # A release is checked without anything that was compiled before.
      - if: github.ref_type != 'tag'
        uses: actions/cache@v5
        with:
          path: |
            ~/.cache/outcry
            ~/.cargo/registry
          key: ${{ matrix.mode }}-${{ env.RUSTUP_TOOLCHAIN }}-${{ github.sha }}
          restore-keys: ${{ matrix.mode }}-${{ env.RUSTUP_TOOLCHAIN }}-
      # For `outcry exec`.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run ${{ matrix.mode }}
      - if: github.ref_type == 'tag' && matrix.mode == 'lint'
        run: .ci/run release

  macos:
    runs-on: macos-15
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.12"
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: cargo test --locked -p platform -p store -p bus -p engine -p rule-tests
      - run: cargo xtask package
      - run: pip install dist/*.whl && outcry --version
      - run: OUTCRY_SOAK=1 tests/acceptance/run dist/outcry portable
      - run: tests/acceptance/run dist/outcry releases -- -k same_hashes
      - name: Name the packages apart from those for Linux
        run: cd dist && mv outcry outcry-macos-arm64 && for it in *.tgz; do mv "$it" "${it%.tgz}-macos-arm64.tgz"; done
      - uses: actions/upload-artifact@v6
        with:
          name: macos
          path: dist

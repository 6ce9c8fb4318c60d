name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: 1.100.1

jobs:
  check:
    uses: ./.github/workflows/ci.yml

  packages:
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: cargo xtask cross
      - name: Name the packages for arm64 apart from those for x86-64
        working-directory: dist
        run: |
          mv arm64/*.whl .
          mv arm64/outcry outcry-linux-arm64
          mv arm64/outcry-*-image.tar "outcry-${GITHUB_REF_NAME#v}-image-arm64.tar"
          rmdir arm64
      - run: cargo xtask package
      - uses: actions/download-artifact@v7
        with:
          name: macos
          path: dist
      - name: Check that the tag names the program's version
        run: |
          version=$(dist/outcry --version)
          if [ "$version" != "outcry ${GITHUB_REF_NAME#v}" ]; then
            echo "The tag is $GITHUB_REF_NAME, but the program is $version. Set the version in Cargo.toml." >&2
            exit 1
          fi
      - name: Attach the packages to a draft release
        working-directory: dist
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum -- * >"$RUNNER_TEMP/SHA256SUMS"
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." \
            ./* "$RUNNER_TEMP/SHA256SUMS"

# Builds, tests and publishes the packages of a tag such as v0.3.0.
name: Release

on:
  push:
    tags: [ 'v[0-9]+.[0-9]+.[0-9]+' ]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-24.04
    # Each architecture is built twice, to compare the checksums.
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false

      - name: Compare the tag with the version
        run: |
          version=$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml | head -1)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "the tag is $GITHUB_REF_NAME, but Cargo.toml has the version $version; correct one of them" >&2
            exit 1
          fi

      - name: Install Rust and what the tests of the packages need
        run: |
          rust=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
          rustup toolchain install "$rust" --profile minimal
          rustup default "$rust"
          sudo apt-get update
          sudo apt-get install -y debian-archive-keyring mmdebstrap python3-venv qemu-user-static systemd-container

      - name: Build and test the packages
        run: gateway/packaging/release.sh

      - name: Publish them with their checksums
        working-directory: target/packages
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          mapfile -t packages < <(cut -c 67- SHA256SUMS)
          changelog=$GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/gateway/docs/releases.md#changelog
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "Spalla ${GITHUB_REF_NAME#v}" \
            --notes "[Changelog]($changelog). Built with $(rustc --version)." SHA256SUMS "${packages[@]}"

# For a tag such as v0.2.0: builds the wheels and archives, tries each on its own system, and attaches them to a release of this
# repository. It publishes nowhere else. `.ci/run scripts` checks this file with actionlint. It has not run on GitHub.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  build:
    strategy:
      matrix:
        # Only the target of the runner gets profile-guided optimization.
        include:
          - { target: x86_64-unknown-linux-gnu, os: ubuntu-24.04 }
          - { target: aarch64-unknown-linux-gnu, os: ubuntu-24.04-arm }
          - { target: x86_64-pc-windows-gnu, os: ubuntu-24.04 }
          - { target: aarch64-apple-darwin, os: ubuntu-24.04 }
          - { target: x86_64-apple-darwin, os: ubuntu-24.04 }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    # .ci/install needs root on Debian.
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # For the playground. Debian's version is too old.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: The tag is the version of the crates
        run: grep -x "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: .ci/artifacts artifacts "$TARGET"
        env:
          TARGET: ${{ matrix.target }}
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.target }}
          path: artifacts
          if-no-files-found: error

  try:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - { target: x86_64-unknown-linux-gnu, os: ubuntu-24.04 }
          - { target: aarch64-unknown-linux-gnu, os: ubuntu-24.04-arm }
          - { target: x86_64-pc-windows-gnu, os: windows-2025 }
          - { target: aarch64-apple-darwin, os: macos-15 }
          - { target: x86_64-apple-darwin, os: macos-15-intel }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: '3.13'
      - uses: actions/download-artifact@v8
        with:
          name: ${{ matrix.target }}
          path: artifacts
      - run: python .ci/try-artifacts artifacts tried

  release:
    needs: try
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - name: Attach the files and their checksums to a release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum netsplit* > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes 'CHANGELOG.md lists the changes.' netsplit* SHA256SUMS

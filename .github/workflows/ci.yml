# Runs each step of .ci/run as a job, and the library's tests on macOS and Windows.
# `.ci/run scripts` checks this file with actionlint. It has not run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: List the steps of .ci/run
        id: list
        run: |
          names=$(.ci/run --list | jq --raw-input --null-input --compact-output '[inputs]')
          echo "names=$names" >> "$GITHUB_OUTPUT"

  step:
    name: ${{ matrix.step }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.names) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      # .ci/install needs root on Debian. Lints and counts of instructions depend on the version of Rust.
      image: rust:1.100-bookworm
      # Real programs need namespaces, mounts and ptrace. Without an init process, orphans would remain as zombies.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The step `compatibility` reads the pages of a release.
          fetch-depth: 0
      # Debian's version is too old for the tools of tests/page.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Let root use the runner's checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Allow user namespaces
        run: echo 0 > /proc/sys/kernel/apparmor_restrict_unprivileged_userns
      - run: .ci/run "$STEP"
        env:
          STEP: ${{ matrix.step }}

  library:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup update --no-self-update stable && rustup default stable
      - name: Test the library
        run: |
          # With this variable, a test fails if it lacks a font that only .ci/install provides.
          unset CI
          cargo test --release --locked --no-fail-fast -p netsplit -p netsplit-tests \
            --lib --test check --test determinism --test library

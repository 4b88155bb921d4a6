# The same commands as on your own machine: see CONTRIBUTING.md.
name: test
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 24
      # Without Java or Python, tests would be skipped, which fails the run.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 21
      - uses: actions/setup-python@v6
        id: python
        with:
          python-version: '3.11'
      - uses: actions/setup-go@v6
        with:
          go-version-file: tests/clients/kafka/beside-kafka/franz-go/go.mod
          cache: false
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cache/tabmq
            ~/.cargo/registry
            target
          # The virtual environments in the cache link to one version of Python.
          key: ${{ runner.os }}-${{ steps.python.outputs.python-version }}-${{ hashFiles('Cargo.lock', 'scripts/setup.sh') }}
      # Root installs only the system packages. The other tools go into folders that the tests must be able to write to.
      - run: sudo scripts/setup.sh system
        if: runner.os == 'Linux'
      - run: .ci/run

  oldest-rust:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - run: scripts/msrv.sh

  licences:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: EmbarkStudios/cargo-deny-action@v2

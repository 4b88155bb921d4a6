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
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: rustup default 1.100
      - uses: actions/setup-go@v7
        with:
          go-version-file: tests/clients/kafka/beside-kafka/franz-go/go.mod
          cache: false
      - uses: actions/cache@v6
        with:
          path: |
            ~/.cache/tabmq
            ~/.cargo/registry
            target
          key: ${{ runner.os }}-${{ hashFiles('Cargo.lock', 'ruff.toml', 'scripts/lib/releases.mjs', 'scripts/lib/tools.mjs') }}
      # Root installs only the system packages. The other tools go into folders that the tests must be able to write to.
      - run: sudo "$(command -v node)" scripts/setup.mjs system
        if: runner.os == 'Linux'
      - run: .ci/run

  # What `make test-more` runs beyond .ci/run.
  more:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest]
        steps:
          - clients bugs later-seeds
          - build trunk wasm-firefox runtimes
          - build native-lab tests-more
          - build native-lab tests-tools
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    env:
      TABMQ_TEST_PROFILE: release
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: rustup default 1.100
      # Without Java, Python or Go, tests would be skipped, which fails the run.
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - name: Install Maven 3.10
        run: |
          curl -fsSL https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/3.10.3/apache-maven-3.10.3-bin.tar.gz | tar -xz -C "$RUNNER_TEMP"
          echo "$RUNNER_TEMP/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - uses: actions/setup-go@v7
        with:
          go-version-file: tests/clients/frameworks/apps/sarama/go.mod
          cache: false
      - run: sudo "$(command -v node)" scripts/setup.mjs system
        if: runner.os == 'Linux'
      - run: make setup
      - run: npm test ${{ matrix.steps }}

  # The README's commands, each system's own shell, and the quick build, which .ci/run leaves out.
  readme:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: rustup default 1.100
      - run: npm test
      - run: cargo test --target wasm32-unknown-unknown
      # Runs `npm start` in a new clone, until every part is served.
      - run: node --test tests/scripts/clone.test.mjs
      - run: npm run build
      - run: node --test tests/package/packed-command.test.mjs

  licences:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          rust-version: '1.100'

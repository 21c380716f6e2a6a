# Each step of .ci/run in its own job, and the README's commands and the integration tests on each system.
name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  list-steps:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        shell: node {0}
        run: |
          import(`${process.env.GITHUB_WORKSPACE}/scripts/steps.js`).then(({ ciStages }) => {
            const names = ciStages.flat().map(({ name }) => name);
            require("node:fs").appendFileSync(process.env.GITHUB_OUTPUT, `names=${JSON.stringify(names)}\n`);
          });

  step:
    name: ${{ matrix.step }}
    needs: list-steps
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list-steps.outputs.names) }}
    runs-on: ubuntu-latest
    # The steps run as root: they install Debian packages, and create network namespaces.
    container:
      image: node:20-bookworm
      options: --init --privileged
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # The step `cit` proves the installation itself.
      - if: matrix.step != 'cit'
        run: npm ci
      - run: bash .ci/run ${{ matrix.step }}

  systems:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
        node: [20, 24, 26]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      # Installs and builds, then exits. The integration tests run `npm start` with its console.
      - run: npm start "--" --help
      - run: node build/examples/brewery.js
      - run: npm run demo
      - run: npm cit
      - run: npm run test:integration

# Each step of .ci/run in its own job, and the README's commands, the integration tests and the Python client on each system.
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
  ci:
    uses: ./.github/workflows/steps.yml
    with:
      suite: ci

  systems:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
        node: [20, 24, 26]
        # Only Linux gates a release. Remove this once the other systems have passed.
        exclude:
          - os: ${{ github.ref_type == 'tag' && 'macos-latest' || 'none' }}
          - os: ${{ github.ref_type == 'tag' && 'windows-latest' || 'none' }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      # Installs and builds, then exits. The integration tests run `npm start` with its console.
      - run: npm start "--" --help
      - run: node build/examples/brewery.js
      - run: npm run demo
      - run: npm cit
      - run: npm run test:integration
      # On Linux, the step `python` tests the client.
      - if: runner.os != 'Linux' && matrix.node == 24
        uses: actions/setup-python@v6
        with:
          python-version: "3.14"
      - if: runner.os != 'Linux' && matrix.node == 24
        working-directory: clients/python
        shell: bash
        run: |
          python -m pip install -r tests/requirements.txt .
          python -m pytest -q

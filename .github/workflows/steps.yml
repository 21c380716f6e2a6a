# Runs each step of a suite in scripts/steps.js in its own job.
name: steps

on:
  workflow_call:
    inputs:
      suite:
        description: ci or release
        type: string
        required: true
      names:
        description: Steps, separated by spaces. Empty for the suite's default steps.
        type: string

permissions:
  contents: read

env:
  SUITE: ${{ inputs.suite }}

jobs:
  list-steps:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: list
        shell: node {0}
        env:
          NAMES: ${{ inputs.names }}
        run: |
          const { GITHUB_OUTPUT, GITHUB_WORKSPACE, NAMES = "", SUITE } = process.env;
          import(`${GITHUB_WORKSPACE}/scripts/steps.js`).then(({ defaultNamesOf }) => {
            const names = NAMES.match(/\S+/g) ?? defaultNamesOf(SUITE);
            require("node:fs").appendFileSync(GITHUB_OUTPUT, `names=${JSON.stringify(names)}\n`);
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
      image: node:24-bookworm
      options: --init --privileged
    # Each step also has its own, shorter limit.
    timeout-minutes: 100
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # git and Firefox refuse folders that belong to the runner's user.
      - run: chown -R root . "$HOME"
      - if: inputs.suite == 'release'
        run: apt-get update && apt-get install -y --no-install-recommends iproute2 nftables python3-venv
      # Go builds the current nats-server, and a generated client.
      - if: matrix.step == 'services' || inputs.suite == 'release'
        uses: actions/setup-go@v6
        with:
          go-version-file: test/release/clients/go/go.mod
          cache: false
      - if: matrix.step == 'home-assistant' || matrix.step == 'pythons'
        uses: astral-sh/setup-uv@v7
      - if: matrix.step == 'windows'
        uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # The step `cit` proves the installation itself.
      - if: matrix.step != 'cit'
        run: npm ci
      - run: node scripts/run-steps.js "$SUITE" "$STEP"
        env:
          STEP: ${{ matrix.step }}

# The steps of `npm run test:release`, with new seeds and the newest libraries.
name: release steps

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
    inputs:
      names:
        description: Steps, separated by spaces. Empty for all that a release needs.
        type: string

permissions:
  contents: read

jobs:
  release:
    uses: ./.github/workflows/steps.yml
    with:
      suite: release
      names: ${{ inputs.names }}

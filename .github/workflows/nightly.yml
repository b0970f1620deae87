name: Nightly

on:
  schedule:
    # The PostgreSQL recipe backs up at 02:30 and verifies at 05:00, which would disturb the test of its guide.
    - cron: "17 5 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  release:
    name: Release tier ${{ matrix.shard }}
    strategy:
      fail-fast: false
      matrix:
        shard: [1/6, 2/6, 3/6, 4/6, 5/6, 6/6]
    uses: ./.github/workflows/tests.yml
    with:
      command: npm run test:release -- --shard ${{ matrix.shard }}
      timeout-minutes: 150

  # The release tier has time for only a few of its faults.
  trial:
    name: The whole trial of PostgreSQL
    uses: ./.github/workflows/tests.yml
    with:
      command: SKEP_TRIAL_FAULTS=1-50 npm test -- postgres/trial.test
      timeout-minutes: 150

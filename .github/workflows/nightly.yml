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
    name: Release tier
    uses: ./.github/workflows/tests.yml
    with:
      command: npm run test:release
      # A runner has to download and build all that a developer's machine has cached.
      timeout-minutes: 120

  nightly:
    name: Nightly tier ${{ matrix.shard }}
    strategy:
      fail-fast: false
      matrix:
        shard: [1/10, 2/10, 3/10, 4/10, 5/10, 6/10, 7/10, 8/10, 9/10, 10/10]
    uses: ./.github/workflows/tests.yml
    with:
      command: npm run test:nightly -- --shard ${{ matrix.shard }}
      timeout-minutes: 300

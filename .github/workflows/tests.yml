# Runs a tier of the tests for the other workflows.
name: Tests

on:
  workflow_call:
    inputs:
      command: { type: string, required: true }
      timeout-minutes: { type: number, required: true }

permissions:
  contents: read

jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.timeout-minutes }}
    # The tests install Debian's packages, and create namespaces, cgroups and container engines.
    container:
      image: node:26-bookworm
      options: --privileged --init --cgroupns=host --shm-size=2g
      # An engine cannot keep its layers on the container's own overlay file system.
      volumes: [/tmp, /var/tmp, /var/cache/skep, /var/lib/docker]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # tests build earlier releases
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: git config --system --add safe.directory '*'
      - run: ${{ inputs.command }}

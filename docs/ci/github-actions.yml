# A workflow for a repository that contains holdfast, or is a fork of it: copy it to
# .github/workflows/simulation.yml.  docs/ci/README.md explains the flags.
#
# Values reach the shell through variables only, never by an expression inside a script, where the name of
# a branch could be a command.
name: simulation

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read

env:
  SIM: build/release/bin/holdfast-sim

defaults:
  run:
    # With -e and pipefail.
    shell: bash

jobs:
  # For every change: the plan files of earlier failures, then seeds derived from the commit.
  change:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-latest
    container: gcc:16
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        scenario: [swarm, duel, wipes]
    env:
      SCENARIO: ${{ matrix.scenario }}
    steps:
      - name: Tools of the container
        id: packages
        run: |
          apt-get update && apt-get install -y --no-install-recommends --no-remove python3-pip sudo
          pip install --break-system-packages 'cmake>=4.4'
      - uses: actions/checkout@v4
        with:
          # Also fetch the parent commit, which for a pull request is its base.
          fetch-depth: 2
      - name: Build
        id: build
        run: ./dev build release holdfast-sim
      - name: Failures of earlier runs of this branch
        uses: actions/cache/restore@v4
        with:
          path: holdfast-failures
          key: holdfast-failures-${{ matrix.scenario }}-${{ github.ref }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: holdfast-failures-${{ matrix.scenario }}-${{ github.ref }}-
      - name: Simulate
        run: |
          mkdir -p past holdfast-failures ci/capsules
          find ci/capsules -name '*.plan' -exec cp -t past {} +
          find holdfast-failures -name '*.plan' ! -name '*.small.plan' -exec cp -t past {} +
          touch ci/quarantine.txt
          # A first commit has no parent.
          git -c safe.directory="$PWD" diff --name-only HEAD^ HEAD > changed.txt || : > changed.txt
          "$SIM" run "$SCENARIO" --commit ci --seeds 1000 --budget 10m --failures 10 --shrink \
            --changed changed.txt --first past --quarantine ci/quarantine.txt \
            --junit "holdfast-$SCENARIO.xml" --json "holdfast-$SCENARIO.json" --summary-markdown "$GITHUB_STEP_SUMMARY"
      - name: Failures for later runs of this branch
        # actions/cache would keep nothing of a job that failed.
        if: always()
        uses: actions/cache/save@v4
        with:
          path: holdfast-failures
          key: holdfast-failures-${{ matrix.scenario }}-${{ github.ref }}-${{ github.run_id }}-${{ github.run_attempt }}
      - name: Keep the report, and the plan files of failures
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: change-${{ matrix.scenario }}
          path: |
            holdfast-*.xml
            holdfast-*.json
            holdfast-failures
          if-no-files-found: ignore

  # Every night: many new seeds, on several machines.  They follow from the number of the run, because the
  # commit may be the same as the night before.
  night:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-latest
    container: gcc:16
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        shard: [0, 1, 2, 3, 4, 5, 6, 7]
    env:
      SHARD: ${{ matrix.shard }}
      SHARDS: "8"
    steps:
      - name: Tools of the container
        id: packages
        run: |
          apt-get update && apt-get install -y --no-install-recommends --no-remove python3-pip sudo
          pip install --break-system-packages 'cmake>=4.4'
      - uses: actions/checkout@v4
      - name: Build
        id: build
        run: ./dev build release holdfast-sim
      - name: Play a shard
        run: |
          seeds=200000
          "$SIM" sweep --scenario swarm --shard "$SHARD/$SHARDS" --seed "$((GITHUB_RUN_NUMBER * seeds))" --seeds "$seeds" \
            --budget 4h --out sweep
      - name: Keep the shard
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: shard-${{ matrix.shard }}
          path: sweep

  night-report:
    needs: night
    if: always() && github.event_name == 'schedule'
    runs-on: ubuntu-latest
    container: gcc:16
    timeout-minutes: 60
    steps:
      - name: Tools of the container
        id: packages
        run: |
          apt-get update && apt-get install -y --no-install-recommends --no-remove python3-pip sudo
          pip install --break-system-packages 'cmake>=4.4'
      - uses: actions/checkout@v4
      - name: Build
        id: build
        run: ./dev build release holdfast-sim
      - uses: actions/download-artifact@v4
        with:
          path: shards
          pattern: shard-*
      - name: Merge
        run: |
          "$SIM" merge shards/* --junit holdfast-night.xml --json holdfast-night.json \
            --summary-markdown "$GITHUB_STEP_SUMMARY"
      - name: Keep the report, and the plan files of failures
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: night
          path: |
            holdfast-night.*
            shards/*/capsules
          if-no-files-found: ignore

name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: simulator, arguments: --soak 1h }
          - { name: histories, arguments: --long 5m Histories }
          - { name: model, arguments: --long 2m Model }
          - { name: releases, arguments: --long Releases }
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: node:26-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: bash ./test.sh ${{ matrix.arguments }}
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.name }}
          path: Harper.Tests/bin/results

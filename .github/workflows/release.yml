# Attaches the packages to the release of a tag. It publishes nothing to npm (see CONTRIBUTING.md).
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the version of the Debian packages follows from the tag
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - name: Compare the tag with the version
        run: |
          expected="v$(node --print 'require("./package.json").version')"
          if [ "$GITHUB_REF_NAME" != "$expected" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but package.json needs $expected"
            exit 1
          fi
      - name: Build the packages
        run: |
          npm run package -- --arch amd64
          npm run package -- --arch arm64 --only deb
          cd dist/packages
          sha256sum -- *.tgz *.deb > SHA256SUMS
      - name: Try the packages
        run: |
          npm install --global --prefix "$RUNNER_TEMP/npm" ./dist/packages/*.tgz
          "$RUNNER_TEMP/npm/bin/skep" docs install
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends ./dist/packages/*_amd64.deb
          /usr/bin/skep docs install
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: dist/packages/

  # Only this job may write to the repository, and it runs no code of the libraries.
  attach:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - name: Attach the packages to the release
        run: |
          if gh release view "$GITHUB_REF_NAME" > /dev/null 2>&1; then
            gh release upload "$GITHUB_REF_NAME" --clobber ./*
          else
            gh release create "$GITHUB_REF_NAME" --verify-tag --title "Skep ${GITHUB_REF_NAME#v}" \
              --notes "Read CHANGELOG.md before you upgrade." ./*
          fi

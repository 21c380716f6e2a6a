# Publishes a tagged version to npm and PyPI, and its manual to GitHub Pages. CONTRIBUTING.md has the set-up.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  pack:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      # npm accepts provenance only if the package names the repository that built it.
      - run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm ci
      - name: Check that both packages, the command and the changelog have the tag's version
        run: |
          set -x
          version=${GITHUB_REF_NAME#v}
          test "$(node -p 'require("./package.json").version')" = "$version"
          grep -Fx "version = \"$version\"" clients/python/pyproject.toml
          test "$(node dist/cli/main.js --version)" = "$version"
          test "$(grep -m 1 '^## ' CHANGELOG.md)" = "## $version"
      - run: node scripts/pack.js "$RUNNER_TEMP"
      - uses: actions/upload-artifact@v7
        with:
          name: package
          path: ${{ runner.temp }}/plexo.tgz
          if-no-files-found: error
      - name: Link the page on PyPI to this version's manual and source
        run: |
          cat >> clients/python/pyproject.toml <<END

          [project.urls]
          Documentation = "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/docs/python.md"
          Source = "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
          END
      - run: pipx run build --outdir "$RUNNER_TEMP/python" clients/python
      - uses: actions/upload-artifact@v7
        with:
          name: python-package
          path: ${{ runner.temp }}/python
          if-no-files-found: error
      - run: npm run docs
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/api
          retention-days: 30

  test:
    needs: pack
    uses: ./.github/workflows/test.yml

  # Separate jobs, so that no dependency runs with the permission to publish.
  npm:
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 10
    environment: npm
    permissions:
      id-token: write
    steps:
      # Trusted publishing needs npm 11.5.1 or later.
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: actions/download-artifact@v8
        with:
          name: package
      - name: Publish, unless the version exists
        run: |
          version=${GITHUB_REF_NAME#v}
          if [ "$(npm view "plexo@$version" version)" = "$version" ]; then
            echo "::notice::plexo $version is already on npm"
          else
            npm publish ./plexo.tgz --provenance --access public
          fi

  pypi:
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 10
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: python-package
          path: dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          skip-existing: true

  reference:
    needs: npm
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    permissions:
      id-token: write
      pages: write
    steps:
      - id: deploy
        uses: actions/deploy-pages@v5

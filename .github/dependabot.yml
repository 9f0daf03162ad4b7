# The libraries in tests and recipes are left out: the manual names the versions that were tested.
version: 2
updates:
  - package-ecosystem: gomod
    directories: [/, /scripts/release]
    schedule:
      interval: weekly
    groups:
      go:
        update-types: [minor, patch]
    ignore: # DEPENDENCIES.md says why these are held back
      - dependency-name: github.com/hashicorp/raft
        versions: ['>= 1.8']
      - dependency-name: github.com/hashicorp/go-metrics
        versions: ['>= 0.7']

  - package-ecosystem: npm
    directories: [/.ci/lint, /registry/client/js, /scripts/noble]
    schedule:
      interval: monthly

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly

name: ftest
on: [push, pull_request]
jobs:
  ftest:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - run: sudo apt-get update && sudo apt-get install -y postgresql redis-server
      # The simulator needs user namespaces.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: npm ci
      - run: npx --no -- vitest run faults.test.ts
      - run: npx --no -- ftest explore my-app --for 300
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: ftest, path: store/ }

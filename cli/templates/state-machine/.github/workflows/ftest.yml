name: ftest
on: [push, pull_request]
jobs:
  ftest:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - run: npm ci
      - run: npx --no -- ftest my-protocol --nemesis partition,kill --for 5m
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: ftest, path: store/ }

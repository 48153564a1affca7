name: ftest
on: [push, pull_request]
jobs:
  ftest:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - run: npm ci
      # Edit: build the service here.
      - run: npx --no -- ftest my-service --nemesis partition,packet,kill --time-limit 300
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: ftest, path: store/ }

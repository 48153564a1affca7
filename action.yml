name: ftest
description: Injects faults into a distributed system and checks its consistency.
inputs:
  run:
    description: "The arguments for ftest, such as: raft --nemesis partition,kill --for 5m. They are split at spaces, and quotes are not supported."
    required: true
  test:
    description: The test command for races or replay, such as pytest tests/api. It is passed as --test, and may contain spaces and quotes.
    default: ""
  harvest:
    description: The test suite's command for races or replay, such as python manage.py test. It is passed as --harvest.
    default: ""
  working-directory:
    description: The project folder that contains ftest.cluster.yaml or ftest.config.ts.
    default: .
  artifact:
    description: The name of the artifact that stores the reports. In a matrix, the default is followed by the job's name and index. Leave it empty to upload nothing.
    default: ftest
  cache:
    description: Whether races and explore --continue keep the state for their next search and the migrated data in GitHub's cache.
    default: "true"
outputs:
  exit-code:
    description: "0 valid, 1 invalid, 2 unknown, 254 bad arguments or input, 255 ftest itself failed."
    value: ${{ steps.ftest.outputs.exit-code }}
runs:
  using: composite
  steps:
    - id: plan
      if: ${{ inputs.cache == 'true' }}
      continue-on-error: true
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        FTEST_RUN: ${{ inputs.run }}
        FTEST_VARIANT: ${{ toJSON(matrix) }} ${{ inputs.test }} ${{ inputs.harvest }}
      run: bash "$GITHUB_ACTION_PATH/cli/action-cache.sh" plan
    - if: ${{ steps.plan.outputs.key != '' }}
      uses: actions/cache/restore@v5
      with:
        path: ${{ runner.temp }}/ftest-cache/order
        key: ftest-order-${{ steps.plan.outputs.key }}
        restore-keys: |
          ftest-order-${{ steps.plan.outputs.job }}
          ftest-order-${{ steps.plan.outputs.project }}
    - if: ${{ steps.plan.outputs.key != '' }}
      uses: actions/cache/restore@v5
      with:
        path: ${{ runner.temp }}/ftest-cache/data
        key: ftest-data-${{ steps.plan.outputs.key }}
        restore-keys: |
          ftest-data-${{ steps.plan.outputs.job }}
          ftest-data-${{ steps.plan.outputs.project }}
    - id: install
      if: ${{ steps.plan.outputs.key != '' }}
      continue-on-error: true
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        FTEST_RUN: ${{ inputs.run }}
      run: bash "$GITHUB_ACTION_PATH/cli/action-cache.sh" install
    - id: ftest
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        FTEST_RUN: ${{ inputs.run }}
        FTEST_TEST: ${{ inputs.test }}
        FTEST_HARVEST: ${{ inputs.harvest }}
        FTEST_ACTION: ${{ github.action_path }}
      run: |
        read -r -d '' -a words <<< "$FTEST_RUN" || true
        [ -z "$FTEST_TEST" ] || words+=(--test "$FTEST_TEST")
        [ -z "$FTEST_HARVEST" ] || words+=(--harvest "$FTEST_HARVEST")
        finish() {
          echo "exit-code=$1" >> "$GITHUB_OUTPUT"
          exit "$1"
        }
        fail() {
          echo "::error::$1"
          finish 255
        }
        # Prefer the project's ftest, which a workspace may have installed in a parent folder.
        ftest=()
        folder=$PWD
        while [ ${#ftest[@]} = 0 ]; do
          if [ -e "$folder/node_modules/.bin/ftest" ]; then
            # npm installs a link to JavaScript here, and pnpm a shell script.
            ftest=("$folder/node_modules/.bin/ftest")
          elif [ -e "$folder/.pnp.cjs" ] && yarn bin ftest > /dev/null 2>&1; then
            ftest=(yarn run --binaries-only ftest)
          elif [ -z "$folder" ]; then
            ftest=(node "$FTEST_ACTION/dist/cli/main.js")
            [ -e "${ftest[1]}" ] || npm ci --prefix "$FTEST_ACTION" --no-audit --no-fund || fail 'ftest could not be built.'
          fi
          folder=${folder%/*}
        done
        # A launcher that crashes exits with 1, which would mean "invalid".
        "${ftest[@]}" --version > /dev/null || fail 'ftest could not be started.'
        code=0
        "${ftest[@]}" "${words[@]}" || code=$?
        case $code in
          0 | 1 | 2 | 254 | 255) finish "$code" ;;
          *) fail "ftest ended with exit code $code before there was a verdict." ;;
        esac
    # A search with a finding fails the job, and actions/cache itself saves only after a success.
    - id: collect
      if: ${{ always() && steps.plan.outputs.key != '' }}
      continue-on-error: true
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        FTEST_RUN: ${{ inputs.run }}
      run: bash "$GITHUB_ACTION_PATH/cli/action-cache.sh" collect
    - if: ${{ always() && steps.collect.outputs.order == 'true' }}
      uses: actions/cache/save@v5
      with:
        path: ${{ runner.temp }}/ftest-cache/order
        key: ftest-order-${{ steps.plan.outputs.key }}
    - if: ${{ always() && steps.collect.outputs.data == 'true' }}
      uses: actions/cache/save@v5
      with:
        path: ${{ runner.temp }}/ftest-cache/data
        key: ftest-data-${{ steps.plan.outputs.key }}
    - id: artifact
      if: ${{ always() && inputs.artifact != '' }}
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        FTEST_RUN: ${{ inputs.run }}
        FTEST_ARTIFACT: ${{ inputs.artifact }}
        FTEST_JOB_INDEX: ${{ strategy.job-index }}
        FTEST_JOB_TOTAL: ${{ strategy.job-total }}
      run: bash "$GITHUB_ACTION_PATH/cli/action-cache.sh" artifact
    - if: ${{ always() && steps.artifact.outputs.path != '' }}
      uses: actions/upload-artifact@v7
      with:
        name: ${{ steps.artifact.outputs.name }}
        path: ${{ steps.artifact.outputs.path }}
        if-no-files-found: ignore

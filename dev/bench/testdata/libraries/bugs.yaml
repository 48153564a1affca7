# Bugs of npm libraries. After a change, run `npm run docs`.
#
# name      TARGET-REPORT. ftest.config.mjs defines the target, and TARGET.mjs is its server.
# scenario  The name of a target and its scenario in scenarios.mjs, which replace TARGET.
# keepGoing Set if the search must go past findings with a half-open connection, which have another cause.
# report    The published report, if one is known.
# affected  The release of the library, followed by any other packages that the server needs.
# fixed     A version that has the fix, "VERSION with a patch", or "patch" for the affected release. See fixes/NAME.patch.
# hint      The part of the search that was designed for this bug, if there is one.
# symptom   The failure that ftest shows, and the evidence that it is the reported bug.
#
# schedules/NAME.yaml reproduces a bug without a search.

- name: aedes-qos2
  affected: aedes@1.2.0 aedes-persistence@11.0.0 mqtt@5.17.0

- name: bullmq-2464
  hint: second faults in background work
  scenario: bullmq-flows
  keepGoing: true
  report: https://github.com/taskforcesh/bullmq/issues/2464
  affected: bullmq@5.1.1
  fixed: 5.7.2
  symptom: >-
    A child job that stalls twice never fails its parent. It needs `--keep-going`, because a half-open connection has the
    same symptom.

- name: bullmq-2466
  report: https://github.com/taskforcesh/bullmq/issues/2466
  affected: bullmq@5.7.13 ioredis@5.4.1
  fixed: 5.7.14
  symptom: >-
    A worker fails to reconnect after an outage of Redis. It exits, whereas the reported worker stays idle. 5.7.14
    replaces the code that reconnects.

- name: bullmq-4585
  hint: long outages
  report: https://github.com/taskforcesh/bullmq/issues/4585
  affected: bullmq@6.1.2 ioredis@5.11.1
  fixed: 6.9.0
  symptom: Workers take no more jobs after a long outage of Redis. The source of the fixed release cites the report.

- name: drizzle-orm-6114
  hint: recurring resets
  report: https://github.com/drizzle-team/drizzle-orm/issues/6114
  affected: drizzle-orm@0.45.2 pg@8.23.1
  fixed: patch
  symptom: Each failed `BEGIN` leaks a connection, until the pool is empty.

- name: knex-3538
  hint: failures at start-up
  scenario: knex
  report: https://github.com/knex/knex/issues/3538
  affected: knex@0.95.11 pg@8.16.3
  symptom: Two copies that start together insert two lock rows, after which no migration can run.

- name: langchain-9337
  report: https://github.com/langchain-ai/langchainjs/pull/9386
  affected: '@langchain/classic@1.0.2 @langchain/core@1.2.18'
  fixed: 1.0.40
  symptom: Concurrent writes to one key of a `LocalFileStore` leave invalid JSON.

- name: lockfile-4
  report: https://github.com/npm/lockfile/issues/4
  affected: lockfile@0.4.2
  fixed: 1.0.4 with a patch
  symptom: >-
    After a kill, two waiters take over the stale lock, and an update is lost. The patch removes a rarer race that the
    fix left.

- name: lockfile-takeover
  affected: lockfile@1.0.4

- name: nedb-92
  report: https://github.com/louischatriot/nedb/issues/92
  affected: nedb@0.8.9
  fixed: 0.8.13
  symptom: A kill during `loadDatabase`, which rewrites the file in place, loses the stored documents.

- name: node-json-db-484
  report: https://github.com/Belphemur/node-json-db/issues/484
  affected: node-json-db@2.1.1
  fixed: 2.1.3
  symptom: Concurrent pushes lose data. The fixed release adds a lock.

- name: node-persist-31
  report: https://github.com/simonlast/node-persist/issues/31
  affected: node-persist@3.1.0
  fixed: patch
  symptom: Concurrent writes to one key corrupt its file. The write queue of later releases has another bug.

- name: node-persist-queue
  affected: node-persist@4.0.4
  fixed: patch

- name: pg-pool-131
  report: https://github.com/brianc/node-pg-pool/pull/131
  affected: pg-pool@2.0.7 pg@8.23.1 --legacy-peer-deps
  fixed: 2.0.8
  symptom: The process crashes if a connection fails during `pool.query`.

- name: proper-lockfile-121
  report: https://github.com/moxystudio/node-proper-lockfile/issues/121
  affected: proper-lockfile@4.1.2
  fixed: patch
  symptom: After a kill, two waiters take over the stale lock, and an update is lost.

- name: sequelize-14902
  hint: single resets
  scenario: sequelize
  report: https://github.com/sequelize/sequelize/issues/14902
  affected: sequelize@6.37.7 pg@8.16.3
  fixed: patch
  symptom: The `afterCommit` hooks run although `COMMIT` failed.

- name: steno-11
  hint: recurring kills
  report: https://github.com/typicode/steno/issues/11
  affected: steno@0.4.3
  fixed: 0.4.4
  symptom: A queued write is acknowledged before it starts, so a kill loses it.

- name: typeorm-5999
  report: https://github.com/typeorm/typeorm/issues/5999
  affected: typeorm@0.2.25 pg@8.23.1
  fixed: 0.2.45
  symptom: The process crashes if a connection fails while a query runner holds it.

- name: write-file-atomic-22
  report: https://github.com/npm/write-file-atomic/pull/22
  affected: write-file-atomic@2.1.0
  fixed: 2.3.0
  symptom: >-
    Concurrent writes to one file are not serialized, so older contents replace newer ones. The report has the same
    cause, but its symptom is `EPERM` on Windows.

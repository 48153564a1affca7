/**
 * The track record: attempts to find bugs in real releases. docs/track-record.md is generated from this table, and
 * `npm run track-record` repeats its entries.
 */
import { libraryBugs, releaseOf } from './libraries.ts';
import { conda, debian, go, maven, npm, type Release, withJava8 } from './releases.ts';

export interface Entry {
  /** The argument of `npm run track-record`. */
  readonly name: string;
  /** Whether ftest found a published bug, found a bug for which no report is known, or missed a published bug. */
  readonly kind: 'published' | 'unreported' | 'missed';
  /** The system and the symptom. */
  readonly title: string;
  /** A paragraph of Markdown with the source, and the evidence that the finding is the same bug. */
  readonly about: string;
  /** The arguments of `ftest`, without `--program-dir`, or the path of a script that shows the bug without ftest. */
  readonly command: string;
  /** How it was found, if the command does not show that. */
  readonly foundBy?: string;
  /** The part of the search that was written or adjusted with this bug known. */
  readonly tuning?: string;
  readonly affected: Release;
  /** The measured result on the affected release, with the time or the number of runs. */
  readonly onAffected: string;
  /** A release that has the fix, if one can be installed. */
  readonly fixed?: Release;
  /** The measured result on the fixed release, or otherwise a sentence that says why there is none. */
  readonly onFixed: string;
  /** The command that finds the bug in the simulator, and its measured result. */
  readonly simulated?: { readonly command: string; readonly result: string };
}

export const isScript = (command: string): boolean => command.endsWith('.mjs');

export const nats = (version: string): Release => go('nats-server', version, 'github.com/nats-io/nats-server/v2');
const redis = (version: string): Release => conda('redis', version, 'redis-server');
export const postgres = (version: string): Release => conda('postgresql', version);
export const oldEtcd = conda('etcd', '3.4.3');
/** etcd's modules have `replace` directives, which `go install` refuses. */
export const builtEtcd = (version: string): Release => ({
  name: 'etcd',
  version,
  origin: 'its Go module',
  script: `go mod init build && go get go.etcd.io/etcd/server/v3@v${version} && CGO_ENABLED=0 go build -mod=mod -o bin/etcd go.etcd.io/etcd/server/v3`,
});
const newEtcd = builtEtcd('3.6.18');
const etcdSearch = 'explore etcd --runtime sim --seed 1 --for 2m --keep-going';
const longEtcdSearch = 'explore etcd --runtime sim --seed 1 --for 10m --keep-going';
export const raftStore: Release = {
  name: 'hashicorp-raft',
  version: '1.7.3',
  origin: 'its Go module',
  script:
    'cp "$SOURCES/hashicorp-raft/main.go" . && go mod init store && go get github.com/hashicorp/raft@v1.7.3 github.com/hashicorp/raft-boltdb/v2@v2.3.1 && CGO_ENABLED=0 go build -mod=mod -o bin/raft-store',
};
const snapshotLoop =
  'hraft --runtime sim --config dev/track-record/hashicorp-raft/ftest.config.ts --schedule dev/track-record/hashicorp-raft/snapshot-loop.yaml --seed 2';
const antietcd = npm('antietcd', '1.3.1');
const libraryRelease = (name: string): Release => releaseOf(libraryBugs.find((bug) => bug.name === name)!);
const mariadb = debian('mariadb', '10.11', [
  'mariadb-server',
  ...['mariadb-server-core', 'mariadb-client', 'mariadb-client-core', 'mariadb-backup', 'galera-4', 'socat'],
]);

const noFix = 'No fixed release is known.';

export const entries: readonly Entry[] = [
  {
    name: 'postgres-serializable',
    kind: 'published',
    tuning: 'the length of contention runs',
    title: 'PostgreSQL: serializable transactions are not serializable',
    about: `Two or three transactions at the serializable level form a cycle with two anti-dependencies (G2-item), of which
      at least one is on a newly inserted row. [Jepsen](https://jepsen.io/analyses/postgresql-12.3) reported such cycles in
      12.3, and PostgreSQL's developers traced them to the conflict detection for new rows.`,
    command: 'explore postgres --runtime namespace --for 10m',
    affected: postgres('12.3'),
    onAffected:
      'found in the first run of 3 of 3 searches. Within the default budget, a finding shrank to 3 s without faults, which reproduced it in 1 of 3 runs.',
    fixed: postgres('13.2'),
    onFixed: 'no violation in a search of five CPU minutes and 17 runs.',
    simulated: {
      command: 'explore postgres --runtime sim --seed 1 --for 10m',
      result: '`explore` found it.',
    },
  },
  {
    name: 'etcd-14370',
    kind: 'published',
    tuning: 'the situations',
    title: 'etcd: a single member loses acknowledged writes',
    about: `A cluster of one member acknowledges a write before its log is synced
      ([issue 14370](https://github.com/etcd-io/etcd/issues/14370)), and a power failure during that sync loses it.
      [This schedule](examples/etcd-early-ack.yaml) shows it with one fault.`,
    command: 'explore etcd --runtime namespace --for 10m',
    affected: oldEtcd,
    onAffected:
      'found in 2 of 3 searches, after 10 runs each; the third ended at `etcd-18089`. One finding shrank to a single power failure, which reproduced it in 3 of 5 runs. The schedule reproduced it in 4 of 4.',
    fixed: newEtcd,
    onFixed:
      "no violation in a search of five CPU minutes and 17 runs. The schedule was valid in 3 of 3 runs of Debian's 3.4.23.",
    simulated: {
      command: 'explore etcd --runtime sim --seed 1 --for 5m',
      result:
        '`explore` found it. It shrinks to one power failure, and names the write to the log that was not synced.',
    },
  },
  {
    name: 'etcd-14685',
    kind: 'published',
    tuning: 'the situations',
    title: 'etcd: a crash during a defragmentation makes a member diverge',
    about: `A defragmentation commits pending writes without the index of the last applied entry, so a member that crashes
      then applies them twice ([issue 14685](https://github.com/etcd-io/etcd/issues/14685)). The finding is a kill during
      a defragmentation, after which that member's digest differs.`,
    command: etcdSearch,
    affected: builtEtcd('3.5.2'),
    onAffected: 'found in 3 of 3 searches.',
    fixed: builtEtcd('3.5.6'),
    onFixed: 'the three runs that fail on 3.5.2 are valid.',
    simulated: {
      command: etcdSearch,
      result:
        'it shrinks to one defragmentation and one kill, whose window opens with the first commit of the defragmentation.',
    },
  },
  {
    name: 'etcd-18089',
    kind: 'published',
    tuning: 'the period of repeated operations',
    title: 'etcd: a watch skips a delete after a compaction',
    about: `A watch that resumes at the compaction revision misses a delete at that revision
      ([issue 18089](https://github.com/etcd-io/etcd/issues/18089)). Every skipped event was such a delete. The attribution
      rests on etcd's table of bugs, its changelog, and its source. Debian's 3.4.23 is affected too.`,
    command:
      'etcd --runtime namespace --workload watch --nodes 1 --concurrency 6 --time-limit 10 --nemesis operation --operation compact --seed 2',
    affected: oldEtcd,
    onAffected:
      'found in 3 of 4 runs with the seeds 1 to 4, each with 10 s of load. `explore` found it in 1 of 3 searches, after 8 runs; the others ended at `etcd-14370`.',
    fixed: newEtcd,
    onFixed: 'valid in 4 of 4 runs.',
    simulated: {
      command: 'explore etcd --runtime sim --seed 1 --for 20m --keep-going',
      result: '`explore` found it in repeated operations.',
    },
  },
  {
    name: 'etcd-15220',
    kind: 'published',
    tuning: 'the situations',
    title: 'etcd: a progress notification overtakes events',
    about: `A requested progress notification arrives before the events that it covers
      ([issue 15220](https://github.com/etcd-io/etcd/issues/15220)). The attribution rests on etcd's table of bugs, its
      changelog, and its source. Clients request such notifications only with \`progress=requested\`, which a search in the
      simulator sets in some runs.`,
    command:
      'etcd --runtime namespace --workload watch --nodes 1 --concurrency 4 --time-limit 5 --target-option progress=requested --seed 1',
    affected: oldEtcd,
    onAffected: 'found in 1 of 1 runs, with 5 s of load.',
    fixed: newEtcd,
    onFixed: 'valid in 1 of 1 runs.',
    simulated: {
      command: longEtcdSearch,
      result: '`explore` found it. It shrinks to seven ops and no fault.',
    },
  },
  {
    name: 'etcd-15271',
    kind: 'published',
    tuning: 'a situation was written for it',
    title: 'etcd: a watch goes back in time after a partition',
    about: `A member that catches up from a snapshot sends old events to its watches
      ([issue 15271](https://github.com/etcd-io/etcd/issues/15271)). n3 logs \`restored mvcc store\`, and a watch there goes
      from revision 186 back to 3.`,
    command: 'etcd --runtime namespace --schedule docs/examples/etcd-lagging-watch.yaml --seed 1',
    affected: oldEtcd,
    onAffected: 'found in 1 of 1 runs, which took 71 s.',
    fixed: newEtcd,
    onFixed: 'valid in 1 of 1 runs, in which the member also applied a snapshot.',
    simulated: {
      command: longEtcdSearch,
      result: '`explore` found it in the catch-up after an isolation.',
    },
  },
  {
    name: 'nats-6888',
    kind: 'published',
    tuning: 'a preset was written for it',
    title: 'NATS: kills delete a stream',
    about: `After all servers are killed, they restore the stream and then delete it, with every acknowledged message.
      Clients get "no responders" and "stream not found" from then on, and the next start restores nothing. Jepsen reported
      these symptoms as [issue 6888](https://github.com/nats-io/nats-server/issues/6888), and
      [names 2.10.23](https://jepsen.io/analyses/nats-2.12.1) as the fix. Without a preset for it, a search of ten minutes missed it.`,
    command: 'explore nats --runtime namespace --for 10m',
    affected: nats('2.10.22'),
    onAffected: 'found in the second run of one search, within 150 s.',
    fixed: nats('2.10.23'),
    onFixed:
      'no violation in a search of 5 minutes and 9 runs, nor in one run with `--nemesis kill --kill all` that fails on 2.10.22.',
    simulated: {
      command: 'explore nats --runtime sim --seed 1 --for 2m',
      result: '`explore` found it in the recovery of all nodes. That run is valid on 2.10.23.',
    },
  },
  {
    name: 'zookeeper-4925',
    kind: 'published',
    tuning: 'the nodes of overlapping outages',
    title: 'ZooKeeper: a follower loses committed writes',
    about: `A follower that catches up keeps a gap in its in-memory log. If it becomes the leader, it passes the gap on to
      a follower that is further behind ([ZOOKEEPER-4925](https://github.com/apache/zookeeper/pull/2266)). The schedule
      follows that description. The leader logs that it synchronizes n1 from its \`committedLog\`, n1 logs a digest
      mismatch, and n1's final read lacks acknowledged elements.`,
    command: 'zookeeper --runtime namespace --schedule docs/examples/zookeeper-stale-leader.yaml --seed 1',
    affected: maven('zookeeper', '3.9.3'),
    onAffected: 'found in 2 of 2 runs, which took about 40 s each.',
    fixed: maven('zookeeper', '3.9.4'),
    onFixed: 'valid in 2 of 2 runs.',
    simulated: {
      command: 'explore zookeeper --runtime sim --seed 1 --for 10m',
      result: `\`explore\` found it in overlapping outages. That run is valid
        on 3.9.4.`,
    },
  },
  {
    name: 'zookeeper-4643',
    kind: 'published',
    tuning: 'the situations',
    title: 'ZooKeeper: a crash during synchronization truncates committed writes',
    about: `A follower stores a new epoch before it has logged the writes that it missed. If it crashes then, it wins the
      next election and makes the others truncate those writes
      ([ZOOKEEPER-4643](https://github.com/apache/zookeeper/pull/2028)). The schedule follows that description, with a slow
      disk and \`maxBatchSize=1\` to widen the window. n2 logs \`Truncating log to get in sync with the leader\`, and 92
      acknowledged elements are lost. [ZOOKEEPER-4646](https://github.com/apache/zookeeper/pull/1993) and
      [ZOOKEEPER-4785](https://github.com/apache/zookeeper/pull/2111) concern the same asynchronous logging, so the three
      count once.`,
    command: 'zookeeper --runtime namespace --schedule docs/examples/zookeeper-unsynced-epoch.yaml --seed 1',
    affected: maven('zookeeper', '3.9.1'),
    onAffected:
      'found in 1 of 1 runs, which took 44 s. With real processes, `explore` missed it in 10 minutes and 20 runs.',
    fixed: maven('zookeeper', '3.9.2'),
    onFixed: 'valid in 1 of 1 runs.',
    simulated: {
      command: 'explore zookeeper --runtime sim --seed 1 --for 5m',
      result: `\`explore\` found it, and named the rename of
        \`currentEpoch\` as the cause.`,
    },
  },
  {
    name: 'zookeeper-4882',
    kind: 'published',
    tuning: 'a situation was written for it',
    title: 'ZooKeeper: a disk error leaves a gap in the log',
    about: `A follower applies writes that it has not logged yet. If its sync then fails, it rejoins without ever logging them
      ([ZOOKEEPER-4882](https://github.com/apache/zookeeper/pull/2268)). After its next restart, 3.9.3 lacks those writes, and 3.9.6
      does not start, but logs \`Committed proposal cached out of order\`.`,
    command: 'zookeeper --runtime namespace --schedule docs/examples/zookeeper-disk-error.yaml --seed 1',
    affected: maven('zookeeper', '3.9.6'),
    onAffected: 'found in 1 of 1 runs, which took 220 s. The same schedule shows it on 3.10.0.',
    onFixed: noFix,
    simulated: {
      command: 'explore zookeeper --runtime sim --seed 1 --for 10m --keep-going',
      result:
        '`explore` found it on 3.9.3 and 3.10.0, in the restart after a disk error. On 3.10.0, a node whose gap ended at a new epoch started without the writes.',
    },
  },
  {
    name: 'hashicorp-raft-697',
    kind: 'published',
    title: 'hashicorp/raft: a follower installs a snapshot forever',
    about: `A former leader keeps uncommitted entries beyond its successor's snapshot, rejects the entries that follow, and
      is sent the same snapshot again ([issue 697](https://github.com/hashicorp/raft/issues/697)). The schedule follows that
      description, on a small store that is built with the library.`,
    command: snapshotLoop,
    affected: raftStore,
    onAffected: 'the nodes do not converge, and one keeps logging `Installed remote snapshot`.',
    onFixed: noFix,
    simulated: {
      command: snapshotLoop,
      result:
        'the schedule shows it with one partition and one period of snapshots. Each run is slow, because the loop never idles.',
    },
  },
  {
    name: 'postgres-hang',
    kind: 'unreported',
    title: 'PostgreSQL: the server hangs if its crash recovery fails',
    about: `If a backend crashes and the startup process then fails too, the server neither recovers nor exits. It answers
      "the database system is in recovery mode" until it is stopped, so a supervisor does not restart it. \`explore\` found this
      with failing syncs. To reproduce it without ftest, run \`chmod 0\` on a running server's
      \`pg_wal\`, kill its WAL writer with SIGKILL, and restore the mode. 18.6 keeps running without a startup process, whereas
      12.3 and 15.18 log a failure of the startup process and exit. PostgreSQL's mailing lists were not searched for a report.`,
    command: 'postgres --runtime namespace --schedule docs/examples/postgres-failed-recovery.yaml --seed 1',
    affected: postgres('18.6'),
    onAffected: 'found in 1 of 1 runs of this schedule, and in one of two 30-minute searches.',
    onFixed: noFix,
  },
  {
    name: 'zookeeper-stale-epoch',
    kind: 'unreported',
    title: 'ZooKeeper: a follower cannot start after a kill during its catch-up',
    about: `A follower logs the writes that it has missed before it stores their epoch. If it is killed in between, every later start
      ends with "The current epoch, 1, is older than the last zxid". \`explore\` found this in the simulator, without hints.
      [ZOOKEEPER-2354](https://github.com/apache/zookeeper/pull/1109) reports an inconsistent epoch after a catch-up by snapshot, whereas
      this one is by log. The order of the two writes is the fix of \`zookeeper-4643\`. ZooKeeper's JIRA was not searched for a report.`,
    command: 'zookeeper --runtime namespace --schedule docs/examples/zookeeper-stale-epoch.yaml --seed 1',
    affected: maven('zookeeper', '3.9.6'),
    onAffected: 'found in 1 of 1 runs, which took 60 s. The same schedule was valid on 3.9.1.',
    onFixed: noFix,
  },
  {
    name: 'nats-divergence',
    kind: 'unreported',
    title: 'NATS: replicas diverge',
    about: `After partitions, kills, and pauses, the replicas of a stream settle on different messages, and one lacks an
      acknowledged message. The evidence is the final reads; the cause has not been found in the logs or matched to a fix.`,
    command: 'nats --runtime namespace --nemesis partition,kill,pause --seed 2',
    affected: debian('nats-server', '2.9.10', ['nats-server']),
    onAffected: 'found in 1 of 1 runs, which took 70 s.',
    fixed: nats('2.12.1'),
    onFixed: 'valid in 1 of 1 runs, which does not prove that the bug is fixed.',
  },
  {
    name: 'antietcd-crash',
    kind: 'unreported',
    title: 'antietcd: nodes crash',
    about: `After partitions, kills, or pauses, nodes exit with \`BUG: revision … not locked\`. antietcd's
      [README](https://git.yourcmc.ru/vitalif/antietcd) says that Jepsen tests confirm its consistency.`,
    command: 'antietcd --runtime namespace --workload lock --nemesis partition --time-limit 50',
    affected: antietcd,
    onAffected: 'found in 1 of 1 runs, which took 65 s.',
    onFixed: noFix,
  },
  {
    name: 'nats-refused-update',
    kind: 'unreported',
    title: 'NATS: a refused update is stored',
    about: `A stream's leader is paused and replaced, but keeps its subscription, so both leaders get the next conditional update.
      If the old one wakes before the new one has committed that update, the client first gets its reply, \`wrong last sequence\`.
      The update is then stored, so a client that reads again and retries may apply its change twice. \`explore\` found this in the
      simulator, and the script confirms it without ftest and with default settings.`,
    command: 'dev/track-record/testdata/nats-refused-update.mjs',
    affected: nats('2.15.4'),
    onAffected: '3 of 5 updates were refused and stored.',
    onFixed: noFix,
  },
  {
    name: 'nats-hidden-message',
    kind: 'unreported',
    title: 'NATS: a pull consumer hides messages',
    about: `If the first delivery of a message finds that its subscriber has left, the server lowers the message's delivery count below
      zero. The next delivery then counts as a first one again, and lowers the counter of pending messages a second time. Once that counter is 0,
      \`num_pending\` is 0 and a pull with \`no_wait\` gets \`404 No Messages\`, although messages remain. They are not lost, because a pull
      that waits gets them. \`explore\` found this in the simulator with two stalls, and the script confirms it without ftest and with default settings.`,
    command: 'dev/track-record/testdata/nats-hidden-message.mjs',
    affected: nats('2.10.23'),
    onAffected: '5 of 5 consumers hid a message.',
    onFixed: 'The source of 2.15.4 no longer lowers the count below zero. That release was not run.',
  },
  {
    name: 'antietcd-stale-read',
    kind: 'unreported',
    title: 'antietcd: split brain and stale reads',
    about: `With \`election_timeout=2000\`, two nodes lead at once, and a node serves a stale read despite \`stale_read=0\`.
      antietcd concatenates the argument with the heartbeat interval as text, and uses the result as the leadership timeout.
      An isolated leader therefore continues for more than an hour, or until a write fails.`,
    command:
      'antietcd --runtime namespace --target-option election_timeout=2000 --nodes 5 --nemesis partition --partition primaries --nemesis-interval 15 --reads 99 --key-count 1 --time-limit 50 --seed 2',
    affected: antietcd,
    onAffected: 'a stale read in 1 of 1 runs, which took 95 s.',
    onFixed: noFix,
  },
  {
    name: 'antietcd-locks',
    kind: 'unreported',
    title: 'antietcd: a full restart loses locks',
    about: `When all nodes are killed, locks with one-hour leases disappear, and two clients hold the same lock. The source
      deliberately keeps leased keys only in memory, but the README does not mention this.`,
    command:
      'antietcd --runtime namespace --workload lock --nemesis kill --kill all --nemesis-interval 5 --concurrency 30 --rate 10 --time-limit 30 --seed 1',
    affected: antietcd,
    onAffected: 'found in 1 of 1 runs, which took 41 s.',
    onFixed: noFix,
  },
  {
    name: 'aedes-qos2',
    kind: 'unreported',
    title: 'aedes: QoS 2 messages are lost',
    about: `If the broker reads several PUBREC packets of a persistent session at once, it sends one PUBREL twice and omits
      another, so MQTT.js never delivers that message. \`outgoingUpdate\` in aedes-persistence 11.0.0 takes any two PUBREL
      packets for the same one. \`explore\` found this in the simulator, and the script confirms it without ftest.`,
    command: 'dev/track-record/testdata/aedes-qos2.mjs',
    affected: libraryRelease('aedes-qos2'),
    onAffected: 'the subscriber received 181 of 200 messages in 3 of 3 runs.',
    onFixed: noFix,
  },
  {
    name: 'node-persist-queue',
    kind: 'unreported',
    title: 'node-persist: an acknowledged value is never written',
    about: `If \`setItem\` is called while an earlier value of its key is being written, the write queue resolves both calls
      and discards the later value. \`explore\` found this in the simulator, and the script confirms it without ftest.`,
    command: 'dev/track-record/testdata/node-persist-queue.mjs',
    affected: libraryRelease('node-persist-queue'),
    onAffected: 'the earlier value was stored in 3 of 3 runs.',
    onFixed: noFix,
  },
  {
    name: 'lockfile-takeover',
    kind: 'unreported',
    title: 'lockfile: two waiters take over a stale lock',
    about: `If the file that guards a takeover disappears before a waiter's \`stat\`, the waiter sets \`opts.stale\` to false, and
      then treats the new lock as stale too. \`explore\` found this in the simulator. The script confirms it without ftest,
      by delaying that \`stat\`. Without a delay, 2,000 takeovers did not show it.`,
    command: 'dev/track-record/testdata/lockfile-takeover.mjs',
    affected: libraryRelease('lockfile-takeover'),
    onAffected: 'both waiters got the lock in 3 of 3 runs.',
    onFixed: noFix,
  },
  {
    name: 'nats-7549',
    kind: 'missed',
    title: 'NATS: a flipped bit loses messages',
    about: `Jepsen lost messages from the middle of a stream by flipping bits on a minority of servers
      ([issue 7549](https://github.com/nats-io/nats-server/issues/7549)). This schedule's bit hits the message block, but no
      final read lacks a message. [Another schedule](#why-they-were-missed) reproduces the loss with a graceful stop and a
      second restart.`,
    command: 'nats --runtime namespace --schedule docs/examples/nats-damaged-block.yaml',
    affected: nats('2.12.1'),
    onAffected: 'valid in 1 of 1 runs, and in one run with 12 random bit flips and truncations.',
    onFixed: noFix,
  },
  {
    name: 'redis-10737',
    kind: 'missed',
    title: 'Redis: a power failure undoes the rename of a manifest',
    about: `Redis did not sync the folder after it renamed the manifest of its append-only files
      ([pull request 10737](https://github.com/redis/redis/pull/10737)). ftest's
      [disk model](reference/faults.md#disk-faults) follows ext4, on which a sync of a newer file also persists earlier
      renames, and Redis syncs such a file before it acknowledges a write. [A schedule](#why-they-were-missed) reproduces the
      loss with \`--disk-model posix\`.`,
    command:
      'redis --runtime namespace --nodes 1 --workload set --target-option appendfsync=always,auto-aof-rewrite-min-size=4096 --nemesis lose-unfsynced --nemesis-interval 3 --time-limit 20 --seed 1',
    affected: redis('7.0.0'),
    onAffected: 'valid in 1 of 1 runs, with four power failures.',
    fixed: redis('7.0.4'),
    onFixed: 'valid in 1 of 1 runs.',
  },
  {
    name: 'galera-38977',
    kind: 'missed',
    title: 'Galera: read skew despite snapshot isolation',
    about: `Jepsen occasionally saw G-single in MariaDB 12.2.2 with pauses
      ([MDEV-38977](https://jira.mariadb.org/browse/MDEV-38977)). It is not known whether the older release here is affected.`,
    command:
      'explore galera --runtime namespace --workload list-append --target-option innodb_snapshot_isolation=ON --for 4m',
    affected: mariadb,
    onAffected:
      'only write skew, which snapshot isolation permits, in a search of 10 runs, and in two runs with chosen options.',
    onFixed: noFix,
  },
  {
    name: 'cassandra-12126',
    kind: 'missed',
    title: 'Cassandra: serial reads are not linearizable',
    about: `A serial read, or a lightweight transaction whose condition fails, does not cancel a write that only a minority has
      accepted ([CASSANDRA-12126](https://issues.apache.org/jira/browse/CASSANDRA-12126)). That write timed out for its
      client, and the checker lets such a write take effect at any later time, so most occurrences look legal.`,
    command:
      'cassandra --runtime namespace --nemesis partition,packet --nemesis-interval 3 --key-count 1 --rate 30 --time-limit 90 --seed 1',
    affected: withJava8(maven('cassandra', '3.11.9')),
    onAffected: 'valid in 1 of 1 runs, in which 156 ops had an unknown outcome.',
    onFixed: 'The fixed release, 3.11.10, has not been run.',
  },
];

import type { FaultName } from '../../../node-contract/fault.ts';
import type { Guarantee } from '../../../node-contract/system.ts';
import { systemOf } from '../../shared/disk-fault-handling.ts';
import { untoleratedDamage } from '../../shared/machines/guarantees.ts';
import { steadyFaults } from '../../shared/steady-faults.ts';
import { paxos } from '../paxos/system.ts';
import { bugs } from './bugs.ts';
import { correct } from './config.ts';
import { invariants } from './invariants.ts';
import { LockService } from './lock-service.ts';

/** The faults under which leases stay safe. Clock jumps are included because they do not change a clock's rate. */
const leaseSafeFaults: readonly FaultName[] = [...steadyFaults, 'bump', 'strobe', 'misdirect', 'bitflip'];

/** The largest difference between two clock rates under `drift`, which makes a clock up to 5% fast or slow. */
const driftPercentMax = 11;

/** The largest difference between two clock rates without any fault. */
const naturalDriftPpm = 100;

function guaranteesWith(options: Readonly<Record<string, string>>): readonly Guarantee[] {
  const always = (property: string): Guarantee => ({ property, under: 'all', except: untoleratedDamage });
  const percent = Number(options['clock-drift'] ?? correct.clockDriftPercent);
  const toleratesDrift = percent >= driftPercentMax;
  const byLease = (property: string): Guarantee => ({
    property,
    under: toleratesDrift ? [...leaseSafeFaults, 'drift'] : leaseSafeFaults,
    driftPpmMax: percent * 10_000 - naturalDriftPpm,
    except: `clock rates that differ by ${percent}% or more`,
  });
  const leaseGuarantee = options.leases === 'ignored' ? always : byLease;
  return [
    ...['exclusion-by-sequencer', 'recovery', 'invariants'].map(always),
    ...['exclusion-by-lease', 'linearizable', 'causal'].map(leaseGuarantee),
  ];
}

export const lockService = systemOf(LockService, {
  name: 'lock-service',
  summary: 'Chubby on Multi-Paxos: locks with sequencers and leases, and small cached files.',
  sources: [
    'Mike Burrows: The Chubby lock service for loosely-coupled distributed systems (OSDI 2006)',
    ...paxos.sources,
  ],
  services: ['fencing', 'register'],
  defaultWorkload: 'fencing',
  configure: () => correct,
  bugs,
  toleratesDiskDamage: true,
  trustsClocks: true,
  options: [
    {
      name: 'leases',
      values: ['trusted', 'ignored'],
      summary: 'Whether clients rely on leases to cache files and to use resources that do not check sequencers.',
      field: 'leases',
    },
  ],
  tuningParameters: [
    {
      name: 'lease-ms',
      summary: 'milliseconds that the master keeps a session without a KeepAlive',
      field: 'leaseMs',
      default: correct.leaseMs,
      min: 500,
      // A write to a file that a partitioned node has cached waits for the lease, so this must stay below
      // `servesMajority`.
      max: 5000,
    },
    {
      name: 'grace-ms',
      summary: 'milliseconds after its lease expires that a client abandons its session',
      field: 'graceMs',
      default: correct.graceMs,
      min: 0,
      max: 60_000,
    },
    {
      name: 'clock-drift',
      summary: 'tolerated difference in clock rates, in percent; clients shorten their leases by it',
      field: 'clockDriftPercent',
      default: correct.clockDriftPercent,
      min: 1,
      max: 50,
    },
    ...(paxos.tuningParameters ?? []),
  ],
  invariants,
  servesMajority: { afterMs: 8000 },
  guarantees: guaranteesWith({}),
  guaranteesWith,
  ...(paxos.countedCoveragePoints === undefined ? {} : { countedCoveragePoints: paxos.countedCoveragePoints }),
  triggers: paxos.triggers ?? [],
  coveragePoints: {
    ...paxos.coveragePoints,
    'epoch-begun': 'A new master began its epoch (§2.9).',
    'session-expired': 'The master ended a session whose lease had expired (§2.8).',
    'session-lost': 'A client learned that its session had ended.',
    'session-given-up': 'A client abandoned its session because no master replied within the grace period (§2.8).',
    jeopardy: "A client's local lease expired, which put its session in jeopardy (§2.8).",
    safe: 'A session in jeopardy was renewed (§2.8).',
    'read-from-cache': 'A client read a file from its cache (§2.7).',
  },
});

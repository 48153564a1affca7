/** Long histories of correct stores in which one request in a hundred times out. Half of those take effect. */
import { etcdServer, type Request } from '../models/testing/etcd-server.ts';

/** Returns a random integer below its argument. */
type Below = (limit: number) => number;

interface Timed<Input, Output> {
  readonly input: Input;
  /** Undefined after a timeout. */
  readonly output: Output | undefined;
  readonly call: number;
  readonly end: number;
}

/** The nth request takes effect at time 100 + 10 n, and overlaps about four others. */
function timed<Input, Output>(
  ops: number,
  below: Below,
  next: (n: number) => Input,
  execute: (input: Input) => Output,
) {
  return Array.from({ length: ops }, (_, n): Timed<Input, Output> => {
    const [input, fate] = [next(n), n === 0 ? 2 : below(200)];
    const output = fate === 0 ? undefined : execute(input);
    return {
      input,
      output: fate === 1 ? undefined : output,
      call: 99 + 10 * n - below(25),
      end: 101 + 10 * n + below(25),
    };
  });
}

/** Transactions on five registers with five values, as JSON lines. */
export function multiRegisterText(ops: number, below: Below): string {
  type Micro = readonly [f: string, key: number, value: number | null];
  const held: number[] = [];
  const micro = (): Micro => (below(2) === 0 ? ['r', below(5), null] : ['w', below(5), below(5)]);
  const execute = (micros: readonly Micro[]): Micro[] =>
    micros.map(([f, key, value]) => {
      if (value !== null) held[key] = value;
      return [f, key, held[key] ?? null];
    });
  return timed(ops, below, () => Array.from({ length: 1 + below(3) }, micro), execute)
    .flatMap(({ input, output, call, end }, process) => [
      { process, time: call, type: 'invoke', f: 'txn', value: input },
      { process, time: end, type: output === undefined ? 'info' : 'ok', f: 'txn', value: output ?? input },
    ])
    .sort((a, b) => a.time - b.time)
    .map((op) => JSON.stringify(op))
    .join('\n');
}

/** Puts, deletes, ranges, leases, and compactions on ten keys, in the format of etcd's robustness tests. */
export function etcdText(ops: number, below: Below): string {
  const state = etcdServer.initial();
  const next = (n: number): Request => {
    const [Key, kind, LeaseID] = [`k${below(10)}`, n === 0 ? 0 : below(20), state.leases.at(-1) ?? 0];
    const Revision = Math.max(1, state.revisions.length - below(50));
    const Range = { Start: Key, End: below(2) === 0 ? '' : 'l', Limit: 0, KeysOnly: false };
    if (kind < 7) return { Type: 'range', Range: { ...Range, Revision: kind < 5 ? 0 : Revision } };
    if (kind === 7) return { Type: 'compact', Compact: { Revision } };
    if (kind === 8 && LeaseID === 0) return { Type: 'leaseGrant', LeaseGrant: { LeaseID: n } };
    if (kind === 8) return { Type: 'leaseRevoke', LeaseRevoke: { LeaseID } };
    const Put = { Key, Value: { Value: `${n}` }, LeaseID: kind === 19 ? LeaseID : 0 };
    const step =
      kind < 12 ? ({ Type: 'delete-operation', Delete: { Key } } as const) : ({ Type: 'put-operation', Put } as const);
    return { Type: 'txn', Txn: { Conditions: [], OperationsOnSuccess: [step], OperationsOnFailure: [] } };
  };
  return timed(ops, below, next, (request) => etcdServer.execute(state, request))
    .map(({ input, output = etcdServer.timeout, call, end }, ClientId) =>
      JSON.stringify({ ClientId, Input: input, Call: call, Output: output, Return: end }),
    )
    .join('\n');
}

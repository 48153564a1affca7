/** The services built on sharded transactions. Each maps a request to steps, and their results to a reply. */
import type { Body, Json } from '../../../node-contract/message.ts';
import type { ServiceName } from '../../../node-contract/service.ts';
import { bankMachine } from '../../shared/machines/bank.ts';
import { errorReply, type Reply, type Request, type StateMachine } from '../../shared/machines/machine.ts';
import { registerMachine } from '../../shared/machines/register.ts';
import { classifierOf, isScalar, type Scalar } from '../../shared/machines/requests.ts';
import { txnMachine } from '../../shared/machines/txn.ts';
import type { Step } from './steps.ts';

export interface ShardedService {
  readonly service: ServiceName;
  /** Returns the initial contents of all shards. */
  contents(): ReadonlyMap<Scalar, Json>;
  readonly classify: StateMachine['classify'];
  /** Splits a request that `classify` has accepted into single-key steps. `nodeIds` lists the whole cluster. */
  steps(request: Request, nodeIds: readonly string[]): readonly Step[];
  reply(request: Request, results: readonly Json[]): Reply;
  /** Overrides hash placement for keys. */
  ownerOf?(key: Scalar): string;
  /** Returns the name by which clients can later inspect the transaction. */
  nameOf?(request: Request): Scalar;
}

const noContents: ReadonlyMap<Scalar, Json> = new Map();

const register: ShardedService = {
  service: 'register',
  contents: () => noContents,
  classify: registerMachine.classify,
  steps(request) {
    const key = request.key as Scalar;
    if (request.type === 'read') return [['r', key, null]];
    if (request.type === 'write') return [['w', key, request.value!]];
    return [['cas', key, [request.from!, request.to!]]];
  },
  reply({ type, key }, [value]) {
    if (type !== 'read') return { type: `${type}_ok` };
    if (value === null) return errorReply('keyDoesNotExist', `there is no key ${key}`);
    return { type: 'read_ok', value: value! };
  },
};

const txn: ShardedService = {
  service: 'txn',
  contents: () => noContents,
  classify: txnMachine.classify,
  steps: (request) => request.txn as unknown as readonly Step[],
  reply: (request, results) => ({
    type: 'txn_ok',
    txn: (request.txn as unknown as readonly Step[]).map(([f, key], index) => [f, key, results[index]!]),
  }),
};

const bank: ShardedService = {
  service: 'bank',
  contents: () => bankMachine.init() as ReadonlyMap<Scalar, Json>,
  classify: bankMachine.classify,
  steps(request) {
    if (request.type === 'read') return accounts.map((account) => ['r', account, null]);
    const { amount = 0 } = request;
    return [
      ['take', String(request.from), amount],
      ['give', String(request.to), amount],
    ];
  },
  reply({ type }, results) {
    if (type !== 'read') return { type: 'transfer_ok' };
    return { type: 'read_ok', value: Object.fromEntries(accounts.map((account, index) => [account, results[index]!])) };
  },
};

const accounts: readonly string[] = [...(bankMachine.init() as ReadonlyMap<string, number>).keys()];

const isListOfNames = (value: unknown): boolean =>
  Array.isArray(value) && value.every((name) => typeof name === 'string');

/** Gives every node one step per transaction. The keys are unique, so transactions never wait for locks. */
const atomicCommit: ShardedService = {
  service: 'atomic-commit',
  contents: () => noContents,
  classify: classifierOf({
    transact: {
      kind: 'command',
      fields: { txn: isScalar, against: isListOfNames },
      needs: 'txn, a string or a number, and against, the list of the nodes that vote no',
    },
    inspect: { kind: 'query', fields: { txn: isScalar }, needs: 'txn, a string or a number' },
  }),
  steps: ({ txn: name, against }, nodeIds) =>
    nodeIds.map((id) => ['vote', `${id} ${name}`, (against as readonly string[]).includes(id) ? 'no' : 'yes']),
  reply: () => ({ type: 'transact_ok' }),
  ownerOf: (key) => String(key).split(' ')[0]!,
  nameOf: ({ txn: name }) => name as Scalar,
};

export const shardedServices: ReadonlyMap<ServiceName, ShardedService> = new Map(
  [txn, bank, register, atomicCommit].map((offer) => [offer.service, offer]),
);

/** Whether a request asks for a node's vote and decision on a transaction. */
export const isInspection = (request: Body): boolean => request.type === 'inspect';

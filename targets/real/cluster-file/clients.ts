/** Builds the part of a target that talks to its nodes. */

import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { SetUpFailed } from '../../../harness/diagnostics/failures.ts';
import type {
  ClientSetting,
  Endpoint,
  MemberStatus,
  ServerDefinition,
  SystemClient,
  SystemOperation,
} from '../../../harness/systems/server-definition.ts';
import type { TargetDefinition } from '../../../harness/systems/validate-target.ts';
import { checkRequests } from './check-requests.ts';
import { parseClientLine } from './client-line.ts';
import { DataClient } from './data-client.ts';
import { mainRole } from './node-groups.ts';
import type { Values } from './placeholders.ts';
import { guaranteesOf, isSql, workloadsOf } from './promises.ts';
import { describeReply, type ReplyReader } from './replies/reply-reader.ts';
import { registerRequestSecrets } from './request-secrets.ts';
import { Requests } from './requests.ts';
import { splitExpectation } from './set-up/form-cluster.ts';
import { setUpCluster } from './set-up/set-up.ts';
import type { ClientSettings } from './settings.ts';
import type { Source } from './source.ts';
import { setUpTables, transactionalClients } from './transactions.ts';

/** The fields of a target that `clusterClients` provides. */
export type ClusterClients = Required<Pick<TargetDefinition, 'clients' | 'defaultWorkload' | 'setUp'>> &
  Pick<
    TargetDefinition,
    | 'setUpTimeoutMs'
    | 'workloads'
    | 'guarantees'
    | 'status'
    | 'operations'
    | 'recoveryMs'
    | 'followsLeader'
    | 'canDelete'
  >;

export function clientsOf(settings: ClientSettings, source: Source): ClusterClients {
  registerRequestSecrets(settings);
  checkRequests(settings, source);
  const { write, enqueue, leader, operations, recovery } = settings;
  const { kind } = parseClientLine(settings.client);
  const runs = new Runs(settings, source);
  const open = ({ endpoint }: ClientSetting): SystemClient => {
    const { requests, reader } = runs.of(endpoint);
    return new DataClient(requests, reader, endpoint);
  };
  const workloads = workloadsOf(kind, settings);
  return {
    clients: {
      ...(isSql(kind) && needingTables(transactionalClients(kind, settings), runs)),
      ...(write !== undefined && { register: open }),
      ...(enqueue !== undefined && { queue: open }),
    },
    setUp: (endpoints, options) => runs.setUp(endpoints, options),
    // Each step has its own limit, and a better message.
    setUpTimeoutMs: 600_000,
    defaultWorkload: workloads[0]!,
    workloads,
    guarantees: guaranteesOf(kind, settings),
    followsLeader: true,
    canDelete: settings.delete !== undefined,
    ...(leader !== undefined && { status: (endpoint, signal) => statusOf(leader, runs, endpoint, signal) }),
    ...(operations && { operations: Object.entries(operations).map(([name, line]) => operationOf(name, line, runs)) }),
    ...(recovery !== undefined && { recoveryMs: recovery * 1000 }),
  };
}

/** The results of the set-up of one run. */
interface Run {
  readonly requests: Requests;
  readonly reader: ReplyReader;
  /** Why the transactional workloads cannot run, if the search does not need them. */
  readonly tablesFailure: SetUpFailed | undefined;
}

/** Finds the run to which an endpoint belongs, because one target may serve several runs at once. */
class Runs {
  readonly #settings: ClientSettings;
  readonly #source: Source;
  readonly #byEndpoint = new WeakMap<Endpoint, Run>();
  #latest: Run | undefined;

  constructor(settings: ClientSettings, source: Source) {
    this.#settings = settings;
    this.#source = source;
  }

  async setUp(endpoints: readonly Endpoint[], options: Values): Promise<void> {
    const settings = this.#settings;
    const hasMainRole = endpoints.some(({ role }) => role === mainRole);
    const others = hasMainRole ? endpoints.filter(({ role }) => role !== mainRole) : [];
    const called = endpoints.filter((each) => !others.includes(each));
    const requests = new Requests({ settings, source: this.#source }, called, others, options);
    const reader = await setUpCluster(requests);
    this.#latest = { requests, reader, tablesFailure: await tablesFailureOf(requests) };
    for (const endpoint of called) this.#byEndpoint.set(endpoint, this.#latest);
  }

  /** Returns undefined before the end of the set-up, and for a node that clients do not call. */
  find(endpoint: Endpoint): Run | undefined {
    return this.#byEndpoint.get(endpoint);
  }

  /** A load balancer takes no part in the set-up. */
  of(endpoint: Endpoint): Run {
    const run = this.find(endpoint) ?? this.#latest;
    if (run === undefined)
      throw SpecError.invalidDefinition('the clients of clusterClients need its setUp: call it from yours');
    return run;
  }
}

async function tablesFailureOf(requests: Requests): Promise<SetUpFailed | undefined> {
  const { kind, settings } = requests;
  if (!isSql(kind)) return undefined;
  const isOptional = settings.write !== undefined && settings.isolation === undefined;
  try {
    await setUpTables(kind, requests, isOptional ? 0 : undefined);
    return undefined;
  } catch (error) {
    if (isOptional && error instanceof SetUpFailed) return error;
    throw error;
  }
}

function needingTables(clients: ServerDefinition['clients'], runs: Runs): ServerDefinition['clients'] {
  const guarded = Object.entries(clients).map(([service, open]) => [
    service,
    (setting: ClientSetting): SystemClient => {
      const { tablesFailure } = runs.of(setting.endpoint);
      if (tablesFailure !== undefined) throw tablesFailure.withLog([]);
      return open!(setting);
    },
  ]);
  return Object.fromEntries(guarded);
}

function requestsOf(runs: Runs, endpoint: Endpoint): Requests {
  const run = runs.find(endpoint);
  if (run === undefined) throw new Error(`${endpoint.node} takes no requests`);
  return run.requests;
}

async function statusOf(leader: string, runs: Runs, endpoint: Endpoint, signal: AbortSignal): Promise<MemberStatus> {
  const { line, expected } = splitExpectation(leader);
  const { reply } = await requestsOf(runs, endpoint).sendOnce({ name: 'leader', line }, endpoint, signal);
  const primary = expected!.test(describeReply(reply));
  return { role: primary ? 'leader' : 'follower', term: 0, primary };
}

const operationOf = (name: string, line: string, runs: Runs): SystemOperation => ({
  name,
  summary: `Sends the request for ${name}.`,
  async run(endpoint, signal) {
    const { reply } = await requestsOf(runs, endpoint).sendOnce({ name: 'operations', line }, endpoint, signal);
    if (reply.kind !== 'success') throw new Error(describeReply(reply));
  },
});

/** Adapters for the runtimes that cannot run the contract suite's scripts directly. */

import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Decider, Invocation, Runtime, Session } from '../../harness/run/interfaces.ts';
import type { FaultName } from '../../harness/spec/fault.ts';
import { isFaultOp } from '../../harness/spec/fault.ts';
import type { ClusterFaults } from '../../harness/systems/external-cluster.ts';
import type { ClientSetting, Endpoint, SystemClient } from '../../harness/systems/server-definition.ts';
import { type RegisteredSystem, withKind } from '../../harness/systems/target-kind.ts';
import { completeCluster } from '../../harness/systems/validate-cluster.ts';
import { completeTarget } from '../../harness/systems/validate-target.ts';
import { freePorts } from '../real/loopback/free-ports.ts';
import { programRefusalOf } from '../refusals.ts';
import { acceptsConnections } from '../servers/accepts-connections.ts';
import { executePrograms } from '../sim/hosting/execute.ts';
import { runAs } from '../sim/machine/running.ts';
import { puppetService } from './puppet.ts';
import type { ServerSettings } from './puppet-server.ts';

const [clientPort, peerPort] = [80, 81];
const host = '127.0.0.1';

/** Opens a connection for each op. */
const client = ({ endpoint, process, prefix }: ClientSetting): SystemClient => ({
  async invoke(op, signal) {
    const socket = connect({ host: endpoint.host, port: Number(endpoint.address.split(':')[1]), signal });
    const request = { src: `${prefix}c${process}`, dest: endpoint.node, body: puppetService.request(op, 1) };
    socket.write(`${JSON.stringify(request)}\n`);
    const reply = await text(socket).catch(() => '');
    if (!reply.endsWith('\n')) throw new Error('connection-reset');
    return puppetService.outcome(op, JSON.parse(reply).body);
  },
  close() {},
});

const thirdParty = { name: 'puppet', defaultWorkload: 'puppet', clients: { puppet: client } };

const withSystem = ({ test, ...session }: Session, system: RegisteredSystem): Session => ({
  ...session,
  test: { ...test, system, service: { ...puppetService, name: 'puppet' }, spec: { ...test.spec, opTimeoutMs: 60_000 } },
});

/** Runs the puppets as third-party servers that the runtime starts. `program` is the bundle of puppet-server.ts. */
export function asServers(runtime: Runtime, program: string): Runtime {
  const system = withKind(
    completeTarget({
      ...thirdParty,
      clientPorts: [clientPort],
      peerPorts: [peerPort],
      plan({ id, address, folder, ports, members }) {
        const addresses = Object.fromEntries(
          members.map((each) => [each.id, `${each.address}:${each.ports[peerPort]}`]),
        );
        const settings: ServerSettings = {
          id,
          directory: folder,
          host: address,
          ports: Object.values(ports),
          addresses,
        };
        return { command: [process.execPath, program, JSON.stringify(settings)], volumes: [folder] };
      },
    }),
  );
  return {
    name: runtime.name,
    refuses: (fault) => runtime.refuses(fault, system),
    execute: (session) => runtime.execute(withSystem(session, system)),
  };
}

/** The simulator for Node.js programs. Scripts run outside the simulation, which hides the globals that `expect` needs. */
export const nodeSimulator: Runtime = {
  name: 'sim',
  refuses: (fault, system) => system && programRefusalOf(fault, system),
  execute: ({ begin, ...session }) =>
    executePrograms({
      ...session,
      begin(view) {
        const decider = begin(view);
        return { interrupt() {}, next: (now, completions) => runAs(undefined, () => decider.next(now, completions)) };
      },
    }),
};

/** Starts the puppets before each run, and gives them to the runtime as an existing cluster that can kill and pause. */
export function asExistingCluster(runtime: Runtime, program: string): Runtime {
  const children = new Map<string, ChildProcess>();
  const paused = new Set<string>();
  let settingsOf: (id: string) => ServerSettings;
  const start = (id: string): void => {
    if (!children.has(id)) children.set(id, fork(program, [JSON.stringify(settingsOf(id))], { execArgv: [] }));
  };
  const kill = async (id: string): Promise<void> => {
    const child = children.get(id);
    children.delete(id);
    paused.delete(id);
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  };
  const faults: ClusterFaults = {
    kill: {
      inject: ({ node }) => kill(node),
      undo: ({ node }) => start(node),
      isActive: async ({ address }) => !(await acceptsConnections(address)),
    },
    pause: {
      inject: ({ node }) => children.get(node)?.kill('SIGSTOP') && paused.add(node),
      undo: ({ node }) => children.get(node)?.kill('SIGCONT') && paused.delete(node),
      isActive: ({ node }: Endpoint) => paused.has(node),
    },
  };
  const cluster = (nodes: readonly string[]): RegisteredSystem =>
    withKind(completeCluster({ ...thirdParty, nodes, faults, disposable: true, removeData() {} }));
  return {
    name: runtime.name,
    refuses: (fault) => runtime.refuses(fault, cluster([`${host}:${clientPort}`])),
    async execute(session) {
      const { nodeIds } = session.test;
      const folder = await mkdtemp(join(tmpdir(), 'ftest-puppets-'));
      const ports = await freePorts(nodeIds.length);
      const addresses = Object.fromEntries(nodeIds.map((id, i) => [id, `${host}:${ports[i]}`]));
      settingsOf = (id) => ({ id, directory: join(folder, id), host, ports: [ports[nodeIds.indexOf(id)]!], addresses });
      try {
        for (const id of nodeIds) await mkdir(join(folder, id)).then(() => start(id));
        return await runtime.execute(withSystem(session, cluster(Object.values(addresses))));
      } finally {
        await Promise.all(nodeIds.map(kill));
        await rm(folder, { recursive: true });
      }
    },
  };
}

/**
 * Runs scripts in the any-order simulator, whose only fault is `any-order`. A kill becomes an any-order phase whose one step
 * is a crash, and a start ends that phase. A script that injects `any-order` itself gets random steps.
 */
export function inSteps(runtime: Runtime): Runtime {
  const faults: readonly FaultName[] = ['any-order', 'in-order', 'kill', 'start'];
  return {
    name: runtime.name,
    refuses: (fault) => (faults.includes(fault) ? undefined : 'the any-order simulator has steps instead of faults'),
    execute({ test, begin, ...session }) {
      const schedule: { steps?: readonly string[] } = {};
      const translate = (op: Invocation): Invocation => {
        if (!isFaultOp(op)) return op;
        const fault = op.value;
        if (fault.f !== 'kill' && fault.f !== 'start') return op;
        if (fault.f === 'start') return { ...op, value: { f: 'in-order' } };
        schedule.steps = fault.nodes.map((node) => `at 0 s crash ${node} keeping 1`);
        return { ...op, value: { f: 'any-order' } };
      };
      const translating = (decider: Decider): Decider => ({
        interrupt: () => decider.interrupt(),
        next(now, completions) {
          const decision = decider.next(now, completions);
          return { ...decision, invoke: decision.invoke.map(translate) };
        },
      });
      const spec = { ...test.spec, schedule: Object.assign(schedule, { file: '', faults: [], options: [] }) };
      return runtime.execute({
        ...session,
        test: { ...test, spec, faults },
        begin: (view) => translating(begin(view)),
      });
    },
  };
}

/** Tests faults in clusters that are shaped like Compose stacks. */

import { describe, expect, test } from 'vitest';
import { errorWith } from '../dev/testing/error-with.ts';
import { limit, nemesis as onNemesis } from '../harness/generators/combinators.ts';
import { availabilityOf, faultObstacles } from '../harness/results/run-checkers.ts';
import { resolveSelectors } from '../harness/schedule/fault-selectors.ts';
import { readTimedFault, writeInjectedFault } from '../harness/schedule/fault-syntax.ts';
import { defaultSpec } from '../harness/spec/spec.ts';
import { rolesOf } from '../harness/systems/roles.ts';
import { simulate } from '../harness/testing/simulate.ts';
import { History } from '../history/history.ts';
import { nemeses } from './index.ts';

function stack(services, quorums = []) {
  const roles = Object.entries(services).map(([role, nodes]) => ({
    role,
    nodes,
    hasClients: true,
    hasQuorum: quorums.includes(role),
  }));
  const nodeIds = roles.flatMap(({ nodes }) => nodes);
  const base = defaultSpec('toy', 'register', 1, roles[0].nodes.length);
  return { spec: { ...base, nodeNames: nodeIds, roles, nemesisIntervalMs: 1000 }, nodeIds, roles };
}

const replicated = stack({ app: ['app-1', 'app-2', 'app-3'], my_db: ['my_db'], all: ['all'] });
const singles = stack({ db: ['db'], app1: ['app1'], app2: ['app2'] });

function opsOf(name, setting, options = {}, view = {}) {
  const { generator } = nemeses.get(name).create({ ...setting, spec: { ...setting.spec, options } });
  return simulate(limit(200, onNemesis(generator)), { nodeIds: setting.nodeIds, view });
}

const faultsOf = (...args) => opsOf(...args).map(({ value }) => value);
const only = (f, faults) => faults.filter((fault) => fault.f === f);
const hit = (f, ...args) => new Set(only(f, faultsOf(f, ...args)).flatMap(({ nodes }) => nodes));
const written = (links) => links.map(({ from, to }) => `${from}>${to}`).sort();
const cuts = (...args) =>
  new Set(only('partition', faultsOf('partition', ...args)).map(({ cut }) => `${written(cut)}`));
const shapes = (...args) => new Set(only('partition', faultsOf('partition', ...args)).map(({ shape }) => shape));

describe('aimed faults', () => {
  test('hit only the named roles and nodes', () => {
    expect(hit('kill', replicated, { kill: 'my_db' })).toEqual(new Set(['my_db']));
    expect(hit('pause', replicated, { pause: 'app' })).toEqual(new Set(['app-1', 'app-2', 'app-3']));
    expect(hit('kill', replicated, { kill: 'app-2,my_db' })).toEqual(new Set(['app-2', 'my_db']));
    const bumps = only('bump', faultsOf('clock', replicated, { clock: 'my_db' }));
    expect(new Set(bumps.flatMap(({ deltaMs }) => Object.keys(deltaMs)))).toEqual(new Set(['my_db']));
  });

  test('prefer a selector to a service of the same name', () => {
    expect(hit('kill', replicated, { kill: 'all' })).toEqual(new Set(replicated.nodeIds));
    expect(hit('kill', replicated, { kill: 'service=all' })).toEqual(new Set(['all']));
  });

  test('partition two roles, or isolate one', () => {
    expect(cuts(singles, { partition: 'app1:db' })).toEqual(new Set(['app1>db,db>app1']));
    expect(cuts(singles, { partition: 'db', direction: 'to' })).toEqual(new Set(['app1>db,app2>db']));
    expect(cuts(replicated, { partition: 'app:service=all', direction: 'from' })).toEqual(
      new Set(['app-1>all,app-2>all,app-3>all']),
    );
  });

  test('reject unknown names and empty aims', () => {
    expect(() => hit('kill', replicated, { kill: 'mydb' })).toThrow(errorWith('unknown-name', 'my_db'));
    expect(() => cuts(replicated, { partition: 'apps:my_db' })).toThrow(errorWith('unknown-name', 'app?'));
    expect(() => hit('kill', singles, { kill: 'service=one' })).toThrow(errorWith('unknown-name'));
    expect(() => cuts(singles, { partition: 'db:db' })).toThrow(errorWith('conflict'));
  });
});

describe('unaimed faults', () => {
  test('reach every service of one node', () => {
    expect(faultObstacles(singles.spec, [nemeses.get('partition'), nemeses.get('packet')])).toEqual([]);
    expect(hit('kill', singles)).toEqual(new Set(singles.nodeIds));
    expect(hit('pause', singles, { pause: 'minority' })).toEqual(new Set(singles.nodeIds));
    expect(cuts(singles)).toContain('app1>db,app2>db,db>app1,db>app2');
    expect(new Set(only('delay', faultsOf('packet', singles)).flatMap(({ links }) => written(links))).size).toBe(6);
  });

  test('can separate a database from all replicas', () => {
    expect(cuts(stack({ app: ['a1', 'a2'], db: ['db'] }))).toContain('a1>db,a2>db,db>a1,db>a2');
  });

  test.each(['kill', 'pause'])('%s a spared node only if it is named', (f) => {
    const view = { isSpared: (node) => node === 'app2' };
    expect(hit(f, singles, {}, view)).toEqual(new Set(['db', 'app1']));
    expect(hit(f, singles, { [f]: 'all' }, view)).toEqual(new Set(['db', 'app1']));
    expect(hit(f, singles, { [f]: 'app2' }, view)).toEqual(new Set(['app2']));
  });
});

describe('faults in calls', () => {
  const linksOf = (f, ...args) => new Set(only(f, faultsOf(...args)).map(({ links }) => `${written(links)}`));

  test('affect the connections that either service opens', () => {
    const both = new Set(['app1>db,db>app1']);
    expect(linksOf('lose-response', 'lost-response', singles, { between: 'app1:db' })).toEqual(both);
    expect(linksOf('reset-connection', 'reset', singles, { between: 'db:app1' })).toEqual(both);
  });

  test('keep a latency for several round trips', () => {
    const ops = opsOf('latency', singles, { 'caller-timeout': '2' });
    const timeOf = (f) => ops.find((op) => op.f === f).time;
    expect(timeOf('restore-packets') - timeOf('delay')).toBeGreaterThan(10e9);
  });

  test('delay each round trip once, by just more than a timeout', () => {
    const exceeded = (options) =>
      only('delay', faultsOf('latency', singles, options)).map(({ links, timeMs }) => {
        expect(new Set(links.map(({ from, to }) => `${[from, to].sort()}`)).size).toBe(links.length);
        return [300, 500, 1000, 2000, 5000].find((ms) => timeMs > ms && timeMs <= 1.25 * ms);
      });
    expect(new Set(exceeded({}))).toEqual(new Set([500, 1000, 2000, 5000]));
    expect(new Set(exceeded({ 'caller-timeout': '0.3' }))).toEqual(new Set([300]));
  });
});

describe('majorities', () => {
  const members = { e0: ['e0'], e1: ['e1'], e2: ['e2'], client: ['client'] };

  test('shape partitions only for a quorum, or on request', () => {
    expect(shapes(replicated)).toEqual(new Set(['one', 'halves', 'bridge']));
    expect(shapes(replicated, { partition: 'majority' })).toEqual(new Set(['majority']));
    expect(shapes(stack(members, ['e0', 'e1', 'e2']))).toContain('majority');
  });

  test('are counted only for a quorum', () => {
    const kill = { process: 'nemesis', type: 'info', f: 'kill', value: { f: 'kill', nodes: ['e0', 'e1'] } };
    const read = ['invoke', 'ok'].map((type) => ({ process: 0, type, f: 'read', value: null }));
    const history = History.from([...read, kill, kill, ...read].map((op, index) => ({ ...op, index, time: index })));
    const lost = ({ spec }) => availabilityOf(spec, undefined).check(history).quorumsLost;
    expect(lost(stack(members))).toBeUndefined();
    expect(lost(stack(members, ['e0', 'e1', 'e2']))).toBe(1);
  });

  test('apply by default to roles of three or more nodes', () => {
    const roles = { a: { nodes: 3 }, b: { nodes: 2 }, c: { nodes: 3, quorum: false }, d: { nodes: 2, quorum: true } };
    const found = rolesOf({ kind: 'server', roles }, { nodes: 3, options: {} });
    expect(found.map(({ hasQuorum }) => hasQuorum)).toEqual([true, false, false, true]);
  });
});

describe('schedules', () => {
  const { nodeIds, roles } = stack({ app: ['app-1', 'app-2'], my_db: ['my_db'], leader: ['leader'], '2fa': ['2fa'] });
  const view = { nodeIds, primaries: () => ['app-2'] };
  const read = (text) => resolveSelectors(readTimedFault(text, nodeIds, roles).fault, view);

  test.each([
    ['kill app 2fa', ['app-1', 'app-2', '2fa']],
    ['kill leader', ['app-2']],
    ['kill service=leader', ['leader']],
    ['cut app from my_db', ['app-1>my_db', 'app-2>my_db', 'my_db>app-1', 'my_db>app-2']],
    ['cut app-1-app-2 app-1>2fa', ['app-1>2fa', 'app-1>app-2', 'app-2>app-1']],
    ['delay app>service=leader by 1 s', ['app-1>leader', 'app-2>leader']],
    ['lose-response app>my_db 5 % silence 2 s', ['app-1>my_db', 'app-2>my_db']],
    ['reset-connection my_db>2fa 0 %', ['my_db>2fa']],
    ['loss app-1:my_db 5 %', ['app-1>my_db', 'my_db>app-1']],
  ])('%s', (text, expected) => {
    const affected = ({ nodes, cut, links }) => nodes ?? written(cut ?? links);
    const fault = read(`at 1 s ${text}`);
    expect(affected(fault)).toEqual(expected);
    expect(affected(read(writeInjectedFault({ at: 0, fault }, nodeIds)))).toEqual(expected);
  });

  test('reject an unknown end of a link', () => {
    expect(() => read('at 1 s cut app-1-mydb')).toThrow(/"mydb".*my_db/);
  });
});

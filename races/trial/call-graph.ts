/** The calls between an application's own nodes. They show which nodes work for a request, as behind a reverse proxy. */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { Link } from '../../harness/spec/fault.ts';
import type { NodePlan, ServerDefinition } from '../../harness/systems/server-definition.ts';
import { plansOf } from '../../harness/systems/validate-target.ts';
import { matchesKnown } from '../model/known-programs.ts';
import type { TrialSetting } from './setting.ts';

const runsProxy = ({ entrypoint, command, container }: NodePlan): boolean =>
  matchesKnown(
    'proxyCommand',
    [entrypoint, command, container?.image.config.command].flatMap((words) => words?.[0] ?? []),
  );

export class CallGraph {
  /** The nodes to which a proxy passes the test's requests. */
  readonly #backends = new Set<string>();
  readonly #setting: TrialSetting;
  /** The nodes that are neither databases nor stand-ins, and to which the test sends nothing. */
  readonly #innerNodes: ReadonlySet<string>;
  readonly #callees = new Map<string, Set<string>>();
  readonly #called = new Set<string>();
  readonly #proxies: readonly string[];

  constructor(setting: TrialSetting) {
    this.#setting = setting;
    const isService = (id: string): boolean =>
      setting.nodes.some(({ node, url, standIn }) => node === id && (url ?? standIn) !== undefined);
    const inner = setting.test.roles?.flatMap(({ nodes, hasClients }) => (hasClients ? [] : nodes));
    this.#innerNodes = new Set(inner?.filter((id) => !isService(id)));
    const plans =
      this.#innerNodes.size === 0 ? [] : plansOf(setting.test.system as ServerDefinition, setting.test.spec);
    this.#proxies = [...plans].flatMap(([id, plan]) => (runsProxy(plan) ? id : []));
  }

  get backends(): readonly string[] {
    return [...this.#backends];
  }

  /** Returns whether the call only passes on a request of the test. */
  add({ from, to }: Link): boolean {
    this.#link(from, to);
    const isPassedOn = this.#proxies.includes(from) && this.#innerNodes.has(to);
    if (isPassedOn) this.#backends.add(to);
    return isPassedOn;
  }

  /** Whether a node works without being called. */
  isWorker(node: string): boolean {
    if (this.#isCalled(node)) return false;
    // A proxy may speak a protocol that ftest cannot read, such as FastCGI or uwsgi.
    const proxies = this.#setting.holds.unreadableCallersOf(node).filter((from) => this.#isCalled(from));
    for (const proxy of proxies) this.#link(proxy, node);
    if (proxies.length > 0) this.#backends.add(node);
    return proxies.length === 0;
  }

  /** Whether a node may be working for a request that the test has sent to `entry`. */
  isBehind(node: string, entry: string): boolean {
    const reached = new Set([entry]);
    for (const caller of reached) for (const callee of this.#callees.get(caller) ?? []) reached.add(callee);
    return reached.has(node);
  }

  #isCalled(node: string): boolean {
    return !this.#innerNodes.has(node) || this.#called.has(node);
  }

  #link(from: string, to: string): void {
    this.#called.add(to);
    if (this.#innerNodes.has(to)) getOrInsert(this.#callees, from, () => new Set()).add(to);
  }
}

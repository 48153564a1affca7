/**
 * Starts an application without faults, and sends it one request. A run ends at its first failure, so the check works around
 * each failure and starts again, to find the obstacles behind it.
 */

import { isDeepStrictEqual } from 'node:util';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { reasonOf } from '../../harness/diagnostics/error-location.ts';
import { failureClasses } from '../../harness/diagnostics/failures.ts';
import { defineScenario } from '../../harness/parts/scenario-workload.ts';
import { LogTail } from '../../harness/results/log-tail.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import type { ScenarioContext } from '../../harness/scenarios/scenario.ts';
import { isSqlDatabase, sqlDescriptors } from '../../harness/systems/databases.ts';
import { idlePlan } from '../../harness/systems/idle-plan.ts';
import type { NodePlan, Placement, ServerDefinition } from '../../harness/systems/server-definition.ts';
import { defineTarget } from '../config/define-server.ts';
import { type AddedOptions, restartAfter } from '../simulator/restarts.ts';
import { prepareTest } from '../spec/prepare-test.ts';
import { performUnwatched } from './perform.ts';

export interface Obstacle {
  readonly part: 'migration' | 'node' | 'other';
  /** The error, followed by the end of the log. */
  readonly message: string;
  /** The names of the variables that the target's plans set. */
  readonly variables: readonly string[];
}

export interface AttemptResult {
  readonly obstacles: readonly Obstacle[];
  /** The status of the reply to `GET /`. It is defined if there are no obstacles. */
  readonly status: number | undefined;
}

const requestTimeoutMs = 30_000;
const systemSchemas = sqlDescriptors.flatMap((each) => each.systemSchemas).map((name) => `'${name}'`);
const anyTable = `SELECT 1 FROM information_schema.tables WHERE table_type = 'BASE TABLE'
  AND table_schema NOT IN (${systemSchemas.join(', ')}) LIMIT 1`;

export class StartCheck {
  readonly #target: ServerDefinition;
  readonly #obstacles: Obstacle[] = [];
  readonly #variables = new Set<string>();
  /** The application's nodes, without its databases. */
  readonly #nodes = new Set<string>();
  /** The nodes that did not start, and were replaced. */
  readonly #idleNodes = new Set<string>();
  readonly #onNotice: (message: string) => void;
  #added: AddedOptions = {};
  #skipsMigrations = false;
  #status: number | undefined;

  constructor(target: ServerDefinition, onNotice: (message: string) => void) {
    this.#target = target;
    this.#onNotice = onNotice;
  }

  /** Rejects only if ftest itself fails. */
  async run(): Promise<AttemptResult> {
    for (let isDone = false; !isDone; ) {
      isDone = await this.#start().then(
        () => true,
        (error) => !this.#workAround(error),
      );
    }
    return { obstacles: this.#obstacles, status: this.#status };
  }

  async #start(): Promise<void> {
    let probe: Probe | undefined;
    const { spec, registry, test } = await prepareTest('test', {
      target: this.#targetWithWorkarounds(),
      workload: defineScenario('trial-start', async (context) => {
        probe = await this.#probe(context, node);
      }),
      nodes: this.#target.sizes?.[0] ?? 1,
      seed: 1,
      ...this.#added,
      opTimeoutMs: 2 * requestTimeoutMs,
    });
    const node: string = test.roles!.find(({ hasClients }) => hasClients)!.nodes[0]!;
    const tail = new LogTail();
    const log = (id: string, _time: number, line: string): void => {
      if (id === node) tail.push(line);
    };
    const { results } = await performUnwatched(spec, registry, { ...unrecorded, log });

    this.#status = probe?.status;
    if (probe?.failure !== undefined) this.#add('node', [probe.failure, ...tail.lines].join('\n'));
    for (const { valid, reason = 'a check failed' } of Object.values(results.checkers)) {
      if (valid === false || (valid !== true && probe === undefined)) this.#add('node', reason);
    }
    for (const name of probe?.emptyDatabases ?? []) this.#add('migration', `the database ${name} has no tables`);
  }

  async #probe({ url, sql }: ScenarioContext, node: string): Promise<Probe> {
    if (this.#idleNodes.has(node)) return {};
    const reply = await requestRoot(node, url(node, '/'));
    const emptyDatabases: string[] = [];
    for (const [name, database] of Object.entries(this.#target.databases ?? {})) {
      if (isSqlDatabase(database) && !this.#skipsMigrations && (await sql(name, anyTable)).length === 0)
        emptyDatabases.push(name);
    }
    return { ...reply, emptyDatabases };
  }

  /** Records the failure of a start. Returns whether another start can get further. */
  #workAround(error: unknown): boolean {
    const restart = restartAfter(error);
    const added = { ...this.#added, ...restart?.options };
    if (restart !== undefined && !isDeepStrictEqual(added, this.#added)) {
      this.#onNotice(restart.notice);
      this.#added = added;
      return true;
    }
    const isExplained =
      error instanceof BadInput || (error instanceof Error && Object.hasOwn(failureClasses, error.name));
    if (!isExplained) throw error;
    const { message } = error;
    const [heading = ''] = message.split('\n');
    const node = heading.match(/[\w-]+/g)?.find((word) => this.#nodes.has(word));
    if (node !== undefined && !this.#idleNodes.has(node)) {
      this.#add('node', message);
      this.#idleNodes.add(node);
      return true;
    }
    const isMigration = !this.#skipsMigrations && this.#isAboutMigration(heading);
    this.#add(isMigration ? 'migration' : 'other', message);
    this.#skipsMigrations ||= isMigration;
    return isMigration;
  }

  #isAboutMigration(heading: string): boolean {
    const names = Object.values(this.#target.databases ?? {}).flatMap((database) =>
      isSqlDatabase(database) ? [database.schema ?? [], database.migrate?.join(' ') ?? []].flat() : [],
    );
    return /\bmigrate\b|\.sql\b/.test(heading) || names.some((name) => heading.includes(name));
  }

  #add(part: Obstacle['part'], message: string): void {
    const hasIdleNode = this.#idleNodes.size > 0;
    // These errors may come from a workaround, and the next attempt reports them if they remain.
    if (this.#skipsMigrations && /(?:relation|table) \S+ does(?: not|n't) exist/i.test(message)) return;
    if (hasIdleNode && /(?:ECONNREFUSED|Connection refused)/i.test(message) && !message.includes('localhost')) return;
    this.#obstacles.push({ part, message, variables: [...this.#variables] });
  }

  #targetWithWorkarounds(): ServerDefinition {
    const { setUp, ...target } = this.#target;
    const databases = Object.entries(target.databases ?? {}).map(([name, database]) => {
      if (!isSqlDatabase(database) || !this.#skipsMigrations) return [name, database];
      const isKept = ([field]: readonly [string, unknown]): boolean =>
        !['schema', 'migrate', 'createRole'].includes(field);
      return [name, Object.fromEntries(Object.entries(database).filter(isKept))];
    });
    return defineTarget({
      ...target,
      // The set-up needs the whole application.
      ...(setUp && this.#obstacles.length === 0 && { setUp }),
      databases: Object.fromEntries(databases),
      plan: (placement) => this.#planOf(placement),
    });
  }

  #planOf(placement: Placement): NodePlan {
    const plan = this.#target.plan(placement);
    this.#nodes.add(placement.id);
    for (const name of Object.keys({ ...this.#target.defaultEnvironment, ...plan.environment }))
      this.#variables.add(name);
    // The process runtime accepts only a plan that uses its ports.
    if (this.#idleNodes.has(placement.id))
      return { ...idlePlan, environment: { PORTS: JSON.stringify(placement.ports) } };
    return plan;
  }
}

interface Probe {
  readonly status?: number;
  readonly failure?: string;
  readonly emptyDatabases?: readonly string[];
}

/** An API need not serve `/`, so 401 and 404 are answers. Frameworks reject an unknown host name with 400. */
async function requestRoot(node: string, url: string): Promise<Probe> {
  try {
    const { status, body } = await fetch(url, { redirect: 'manual', signal: AbortSignal.timeout(requestTimeoutMs) });
    await body?.cancel();
    return status >= 500 || status === 400
      ? { status, failure: `${node} answered GET / with status ${status}` }
      : { status };
  } catch (error) {
    return { failure: `${node} did not answer GET /: ${reasonOf(error)}` };
  }
}

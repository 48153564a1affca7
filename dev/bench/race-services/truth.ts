/** Establishes whether services have a race, by their invariants under concurrent requests to a real server. */

import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createApplication, requestOf, serviceOf } from './application.ts';
import type { Connections } from './connections.ts';
import { type AnyDesign, isWorkflow, traitsOf } from './designs.ts';
import { patterns } from './patterns.ts';
import { withRealServer } from './real-servers.ts';
import type { Design } from './service.ts';
import { valueKinds } from './values.ts';
import { crashAtEachStep } from './workflow-truth.ts';

export interface Truth {
  readonly design: AnyDesign;
  readonly rounds: number;
  /** The rounds that broke the invariant. */
  readonly violations: number;
}

/** A service that should have a race gets up to this many rounds to show it. */
const roundsMax = 20_000;

export const isAsDesigned = ({ design, violations }: Truth): boolean => design.hasBug === violations > 0;

/** The designs must share a database. Rejects if a request fails, or if an invariant breaks without concurrency. */
export function establishTruth(designs: readonly AnyDesign[], roundsMin: number): Promise<readonly Truth[]> {
  return withRealServer(designs[0]!.database, async (connections) => {
    const server = createApplication(
      designs.filter((each): each is Design => !isWorkflow(each)),
      connections,
    ).listen(0, '127.0.0.1');
    try {
      await once(server, 'listening');
      const { port } = server.address() as AddressInfo;
      const truths: Truth[] = [];
      for (const design of designs) {
        if (isWorkflow(design))
          truths.push({ design, ...(await connections.use((one) => crashAtEachStep(design, one))) });
        else truths.push(await new StressTest(design, connections, port).run(roundsMin));
      }
      return truths;
    } finally {
      server.close();
    }
  });
}

class StressTest {
  readonly #design: Design;
  readonly #connections: Connections;
  readonly #port: number;

  constructor(design: Design, connections: Connections, port: number) {
    this.#design = design;
    this.#connections = connections;
    this.#port = port;
  }

  async run(roundsMin: number): Promise<Truth> {
    const design = this.#design;
    const { stress, test } = patterns[design.pattern];
    const [before, pair] = [stress.slice(0, -2), stress.slice(-2)];
    await this.#execute(serviceOf(design).schema);
    for (const serial of [test, stress, [...before, ...pair.toReversed()]]) {
      if (!(await this.#holdsAfter(serial))) throw this.#error(`its invariant breaks after ${serial.join(', ')}`);
    }
    let [rounds, violations] = [0, 0];
    for (; rounds < (design.hasBug && violations === 0 ? roundsMax : roundsMin); rounds++) {
      // Some races need one request to be a few statements ahead.
      const lagTurns = rounds % 4 < 2 ? 0 : rounds % 23;
      if (!(await this.#holdsAfter(before, rounds % 2 === 0 ? pair : pair.toReversed(), lagTurns))) violations++;
    }
    // A later service may have the same table.
    if (design.database !== 'redis') await this.#execute([`DROP TABLE ${design.table}, ${design.table}_owner`]);
    return { design, rounds, violations };
  }

  async #holdsAfter(serial: readonly string[], concurrent: readonly string[] = [], lagTurns = 0): Promise<boolean> {
    const { reset, values } = serviceOf(this.#design);
    await this.#execute(reset);
    const succeeded: string[] = [];
    const perform = async (action: string, turns = 0): Promise<void> => {
      for (let turn = 0; turn < turns; turn++) await nextTurn();
      if (await this.#request(action)) succeeded.push(action);
    };
    for (const action of serial) await perform(action);
    await Promise.all(concurrent.map((action, index) => perform(action, index * lagTurns)));
    if (succeeded.length === 0) throw this.#error('it refused every request');
    const stored = await this.#connections.use(values);
    return patterns[this.#design.pattern].holds(stored.map(valueKinds[this.#design.value]!.steps), succeeded);
  }

  async #request(action: string): Promise<boolean> {
    const sent = request({ host: '127.0.0.1', port: this.#port, ...requestOf(this.#design, action) }).end();
    const [reply] = (await once(sent, 'response')) as [IncomingMessage];
    const body = await text(reply);
    if (reply.statusCode === 500) throw this.#error(`${action} failed with ${body}`);
    return reply.statusCode === 200;
  }

  async #execute(statements: readonly string[]): Promise<void> {
    for (const statement of statements) await this.#connections.use(({ send }) => send(statement));
  }

  #error(problem: string): Error {
    return new Error(`${traitsOf(this.#design).join(' ')}: ${problem}`);
  }
}

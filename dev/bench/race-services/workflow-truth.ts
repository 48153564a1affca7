/** Establishes whether a workflow survives a crash, by stopping it before each of its steps on a real server. */

import type { Connection } from './connections.ts';
import { schemaOfWorkflow, Workflow, type WorkflowDesign, workTableOf } from './workflow.ts';

class Crash extends Error {}

interface Round {
  readonly hasCrashed: boolean;
  /** Whether each finished piece of work has had exactly one effect. */
  readonly holds: boolean;
}

async function crashAfter(steps: number, design: WorkflowDesign, connection: Connection): Promise<Round> {
  const { table, column, runner, effect } = design;
  const work = workTableOf(design);
  const calls = new Set<unknown>();
  let stepsLeft = steps;
  function step(): void {
    if (stepsLeft-- === 0) throw new Crash();
  }
  const workflow = new Workflow(design, async (_, idempotencyKey) => {
    step();
    calls.add(idempotencyKey ?? calls.size);
  });
  const fragile: Connection = {
    ...connection,
    async send(...statement) {
      step();
      return connection.send(...statement);
    },
  };
  const attempt = (): Promise<unknown> => (runner === 'request' ? workflow.serve(fragile) : workflow.poll(fragile));

  for (const statement of schemaOfWorkflow(design)) await connection.send(statement);
  if (runner !== 'request') await workflow.serve(connection);
  await attempt().catch(async (error) => {
    if (!(error instanceof Crash)) throw error;
    await connection.send('ROLLBACK');
    await connection.send(`UPDATE ${work} SET busy_until = NULL`);
    await attempt();
  });
  const [done] = await connection.send(`SELECT sum(is_done) FROM ${work}`);
  const [effects] = effect === 'call' ? [calls.size] : await connection.send(`SELECT sum(${column}) FROM ${table}`);
  for (const name of new Set([work, table])) await connection.send(`DROP TABLE ${name}`);
  return { hasCrashed: stepsLeft < 0, holds: Number(done) > 0 && Number(done) === Number(effects) };
}

/** Rejects if the invariant breaks without a crash. */
export async function crashAtEachStep(
  design: WorkflowDesign,
  connection: Connection,
): Promise<{ rounds: number; violations: number }> {
  for (let [rounds, violations] = [0, 0]; ; rounds++) {
    const { hasCrashed, holds } = await crashAfter(rounds, design, connection);
    if (!hasCrashed && !holds) throw new Error(`${design.name}: its invariant breaks without a crash`);
    if (!hasCrashed) return { rounds, violations };
    if (!holds) violations++;
  }
}

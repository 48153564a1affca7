/** Test helpers for the systems that are built from Hadoop's jars. */
import { existsSync } from 'node:fs';
import { isThorough } from '../../../../dev/testing/cases.ts';
import { rolesOf } from '../../../../harness/systems/roles.ts';
import type { NodePlan, Placement, ServerDefinition } from '../../../../harness/systems/server-definition.ts';
import { withKind } from '../../../../harness/systems/target-kind.ts';
import { readTargetOptions } from '../../../../harness/systems/target-options.ts';
import { whyNoNamespaces } from '../../../../runtime/testing/namespaces.ts';

/** Plans one node, with three nodes in the first role. `option` has the syntax of `--target-option`. */
export function planOf(system: ServerDefinition, id: string, option?: string, besides?: Partial<Placement>): NodePlan {
  const members = rolesOf(withKind(system), { nodes: 3, options: {} })
    .flatMap(({ role, nodes }) => nodes.map((node) => ({ id: node, role })))
    .map((member, i) => ({ ...member, address: `127.0.0.${i + 2}`, ports: {} }));
  const own = members.find((member) => member.id === id)!;
  return system.plan({
    ...own,
    members,
    folder: '/data',
    options: readTargetOptions(withKind(system), option),
    ...besides,
  });
}

/** Whether to run the tests that start a cluster. In thorough mode, logs any missing prerequisite. */
export function canRun(name: string, jars: readonly string[]): boolean {
  const lack = jars.find((folder) => !existsSync(folder)) ?? whyNoNamespaces;
  if (isThorough && lack !== undefined) console.log(`skipped the runs of ${name}: they need ${lack}`);
  return isThorough && lack === undefined;
}

export async function runUnder(target: string, seconds: number, faults: readonly string[]) {
  const { run } = await import('../../../../engine/runs/run.ts');
  const schedule = { file: 'faults', faults, options: [] };
  const { results, history } = await run({
    target,
    runtime: 'namespace',
    seed: 1,
    timeLimitMs: seconds * 1000,
    schedule,
  });
  const ops = [...history.ops()];
  return {
    broken: Object.entries(results.checkers).filter(([, { valid }]) => valid !== true),
    succeeded: (f: string, fromSecond = 0, toSecond = Number.POSITIVE_INFINITY) =>
      ops.filter((op) => op.f === f && op.type === 'ok' && op.time >= fromSecond * 1e9 && op.time < toSecond * 1e9),
  };
}

/** Helpers that test a target without starting its servers. */
import { spawnSync } from 'node:child_process';
import { expect } from 'vitest';
import { isKnownLimitation } from '../../../../harness/parts/guarantees.ts';
import {
  defaultDataFolder as folder,
  type NodePlan,
  type ServerDefinition,
} from '../../../../harness/systems/server-definition.ts';
import { tlsFilesBeside } from '../../../../harness/systems/tls.ts';
import { checkPlan } from '../../../../harness/systems/validate-target.ts';

type Options = Readonly<Record<string, string>>;

interface Cluster {
  /** Node ids. Their addresses start at 192.0.2.1. */
  readonly ids?: readonly string[];
  readonly options?: Options;
  readonly tls?: boolean;
}

/**
 * Returns each node's commands and files as one string. Asserts that the plan is valid and that its shell scripts
 * parse.
 */
export function planned(
  system: ServerDefinition,
  { ids = ['n1', 'n2', 'n3'], options = {}, tls }: Cluster = {},
): readonly string[] {
  const members = ids.map((id, i) => ({ id, role: id.replace(/\d+$/, ''), address: `192.0.2.${i + 1}`, ports: {} }));
  return members.map((member) => {
    const plan = system.plan({ ...member, members, folder, options, ...(tls && { tls: tlsFilesBeside(folder) }) });
    checkPlan(system.name, plan);
    const commands = commandsOf(plan);
    for (const [program, ...words] of commands) {
      if (program === 'sh') expect(spawnSync('sh', ['-n', ...words]).status).toBe(0);
    }
    return [...commands.flat(), ...Object.values(plan.files ?? {})].join(' ');
  });
}

const commandsOf = ({ entrypoint = [], command = [], processes = { only: { command } } }: NodePlan) =>
  Object.values(processes).map((each) => [...entrypoint, ...each.command]);

export const isLimit = (system: ServerDefinition, options: Options, property: string, ...faults: string[]): boolean =>
  isKnownLimitation(system.guaranteesWith!(options, 'txn'), property, faults);

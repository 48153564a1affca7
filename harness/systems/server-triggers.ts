/**
 * The triggers of servers, which ftest can observe without any help from the target. A trigger is written in place of a
 * node selector, and its text is its name: `log:became leader`, `status:leader`, `fsync:3`, or `io:COMMIT`.
 */

import type { Trigger } from '../../node-contract/system.ts';
import { SpecError } from '../diagnostics/bad-input.ts';
import { specOptions } from '../options/spec-options.ts';
import type { TestSpec } from '../spec/spec.ts';
import { replicasOf } from './replicas.ts';
import type { TestedSystem } from './target-kind.ts';

export type ServerTrigger =
  /** A node logs a line that matches. */
  | { readonly on: 'log'; readonly pattern: RegExp }
  /** A node reports a new role, which must be `role` unless that is `any`. */
  | { readonly on: 'status'; readonly role: string }
  /** A simulated program has issued a request or a file operation whose site begins with `text`. */
  | { readonly on: 'io'; readonly text: string }
  /** A node is inside its nth sync since the nemesis began to wait. */
  | { readonly on: 'fsync'; readonly nth: number };

const triggerOptions = ['kill', 'pause', 'loseUnfsynced', 'partition', 'clock'] as const;

const serverTriggerPrefix = /^(log|status|fsync|io):/;

/** Throws a SpecError if the text after the prefix is invalid. */
export function readServerTrigger(name: string): ServerTrigger {
  const [on, text = ''] = name.split(/:(.*)/s);
  const refuse = (expected: string): never => {
    throw SpecError.invalidValue(`invalid trigger "${name}": expected ${expected}`);
  };
  if (on === 'fsync') return /^[1-9]\d{0,8}$/.test(text) ? { on, nth: Number(text) } : refuse('a count, as in fsync:3');
  if (on === 'status') return text === '' ? refuse('a role or any, as in status:leader') : { on, role: text };
  if (on === 'io') return text === '' ? refuse('the start of a request, as in io:COMMIT') : { on, text };
  try {
    if (text !== '') return { on: 'log', pattern: new RegExp(text) };
  } catch {}
  return refuse('a regular expression without commas, as in log:became leader');
}

/** Returns the triggers that the options name. `--partition log:db` names two roles if there is a role `log`. */
export const triggersInOptions = ({ options, roles = [] }: TestSpec): readonly string[] =>
  triggerOptions.flatMap((option) =>
    (specOptions({ options })[option] ?? [])
      .filter((text) => serverTriggerPrefix.test(text))
      .filter((text) => option !== 'partition' || !roles.some(({ role }) => text.startsWith(`${role}:`))),
  );

/** Returns the triggers as coverage points, which nemeses can wait for. Throws a SpecError if one can never fire. */
export function serverTriggersOf(system: TestedSystem, spec: TestSpec, names: readonly string[]): readonly Trigger[] {
  return [...new Set(names)].map((name) => {
    const { on } = readServerTrigger(name);
    const refuse = (reason: string): never => {
      throw SpecError.unsupported(`the trigger "${name}" ${reason}`);
    };
    if (system.kind !== 'server') return refuse(`applies only to servers that ftest starts, not to ${system.name}`);
    const isInferred = /^status:(?:leader|follower|any)$/.test(name) && replicasOf(system, spec).length > 1;
    if (on === 'status' && system.status === undefined && !isInferred)
      refuse(`needs a status function, which ${system.name} lacks`);
    if (on === 'io' && spec.simulator === undefined) refuse('needs --runtime sim');
    return { name, summary: '', condition: { coveragePoint: name } };
  });
}

export const hasTriggerOn = (on: ServerTrigger['on'], triggers: readonly Trigger[] = []): boolean =>
  triggers.some(({ name }) => name.startsWith(`${on}:`));

/** Explains stray arguments, as in `ftest raft --nemesis partition kill` or `ftest run raft`. */

import { commandNames } from '../../engine/command-names.ts';
import { findConfig } from '../../engine/config/config.ts';
import type { GivenOptions } from '../../engine/options/table.ts';
import { createRegistry, fullTargetName } from '../../engine/registry.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { nearMatches, unknownName } from '../../harness/diagnostics/did-you-mean.ts';

/** Throws a BadInput if there are more arguments than the target. */
export async function refuseExtraWords(
  [first = '', word]: readonly string[],
  { nemesis = [], config }: Pick<GivenOptions<'explore'>, 'nemesis' | 'config'>,
): Promise<void> {
  if (word === undefined) return;
  const { targets, nemeses, workloads } = createRegistry({ custom: (await findConfig(config)) ?? {} });
  const target = targets.get(fullTargetName(first));
  const isTarget = targets.has(fullTargetName(word));
  if (target === undefined) {
    if (isTarget && nearMatches(first, commandNames).length === 0) {
      throw BadInput.unknownName(`unknown command "${first}": to run a test, use ${asTyped(`ftest ${word}`)}`);
    }
    throw BadInput.unknownName(unknownName('target or command', first, [...commandNames, ...targets.keys()]));
  }
  const unexpected = (advice: string): BadInput =>
    BadInput.invalidValue(`unexpected argument "${word}" after ${first}: ${advice}`);
  if (isTarget) throw unexpected('test one target at a time');
  if (nemeses.has(word)) throw unexpected(`did you mean --nemesis ${[...nemesis, word].join(',')}?`);
  if (workloads.has(word)) throw unexpected(`did you mean --workload ${word}?`);
  throw unexpected(target.bugs.some(({ name }) => name === word) ? `did you mean --bug ${word}?` : 'remove it');
}

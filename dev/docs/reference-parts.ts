/** The generated parts of the reference: commands, nemeses, workloads, services, models, and error codes. */

import { list } from '../../engine/catalog/list.ts';
import { errorCodeMeanings } from '../../harness/diagnostics/bad-input.ts';
import type { Workload } from '../../harness/parts/test-parts.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import { type FieldSyntax, faultDescriptors, faultWording } from '../../harness/spec/fault.ts';
import { defaultSpec, nodeIdsOf } from '../../harness/spec/spec.ts';
import { capitalize } from '../../history/display.ts';
import { consistencyModels } from '../../history-check/object-workloads.ts';
import { transactionModelsByName } from '../../history-check/transaction-workloads.ts';
import { checkableWorkloads } from '../../history-check/workloads.ts';
import { errorCodes } from '../../node-contract/message.ts';
import { gapKinds } from '../../races/model/gaps.ts';
import { type Allowance, allowances } from '../../races/serial/allowances/allowances.ts';
import { clusterKeys } from '../../targets/real/cluster-file/keys.ts';
import { maelstromWorkloads } from '../../workloads/maelstrom/index.ts';
import { commandsPart, optionsPart } from './command-parts.ts';
import { code, markdownTable } from './markdown.ts';

const nemeses = (await list('nemeses')).get('nemeses')!;

const codes = (names: readonly string[]): string => names.map(code).join(', ');

function describeAllowance({ difference, evidence, gaps }: Allowance): string {
  const notice = gaps.length === 0 ? '' : ` (${codes(gaps)})`;
  const lines = Object.entries(evidence).map(([kind, text]) => `  - ${capitalize(kind)}: ${text}`);
  return [`- **${difference}**${notice}`, ...lines].join('\n');
}

const losses = {
  nothing: '',
  memory: 'its memory',
  unsynced: 'unsynced writes',
  synced: 'synced data',
  'synced-silently': 'synced data, undetectably',
};

function notationOf(part: FieldSyntax): string {
  if (part.is === 'amounts') return `NODE ±N ${part.unit} …`;
  if (part.is === 'call') return `${part.word} "CALL"`;
  if (part.is === 'errno?') return `[${part.word} ERRNO]`;
  if (part.is === 'duration?') return `[${part.word} N ms]`;
  const words =
    part.is === 'amount'
      ? [part.word, 'N', part.unit].filter(Boolean).join(' ')
      : part.is.replace('?', '').toUpperCase();
  const text = part.is.startsWith('version') ? 'to NAME=VALUE' : words;
  return part.is.endsWith('?') || 'fallback' in part ? `[${text}]` : text;
}

const parts: Readonly<Record<string, (registry: Registry) => string>> = {
  commands: commandsPart,
  options: optionsPart,
  'cluster-keys': () =>
    markdownTable([
      ['key', 'meaning'],
      ...Object.entries(clusterKeys).map(([name, [, meaning]]) => [code(name), meaning]),
    ]),
  nemeses: () =>
    markdownTable([
      ['`--nemesis`', 'effect', 'runtimes'],
      ...nemeses.map((row) => [code(String(row.name)), String(row.summary), [row.runtimes].flat().join(', ')]),
    ]),
  faults: () =>
    markdownTable([
      ['fault', 'family', 'inverse', 'a node may lose'],
      ...[...faultDescriptors].map(([f, { family, inverse, loses }]) => [
        code(f),
        family,
        code(inverse),
        losses[loses],
      ]),
    ]),
  'fault-syntax': () =>
    markdownTable([
      ['syntax', 'effect'],
      ...Object.entries(faultWording).map(([f, { syntax, effect }]) => [
        code([f === 'partition' ? 'cut' : f, ...syntax.map(notationOf)].join(' ')),
        effect,
      ]),
    ]),
  workloads: ({ workloads }) => workloadsTable([...workloads.values()]),
  'maelstrom-workloads': () => workloadsTable([...maelstromWorkloads.values()]),
  services: ({ services }) =>
    [...services.values()]
      .flatMap(({ name, summary, rpcs }) => [
        `## ${name}`,
        summary,
        rpcs.map((rpc) => `- ${code(rpc.request)} → ${code(rpc.reply)}\n  ${rpc.summary}`).join('\n') ||
          'It has no requests.',
      ])
      .join('\n\n'),
  'maelstrom-errors': () =>
    markdownTable([
      ['code', 'name', 'name for `errorBody`', 'outcome'],
      ...Object.entries(errorCodes).map(([key, error]) => [
        String(error.code),
        error.name,
        code(key),
        code(error.definite ? 'fail' : 'info'),
      ]),
    ]),
  'checked-workloads': () =>
    markdownTable([
      ['`--workload`', 'ops', 'description'],
      ...[...checkableWorkloads.values()].map(({ name, fs, summary }) => [code(name), fs.join(', '), summary]),
    ]),
  'object-models': () =>
    markdownTable([['`--model`', 'meaning'], ...consistencyModels.map(({ name, summary }) => [code(name), summary])]),
  'transaction-models': () =>
    markdownTable([
      ['`--model`', 'meaning', 'aliases'],
      ...transactionModelsByName().map(({ name, summary, aliases }) => [code(name), summary, codes(aliases)]),
    ]),
  'race-allowances': () => Object.values<Allowance>(allowances).map(describeAllowance).join('\n'),
  'race-gaps': () =>
    markdownTable([
      ['`code`', 'reason', 'remedy'],
      ...Object.entries(gapKinds).map(([name, { reason, remedy }]) => [code(name), reason, remedy]),
    ]),
  'error-codes': () =>
    markdownTable([
      ['`code`', 'meaning'],
      ...Object.entries(errorCodeMeanings).map(([name, text]) => [code(name), text]),
    ]),
};

/** Returns the part of this name, or undefined if it is not a part of the reference. */
export const referencePart = (name: string, registry: Registry): string | undefined => parts[name]?.(registry);

function workloadsTable(workloads: readonly Workload[]): string {
  const rows = workloads.map(({ name, summary, service, create }) => {
    const spec = defaultSpec('', name, 1);
    const checkers = create({ spec, nodeIds: nodeIdsOf(spec) }).checkers.map((checker) => checker.name);
    return [code(name), summary, `[${service}](services.md#${service})`, codes(checkers)];
  });
  return markdownTable([['`--workload`', 'description', 'service', 'checkers'], ...rows]);
}

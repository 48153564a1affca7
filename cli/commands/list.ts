/** `ftest list`: prints one line for each entry, or the details of the entries that a name selects. */

import { list, type Row } from '../../engine/catalog/list.ts';
import { type ListKind, listKinds } from '../../engine/command-names.ts';
import type { Options } from '../../engine/options/table.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { oneOf } from '../../harness/options/value-types.ts';
import { currentName, withBothNames } from '../../harness/spec/former-names.ts';
import { wrap } from '../../history/display.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { indented, lineWidth, table, truncateAtWord } from '../terminal/layout.ts';
import { printJson } from '../terminal/output.ts';

/** The manual's terms for the kinds and fields that have other names in `--json`. */
const terms: Readonly<Record<string, string>> = {
  coveragePoints: 'coverage',
  limits: 'limitations',
};

const termOf = (name: string): string => terms[name] ?? name;

function readKind(text: string): ListKind {
  const term = oneOf(listKinds.map(termOf)).parse(termOf(currentName(text)), 'list');
  return listKinds.find((kind) => termOf(kind) === term)!;
}

export async function listCommand([text, name]: readonly string[], options: Options<'list'>): Promise<ExitCode> {
  const kind = text === undefined ? undefined : readKind(text);
  const catalog = await list(kind, name, options.config);
  if (options.json) {
    const targets = catalog.get('targets')?.map((row) => withBothNames(row));
    printJson(withBothNames({ ...Object.fromEntries(catalog), targets }));
    return exitCodes.valid;
  }
  const width = lineWidth() - (kind === undefined ? 2 : 0);
  const parts = [...catalog].map(([each, rows]) => {
    const body = name === undefined ? summaries(each, rows, width) : details(each, rows, width);
    return kind === undefined ? `${termOf(each).toUpperCase()}\n${indented(body)}` : body || `No ${termOf(each)}.`;
  });
  if (name === undefined) parts.push(`For details: ${asTyped(`ftest list ${text ?? 'KIND'} ${argumentOf(kind)}`)}`);
  else if (kind === 'guarantees')
    parts.push(...limitations((await list('targets', name, options.config)).get('targets')!));
  process.stdout.write(`${parts.join('\n\n')}\n`);
  return exitCodes.valid;
}

const argumentOf = (kind?: ListKind): string =>
  kind === undefined || ['workloads', 'nemeses', 'models'].includes(kind) ? 'NAME' : 'TARGET';

const cell = (row: Row, field: string): string => [row[field] ?? ''].flat().join(', ');

const sectionTitles: Readonly<Record<string, string>> = {
  'of objects': 'Consistency models for objects (--model)',
  'of transactions': 'Consistency models for transactions (--model)',
  object: 'Objects (ftest check --workload)',
  transactions: 'Transactions (ftest check --workload)',
  classic: 'Other properties (ftest check --workload)',
};

function sectionOf(row: Row): string {
  if (row.untested) return 'Untested targets (never run against a real server)';
  return sectionTitles[cell(row, 'kind')] ?? (cell(row, 'kind') || cell(row, 'target'));
}

/** One line for each entry, grouped into sections. */
function summaries(kind: ListKind, rows: readonly Row[], width: number): string {
  const sections = [...new Set(rows.map(sectionOf))].map((title) => {
    const members = rows.filter((row) => sectionOf(row) === title);
    const nameWidth = Math.max(...members.map((row) => cell(row, 'name').length)) + 2;
    const lines = members.map((row) => {
      const summary = kind === 'guarantees' ? guarantors(row) : cell(row, 'summary').split(/(?<=\.) (?=[A-Z])/)[0];
      return truncateAtWord(cell(row, 'name').padEnd(nameWidth) + summary, title === '' ? width : width - 2);
    });
    return title === '' ? lines.join('\n') : `${title}\n${indented(lines.join('\n'))}`;
  });
  return sections.join('\n\n');
}

/** The targets that run a workload, each with the faults that it tolerates unless it tolerates all. */
const guarantors = ({ name: _, ...targets }: Row): string =>
  Object.entries(targets)
    .filter(([, faults]) => faults !== '')
    .map(([target, faults]) => (faults === 'all' ? target : `${target} (${faults})`))
    .join(', ');

function details(kind: ListKind, rows: readonly Row[], width: number): string {
  if (kind === 'guarantees') {
    const cells = rows.map(({ name, ...faults }) => [String(name), Object.values(faults).join()]);
    return table([['WORKLOAD', 'TOLERATED FAULTS (all excludes file damage)'], ...cells], width);
  }
  const entries = rows.map(({ name, summary, target: _, ...fields }) => {
    const cells = Object.entries(fields).flatMap(([field, value]) => {
      const isProse = Array.isArray(value) && value.some((item) => item.includes(' '));
      const items: readonly string[] = isProse ? value : [cell(fields, field)];
      return items.filter((item) => item !== '').map((item, i) => [i === 0 ? termOf(field) : '', item]);
    });
    const lines = [...wrap(String(summary), width - 2), ...(cells.length === 0 ? [] : [table(cells, width - 2)])];
    return `${name}\n${indented(lines.join('\n'))}`;
  });
  return entries.join('\n\n');
}

function limitations([target]: readonly Row[]): readonly string[] {
  const limits = target!.limits as readonly string[];
  const lines = limits.map((limit) => indented(wrap(limit, lineWidth() - 2).join('\n')));
  return limits.length === 0 ? [] : [['Known limitations, by --target-option', ...lines].join('\n')];
}

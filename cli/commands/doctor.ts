/** `ftest doctor`: prints what this machine can do. */

import { groupBy } from '../../checkers/group-by.ts';
import {
  inspectMachine,
  type Machine,
  type Prerequisite,
  type TargetSupport,
} from '../../engine/machine/inspect-machine.ts';
import type { Options } from '../../engine/options/table.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { wrap } from '../../history/display.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { indented, lineWidth, table } from '../terminal/layout.ts';
import { printJson } from '../terminal/output.ts';

/** The exit code is 0 if tests can run in containers, and otherwise 1. */
export async function doctorCommand(name: string | undefined, { json, config }: Options<'doctor'>): Promise<ExitCode> {
  const machine = await inspectMachine(config, name);
  const { general, bySystem, faults, runtimes, nodeSupport, target } = machine;
  const [docker, namespace] = [runtimes.includes('docker'), runtimes.includes('namespace')];
  const findings = [...general, ...[...bySystem.values()].flat()];
  if (json) printJson({ docker, namespace, findings, faults, nodeSupport, ...(target && { target }) });
  else process.stdout.write(describeMachine(machine, lineWidth()));
  return docker ? exitCodes.valid : exitCodes.invalid;
}

type Row = readonly [label: string, text: string];
type Section = readonly [title: string, rows: readonly Row[]];

/** Describes the named target if there is one, and otherwise the machine. */
export function describeMachine(machine: Machine, width: number): string {
  const { target } = machine;
  const sections = (target === undefined ? overviewOf(machine) : detailsOf(target, machine)).flatMap(([title, all]) => {
    const rows = all.filter(([, text]) => text !== '');
    return rows.length === 0 ? [] : [`${title}\n${indented(table(rows, width - 2))}`];
  });
  const hint = `${asTyped('ftest doctor TARGET')} shows a target's faults and how to install it.`;
  return `${[...sections, ...(target === undefined ? [wrap(hint, width).join('\n')] : [])].join('\n\n')}\n`;
}

function overviewOf({ general, bySystem, runtimes, nodeSupport }: Machine): readonly Section[] {
  const systems = [...bySystem].filter(([, programs]) => programs.length > 0);
  const [installed, absent] = [false, true].map((lacksProgram) =>
    systems.filter(([, programs]) => programs.some(isMissing) === lacksProgram).map(([name]) => name),
  ) as [string[], string[]];
  const found = new Map(general.map(({ name, found }) => [name, found]));
  const tools = ['docker', 'compose'].flatMap((name) => (found.get(name) ? [`${name} ${found.get(name)}`] : []));
  const faults = Object.entries({ 'kernel: nftables': 'network', libfaketime: 'clock', disks: 'disk' });
  const isSupported = nodeSupport.status === 'supported';
  const workingRows: Row[] = [
    ['runtimes', runtimes.join(', ')],
    ['node', `${found.get('node')}${isSupported ? ', which the simulator supports' : ''}`],
    ['simulator', found.get('supervisor') ? 'also runs databases and other native programs' : ''],
    ['tools', tools.join(', ')],
    ['server faults', ['process', ...faults.flatMap(([name, kind]) => (found.get(name) ? [kind] : []))].join(', ')],
    ['servers', installed.join(', ')],
  ];
  const missing: Row[] = [
    ['node', isSupported ? '' : nodeSupport.message],
    // ftest implements delays itself, so it never needs netem.
    ...remediesOf(general.filter(({ name }) => name !== 'kernel: netem')),
    ['servers', absent.join(', ')],
  ];
  return [
    ['Works', workingRows],
    ['Missing', missing],
  ];
}

function detailsOf({ name, runtimes, image, programs, faults }: TargetSupport, machine: Machine): readonly Section[] {
  const usable = Object.keys(faults[0]!.refusals);
  const refusing = (refusals: Readonly<Record<string, string | null>>, reason: string | null): string[] =>
    usable.filter((runtime) => refusals[runtime] === reason);
  const inRuntimes = (runtimeNames: readonly string[]): string =>
    runtimeNames.length < usable.length ? `in ${runtimeNames.join(', ')}` : '';
  // The JSON value "any, at a moment" is stable, so only its display text is reworded.
  const rows = faults.map(({ nemesis, refusals }) => ({
    nemesis: nemesis.replace('any, at a moment', 'triggers'),
    refusals,
  }));
  const supported = rows.flatMap(({ nemesis, refusals }): Row[] => {
    const runtimeNames = refusing(refusals, null);
    return runtimeNames.length === 0 ? [] : [[nemesis, `faults ${inRuntimes(runtimeNames)}`.trimEnd()]];
  });
  const refused = rows.flatMap(({ nemesis, refusals }) =>
    [...new Set(Object.values(refusals))].flatMap((reason): Row[] =>
      reason === null ? [] : [[nemesis, [inRuntimes(refusing(refusals, reason)), reason].filter(Boolean).join(': ')]],
    ),
  );
  const workingRows: Row[] = [
    ['runtimes', usable.join(', ')],
    ['images', image === undefined ? '' : `Docker must have or pull the target's images, such as ${image}`],
    ['programs', programs.flatMap(({ found }) => found ?? []).join(', ')],
    ...grouped(supported).map(([nemeses, label]): Row => [label, nemeses]),
  ];
  const unusable = runtimes.filter((runtime) => !usable.includes(runtime));
  const requirements = { docker: ['docker', 'pod image', 'kernel: nftables'], namespace: ['namespaces'] };
  const missingRequirements = Object.entries(requirements).flatMap(([runtime, names]) =>
    unusable.some((each) => each === runtime) ? names : [],
  );
  return [
    [`Missing for ${name}, unless you use an image`, remediesOf(programs)],
    [
      `Missing for --runtime ${unusable.join(', ')}`,
      remediesOf(machine.general.filter((each) => missingRequirements.includes(each.name))),
    ],
    [
      programs.some(isMissing) ? 'Works once it is installed' : `Works for ${name}`,
      usable.length > 0 ? workingRows : [],
    ],
    ['Unsupported faults', grouped(refused)],
  ];
}

const isMissing = ({ found }: Prerequisite): boolean => found === null;

const remediesOf = (findings: readonly Prerequisite[]): readonly Row[] =>
  grouped(findings.filter(isMissing).map(({ name, otherwise }) => [name, otherwise]));

/** Merges the rows that have the same text, and lists their labels. */
const grouped = (rows: readonly Row[]): readonly Row[] =>
  [...groupBy(rows, ([, text]) => text)].map(([text, group]) => [group.map(([label]) => label).join(', '), text]);

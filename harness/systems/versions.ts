/**
 * What nodes run that an upgrade has restarted: the system as the test names it, but for some choices. They are written as
 * `bug=stale-read`, or `version=3.6,image=db:3.6`: a mistake of the target, the image of its containers, a program, or what
 * `--target-option` sets.
 */
import type { Service, ServiceName } from '../../protocol/service.ts';
import { configured, type Guarantee, type Target } from '../../protocol/system.ts';
import { unknownName } from '../diagnostics/did-you-mean.ts';
import { SpecError, type TestSpec } from '../spec.ts';
import { readBalance } from './load-balancing.ts';
import { promisesWithin } from './promises.ts';
import type { TestedSystem } from './target-kind.ts';
import { readTargetOptions, usualValue } from './target-options.ts';
import { checkUpgrade } from './validate-target.ts';

/** What a spec makes of a system. */
export interface Version {
  readonly spec: TestSpec;
  /** The configuration of a NodeSystem, the bug switched on where the spec names one. */
  readonly config: unknown;
  /** Of a container system each of its options with its value, of a NodeSystem the thresholds that were set. */
  readonly targetOptions: Readonly<Record<string, string>>;
  /** What the system promises under these options. */
  readonly promises: readonly Guarantee[];
}

interface Versioned extends Version {
  readonly system: TestedSystem;
  readonly service: Pick<Service, 'name'>;
}

/** Throws a SpecError for a bug or an option that the system does not have. */
export function versionOf(system: TestedSystem, spec: TestSpec, service: ServiceName): Version {
  checkBug(system, spec.bug);
  const targetOptions = system.kind === 'program' ? {} : readTargetOptions(system, spec.options['target-option']);
  if (system.kind === 'state-machine') {
    const config = configured(system, { service, bug: spec.bug, options: targetOptions });
    return { spec, config, targetOptions, promises: promisesWithin(system, targetOptions, spec) };
  }
  const isBalanced = readBalance(spec) !== 'own';
  const promised =
    system.kind === 'program' ? undefined : system.promisesWith?.(targetOptions, service, isBalanced, spec.nodes);
  return { spec, config: undefined, targetOptions, promises: promised ?? system.promises };
}

function checkBug(system: Target, bug: string | null): void {
  const names = system.bugs.map(({ name }) => name);
  if (bug === null || names.includes(bug)) return;
  throw new SpecError(unknownName(`bug of ${system.name}`, bug, names));
}

/** The choices by name. */
const choicesIn = (text: string): readonly (readonly [name: string, value: string])[] =>
  text.split(',').map((choice) => {
    const [, name, value] = /^([^=]+)=(.+)$/.exec(choice) ?? [];
    if (name !== undefined && value !== undefined) return [name, value];
    throw new SpecError(
      `upgrade-to expects choices such as bug=NAME or version=3.6, separated by commas, not "${text}"`,
    );
  });

/** The image that the test begins with. */
const usualImage = 'usual';
const noBug = 'none';

/** The spec of a cluster that would run this version from the beginning. */
const specOf = (spec: TestSpec, to: string): TestSpec =>
  choicesIn(to).reduce((changed, [name, value]) => withChoice(changed, name, value), spec);

/** What a test is for a node that runs this version: a runtime starts the node by it. Throws as `versionOf` does. */
export function withVersion<Of extends Versioned>(test: Of, to: string): Of {
  const { system, service, spec } = test;
  const version = versionOf(system, specOf(spec, to), service.name);
  if (system.kind === 'server') checkUpgrade(system, spec, version.spec);
  return { ...test, ...version };
}

function withChoice(spec: TestSpec, name: string, value: string): TestSpec {
  const { program, options } = spec;
  if (program !== undefined) {
    if (name === 'bin') return { ...spec, program: { ...program, bin: value } };
    throw new SpecError(`a program is upgraded to another one, as by bin=./new-version, not to ${name}=${value}`);
  }
  if (name === 'bug') return { ...spec, bug: value === noBug ? null : value };
  if (name === 'image') {
    if (spec.runtime !== 'docker') throw new SpecError(`image=${value} is about containers: choose the runtime docker`);
    if (value === usualImage) return spec;
    const { dockerfile: _, ...others } = options;
    return { ...spec, options: { ...others, image: value } };
  }
  const kept = (options['target-option'] ?? '')
    .split(',')
    .filter((each) => each !== '' && !each.startsWith(`${name}=`));
  return { ...spec, options: { ...options, 'target-option': [...kept, `${name}=${value}`].join(',') } };
}

/** By which a node that was upgraded is taken back to what it ran before: the same choices, as the spec has them. */
export function versionBefore(system: TestedSystem, spec: TestSpec, to: string): string {
  const before = (name: string): string | undefined => {
    if (system.kind === 'program') return system.program.bin;
    if (name === 'bug') return spec.bug ?? noBug;
    if (name === 'image') return spec.options.image ?? usualImage;
    return readTargetOptions(system, spec.options['target-option'])[name] ?? usualValue(system, name);
  };
  return choicesIn(to)
    .map(([name]) => `${name}=${before(name)}`)
    .join(',');
}

/** What an upgrade of this test changes, and how it is undone; undefined where `--upgrade-to` does not say. */
export function versionsOf(test: Versioned): readonly [before: string, after: string] | undefined {
  const { spec, system } = test;
  // A mistake that is switched on is repaired by it.
  const after = spec.options['upgrade-to'] ?? (spec.bug === null ? undefined : `bug=${noBug}`);
  if (after === undefined) return undefined;
  withVersion(test, after);
  return [versionBefore(system, spec, after), after];
}

/** The mistake that is switched on, be it in some nodes only, and later; null where none is. */
export function bugOf({ bug, options, schedule }: TestSpec): string | null {
  const words = [options['upgrade-to'] ?? '', ...(schedule?.faults ?? [])].flatMap((text) => text.split(/[\s,]+/));
  const upgradedTo = words.find((word) => word.startsWith('bug=') && word !== `bug=${noBug}`);
  return bug ?? upgradedTo?.slice('bug='.length) ?? null;
}

/**
 * The versions that an upgrade can switch nodes to. A version is a list of overrides to the test, such as
 * `bug=stale-read` or `version=3.6,image=db:3.6`. It can change the bug, the container image, the installation, the
 * program, or any target option.
 */
import type { Service, ServiceName } from '../../node-contract/service.ts';
import { configured, type Guarantee, type Target } from '../../node-contract/system.ts';
import { SpecError } from '../diagnostics/bad-input.ts';
import { unknownName } from '../diagnostics/did-you-mean.ts';
import { balanceOf, specOptions, withOptions } from '../options/spec-options.ts';
import { faultTextsOf, type TestSpec } from '../spec/spec.ts';
import type { TestedSystem } from '../systems/target-kind.ts';
import { defaultValue, readTargetOptions } from '../systems/target-options.ts';
import { checkUpgrade } from '../systems/validate-target.ts';
import { guaranteesFor } from './guarantees.ts';

/** A system's configuration and guarantees under one spec. */
export interface Version {
  readonly spec: TestSpec;
  /** The configuration of a state machine, with the spec's bug enabled. */
  readonly config: unknown;
  /** Every option of a third-party system, or the options and tuning parameters that were set for a state machine. */
  readonly targetOptions: Readonly<Record<string, string>>;
  /** The system's guarantees under these options. */
  readonly guarantees: readonly Guarantee[];
}

interface VersionedTest extends Version {
  readonly system: TestedSystem;
  readonly service: Pick<Service, 'name'>;
}

/** Throws a `SpecError` if the spec names an unknown bug or option. */
export function versionOf(system: TestedSystem, spec: TestSpec, service: ServiceName): Version {
  checkBug(system, spec.bug);
  const targetOptions = system.kind === 'program' ? {} : readTargetOptions(system, specOptions(spec).targetOption);
  if (system.kind === 'state-machine') {
    const config = configured(system, { service, bug: spec.bug, options: targetOptions });
    return { spec, config, targetOptions, guarantees: guaranteesFor(system, targetOptions, spec) };
  }
  const isBalanced = balanceOf(spec) !== 'own';
  const guarantees =
    system.kind === 'program' ? undefined : system.guaranteesWith?.(targetOptions, service, isBalanced, spec.nodes);
  return { spec, config: undefined, targetOptions, guarantees: guarantees ?? system.guarantees };
}

function checkBug(system: Target, bug: string | null): void {
  const names = system.bugs.map(({ name }) => name);
  if (bug === null || names.includes(bug)) return;
  throw SpecError.unknownName(unknownName(`${system.name} bug`, bug, names));
}

/** Parses a version into name-value pairs. */
const parseOverrides = (text: string): readonly (readonly [name: string, value: string])[] =>
  text.split(',').map((override) => {
    const [, name, value] = /^([^=]+)=(.+)$/.exec(override) ?? [];
    if (name !== undefined && value !== undefined) return [name, value];
    throw SpecError.invalidValue(
      `upgrade-to expects comma-separated settings such as bug=NAME or version=3.6, got "${text}"`,
    );
  });

/** The placeholder for the image or installation that the test starts with. */
const initialRelease = 'usual';
const noBug = 'none';

/** Returns the spec of a cluster that runs version `to` from the start. */
const specOf = (spec: TestSpec, to: string): TestSpec =>
  parseOverrides(to).reduce((changed, [name, value]) => withOverride(changed, name, value), spec);

/**
 * Returns the test as seen by a node that runs version `to`, so that a runtime can start it. Throws like `versionOf`.
 */
export function withVersion<Of extends VersionedTest>(test: Of, to: string): Of {
  const { system, service, spec } = test;
  const version = versionOf(system, specOf(spec, to), service.name);
  if (system.kind === 'server') checkUpgrade(system, spec, version.spec);
  else if (spec.runtime === 'sim' && specOptions(version.spec).image !== undefined)
    throw SpecError.conflict(`an upgrade to ${to} needs containers: use --runtime docker`);
  return { ...test, ...version };
}

function withOverride(spec: TestSpec, name: string, value: string): TestSpec {
  const { program } = spec;
  if (program !== undefined) {
    if (name === 'bin') return { ...spec, program: { ...program, bin: value } };
    throw SpecError.unsupported(
      `a program cannot be upgraded to ${name}=${value}: name another executable, such as bin=./new-version`,
    );
  }
  if (name === 'bug') return { ...spec, bug: value === noBug ? null : value };
  if (name === 'image') {
    if (spec.runtime !== 'docker' && spec.runtime !== 'sim')
      throw SpecError.conflict(`an upgrade to image=${value} needs containers: use --runtime docker or sim`);
    return value === initialRelease ? spec : withOptions(spec, { dockerfile: undefined, image: value });
  }
  if (name === 'program-dir') return value === initialRelease ? spec : withOptions(spec, { programDir: value });
  const otherOptions = (specOptions(spec).targetOption ?? '')
    .split(',')
    .filter((each) => each !== '' && !each.startsWith(`${name}=`));
  return withOptions(spec, { targetOption: [...otherOptions, `${name}=${value}`].join(',') });
}

/** Returns the version that undoes an upgrade to `to`: the same settings with their original values. */
export function versionBefore(system: TestedSystem, spec: TestSpec, to: string): string {
  const before = (name: string): string | undefined => {
    if (system.kind === 'program') return system.program.bin;
    if (name === 'bug') return spec.bug ?? noBug;
    if (name === 'image') return specOptions(spec).image ?? initialRelease;
    if (name === 'program-dir') return specOptions(spec).programDir ?? initialRelease;
    return readTargetOptions(system, specOptions(spec).targetOption)[name] ?? defaultValue(system, name);
  };
  return parseOverrides(to)
    .map(([name]) => `${name}=${before(name)}`)
    .join(',');
}

/** Returns the versions before and after the test's upgrade, or undefined if none is configured. */
export function versionsOf(test: VersionedTest): readonly [before: string, after: string] | undefined {
  const { spec, system } = test;
  // By default, an upgrade fixes the enabled bug.
  const after = specOptions(spec).upgradeTo ?? (spec.bug === null ? undefined : `bug=${noBug}`);
  if (after === undefined) return undefined;
  withVersion(test, after);
  return [versionBefore(system, spec, after), after];
}

/** Returns the specs of the versions that `--upgrade-to` and the schedule name. */
export function upgradedSpecsOf(spec: TestSpec): readonly TestSpec[] {
  const upgrades = faultTextsOf(spec).filter((line) => /\bupgrade\b/.test(line));
  const scheduled = upgrades.flatMap((line) => line.split(/\s+/)).filter((word) => /^[\w.-]+=./.test(word));
  return [specOptions(spec).upgradeTo ?? [], scheduled].flat().map((to) => specOf(spec, to));
}

/** Returns the enabled bug, even if only an upgrade enables it on some nodes. Returns null if there is none. */
export function bugOf({ bug, options, schedule }: TestSpec): string | null {
  const words = [specOptions({ options }).upgradeTo ?? '', ...(schedule?.faults ?? [])].flatMap((text) =>
    text.split(/[\s,]+/),
  );
  const upgradedTo = words.find((word) => word.startsWith('bug=') && word !== `bug=${noBug}`);
  return bug ?? upgradedTo?.slice('bug='.length) ?? null;
}

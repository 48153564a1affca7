/** The secrets in a spec, which ftest neither stores nor prints. */

import { SpecError } from '../diagnostics/bad-input.ts';
import { flagOf, specOptions } from '../options/spec-options.ts';
import { faultTextsOf, type TestSpec } from '../spec/spec.ts';
import { maskSecrets, registerCommand, registerEnvironment, secretMask, withSecretsMasked } from './secrets.ts';

const freeTextFlags = [flagOf('client'), flagOf('test'), flagOf('targetOption'), flagOf('upgradeTo')];

/**
 * Returns the options that hold free text. Names and paths are never masked, so that a stored run can be repeated even
 * if a password is also the name of a service.
 */
export const freeTextOf = ({ options }: TestSpec): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(options).filter(([name]) => freeTextFlags.includes(name)));

/** An upgrade in a schedule has target options, which a search copies from `--upgrade-to`. */
const upgradeSettings = / (?:upgrade [^=]*|finish-upgrade) to (.*)/;

const upgradesOf = (spec: TestSpec): string =>
  faultTextsOf(spec)
    .flatMap((entry) => upgradeSettings.exec(entry)?.[1] ?? [])
    .join(' ');

/** The settings that select a release are names and paths. */
const maskedSetting = (setting: string): string =>
  /^(?:program-dir|image|bin|bug)=/.test(setting) ? setting : maskSecrets(setting);

export const maskedSettings = (settings: string): string => settings.replace(/[^\s,]+/g, maskedSetting);

/** Returns an entry of a schedule as it may be stored. */
export const maskedEntry = (entry: string): string =>
  entry.replace(
    upgradeSettings,
    (all, settings: string) => all.slice(0, all.length - settings.length) + maskedSettings(settings),
  );

export function registerSecretsOf(spec: TestSpec): void {
  registerEnvironment(freeTextOf(spec));
  registerCommand(specOptions(spec).test ?? '');
  registerCommand(spec.program?.args ?? []);
}

/** Returns the spec as it may be stored. */
export function maskedSpec(spec: TestSpec): TestSpec {
  registerSecretsOf(spec);
  const { options, program, schedule } = spec;
  return {
    ...spec,
    options: { ...options, ...withSecretsMasked(freeTextOf(spec)) },
    ...(schedule && {
      schedule: {
        ...schedule,
        faults: schedule.faults.map(maskedEntry),
        ...(schedule.episodes && { episodes: schedule.episodes.map((entries) => entries.map(maskedEntry)) }),
      },
    }),
    ...(program && { program: { ...program, args: withSecretsMasked(program.args) } }),
  };
}

/** Throws a SpecError if a spec was read from a stored run or a schedule in which a secret had been masked. */
export function checkUnmasked(spec: TestSpec): void {
  const texts = Object.entries({
    ...freeTextOf(spec),
    bin: spec.program?.args.join(' ') ?? '',
    schedule: upgradesOf(spec),
  });
  const [name] = texts.find(([, text]) => text.includes(secretMask)) ?? [];
  if (name === undefined) return;
  const advice =
    name === 'client' || name === 'test'
      ? 'give it again with the real value'
      : "put the real value into the run's reproduce command or schedule file, and run that";
  throw SpecError.missingValue(`--${name} has ${secretMask} in place of a secret: ${advice}`);
}

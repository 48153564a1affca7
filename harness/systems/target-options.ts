/** Parses `--target-option`, which sets a target's options and tuning parameters. */
import { type TargetOption, type TuningParameter, tuningParametersOf } from '../../node-contract/system.ts';
import { SpecError } from '../diagnostics/bad-input.ts';
import { unknownName } from '../diagnostics/did-you-mean.ts';
import type { RegisteredSystem } from './target-kind.ts';

type Option = TargetOption | TuningParameter;

const optionsOf = (system: RegisteredSystem): readonly Option[] => [
  ...(system.options ?? []),
  ...tuningParametersOf(system),
];

const defaultOf = (option: Option): string =>
  'values' in option ? (option.values[0] as string) : String(option.default);

/**
 * Parses and validates target options. For a third-party system the result includes the defaults. For a state machine
 * it has only the options that `text` sets.
 *
 * @param text comma-separated `name=value` pairs, or undefined if none are set
 * @throws SpecError for an unknown name or an invalid value.
 */
export function readTargetOptions(
  system: RegisteredSystem,
  text: string | undefined,
): Readonly<Record<string, string>> {
  const known = optionsOf(system);
  const defaults = system.kind !== 'state-machine' ? known.map((option) => [option.name, defaultOf(option)]) : [];
  const values: Record<string, string> = Object.fromEntries(defaults);
  for (const pair of text?.split(',') ?? []) {
    const [name = '', value = ''] = pair.split(/=(.*)/s);
    const option = known.find((each) => each.name === name);
    if (option === undefined) throw SpecError.unknownName(unknownOption(system.name, pair, name, known));
    checkValue(option, value);
    values[name] = value;
  }
  return values;
}

/** Returns an option's default value, or undefined if there is no such option. */
export function defaultValue(system: RegisteredSystem, name: string): string | undefined {
  const option = optionsOf(system).find((each) => each.name === name);
  return option && defaultOf(option);
}

function unknownOption(system: string, pair: string, name: string, known: readonly Option[]): string {
  if (known.length === 0) return `${system} has no options: remove --target-option ${pair}`;
  return unknownName(
    `${system} option`,
    name,
    known.map((option) => option.name),
  );
}

function checkValue(option: Option, value: string): void {
  if ('values' in option) {
    if (!option.values.includes(value))
      throw SpecError.unknownName(unknownName(`${option.name} value`, value, option.values));
    return;
  }
  const { name, min, max, summary } = option;
  if (/^\d{1,15}$/.test(value) && Number(value) >= min && Number(value) <= max) return;
  throw SpecError.invalidValue(`${name} must be a whole number from ${min} to ${max}, not "${value}": ${summary}`);
}

/**
 * Formats the options for a listing: `reads=linearizable|serializable` with the default first, or
 * `snapshot-every=200 (1 to 100000)`.
 */
export const describeOptions = (system: RegisteredSystem): readonly string[] =>
  optionsOf(system).map((option) =>
    'values' in option
      ? `${option.name}=${option.values.join('|')}`
      : `${option.name}=${option.default} (${option.min} to ${option.max})`,
  );

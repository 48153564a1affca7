/** Validates the options that a program passes to the library, with the parsers of the command line. */

import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { editDistance, orList } from '../../harness/diagnostics/did-you-mean.ts';
import type { CommandName } from '../command-names.ts';
import { type GivenOptions, type Option, optionsOf } from './table.ts';

export const warn = (message: string): void => process.emitWarning(message, 'FtestWarning');

/**
 * Returns the options that are set, normalized. Throws a SpecError for a misspelt name or a value that the command line
 * would refuse. Any other unknown name is ignored with a warning.
 *
 * @param otherFields the fields that the caller has already removed, for suggestions.
 */
export function readOptions<Command extends CommandName>(
  command: Command,
  input: object,
  otherFields: readonly string[] = [],
): GivenOptions<Command> {
  const options = optionsOf(command);
  const provided: Record<string, unknown> = {};
  for (const [field, value] of Object.entries(input)) {
    if (value === undefined || value === null) continue;
    const option = options.find((each) => each.field === field);
    if (option !== undefined && option.goesTo !== 'terminal') provided[field] = readValue(option, value);
    else if (optionsOf().some((each) => each.field === field)) warn(`the option ${field} has no effect here`);
    else {
      const fields = options.filter(({ goesTo }) => goesTo !== 'terminal').map((each) => each.field);
      reportUnknown(field, [...fields, ...otherFields, 'signal', 'onProgress']);
    }
  }
  return provided as GivenOptions<Command>;
}

function readValue({ type, field, goesTo }: Option, provided: unknown): unknown {
  // Numbers often arrive as text, from environment variables.
  const isNumeric =
    typeof provided === 'string' && /^\d+(?:\.\d+)?$/.test(provided) && type.format(provided) === undefined;
  const value = isNumeric ? Number(provided) : provided;
  const text = type.format(value);
  if (text === undefined)
    throw SpecError.invalidValue(`${field} must be of type ${type.name}, got ${describeValue(provided)}`);
  if (Array.isArray(value) && value.length === 0) return value;
  const parsed = type.parse(text, field);
  // A spec may have fractions of milliseconds, and must repeat its run when it is passed back.
  return goesTo === 'spec' && type.name === 'milliseconds' ? value : parsed;
}

const describeValue = (value: unknown): string =>
  typeof value === 'string' ? JSON.stringify(value) : typeof value === 'object' ? 'an object' : String(value);

/** Throws a SpecError if `name` is a misspelling of one of `known`. Otherwise warns, because it was always accepted. */
export function reportUnknown(name: string, known: readonly string[]): void {
  const normalize = (text: string): string => text.replace(/Ms$|[-_]/g, '').toLowerCase();
  const distances = known.map((each) => editDistance(normalize(name), normalize(each)));
  const least = Math.min(...distances);
  if (least <= Math.min(2, Math.floor((name.length + 1) / 4))) {
    const nearest = known.filter((_, i) => distances[i] === least);
    throw SpecError.unknownName(`unknown option ${JSON.stringify(name)}: did you mean ${orList(nearest)}?`);
  }
  warn(`unknown option ${JSON.stringify(name)}; docs/reference/cli.md lists all options`);
}

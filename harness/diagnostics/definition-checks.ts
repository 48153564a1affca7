/** Validates a user's definition when it is loaded, instead of in the middle of a run. */
import { SpecError } from './bad-input.ts';
import { unknownName } from './did-you-mean.ts';

type FieldType = 'a function' | 'an array' | 'a number';

/** Every field of a definition, with the type that it must have if it is set. `true` leaves that check to the caller. */
export type Fields<Definition> = Readonly<Record<keyof Definition, FieldType | true>>;

/** Creates the error for one problem of a definition, given as a predicate such as `must have a plan`. */
export type DefinitionError = (problem: string) => SpecError;

/** @param subject such as `the target etcd` */
export const errorsOf =
  (subject: string): DefinitionError =>
  (problem) =>
    SpecError.invalidDefinition(`${subject} ${problem}`);

export const asJson = (value: unknown): string => JSON.stringify(value) ?? String(value);

export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const namePattern = /^[a-z][a-z0-9-]*$/;

/** Throws a `SpecError` for a name that would be ambiguous on the command line. */
export function checkName(kind: string, name: unknown): void {
  if (typeof name === 'string' && namePattern.test(name)) return;
  throw SpecError.invalidDefinition(
    `invalid ${kind} name ${asJson(name)}: use a-z, 0-9, and -, and start with a letter`,
  );
}

/** Throws a `SpecError` for the first field that is not a key of `fields`. */
export function checkFieldNames(subject: string, definition: object, fields: object): void {
  const unknown = Object.keys(definition).find((field) => !(field in fields));
  if (unknown === undefined) return;
  throw SpecError.invalidDefinition(unknownName(`field of ${subject}`, unknown, Object.keys(fields)));
}

const hasType: Readonly<Record<FieldType, (value: unknown) => boolean>> = {
  'a function': (value) => typeof value === 'function',
  'an array': Array.isArray,
  'a number': Number.isFinite,
};

/** Throws for the first field that is set but has the wrong type. */
export function checkFieldTypes<Definition>(
  definition: Partial<Definition>,
  fields: Fields<Definition>,
  definitionError: DefinitionError,
): void {
  for (const [name, type] of Object.entries<FieldType | true>(fields)) {
    const value = definition[name as keyof Definition] ?? undefined;
    if (value === undefined || type === true || hasType[type](value)) continue;
    const actual = Array.isArray(value) ? 'an array' : `a value of type ${typeof value}`;
    throw definitionError(`has an invalid ${name} field: expected ${type}, got ${actual}`);
  }
}

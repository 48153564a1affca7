/**
 * The former names of public fields. ftest itself reads only the current names. Definitions and stored results pass
 * through this module on their way in, and results on their way out, so that both names work everywhere.
 */
import type { Trigger } from '../../node-contract/system.ts';

const formerNames = {
  guarantees: 'promises',
  guaranteesWith: 'promisesWith',
  coveragePoint: 'mark',
  coveragePoints: 'marks',
  countedCoveragePoints: 'countedMarks',
  coveragePointsReached: 'marksReached',
  coveragePointsNotReached: 'marksNotReached',
  coverageFeatures: 'traits',
  triggers: 'moments',
  condition: 'sign',
  onlyAtTriggers: 'onlyAtMoments',
  isStandard: 'usual',
  checksAnyOps: 'judgesAnyOps',
  toleratesDiskDamage: 'standsDamage',
  violationTitle: 'breach',
} as const;

type FormerNames = typeof formerNames;
type Fields = Record<string | symbol, unknown>;

/** An object with the former name of each of its fields added. */
export type WithFormerNames<T> = T & {
  readonly [Name in keyof T as Name extends keyof FormerNames ? FormerNames[Name] : never]: T[Name];
};

/** A target that ftest has completed, so that both names of its required fields are present. @internal */
export type Defined<T> = T & Required<Pick<T, keyof T & RequiredField>>;

type RequiredField = 'guarantees' | 'promises' | 'coveragePoints' | 'marks';

/** Returns the current name of a field, given either name. */
export const currentName = (name: string): string =>
  Object.entries(formerNames).find(([, former]) => former === name)?.[0] ?? name;

/**
 * Returns a copy in which each renamed field has both names. If the two differ, the current name wins, unless it still
 * has the value that it had in `base`.
 */
export function withBothNames<T extends object>(object: T, base: Fields = {}): WithFormerNames<T> {
  const fields = { ...object } as Fields;
  for (const [current, former] of Object.entries(formerNames)) {
    if (!(current in fields || former in fields)) continue;
    fields[current] = fields[former] = fields[fields[current] === base[current] ? former : current];
  }
  return fields as WithFormerNames<T>;
}

/**
 * The key under which a definition remembers its renamed fields. A spread copies it, which reveals the name that
 * `{ ...target, promises: [] }` has replaced.
 */
const baseKey = Symbol.for('ftest.base-definition');

/** Returns a copy of a workload, a nemesis, or another definition with both names. The copy may be spread again. */
export function definitionWithBothNames<T extends object>(definition: T): T {
  // The caller's validation reports a definition that is not an object.
  if (typeof definition !== 'object' || definition === null) return definition;
  const { [baseKey]: base, ...members } = membersOf(definition) as Fields;
  const fields = withBothNames(members, base as Fields | undefined);
  const renamed = Object.entries(fields).filter(([name]) => Object.hasOwn(formerNames, name));
  return (renamed.length === 0 ? fields : { ...fields, [baseKey]: Object.fromEntries(renamed) }) as T;
}

/** Like `definitionWithBothNames`, including triggers and invariants. Guarantees and coverage points default to none. */
export function targetWithBothNames<T extends object>(target: T): Defined<T> {
  const { [baseKey]: _, ...fields } = definitionWithBothNames(target) as Fields;
  const { triggers, invariants } = fields;
  fields.guarantees ??= [];
  if ('step' in fields) fields.coveragePoints ??= {};
  if (Array.isArray(triggers)) fields.triggers = triggers.map(triggerWithBothNames);
  if (Array.isArray(invariants)) fields.invariants = invariants.map(definitionWithBothNames);
  return definitionWithBothNames(fields) as Defined<T>;
}

export function triggerWithBothNames(trigger: Trigger): Trigger {
  const fields = definitionWithBothNames(trigger);
  return definitionWithBothNames({ ...fields, condition: withBothNames(fields.condition) });
}

/** A definition may be a class instance. Its inherited members are copied too, and its methods stay bound to it. */
function membersOf<T extends object>(definition: T): T {
  if (Object.getPrototypeOf(definition) === Object.prototype) return definition;
  const members: Fields = {};
  for (let owner = definition; owner !== null && owner !== Object.prototype; owner = Object.getPrototypeOf(owner)) {
    for (const name of Object.getOwnPropertyNames(owner).filter((each) => each !== 'constructor')) {
      const member: unknown = Reflect.get(definition, name);
      members[name] = typeof member === 'function' ? member.bind(definition) : member;
    }
  }
  return members as T;
}

/** Chooses the designs of services at random. */

import { type Random, randomStream } from '../../../harness/support/random.ts';
import { applicationNoise, databaseNoise } from './noise.ts';
import { type PatternName, patterns, usesSlots } from './patterns.ts';
import { redisForms } from './redis-service.ts';
import type { DatabaseName, Design, Form } from './service.ts';
import { sqlForms } from './sql-forms.ts';
import { type ValueKind, valueKinds } from './values.ts';

/** More services would use up the distinct designs for Redis. */
export const servicesMax = 2000;

const databases: readonly DatabaseName[] = ['postgres', 'redis', 'postgres', 'mysql'];

/**
 * Returns services that differ in their database, pattern, form, or value. Every second one has a race. A higher count
 * only adds services.
 */
export function generateDesigns(seed: number, count: number): readonly Design[] {
  const random = randomStream(seed, 'services');
  const designs = new Map<string, Design>();
  while (designs.size < count) {
    const design = chooseDesign(random, designs.size);
    const key = traitsOf(design).slice(1).join();
    if (!designs.has(key)) designs.set(key, design);
  }
  return [...designs.values()];
}

/** Returns the words that describe and select a service, its name first. */
export function traitsOf({ name, hasRace, database, pattern, form, value }: Design): readonly string[] {
  return [name, hasRace ? 'racy' : 'correct', database, pattern, form, value];
}

function chooseDesign(random: Random, index: number): Design {
  const hasRace = index % 2 === 0;
  const database = databases[(index >> 1) % databases.length]!;
  const isRedis = database === 'redis';
  const forms = Object.entries<Form>(isRedis ? redisForms : sqlForms);
  const [formName, form] = random.pick(
    forms.filter(([, each]) => each.hasRace === hasRace && (each.only ?? database) === database),
  );
  const choices = form.patterns ?? (Object.keys(patterns) as PatternName[]);
  // Only the value shows a lost update, so that pattern demands the most of a comparison.
  const pattern = choices.includes('update') && random.chance(1, 3) ? 'update' : random.pick(choices);
  const [value] = random.pick(Object.entries(valueKinds).filter(([, kind]) => fits(kind, form, database)));
  const some = (table: object): string[] => random.shuffle(Object.keys(table)).slice(0, random.below(3));
  return {
    name: nameOf(index),
    database,
    pattern,
    form: formName,
    hasRace,
    value,
    noise: some(applicationNoise),
    generatedColumns: isRedis ? [] : some(databaseNoise),
    hasJob: usesSlots(pattern) && random.chance(1, 10),
    ttlSeconds: isRedis ? random.pick([0, 0, 30, 3600]) : 0,
  };
}

function fits({ types, nextInSql, varies }: ValueKind, { needs }: Form, database: DatabaseName): boolean {
  if (database === 'redis') return true;
  if (types[database] === undefined) return false;
  if (needs === 'key') return varies === undefined && types[database] !== 'json';
  return needs !== 'sql' || nextInSql !== undefined;
}

/** Names have no digits, because `races` would take such a part of a path for an id. */
function nameOf(index: number): string {
  const letters = [26 * 26, 26, 1].map((unit) => 97 + (Math.floor(index / unit) % 26));
  return `svc${String.fromCharCode(...letters)}`;
}

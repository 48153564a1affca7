/** Chooses the designs of services at random. */

import { type Random, randomStream } from '../../../harness/support/random.ts';
import { columnNames, pathNames, tableNames } from '../../testing/misleading-names.ts';
import { applicationNoise, databaseNoise } from './noise.ts';
import { type PatternName, patterns, usesSlots } from './patterns.ts';
import { redisForms } from './redis-service.ts';
import type { DatabaseName, Design, Form, Identity } from './service.ts';
import { sqlForms } from './sql-forms.ts';
import { type ValueKind, valueKinds } from './values.ts';
import type { WorkflowDesign } from './workflow.ts';

export type AnyDesign = Design | WorkflowDesign;

export const isWorkflow = (design: AnyDesign): design is WorkflowDesign => 'runner' in design;

/** More services would use up the distinct designs for Redis. */
export const servicesMax = 2000;

const databases: readonly DatabaseName[] = ['postgres', 'redis', 'postgres', 'mysql'];

/** This many in ten services have concurrent requests as their subject. The others are workflows. */
const concurrentInTen = 6;

/**
 * Returns distinct services, of which every second has a bug. They take the misleading names in turn, so 100 services use all
 * of them. A higher count only adds services.
 */
export function generateDesigns(seed: number, count: number): readonly AnyDesign[] {
  const random = randomStream(seed, 'services');
  const names = [tableNames, columnNames, pathNames].map((all) => random.shuffle([...all]));
  const designs = new Map<string, AnyDesign>();
  while (designs.size < count) {
    const index = designs.size;
    const [table = '', column = '', path = ''] = names.map((all) => all[index % all.length]);
    const identity = { name: nameOf(index), table, column, path, hasBug: index % 2 === 0 };
    const design = (index % 10 < concurrentInTen ? chooseDesign : chooseWorkflow)(random, index, identity);
    const key = isWorkflow(design) ? design.name : traitsOf(design).slice(1).join();
    if (!designs.has(key)) designs.set(key, design);
  }
  return [...designs.values()];
}

/** Returns the words that describe and select a service, its name first. */
export function traitsOf(design: AnyDesign): readonly string[] {
  const { name, hasBug, database, form } = design;
  const own = isWorkflow(design) ? [design.runner, form, design.effect] : [design.pattern, form, design.value];
  return [name, hasBug ? 'faulty' : 'correct', database, ...own];
}

/** Groups the services that can share an application. Each workflow has its own. */
export function inBatches(designs: readonly AnyDesign[], sizeMax: number): readonly (readonly AnyDesign[])[] {
  const canShare = (one: AnyDesign, other: AnyDesign): boolean =>
    !isWorkflow(one) && !isWorkflow(other) && one.database === other.database && one.table !== other.table;
  const batches: AnyDesign[][] = [];
  for (const design of designs) {
    const batch = batches.find((each) => each.length < sizeMax && each.every((other) => canShare(design, other)));
    if (batch === undefined) batches.push([design]);
    else batch.push(design);
  }
  return batches;
}

function chooseWorkflow(random: Random, index: number, identity: Identity): WorkflowDesign {
  const runner = random.pick(['request', 'job', 'leased-job'] as const);
  return {
    ...identity,
    database: databaseAt(index) === 'mysql' ? 'mysql' : 'postgres',
    runner,
    // A retried request would need its idempotency key from its client.
    effect: random.pick<WorkflowDesign['effect']>(runner === 'request' ? ['row', 'count'] : ['row', 'count', 'call']),
    form: identity.hasBug ? random.pick(['effect-first', 'record-first'] as const) : 'atomic',
  };
}

const databaseAt = (index: number): DatabaseName => databases[(index >> 1) % databases.length]!;

function chooseDesign(random: Random, index: number, identity: Identity): Design {
  const { hasBug } = identity;
  const database = databaseAt(index);
  const isRedis = database === 'redis';
  const forms = Object.entries<Form>(isRedis ? redisForms : sqlForms);
  const [formName, form] = random.pick(
    forms.filter(([, each]) => each.hasRace === hasBug && (each.only ?? database) === database),
  );
  const choices = form.patterns ?? (Object.keys(patterns) as PatternName[]);
  // Only the value shows a lost update, so that pattern demands the most of a comparison.
  const pattern = choices.includes('update') && random.chance(1, 3) ? 'update' : random.pick(choices);
  const [value] = random.pick(Object.entries(valueKinds).filter(([, kind]) => fits(kind, form, database)));
  const some = (table: object): string[] => random.shuffle(Object.keys(table)).slice(0, random.below(3));
  return {
    ...identity,
    database,
    pattern,
    form: formName,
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

/** Builds a service on PostgreSQL or MariaDB. Its table has a row for each slot, or for each item of its list. */

import { databaseNoise } from './noise.ts';
import { jobAction, jobSlot, patterns, usesSlots } from './patterns.ts';
import type { Design, Service } from './service.ts';
import { SqlAction } from './sql-action.ts';
import { sqlForms } from './sql-forms.ts';
import { type Dialect, valueKinds } from './values.ts';

export function sqlService(design: Design): Service {
  const { table, column, pattern, hasBug } = design;
  const actions = Object.entries(patterns[pattern].actions).map(([name, action]) => ({
    name,
    form: sqlForms[hasBug && action.isAlwaysSafe ? 'row-lock' : design.form]!,
    sql: new SqlAction(design, name, action),
  }));
  const hasSlots = usesSlots(pattern);
  return {
    schema: [
      `CREATE TABLE ${table}_owner (id integer PRIMARY KEY)`,
      `INSERT INTO ${table}_owner VALUES (1)`,
      `CREATE TABLE ${table} (${columnsOf(design).join(', ')})`,
      ...actions.flatMap(({ form, sql }) => form.schema?.(sql) ?? []),
    ],
    reset: [
      `DELETE FROM ${table}`,
      ...(hasSlots
        ? [`INSERT INTO ${table} (id, ${column}) VALUES (1, ${seedOf(design)}), (2, NULL), (${jobSlot}, NULL)`]
        : []),
    ],
    perform(action, connection) {
      const { form, sql } = actions.find(({ name }) => name === action)!;
      return form.handler(sql)(connection);
    },
    job: (tick, connection) => new SqlAction(design, 'job', jobAction(tick)).inApplication()(connection),
    values: async (connection) =>
      (await connection.send(`SELECT ${column} FROM ${table}`)).filter((value) => value !== null),
  };
}

function columnsOf({ database, column, pattern, value, noise, generatedColumns }: Design): readonly string[] {
  const dialect = database as Dialect;
  const sequence = dialect === 'postgres' ? 'serial' : 'integer AUTO_INCREMENT';
  return [
    `id ${usesSlots(pattern) ? 'integer' : sequence} PRIMARY KEY`,
    `${column} ${valueKinds[value]!.types[dialect]}`,
    ...noise.map((name) => `${name} text`),
    ...generatedColumns.map((name) => `${name} ${databaseNoise[name]![dialect][0]}`),
  ];
}

function seedOf({ pattern, value }: Design): string {
  const { varies, isBinary, first } = valueKinds[value]!;
  return pattern === 'write-skew' || varies === 'clock' || isBinary ? 'NULL' : `'${first()}'`;
}

/**
 * `npm run bench -- race-scaling [rows|routes] [postgres|mariadb] [SIZE…]`: measures how the CPU time of `races` grows with the
 * seed rows and with the routes of a generated application. It needs Linux.
 */

import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import type { RaceResults } from '../../races/model/verdict.ts';
import { type CommandCost, costOf } from './command-cost.ts';
import { root } from './measured.ts';

interface Project {
  readonly database: string;
  readonly routes: number;
  /** The routes use them in turn. */
  readonly tables: number;
  readonly rowsPerTable: number;
}

interface Cost extends CommandCost {
  readonly runs: number;
}

/** No search comes near this limit. */
const completeSeconds = 7200;

function schemaOf({ database, tables, rowsPerTable }: Project): string {
  const numbers = database === 'postgres' ? `generate_series(1, ${rowsPerTable}) AS seq` : `seq_1_to_${rowsPerTable}`;
  const statements = namesOf(tables).map(
    (name) => `CREATE TABLE ${name} (id int PRIMARY KEY, name text, stock int);
INSERT INTO ${name} SELECT seq, md5(concat(seq)), 100 FROM ${numbers};\n`,
  );
  return statements.join('');
}

/** The names have no digits, which `races` could take for the ids of one route. */
const namesOf = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, i) => `stock_${String(i).replace(/\d/g, (digit) => 'klmnopqrst'[Number(digit)]!)}`);

const serverOf = ({ database }: Project): string => `import { createServer } from 'node:http';
import driver from '${database === 'postgres' ? 'pg' : 'mysql2/promise'}';

const url = process.env.DATABASE_URL;
const pool = ${database === 'postgres' ? 'new driver.Pool({ connectionString: url })' : 'driver.createPool(url)'};

createServer(async (request, response) => {
  if (request.method !== 'POST') return response.end();
  const table = request.url.split('/')[1];
  for (const id of [1, 2, 3]) await pool.query('SELECT name FROM ' + table + ' WHERE id = ' + id);
  await pool.query('UPDATE ' + table + ' SET stock = stock - 1 WHERE id = 1');
  response.end();
}).listen(process.env.PORT);
`;

const pathsOf = (routes: number, tables: number): readonly string[] =>
  namesOf(routes).map((name, i, names) => `/${names[i % tables]}/take_${name}`);

const configOf = ({
  tables,
  database,
  routes,
}: Project): string => `import { defineConfig, defineScenario, defineTarget } from 'ftest';

const app = defineTarget({
  name: 'app',
  roles: { app: { nodes: 1 } },
  databases: { db: { kind: '${database}', schema: 'schema.sql' } },
  clientPorts: [3000],
  plan: ({ ports, urls }) => ({
    command: ['node', 'server.mjs'],
    environment: { PORT: String(ports[3000]), DATABASE_URL: urls.db },
  }),
});

const test = defineScenario('test', async ({ url }) => {
  for (const path of ${JSON.stringify(pathsOf(routes, tables))})
    await (await fetch(url('app', path), { method: 'POST' })).text();
});

export default defineConfig({ targets: [app], workloads: [test] });
`;

function writeProject(project: Project, folder: string): void {
  const modules = join(folder, 'node_modules');
  mkdirSync(modules);
  symlinkSync(root, join(modules, 'ftest'));
  for (const name of ['pg', 'mysql2']) symlinkSync(join(root, 'node_modules', name), join(modules, name));
  writeFileSync(join(folder, 'package.json'), '{ "private": true }\n');
  writeFileSync(join(folder, 'schema.sql'), schemaOf(project));
  writeFileSync(join(folder, 'server.mjs'), serverOf(project));
  writeFileSync(join(folder, 'ftest.config.mjs'), configOf(project));
}

async function search(folder: string): Promise<Cost> {
  const command = ftest(folder, `races app --workers 1 --for ${completeSeconds}`);
  const cost = await costOf(command);
  const { counts }: RaceResults = JSON.parse((await command).stdout);
  return { ...cost, runs: counts.runs };
}

/** Rejects unless the result is valid. */
const ftest = (cwd: string, words: string) =>
  execa(process.execPath, [join(root, 'dist/cli/main.cjs'), ...words.split(' '), '--seed', '1', '--json'], { cwd });

async function measure(project: Project): Promise<Cost> {
  const folder = mkdtempSync(join(tmpdir(), 'ftest-bench-'));
  try {
    writeProject(project, folder);
    // This run inserts the seed rows, and the search finds them in the cache.
    await ftest(folder, 'app --workload test --runtime sim');
    return await search(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const parts = {
  rows: {
    databases: ['postgres', 'mariadb'],
    sizes: [1000, 100_000],
    // These routes all conflict, so that there are enough runs to outweigh the boot.
    shapeOf: (size: number) => ({ routes: 4, tables: 1, rowsPerTable: size }),
    figureOf: ({ cpuS, runs }: Cost) => cpuS / runs,
    unit: 'run',
  },
  routes: {
    databases: ['postgres'],
    sizes: [10, 100],
    shapeOf: (size: number) => ({ routes: size, tables: size, rowsPerTable: 10 }),
    figureOf: ({ cpuS }: Cost) => cpuS,
    unit: 'search',
  },
};

export async function benchRaceScaling(args: readonly string[]): Promise<void> {
  const isSize = (word: string): boolean => /^[1-9]\d*$/.test(word);
  const isPart = (word: string): boolean => Object.hasOwn(parts, word);
  const isDatabase = (word: string): boolean => parts.rows.databases.includes(word);
  const unknown = args.find((word) => !isSize(word) && !isPart(word) && !isDatabase(word));
  if (unknown !== undefined) throw new Error(`expected rows, routes, postgres, mariadb, or a size, got "${unknown}"`);
  for (const [name, { databases, sizes, shapeOf, figureOf, unit }] of Object.entries(parts)) {
    if (args.some(isPart) && !args.includes(name)) continue;
    for (const database of args.some(isDatabase) ? args.filter(isDatabase) : databases) {
      let first: number | undefined;
      for (const size of args.some(isSize) ? args.filter(isSize).map(Number) : sizes) {
        const cost = await measure({ database, ...shapeOf(size) });
        const figure = figureOf(cost);
        first ??= figure;
        console.log(
          `${database}, ${size} ${name}: ${figure.toFixed(2)} CPU s per ${unit}, ${(figure / first).toFixed(2)} times the first`,
          `(${cost.runs} runs in ${cost.cpuS.toFixed(1)} CPU s; the whole machine used ${cost.machineCpuS.toFixed(1)})`,
        );
      }
    }
  }
}

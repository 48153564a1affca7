import { describe, expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { canSimulate, folderWith } from '../../../targets/real/databases/testing/target.ts';
import { ftestHere } from '../../testing/here.ts';

const serve = (status: number) =>
  `require('http').createServer((_, reply) => reply.writeHead(${status}).end()).listen(process.env.PORT);`;
const manifest = { 'package.json': '{ "dependencies": { "pg": "*" } }' };
const check = (cwd: string) => ftestHere(['init', '--check'], { cwd, oneCore: true });

describe.skipIf(!canSimulate)('init --check', () => {
  test('reports the obstacles of the schema, the application, and its worker at once, and passes after the edits', async () => {
    const cwd = folderWith({
      ...manifest,
      Procfile: 'worker: node jobs.js',
      'schema.sql': 'CREATE TABEL seats (id int);',
      'server.js': "if (!process.env.REGION) throw new Error('REGION is required');",
      'jobs.js': "require('absent');",
    });
    expect(await check(cwd)).toMatchObject({
      code: 1,
      stdout: mentioning('3 obstacles', 'TABEL', "→ Add REGION: '…'", 'build the project: npm install'),
    });
    const edits = {
      'schema.sql': 'CREATE TABLE seats (id int);',
      'server.js': serve(404),
      'jobs.js': 'setInterval(() => {}, 1000);',
    };
    expect(await check(folderWith(edits, cwd))).toMatchObject({
      code: 0,
      stdout: mentioning('status 404', 'races my-app'),
    });
  });

  test('reports a server error, and a database without tables', async () => {
    expect(
      await check(folderWith({ ...manifest, 'server.js': `console.log('no license'); ${serve(500)}` })),
    ).toMatchObject({
      code: 1,
      stdout: mentioning('2 obstacles', 'status 500', '| no license', 'db has no tables'),
    });
  });
});

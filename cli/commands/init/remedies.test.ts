import { expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';
import { recognizeProject } from './project/project.ts';
import { remediesFor } from './remedies.ts';

const editsFor = (message: string, files: Record<string, string>) =>
  remediesFor({ part: 'node', message, variables: [] }, recognizeProject(folderWith(files))!);

const nodejs = { 'package.json': '{ "dependencies": { "pg": "*" } }', 'index.js': '' };
const python = { 'requirements.txt': 'flask\nasyncpg' };
const samples = {
  'src/config.ts.example': "export const SECRET = 'a';",
  'src/orm.config.ts.example': "export default { host: 'localhost', dbName: 'shop' };",
};

test('advises copying each sample of a config file, instead of installing', () => {
  expect(editsFor("Cannot find module '../config'", { ...nodejs, ...samples })).toEqual([
    'Copy src/config.ts.example to src/config.ts.',
    mentioning('to src/orm.config.ts. Make the copy read', 'DATABASE_URL'),
  ]);
});

test('advises building if the samples have copies', () => {
  const copies = { 'src/config.ts': '', 'src/orm.config.ts': '' };
  expect(editsFor("Cannot find module './generated'", { ...nodejs, ...samples, ...copies })).toEqual([
    mentioning('npm install'),
  ]);
});

test.each([5432, 5433])('names the lines that make the application connect to localhost:%i', (port) => {
  const files = {
    ...nodejs,
    'config/local.yml': `# dsn: postgres://localhost/old\ndsn: postgres://localhost:${port}/shop\n`,
    'mail.js': "connect({ host: 'localhost' });",
  };
  expect(editsFor(`app1 tried to connect to localhost:${port}, where nothing listens.`, files)).toEqual([
    mentioning('localhost at config/local.yml:2. Make', 'DATABASE_URL'),
  ]);
});

test('offers setUp for an empty database only if the project has no migrations', () => {
  const message = 'the database db has no tables';
  expect(editsFor(message, nodejs).join()).toContain('setUp');
  expect(editsFor(message, { ...nodejs, 'schema.sql': '' }).join()).not.toContain('setUp');
});

test.each([
  ["No module named 'psycopg2'", 'Add psycopg2-binary'],
  ["No module named 'flask'", 'pip install -r requirements.txt'],
  ['SettingsError: error parsing JSON for "origins"', 'Give ORIGINS a value in JSON'],
  ["NoSuchModuleError: Can't load plugin: sqlalchemy.dialects:postgres", "with 'postgresql:'"],
  ['Client network socket disconnected before secure TLS connection was established', 'Turn off TLS'],
  ['PDOException: could not find driver', 'php-pgsql'],
])('has one edit for: %s', (message, edit) => {
  expect(editsFor(message, python)).toEqual([mentioning(edit)]);
});

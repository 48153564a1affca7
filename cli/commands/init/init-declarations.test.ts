/** Tests how init reads a project's start scripts, profiles, workspaces, indirect dependencies, and Postman collections. */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';
import { recognizeProject } from './project/project.ts';
import { commandsIn, shellLineOf } from './project/shell-commands.ts';
import { initialized, initializedIn, packageJson } from './testing/initialized.js';

const go = { 'go.mod': 'module shop\nrequire github.com/lib/pq v1.10.9', 'main.go': 'func main() {}' };
const flask = { 'requirements.txt': 'flask\npsycopg', 'app.py': 'app = Flask(__name__)' };
const spring = {
  'pom.xml': '<artifactId>spring-boot-starter-web</artifactId><artifactId>postgresql</artifactId>',
  'src/main/resources/application-postgres.properties': '',
};

describe('a start script', () => {
  test('keeps its words through any depth of quoting', () => {
    const command = ['shop', '', "it's", 'a "b"', 'c\\d', 'e && f', '#g'];
    const nested = shellLineOf(['sh', '-c', shellLineOf(['sh', '-c', shellLineOf(command)])]);
    expect(commandsIn(nested)).toEqual([command]);
    expect(commandsIn(String.raw`shop "a \"b\" \c" d\ e`)).toEqual([['shop', 'a "b" \\c', 'd e']]);
  });

  test('does not run the labels of a case, or the text of a here-document', () => {
    const script = 'case $1 in\n  celery)\n    celery worker\n    ;;\nesac\ncat <<END\ncelery beat\nEND';
    expect(commandsIn(script).filter(([program]) => program === 'celery')).toEqual([['celery', 'worker']]);
  });

  test('gives all of its steps, and variables in any case', async () => {
    const compose = `services:
  app:
    depends_on: [db]
    command: [sh, -c, "./shop --install && ./shop --upgrade && ./shop --prefix ''"]
    environment: { SHOP_db__host: pg, SHOP_db__user: a, SHOP_db__database: a, database.port: 1, dbPassword: a }`;
    expect(await initialized({ ...go, 'compose.yml': compose }, '--kind', 'app')).toMatchObject({
      app: 'ftest-bin/shop --prefix ',
      migrate: 'sh -c ftest-bin/shop --install && ftest-bin/shop --upgrade',
      environment: {
        SHOP_db__host: 'db',
        SHOP_db__user: 'user',
        SHOP_db__database: 'shop',
        'database.port': '5432',
        dbPassword: 'secret',
      },
    });
  });

  test.for([
    ['flask init-db && flask run', '.venv/bin/flask init-db'],
    ['python -m pip install . && flask db upgrade && flask run', '.venv/bin/flask db upgrade'],
    ['flask --app init run', undefined],
  ])('%s has the migration %s', async ([script, migrate]) => {
    expect((await initialized({ ...flask, Procfile: `web: ${script}` })).migrate).toBe(migrate);
  });
});

test.for([
  ['properties', 'spring.profiles.active=h2,jpa', 'postgres,jpa'],
  ['properties', `spring.profiles.active = \${PROFILES:data, hsqldb}`, 'data,postgres'],
  ['properties', '# spring.profiles.active=h2,jpa', 'postgres'],
  ['yml', 'spring:\n  profiles:\n    active: [dev, mysql]\n---\na: 1', 'dev,postgres'],
  ['yaml', 'spring.profiles:\n  default: jpa', 'jpa,postgres'],
  ['yml', 'spring: {[', 'postgres'],
])("keeps Spring's other profiles in %s: %s", async ([extension, text, profiles]) => {
  const { environment } = await initialized({ ...spring, [`src/main/resources/application.${extension}`]: text });
  expect(environment.SPRING_PROFILES_ACTIVE).toBe(profiles);
});

describe('a workspace', () => {
  const member = {
    'apps/api/pyproject.toml': '[project]\ndependencies = ["fastapi", "psycopg"]',
    'apps/api/main.py': 'app = FastAPI()',
  };
  const uv = (table) => ({ 'pyproject.toml': `[tool.uv.workspace]\n${table}\n[tool.other]\n`, 'uv.lock': '' });

  test.for([
    ['../../.venv', { ...uv('members = ["apps/api"]'), '.venv/pyvenv.cfg': '' }],
    ['../../.venv', uv('members = [\n  "apps/*",\n]')],
    ['.venv', uv('members = ["apps/*"]\nexclude = ["apps/api"]')],
    ['../../venv', { 'requirements.txt': '', 'venv/pyvenv.cfg': '' }],
    ['.py312', { 'apps/api/.py312/pyvenv.cfg': '' }],
  ])('has its Python in %s', async ([environment, files]) => {
    const { app } = await initializedIn(join(folderWith({ ...member, ...files }), 'apps/api'));
    expect(app.split(' ')[0]).toBe(`${environment}/bin/python`);
  });

  test.for([
    ['uv sync', { ...member, ...uv('members = ["apps/*"]') }],
    [
      'pnpm install',
      { 'pnpm-workspace.yaml': '', 'pnpm-lock.yaml': '', 'apps/api/package.json': '{}', 'apps/api/app.js': '' },
    ],
  ])('is installed with %s', ([install, files]) => {
    expect(recognizeProject(join(folderWith(files), 'apps/api')).language.toolchain.install).toBe(install);
  });
});

describe('an indirect database client', () => {
  const node = (name) => ({ ...packageJson({}, name), 'app.js': '' });
  const npmLock = (name) => JSON.stringify({ packages: { [`node_modules/${name}`]: { dependencies: { pg: '8' } } } });
  const python = { 'pyproject.toml': '[project]\ndependencies = ["shop-core"]', 'app.py': '' };

  test.for([
    ['go.mod', { ...go, 'go.mod': 'module a\nrequire (\n\tgithub.com/jackc/pgx/v5 v5.7.0 // indirect\n)' }],
    ['package-lock.json', { ...node('core'), 'package-lock.json': npmLock('core') }],
    ['yarn.lock', { ...node('@a/core'), 'yarn.lock': '"@a/core@^1":\n  version "1"\n  dependencies:\n    pg "^8"\n' }],
    [
      'pnpm-lock.yaml',
      { ...node('core'), 'pnpm-lock.yaml': 'snapshots:\n\n  core@1:\n    dependencies:\n      pg: 8' },
    ],
    ['node_modules', { ...node('core'), 'node_modules/core/package.json': '{"dependencies": {"pg": "8"}}' }],
    ['a peer', { ...node('core'), 'node_modules/core/package.json': '{"peerDependencies": {"pg": "8"}}' }],
    ['optional dependencies', { 'app.js': '', ...packageJson({ optionalDependencies: { pg: '8' } }) }],
    [
      'a project that also has SQLite',
      {
        'app.js': '',
        ...packageJson({}, 'core', 'sqlite3'),
        'package-lock.json': npmLock('core'),
        '.env.example': 'DB_URL=postgres://db/a',
      },
    ],
    [
      'a package that brings the framework too',
      {
        'requirements.txt': 'cms',
        'manage.py': 'import django',
        'uv.lock': 'package = [{ name = "django" }, { name = "psycopg" }]',
      },
    ],
    ['uv.lock', { ...python, 'uv.lock': '[[package]]\nname = "psycopg"' }],
    ['.venv', { ...python, '.venv/lib/python3.12/site-packages/psycopg2_binary-2.9.dist-info/RECORD': '' }],
    ['Gemfile.lock', { Gemfile: 'gemspec', 'config.ru': '', 'Gemfile.lock': 'GEM\n  specs:\n    pg (1.5.0)' }],
    ['a module', { 'pom.xml': '', 'data/pom.xml': '<artifactId>postgresql</artifactId>' }],
    ['settings', { ...python, 'shop/settings.py': "'ENGINE': 'django.db.backends.postgresql'" }],
  ])('is found in %s', async ([, files]) => {
    expect((await initialized(files)).kind).toBe('postgres');
  });

  test.for([
    ['belongs to ftest', { ...node('ftest'), 'package-lock.json': npmLock('ftest') }, []],
    ['is beside a direct one', { ...node('mongodb'), 'package-lock.json': npmLock('mongodb') }, ['MongoDB']],
    [
      'differs from the settings',
      { ...node('core'), 'package-lock.json': npmLock('core'), '.env.example': 'DB_URL=mysql://db/a' },
      ['MySQL'],
    ],
  ])('is ignored if it %s', ([, files, databases]) => {
    expect(recognizeProject(folderWith(files)).databases).toEqual(databases);
  });
});

describe('a Postman collection', () => {
  const collectionOf = (url, fields = {}) =>
    JSON.stringify({ item: [{ item: [{ request: { url } }, null] }], ...fields });
  const name = 'src/test/a.postman_collection.json';

  test('is offered with newman', async () => {
    const { stdout, workflow } = await initialized({ ...spring, [name]: collectionOf('http://localhost:9966/a') });
    expect(stdout).toEqual(mentioning('install --global newman', `--test 'newman run ${name}'`, 'port 9966'));
    expect(workflow).toEqual(mentioning('install --global newman', `newman run ${name}`));
  });

  test.for([
    [{ raw: '{{base}}/a' }, 'https://example.com/api', 'base=$FTEST_URL/api'],
    ['http://{{base}}/a', 'localhost:1', `base=\${FTEST_URL#http://}`],
    ['http://{{base}}:{{port}}/a', 'example.com', 'base=localhost --env-var port=8080'],
  ])('gets the address for %j', ([url, value, options]) => {
    const collection = collectionOf(url, { info: { _postman_id: '1' }, variable: [{ key: 'base', value }] });
    const { tests } = recognizeProject(folderWith({ ...spring, 'docs/api.json': collection }));
    expect(tests).toBe(`newman run docs/api.json --env-var ${options}`);
  });

  test.for([collectionOf('https://example.com/a'), '{', '{"item": 1}'])('is not offered for %s', (collection) => {
    expect(recognizeProject(folderWith({ ...spring, [name]: collection })).tests).toBeUndefined();
  });
});

/** Tests what init reads from each kind of TOML file. */
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { mentioning } from '../../../../dev/testing/error-with.ts';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';
import { ftestHere } from '../../../testing/here.ts';
import { recognizeProject } from './project.ts';

const projectOf = (files) => recognizeProject(folderWith({ 'app.py': 'app = Flask(__name__)', ...files }));
const languageOf = (name, text) => projectOf({ [name]: text }).language;

const manifest = `[project]
name = "rq"
description = "Unlike 'django', it needs no #celery"
keywords = ["celery", "redis"]
dependencies = [
  "Flask >= 3", # "pymongo"
  'psycopg[binary]; os_name != "nt"',
]

[tool.isort]
known_third_party = ["pymysql"]
seed = 9007199254740993
`;

test.each([
  ['as it is', manifest],
  ['with a BOM and CRLF', `\ufeff${manifest.replaceAll('\n', '\r\n')}`],
])('only dependencies count in pyproject.toml %s', (_, text) => {
  expect(projectOf({ 'pyproject.toml': text })).toMatchObject({ frameworkNames: ['Flask'], databases: ['PostgreSQL'] });
});

test.each([
  ['pyproject.toml', 'project = { dependencies = ["celery[redis]>=5"] }'],
  ['pyproject.toml', '[project.optional-dependencies]\njobs = ["celery[redis]"]'],
  ['pyproject.toml', '[dependency-groups]\ndev = [{ include-group = "a" }, "celery[redis]"]'],
  ['pyproject.toml', '[tool.uv]\ndev-dependencies = ["celery[redis]"]'],
  ['pyproject.toml', '[tool.pdm.dev-dependencies]\njobs = ["celery[redis]"]'],
  ['pyproject.toml', '[tool.rye]\ndev-dependencies = ["celery[redis]"]'],
  ['pyproject.toml', '[tool.hatch.envs.a]\ndependencies = ["celery"]\nextra-dependencies = ["redis"]'],
  ['pyproject.toml', '[tool.flit.metadata]\nrequires = ["celery"]\nrequires-extra.jobs = ["redis"]'],
  ['pyproject.toml', '[tool.tox]\nenv_run_base.deps = ["celery"]\nenv.jobs.deps = ["redis"]'],
  ['pyproject.toml', '[tool.pixi]\ndependencies.celery = "*"\nfeature.jobs.pypi-dependencies.redis = "*"'],
  ['pyproject.toml', '[tool.poetry.dependencies]\nCelery = { version = "5", extras = ["redis"] }'],
  ['pyproject.toml', '[tool.poetry.dev-dependencies]\ncelery = [{ version = "5", extras = ["redis"] }]'],
  ['pyproject.toml', '[tool.poetry.group.jobs.dependencies.celery]\nextras = ["redis"]'],
  ['Pipfile', '[packages]\ncelery = { extras = ["redis"] }\n[scripts]\nrq = "rq worker"\n[[source]]\nname = "pypi"'],
  ['Pipfile', '[dev-packages]\ncelery = "*"\n[jobs]\nredis = "*"'],
  ['Pipfile', '[packages]\n"celery[redis]" = "*"'],
])('finds the dependencies in %s: %j', (name, text) => {
  expect(languageOf(name, text).dependencies).toEqual(['celery', 'redis']);
});

test.each(['project = 1', 'project.dependencies = "flask"', 'project.dependencies = [1, ["flask"]]'])(
  'finds no dependency in %s',
  (text) => expect(languageOf('pyproject.toml', text).dependencies).toEqual([]),
);

test.each([
  ['pyproject.toml', '[tool.mypy]\npython_version = "3.9"\n[project]\nrequires-python = ">=3.12"'],
  ['pyproject.toml', '[tool.poetry.dependencies]\npython = "^3.12"'],
  ['Pipfile', '[requires]\npython_version = "3.12"'],
])("finds Python's version in %s: %j", (name, text) => {
  expect(languageOf(name, text).toolchain.setUp[0].with).toEqual({ 'python-version': '3.12' });
});

test.each(['project.scripts', 'tool.poetry.scripts'])('a program in %s can start the application', (table) => {
  const { start } = projectOf({ 'pyproject.toml': `[${table}]\nshop = "shop:main"`, Procfile: 'web: shop serve' });
  expect(start).toMatchObject({ source: 'Procfile', command: [expect.stringMatching(/shop$/), 'serve'] });
});

test("finds the libraries in Gradle's version catalog", () => {
  const catalog = `[libraries]
a = "org.a:first:1.0"
b = { module = "org.b:second", version.ref = "b" }
c = { group = "org.c", name = "third" }
# d = "org.d:fourth:1.0"`;
  const { dependencies } = projectOf({ 'build.gradle': '', 'gradle/libs.versions.toml': catalog }).language;
  expect(dependencies).toEqual(['first', 'second', 'third']);
});

test('a malformed file gets one warning with its line, and the other files still count', async () => {
  const cwd = folderWith({
    'pyproject.toml': '[project]\nname = shop',
    'requirements.txt': '\ufeffflask\npsycopg',
    'app.py': 'app = Flask(__name__)',
  });
  const { code, stdout, stderr } = await ftestHere(['init'], { cwd });
  expect({ code, stdout }).toEqual({ code: 0, stdout: mentioning('Flask', 'PostgreSQL') });
  expect(stderr.match(/pyproject\.toml:\d+/g)).toEqual(['pyproject.toml:2']);
});

test('a malformed file that hides the application leaves no template behind', async () => {
  const cwd = folderWith({ 'pyproject.toml': '[project]\nname = shop' });
  expect(await ftestHere(['init'], { cwd })).toMatchObject({ code: 254, stderr: mentioning('pyproject.toml:2') });
  expect(readdirSync(cwd)).toEqual(['pyproject.toml']);
});

/** Lists the packages that a Python manifest requires, including those for development and its optional ones. */
import { posix } from 'node:path';
import { capturesOf, type ProjectFiles } from '../files.ts';

/** A name at the start of a line or of a string, as in `flask>=3` and `"flask[async]"`. */
const requirement = /(?:^[ \t]*|["'])([a-z][\w.-]*)(?=[ \t]*(?:[[(<>=~!;@"']|$))/gim;

/** The arrays of requirements in pyproject.toml. */
const requirementLists = [
  'project.dependencies',
  'project.optional-dependencies.*',
  'dependency-groups.*',
  'tool.uv.dev-dependencies',
  'tool.pdm.dev-dependencies.*',
  'tool.rye.dev-dependencies',
  'tool.hatch.envs.*.dependencies',
  'tool.hatch.envs.*.extra-dependencies',
  'tool.flit.metadata.requires',
  'tool.flit.metadata.requires-extra.*',
  'tool.tox.*.deps',
  'tool.tox.env.*.deps',
];

/** The tables in pyproject.toml whose keys are packages. */
const packageTables = [
  'tool.poetry.dependencies',
  'tool.poetry.dev-dependencies',
  'tool.poetry.group.*.dependencies',
  'tool.pixi.dependencies',
  'tool.pixi.pypi-dependencies',
  'tool.pixi.feature.*.dependencies',
  'tool.pixi.feature.*.pypi-dependencies',
];

/** Every other table of a Pipfile is a category of packages. */
const pipenvSettings = ['source', 'requires', 'scripts', 'pipenv'];

export const normalized = (name: string): string => name.toLowerCase().replaceAll('_', '-');

/** Includes extras, because `celery[redis]` installs the client for Redis. */
export function dependenciesIn(files: ProjectFiles, path: string): readonly string[] {
  const text = requirementsIn(files, path).replace(/#.*/g, '');
  const extras = capturesOf(text, /\w\[([\w, -]+)\]/g).flatMap((list) => list.split(/, */));
  return [...capturesOf(text, requirement), ...extras].map(normalized);
}

/** Reduces a TOML manifest to the lines of a requirements file. */
function requirementsIn(files: ProjectFiles, path: string): string {
  const name = posix.basename(path);
  if (name !== 'Pipfile' && name !== 'pyproject.toml') return files.text(path);
  const manifest = files.toml(path);
  const tables = name === 'Pipfile' ? manifest.keys('').filter((key) => !pipenvSettings.includes(key)) : packageTables;
  return [
    ...manifest.strings(...requirementLists.map((list) => `${list}.*`)),
    ...manifest.keys(...tables),
    // In Poetry, a package may have an array of alternative constraints.
    ...tables.flatMap((table) => manifest.strings(`${table}.*.extras.*`, `${table}.*.*.extras.*`)),
  ].join('\n');
}

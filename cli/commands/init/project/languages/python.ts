/** Python projects, whose programs are in a virtual environment. */
import { posix } from 'node:path';
import { parseDockerfile } from '../../../../../engine/spec/dockerfile.ts';
import type { ProjectFiles } from '../files.ts';
import { type LanguageReader, pinnedVersionOf, type Toolchain } from '../language.ts';
import { type Command, programOf } from '../shell-commands.ts';
import { dependenciesIn, normalized } from './python-dependencies.ts';
import { type PythonEnvironment, pythonEnvironmentOf } from './python-environment.ts';

const manifests = ['pyproject.toml', 'Pipfile', 'setup.py', 'setup.cfg'];

/** The keys of pyproject.toml and of a Pipfile that may give Python's version, the most reliable first. */
const versionKeys = [
  'project.requires-python',
  'requires.python_version',
  'tool.poetry.dependencies.python',
  'tool.pixi.dependencies.python',
  'tool.flit.metadata.requires-python',
  'tool.hatch.envs.*.python',
  'tool.mypy.python_version',
];

const manifestsIn = (files: ProjectFiles, folder: string): readonly string[] =>
  files
    .namesIn(folder)
    .flatMap((name) =>
      name === 'requirements' ? files.namesIn(`${folder}/${name}`).map((each) => `${name}/${each}`) : name,
    )
    .filter((path) => manifests.includes(path) || /^requirements.*\.txt$/.test(path))
    .map((path) => posix.join(folder, path));

export const readPython: LanguageReader = (files) => {
  // Django's manage.py is often one folder below the manifests.
  const isNested = files.has('manage.py') && manifestsIn(files, '.').length === 0 && files.foldersAbove.length > 0;
  const paths = manifestsIn(files, isNested ? '..' : '.');
  if (paths.length === 0 && !files.has('manage.py')) return undefined;
  const requirementFiles = paths.filter((path) => path.endsWith('.txt'));
  const dependencies = paths.flatMap((path) => dependenciesIn(files, path));
  const ownPrograms = files
    .toml(isNested ? '../pyproject.toml' : 'pyproject.toml')
    .keys('project.scripts', 'tool.poetry.scripts');
  const found = pythonEnvironmentOf(files);
  const environment = found.path;
  // The path of an environment outside the project would not work on another machine.
  const bin = !found.exists && process.env.VIRTUAL_ENV ? '' : `${environment}/bin/`;

  function localize(command: Command): Command | undefined {
    const program = programOf(command);
    const [, ...args] = command;
    if (/^(?:uv|poetry|pipenv|pdm)$/.test(program)) return args[0] === 'run' ? localize(args.slice(1)) : undefined;
    if (program.endsWith('.py')) return localize(['python', ...command]);
    if (/^python[\d.]*$/.test(program)) {
      const script = args.find((word) => word.endsWith('.py'));
      return (script ? files.has(script) : args.includes('-m')) ? [`${bin}python`, ...args] : undefined;
    }
    const isInstalled =
      [...dependencies, ...ownPrograms].includes(program) || files.has(`${environment}/bin/${program}`);
    // uWSGI keeps its paths and its port in a file that is written for the image.
    return isInstalled && !/^(?:uwsgi|pip.*)$/.test(program) ? [bin + program, ...args] : undefined;
  }

  const script = files.find(/^(?:src\/)?(?:main|app|server|run)\.py$/);
  return {
    name: 'Python',
    sourcePath: /\.py$/,
    dependencies,
    indirectDependencies: () => lockedOrInstalled(files, found),
    toolchain: toolchainOf(files, found, requirementFiles),
    defaultPort: 8000,
    variables: { PYTHONUNBUFFERED: '1' },
    conventionalStart: script === undefined ? undefined : localize(['python', script]),
    localize,
    testCommand: (paths) =>
      localize(['python', '-m', dependencies.includes('pytest') ? 'pytest' : 'unittest', ...paths]),
  };
};

function lockedOrInstalled(files: ProjectFiles, { path, root }: PythonEnvironment): readonly string[] {
  const lockFile = files.toml(files.firstOf(...['uv', 'poetry', 'pdm'].map((tool) => `${root}/${tool}.lock`)));
  const installed = files
    .namesIn(`${path}/lib`)
    .flatMap((python) => files.namesIn(`${path}/lib/${python}/site-packages`))
    .flatMap((name) => /^([^-]+)-.*\.dist-info$/.exec(name)?.[1] ?? []);
  const ofPipenv = Object.keys(files.json<{ default: object }>('Pipfile.lock').default ?? {});
  return [...lockFile.strings('package.*.name'), ...ofPipenv, ...installed].map(normalized);
}

function toolchainOf(files: ProjectFiles, found: PythonEnvironment, requirementFiles: readonly string[]): Toolchain {
  const { path: environment, root } = found;
  const declared = files.toml(files.firstOf('Pipfile', 'pyproject.toml')).strings(...versionKeys);
  const { images } = parseDockerfile(files.text(files.firstOf('Dockerfile', 'docker/Dockerfile')));
  const version =
    pinnedVersionOf(files, 'python', '.python-version', `${root}/.python-version`, 'runtime.txt') ??
    /^\D*(3\.\d+)/m.exec(declared.join('\n'))?.[1] ??
    /python:(3\.\d+)/.exec(images.join(' '))?.[1];
  const create = `python3 -m venv ${environment}`;
  const activate = `${create} && . ${environment}/bin/activate`;
  const isUvDefault = environment === posix.join(root, '.venv');
  const manager = [
    { name: 'uv', file: `${root}/uv.lock`, install: isUvDefault ? 'uv sync' : `${activate} && uv sync --active` },
    { name: 'poetry', file: 'poetry.lock', install: `${activate} && poetry install` },
    { name: 'pipenv', file: 'Pipfile', install: `${activate} && pipenv install --dev` },
  ].find(({ file }) => files.has(file));
  const preferred = requirementFiles.filter((path) =>
    /^(?:\.\.\/)?requirements(?:.(?:base|dev|local|tests?))?\.txt$/.test(path),
  );
  const packages = (preferred.length > 0 ? preferred : requirementFiles).map((path) => `-r ${path}`).join(' ');
  return {
    setUp: [
      { uses: 'actions/setup-python@v6', with: { 'python-version': version ?? '3.x' } },
      ...(manager ? [{ run: `pipx install ${manager.name}` }] : []),
      { run: `echo "$PWD/${environment}/bin" >> "$GITHUB_PATH"` },
    ],
    install: manager?.install ?? `${create} && ${environment}/bin/pip install ${packages || '-e .'}`,
  };
}

/** Maintenance scripts create the application too, and do their work when they are imported. */
const usualEntryPoint = /^(?:src\/)?(?:[aw]sgi|app|application|main|server)\.py$/;

/** Finds the object that a call such as `Flask(…)` creates. `name` is undefined if a function creates it. */
export function pythonObjectOf(
  files: ProjectFiles,
  className: string,
): { readonly module: string; readonly name: string | undefined } | undefined {
  const assignment = new RegExp(`^(\\w+)(?:: *\\w+)? = (?:\\w+\\.)?${className}\\(`, 'm');
  const fromFactory = /^(app|application)(?:: *\w+)? = \w+_app\w*\(/m;
  const patterns = className === 'Celery' ? [assignment] : [assignment, fromFactory];
  for (const pattern of [...patterns, new RegExp(`= (?:\\w+\\.)?${className}\\(`)]) {
    const path = files.find(usualEntryPoint, pattern) ?? files.find(/\.py$/, pattern);
    if (path === undefined) continue;
    return {
      module: path.replace(/(?:\/__init__)?\.py$/, '').replaceAll('/', '.'),
      name: files.capture(path, pattern),
    };
  }
  return undefined;
}

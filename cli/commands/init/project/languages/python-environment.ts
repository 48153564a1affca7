/** Finds the virtual environment of a Python project, which may belong to a workspace above it. */
import { posix } from 'node:path';
import type { ProjectFiles } from '../files.ts';

const usualNames = ['.venv', 'venv', 'env'];

export interface PythonEnvironment {
  /** Relative to the project. */
  readonly path: string;
  readonly exists: boolean;
  /** The folder that has the lock file: the root of the project's uv workspace, or otherwise `.`. */
  readonly root: string;
}

export function pythonEnvironmentOf(files: ProjectFiles): PythonEnvironment {
  const workspace = files.foldersAbove.find((folder) => isMemberOfWorkspace(files, folder));
  const root = workspace ?? '.';
  const isProject = (folder: string): boolean =>
    files.namesIn(folder).some((name) => /^(?:\.git|pyproject\.toml|Pipfile|requirements.*\.txt)$/.test(name));
  const folders = [root, '.', ...(workspace === undefined ? files.foldersAbove.filter(isProject) : [])];
  const existing = folders
    .flatMap((folder) => [...usualNames, ...files.namesIn(folder)].map((name) => posix.join(folder, name)))
    .find((path) => files.has(`${path}/pyvenv.cfg`));
  return { path: existing ?? posix.join(root, '.venv'), exists: existing !== undefined, root };
}

function isMemberOfWorkspace(files: ProjectFiles, folder: string): boolean {
  const manifest = files.toml(`${folder}/pyproject.toml`);
  const path = files.pathFrom(folder);
  const isListedIn = (key: string): boolean =>
    manifest.strings(`tool.uv.workspace.${key}.*`).some((glob) => patternOf(glob).test(path));
  return isListedIn('members') && !isListedIn('exclude');
}

function patternOf(glob: string): RegExp {
  const wildcards: Readonly<Record<string, string>> = { '**': '.*', '*': '[^/]*', '?': '[^/]' };
  const path = posix.normalize(glob).replace(/\/$/, '');
  return new RegExp(`^${path.replace(/\*\*|[^\w/-]/g, (sign) => wildcards[sign] ?? `\\${sign}`)}$`);
}

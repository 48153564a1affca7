/**
 * The files that `ftest init` writes. The templates are valid as they are, and the user's answers replace constants.
 */
import { readFileSync } from 'node:fs';
import { displayText } from '../../../history/display.ts';
import { indented, lineWidth, table } from '../../terminal/layout.ts';
import { projectDependencies, write } from './project-folder.ts';
import { WorkflowFile } from './workflow-file.ts';

export const kinds = ['service', 'state-machine'] as const;
export type Kind = (typeof kinds)[number];

export interface Service {
  readonly kind: 'service';
  /** The shell command that starts a node. */
  readonly command: string;
  /** The port that clients connect to. */
  readonly port: number;
}

/** The system that the user wants to test. */
export type UserSystem = Service | { readonly kind: 'state-machine' };

/** Paths relative to the project. The deepest comes first, because it is the most likely to be unwritable. */
export const fileNames = ['.github/workflows/ftest.yml', 'faults.test.ts', 'ftest.config.ts'] as const;
export type FileName = (typeof fileNames)[number];

const purposes: Readonly<Record<FileName, string>> = {
  'ftest.config.ts': 'your target; the comments that start with "Edit" say what to change',
  'faults.test.ts': 'a Vitest test',
  '.github/workflows/ftest.yml': 'a GitHub Actions workflow',
};

const workflowName = fileNames[0];

/** Returns the path at which a file is created. */
export const pathOf = (name: FileName): string => (name === workflowName ? new WorkflowFile().path : name);

/** Creates the files, and returns their description. */
export function createFiles(names: readonly FileName[], contentFor: (name: FileName) => string): string {
  const files = names.map((name) => ({ name, path: pathOf(name), content: contentFor(name) }));
  for (const { name, content } of files) {
    if (name === workflowName) new WorkflowFile().write(content);
    else write(name, content);
  }
  const rows = files.toReversed().map(({ name, path }) => [displayText(path), purposes[name]]);
  return `Created:\n${indented(table(rows, lineWidth() - 2))}`;
}

/** Lists the packages that the generated files need and package.json lacks. */
export function missingPackages(manager = 'npm'): readonly string[] {
  const packages = projectDependencies();
  const add = manager === 'npm' ? 'npm install --save-dev' : `${manager} add -D`;
  return [
    ...(packages.includes('ftest')
      ? []
      : ['The workflow needs ftest in package.json. See docs/install.md in the ftest package.']),
    ...(packages.includes('vitest') ? [] : [`faults.test.ts needs vitest:\n  ${add} vitest`]),
  ];
}

/** The name that the templates give to the target of each kind. */
export const targetNames: Readonly<Record<Kind, string>> = { service: 'my-service', 'state-machine': 'my-protocol' };

/** Fills in a template. `hasLockFile` says whether the project has an npm lock file, which `npm ci` requires. */
export function contentOf(name: FileName, system: UserSystem | { readonly kind: 'app' }, hasLockFile: boolean): string {
  const text = readFileSync(new URL(`../../templates/${system.kind}/${name}`, import.meta.url), 'utf8');
  if (name === '.github/workflows/ftest.yml') return hasLockFile ? text : text.replace('npm ci', 'npm install');
  if (name !== 'ftest.config.ts') return text;
  const dated = text.replace(/(?<=startTime: ')[^']+/, new Date().toISOString().slice(0, 10));
  if (system.kind !== 'service') return dated;
  return withConstant(withConstant(dated, 'port', String(system.port)), 'command', quoted(system.command));
}

export function withConstant(text: string, name: string, value: string): string {
  return text.replace(new RegExp(`^const ${name} = .*;$`, 'm'), () => `const ${name} = ${value};`);
}

export const quoted = (text: string): string => {
  const literal = JSON.stringify(text);
  return /['\\]/.test(literal) ? literal : `'${text}'`;
};

/** Returns a name as the key of an object literal. */
export const keyOf = (name: string): string => (/^[a-z_]\w*$/i.test(name) ? name : quoted(name));

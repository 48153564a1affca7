/** What `ftest init` writes: the files of templates/, which are whole as they stand, with the answers in their places. */
import { readFileSync } from 'node:fs';

export const kinds = ['service', 'state-machine'] as const;
export type Kind = (typeof kinds)[number];

export interface Service {
  readonly kind: 'service';
  /** In the words of a shell. */
  readonly command: string;
  /** Of clients. */
  readonly port: number;
}

/** What a team has, and wants to test. */
export type OwnSystem = Service | { readonly kind: 'state-machine' };

/** Relative to the folder of the project; the deepest first, as it is the likeliest that cannot be written. */
export const fileNames = ['.github/workflows/ftest.yml', 'faults.test.ts', 'ftest.config.ts'] as const;
export type FileName = (typeof fileNames)[number];

/** The name that the templates give to the target of each kind. */
export const targetNames: Readonly<Record<Kind, string>> = { service: 'my-service', 'state-machine': 'my-protocol' };

/** @param isLocked whether the project has a lock file of npm, without which `npm ci` refuses to install. */
export function contentOf(name: FileName, system: OwnSystem, isLocked: boolean): string {
  const text = readFileSync(new URL(`../../templates/${system.kind}/${name}`, import.meta.url), 'utf8');
  if (name === '.github/workflows/ftest.yml') return isLocked ? text : text.replace('npm ci', 'npm install');
  if (name !== 'ftest.config.ts' || system.kind !== 'service') return text;
  return withConstant(withConstant(text, 'port', String(system.port)), 'command', quoted(system.command));
}

function withConstant(text: string, name: string, value: string): string {
  return text.replace(new RegExp(`^const ${name} = .*;$`, 'm'), () => `const ${name} = ${value};`);
}

const quoted = (text: string): string => {
  const literal = JSON.stringify(text);
  return /['\\]/.test(literal) ? literal : `'${text}'`;
};

/** Finds a Postman collection, and the command with which newman sends its requests to ftest. */
import { countEach } from '../../../../checkers/group-by.ts';
import { shellWord } from '../../../../harness/diagnostics/shell-word.ts';
import type { ProjectFiles } from './files.ts';

export interface PostmanTests {
  /** The shell command. */
  readonly command: string;
  /** The shell command that installs newman, unless the project has it. */
  readonly install: string | undefined;
  /** The port of localhost that the requests name, if no variable can change it. */
  readonly fixedPort: number | undefined;
}

/** A collection, a folder, or a request. */
interface Item {
  readonly item?: readonly Item[];
  readonly request?: string | { readonly url?: string | { readonly raw?: string } };
}

interface Variable {
  readonly key?: string;
  readonly value?: unknown;
}

const localUrl = /^(?:http:\/\/)?(?:localhost|127\.0\.0\.1)(?::(\d+))?(?=\/|$)/;
const leadingVariable = /^(https?:\/\/)?\{\{([\w.-]+)\}\}(?::(?:\{\{([\w.-]+)\}\}|(\d+)))?/;

/** @param port The application's port. In the simulator, a test also reaches it on localhost. */
export function postmanTestsOf(files: ProjectFiles, port: number): PostmanTests | undefined {
  for (const path of exportsOf(files, 'collection')) {
    const collection = files.json<Item & { variable: readonly Variable[] }>(path);
    const environment = exportsOf(files, 'environment').find((each) => /localhost|127\.0\.0\.1/.test(files.text(each)));
    const values = environment === undefined ? [] : files.json<{ values: readonly Variable[] }>(environment).values;
    const variables = new Map(
      [...listOf(collection.variable), ...listOf(values)].map(({ key, value }) => [key, value]),
    );
    const url = usualUrlOf(urlsOf(collection));
    if (url === undefined) continue;
    const options = [
      ...(environment === undefined ? [] : [`--environment ${shellWord(environment)}`]),
      ...assignmentsFor(url, variables, port).map((assignment) => `--env-var ${assignment}`),
    ];
    const installed = files.nearest('node_modules/.bin/newman');
    const isDependency = installed !== undefined || /"newman"\s*:\s*"[\^~\d]/.test(files.text('package.json'));
    const program = isDependency ? (installed ?? 'node_modules/.bin/newman') : 'newman';
    const fixedPort = localUrl.exec(url)?.[1] ?? leadingVariable.exec(url)?.[4];
    return {
      command: [program, 'run', shellWord(path), ...options].join(' '),
      install: isDependency ? undefined : 'npm install --global newman',
      fixedPort: fixedPort === undefined ? undefined : Number(fixedPort),
    };
  }
  return undefined;
}

/** Postman names an export `NAME.postman_KIND.json`. A renamed one still has Postman's schema or scope. */
function exportsOf(files: ProjectFiles, kind: 'collection' | 'environment'): readonly string[] {
  const content = kind === 'collection' ? /getpostman\.com\/json\/collection|"_postman_id"/ : /_scope": *"environment"/;
  return [...files.tests(/\.json$/), ...files.matching(/\.json$/)].filter(
    (path) => path.endsWith(`postman_${kind}.json`) || (!path.endsWith('lock.json') && content.test(files.text(path))),
  );
}

const listOf = <Element>(list: readonly Element[] | undefined): readonly Element[] =>
  Array.isArray(list) ? list.filter(Boolean) : [];

function urlsOf({ item, request }: Item): readonly string[] {
  const url = typeof request === 'object' ? request?.url : request;
  const text = typeof url === 'object' ? url?.raw : url;
  return [...(typeof text === 'string' ? [text] : []), ...listOf(item).flatMap(urlsOf)];
}

/** Returns a URL of the most frequent host that ftest can serve. A collection may also call others, as for a log-in. */
function usualUrlOf(urls: readonly string[]): string | undefined {
  const hostOf = (url: string): string | undefined => (localUrl.exec(url) ?? leadingVariable.exec(url))?.[0];
  const counts = countEach(urls.flatMap((url) => hostOf(url) ?? []));
  return [...counts].sort(([, a], [, b]) => b - a)[0]?.[0];
}

/** Returns the shell words that point the variables at the start of a URL to ftest. */
function assignmentsFor(url: string, variables: ReadonlyMap<unknown, unknown>, port: number): readonly string[] {
  const [, scheme, name, portName, fixedPort] = leadingVariable.exec(url) ?? [];
  if (name === undefined) return [];
  if (portName !== undefined) return [`${name}=localhost`, `${portName}=${port}`];
  if (fixedPort !== undefined) return [`${name}=localhost`];
  const path = /^(?:\w+:\/\/)?[^/]*(\/[\w./-]*)?/.exec(String(variables.get(name) ?? ''))?.[1] ?? '';
  return [`${name}=${scheme === undefined ? '$FTEST_URL' : `\${FTEST_URL#http://}`}${path}`];
}

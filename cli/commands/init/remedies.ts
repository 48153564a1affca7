/** Chooses the edits for an obstacle of a trial start. Each needs evidence in the error or in the log. */

import type { Obstacle } from '../../../engine/runs/start-check.ts';
import { allDescriptors } from '../../../harness/systems/databases.ts';
import { displayList } from '../../../history/display.ts';
import { environmentOf } from './app-environment.ts';
import type { Project } from './project/project.ts';

/** An empty list means that the remedy does not apply to the project. */
type Edits = string | readonly string[];

type Remedy = readonly [evidence: RegExp, edit: (match: RegExpExecArray, project: Project) => Edits];

/** The packages of Python's database drivers, if they differ from the names of the modules. */
const pythonDrivers: Readonly<Record<string, string>> = {
  psycopg: 'psycopg[binary]',
  psycopg2: 'psycopg2-binary',
  MySQLdb: 'mysqlclient',
};

function installAndBuild({ language, build }: Project): string {
  const commands = [language.toolchain.install, build].filter(Boolean).join(' && ');
  return commands === ''
    ? 'Install it, or correct the command.'
    : `Correct the name, or install and build the project: ${commands}`;
}

/** Names the variables that hold the database's address in a generated target. */
function makeItReadTheAddress(subject: string, project: Project): string {
  const names = [...environmentOf(project)].filter(([, value]) => /\bdb\./.test(value)).map(([name]) => name);
  const source = names.length === 0 ? 'the environment' : displayList(names);
  return [`Make ${subject} read the database's address from ${source}.`, ...project.addressHints].join(' ');
}

const copyTheSamples = (project: Project): readonly string[] =>
  project.uncopiedSamples.map(({ path, copy, hasDatabase }) =>
    [`Copy ${path} to ${copy}.`, ...(hasDatabase ? [makeItReadTheAddress('the copy', project)] : [])].join(' '),
  );

function replaceLocalhost(project: Project): Edits {
  const { localAddresses } = project;
  if (localAddresses.length === 0) return [];
  return `The project names localhost at ${displayList(localAddresses)}. ${makeItReadTheAddress('the application', project)}`;
}

const remedies: readonly Remedy[] = [
  [/has no tables|\bconfig\b|pass urls\./i, (_, project) => copyTheSamples(project)],
  [/which is not installed: (.*)/, ([, instructions]) => `Install it: ${instructions}`],
  [
    /cannot find (bun|bundle|php|java|python3?),/,
    ([, program]) => `Install ${program}, or write its full path in the command.`,
  ],
  [
    /No module named '(psycopg2?|asyncpg|MySQLdb|pymysql)'/,
    ([, module]) => `Add ${pythonDrivers[module!] ?? module} to the project's dependencies, and install it.`,
  ],
  [
    /Can't load plugin: sqlalchemy\.dialects:postgres$/m,
    () =>
      "Replace 'postgres:' with 'postgresql:' in the URL, because SQLAlchemy requires that. For a migration, use migrateEnvironment.",
  ],
  [/could not find driver/, () => "Install PHP's PDO extension for the database, such as php-pgsql or php-mysql."],
  [
    /error parsing (?:JSON for|value for field) "(\w+)"/,
    ([, field]) => `Give ${field!.toUpperCase()} a value in JSON, such as '["a"]', or remove it from the environment.`,
  ],
  [/Cannot find module '\./, (_, project) => (project.uncopiedSamples.length === 0 ? installAndBuild(project) : [])],
  [
    /cannot find (?!(?:bun|bundle|php|java|python3?),)\S+, the program|Cannot find (?:module|package) (?!'\.)|No module named (?!'(?:psycopg2?|asyncpg|MySQLdb|pymysql)')|Unable to access jarfile|GemNotFound|vendor\/autoload|production build|: not found$/m,
    (_, project) => installAndBuild(project),
  ],
  [
    /listens on (.*), but clients connect to \S+:(\d+)/,
    ([, addresses, port]) => {
      const publicPort = /port (\d+)/.exec(addresses!)?.[1];
      return publicPort === undefined
        ? `Make the application listen on 0.0.0.0:${port}, with a flag in its command or a variable in its environment.`
        : `Change the target's port from ${port} to ${publicPort}.`;
    },
  ],
  [
    /pass urls\.(\w+) to the program/,
    ([, name]) => `Set the variable from which the application reads this address to urls.${name}.`,
  ],
  [
    /pass urls\.db |tried to connect to localhost:(?:543|330)\d,|\[2002\] No such file|through socket '/,
    (_, project) => replaceLocalhost(project),
  ],
  ...allDescriptors.map(
    ({ port, usualName, products }) =>
      [
        new RegExp(`localhost:${port}, where nothing listens\\. Declare`),
        () =>
          `Add ${usualName}: { kind: '${Object.keys(products)[0]}' } to databases, and pass urls.${usualName} in the environment.`,
      ] as const,
  ),
  [
    /\[2002\] No such file|through socket '|mysqld?\.sock/,
    () => "Set the database's host to the hostname of its URL, because the client tries a local socket otherwise.",
  ],
  [
    /Unknown database '([^']+)'/,
    ([, name]) => `Add database: '${name}' to the database, or make the application use the name in its URL.`,
  ],
  [/Access denied for user/, () => "Make the application use the user and the password in the database's URL."],
  [
    /a host outside the cluster/,
    () => 'Turn off this call with a variable, or add the host to the standIns of the target.',
  ],
  [/DisallowedHost|Invalid HTTP_HOST/, () => "Add '*' to ALLOWED_HOSTS in the settings that the test uses."],
  [
    /SSL is not enabled|does not support SSL|disconnected before secure TLS connection/,
    () => 'Turn off TLS for the database, for example with ?sslmode=disable after its URL.',
  ],
  [
    /(?:relation "[^"]+"|Table '[^']+') already exists/,
    () => 'If the application creates its tables when it starts, remove schema from the database.',
  ],
  [
    /has no tables|schema is not up to date|(?:pending|unapplied) migration|relation "[^"]+" does not exist|Table '[^']+' doesn't exist/,
    () => "Set the database's schema or migrate. If one is set, check that the environment selects this database.",
  ],
  [
    /has no tables/,
    (_, { migration }) =>
      migration === undefined
        ? "If a request creates the tables, as an installer does, add this to the target: setUp: async ([app]) => void (await fetch('http://' + app!.address + '/PATH'))"
        : [],
  ],
];

const fallbacks: Readonly<Record<Obstacle['part'], string>> = {
  migration: "Correct the database's schema, migrate, or migrateEnvironment.",
  node: "ftest does not know this error. Check the plan's command and environment against it.",
  other: 'ftest does not know an edit for this error. ftest doctor checks this machine.',
};

/** @param variables The names that the target sets, if they are known. */
export function knownRemediesFor(message: string, project: Project, variables?: readonly string[]): readonly string[] {
  const known = remedies.flatMap(([evidence, edit]) => {
    const match = evidence.exec(message);
    return match === null ? [] : edit(match, project);
  });
  const unset = (variables ? unsetVariablesIn(message, variables, project) : []).map((name) => `${name}: '…'`);
  return [...known, ...(unset.length > 0 ? [`Add ${displayList(unset)} to the environment.`] : [])];
}

export function remediesFor({ message, variables, part }: Obstacle, project: Project): readonly string[] {
  const edits = knownRemediesFor(message, project, variables);
  return edits.length > 0 ? edits : [fallbacks[part]];
}

/** Lists the variables that the application reads, that the plan does not set, and that the error calls missing. */
function unsetVariablesIn(message: string, variables: readonly string[], project: Project): readonly string[] {
  const complaints = message.match(
    /^.*(?:KeyError|missing|required|must |not set|Set the|undefined|not found|failed|placeholder).*|^\w+$/gim,
  );
  const words = new Set(complaints?.join(' ').match(/\w+/g));
  return [...project.variables.keys()].filter((name) => words.has(name) && !variables.includes(name));
}

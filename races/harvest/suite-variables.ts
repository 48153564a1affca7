/** Chooses the variables of a suite's process that the server gets too. */

import { tmpdir } from 'node:os';
import type { SuiteVariables } from '../model/harvest/harvest.ts';

type Variables = Readonly<Record<string, string>>;

const valueLengthMax = 2 ** 14;

/** The names and prefixes that shells, interpreters, package managers, and test runners reserve. */
const ofTools = new RegExp(
  `^(?:${[
    '_.*|(?:OLD)?PWD|SHLVL|(?:MAN)?PATH|HOME|TMPDIR|TZ|LANG|TERM|COLUMNS|LINES|EDITOR|(?:FORCE_|NO_)?COLOR|FORCE_TTY|MAKE[A-Z]+|MFLAGS',
    '(?:FTEST|LC|LD|SSL_CERT|OPENSSL)_.*|(?:HTTPS?|ALL|NO)_PROXY|(?:https?|all|no)_proxy|HOSTNAME',
    'PYTHON.*|VIRTUAL_ENV.*|(?:UV|PIP|PIPENV|POETRY|PYENV|CONDA|TOX|PYTEST|COVERAGE|COV_CORE)(?:_.*)?',
    '(?:INIT|PROJECT)_CWD|(?:NODE|npm|pnpm|PNPM|YARN|BERRY|COREPACK|TS_NODE|TS_JEST|TSX|JEST|VITEST|TINYPOOL|MOCHA|NYC)(?:_.*)?',
    'RUBY.*|(?:BUNDLER?|GEM|RBENV)_.*',
  ].join('|')})$`,
);

/** Vitest copies these from `import.meta.env`. */
const ofVite = /^(?:TEST|MODE|DEV|PROD|SSR|BASE_URL)$/;

const selectsSqlite = (value: string): boolean => /sqlite|:memory:/i.test(value);

const isDatabaseUrl = (value: string): boolean =>
  /\b(?:postgres|mysql|mariadb|redis|valkey)[\w+]*:\/\/|\bdbname=/i.test(value);

/** The target may lack a database that the suite has mocked. The parts of an address are harmless, because any login works. */
const locatesDatabase = (_name: string, value: string): boolean => isDatabaseUrl(value) || selectsSqlite(value);

const locatesSuite = (name: string, value: string): boolean =>
  /(?:^|_)PORT$/.test(name) ||
  /^(?:localhost|127\.0\.0\.1|::1)(?::\d+)?$/.test(value) ||
  (value.startsWith(`${tmpdir()}/`) && !value.startsWith(`${process.cwd()}/`));

/** A test mode may select another database or transaction mode, or keep the server from listening. */
const selectsMode = (name: string, value: string): boolean =>
  /^(?:(?:RAILS|RACK|APP)_ENV|DJANGO_(?:SETTINGS_MODULE|CONFIGURATION))$|(?:^|_)TEST(?:ING|_MODE)?$/.test(name) ||
  (/(?:^|_)(?:ENV|ENVIRONMENT|MODE|STAGE|PROFILE|CONFIG|SETTINGS)(?:_|$)/.test(name) && /test/i.test(value));

/** A suite may turn off a protection that production has, and the server would then have races that production does not. */
const configuresConcurrency = (name: string): boolean =>
  /(?:^|_)(?:ATOMIC|AUTO_?COMMIT|ISOLATION|TRANSACTION(?:S|AL)?|(?:RED)?LOCK(?:S|ING)?|MUTEX|IDEMPOTENCY|CONCURRENCY|POOL|THREADS|WORKERS|CACHES?)(?:_|$)/i.test(
    name,
  );

const configuresQueue = (name: string): boolean =>
  /(?:^|_)(?:CELERY|DRAMATIQ|HUEY|RQ|SIDEKIQ|BROKER|QUEUES?|EAGER|INLINE)(?:_|$)/i.test(name);

/** Counts the requests that have had each value of each variable. */
export class VariableCounts {
  readonly #counts = new Map<string, number>();
  #requests = 0;

  add(variables: Variables): void {
    this.#requests++;
    for (const entry of Object.entries(variables).map((each) => JSON.stringify(each)))
      this.#counts.set(entry, (this.#counts.get(entry) ?? 0) + 1);
  }

  /** Returns the values that most requests have had, except those that the command was given. One server replays all tests. */
  setBySuite(given: Readonly<Record<string, string | undefined>>): Variables {
    const usual = [...this.#counts].filter(([, count]) => count > this.#requests / 2);
    return Object.fromEntries(
      usual.map(([entry]) => JSON.parse(entry)).filter(([name, value]) => given[name] !== value),
    );
  }
}

const isOfApplication = (name: string): boolean => /^[a-z]\w*$/i.test(name) && !ofTools.test(name);

const mayApplyOnlyToSuite = (name: string, value: string): boolean =>
  value.length > valueLengthMax ||
  [locatesDatabase, locatesSuite, selectsMode, configuresConcurrency].some((applies) => applies(name, value));

/** @param ofSuite The variables that the suite has set itself. */
export function chooseVariables(ofSuite: Variables, ofTarget: Variables): SuiteVariables {
  const hasWorkers = 'FTEST_HARVEST_WORKERS' in ofTarget;
  const names = Object.keys(ofSuite)
    .filter((name) => isOfApplication(name) && !('VITEST' in ofSuite && ofVite.test(name)))
    .sort();
  const overruled = names.filter((name) => Object.hasOwn(ofTarget, name));
  const others = names.filter((name) => !overruled.includes(name));
  const isWithheld = (name: string): boolean =>
    mayApplyOnlyToSuite(name, ofSuite[name]!) || (hasWorkers && configuresQueue(name));
  const valuesOf = (some: readonly string[]): Variables =>
    Object.fromEntries(some.map((name) => [name, ofSuite[name]!]));
  return {
    taken: valuesOf(others.filter((name) => !isWithheld(name))),
    ofTarget: Object.keys(ofTarget),
    overruled,
    withheld: valuesOf(others.filter(isWithheld)),
  };
}

/** The variables that a suite had, and that its server does not get at first. */
export interface FurtherVariables {
  readonly ofShell: Variables;
  /** Those of the suite or the shell that may apply only to tests. */
  readonly withheld: Variables;
}

/** Reads the shell's variables again, so that no harvest stores them. */
export function furtherVariablesOf({ taken, withheld, ofTarget }: SuiteVariables): FurtherVariables {
  const ofShell = Object.entries(process.env as Variables).filter(
    ([name]) => isOfApplication(name) && !ofTarget.includes(name) && !(name in taken || name in withheld),
  );
  const isWithheld = ([name, value]: readonly [string, string]): boolean =>
    mayApplyOnlyToSuite(name, value) || configuresQueue(name);
  return {
    ofShell: Object.fromEntries(ofShell.filter((each) => !isWithheld(each))),
    withheld: { ...Object.fromEntries(ofShell.filter(isWithheld)), ...withheld },
  };
}

/** Returns the URLs at which a suite has reached its database servers. */
export const serverAddressesIn = (variables: Variables): Variables =>
  Object.fromEntries(Object.entries(variables).filter(([, value]) => isDatabaseUrl(value)));

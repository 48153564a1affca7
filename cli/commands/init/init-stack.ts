/** `ftest init` for a Compose stack: writes a client and a CI job, and ignores the store in git. */
import { existsSync, readFileSync } from 'node:fs';
import { commandOptions } from '../../../engine/options/command-options.ts';
import type { Options } from '../../../engine/options/table.ts';
import { readStackServices } from '../../../engine/spec/stack-services.ts';
import { asTyped } from '../../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { formatInstant } from '../../../harness/options/value-types.ts';
import { indented, lineWidth, table } from '../../terminal/layout.ts';
import { type Ask, interview, type Streams } from './init-questions.ts';
import {
  hasLockFile,
  ignoreInGit,
  projectDependencies,
  refuseToReplace,
  storeFolder,
  storeOption,
  write,
} from './project-folder.ts';
import { WorkflowFile } from './workflow-file.ts';

type Language = NonNullable<Options<'init'>['language']>;

const extensions: Readonly<Record<Language, string>> = { python: 'py', go: 'go', javascript: 'mjs' };
const auditFile = 'audit.sql';
const compiledClient = 'ftest-client';

const templateOf = (name: string): string =>
  readFileSync(new URL(`../../templates/stack/${name}`, import.meta.url), 'utf8');

/** Returns the value for `--compose` that selects the files which Compose itself would use in this folder. */
export function findComposeFiles(): string | undefined {
  const findWithSuffix = (suffix: string): string | undefined =>
    ['compose', 'docker-compose']
      .flatMap((stem) => [`${stem}${suffix}.yaml`, `${stem}${suffix}.yml`])
      .find((name) => existsSync(name));
  const file = findWithSuffix('');
  return file !== undefined && findWithSuffix('.override') !== undefined ? '.' : file;
}

/** A stack has no config file for its start time, so the command names it. A recording has its own time. */
function simulationOffer(compose: string, service: string): string {
  const stack = ['--compose', compose, '--service', service].map(shellWord).join(' ');
  return [
    "On Linux, the simulator can run the stack's own images, and repeat each run exactly.",
    "These commands need only a browser's recording, or a test that calls $FTEST_URL:",
    `  ${asTyped(`ftest races ${stack} --har FILE`)}`,
    `  ${asTyped(`ftest explore ${stack} --runtime sim --start-time ${formatInstant(Date.now())} --test COMMAND`)}`,
  ].join('\n');
}

/** A project's package.json may exist only to install ftest, so it is the weakest evidence. */
function projectLanguage(): Language {
  if (existsSync('go.mod')) return 'go';
  if (['pyproject.toml', 'requirements.txt'].some((name) => existsSync(name))) return 'python';
  return projectDependencies().some((name) => name !== 'ftest') ? 'javascript' : 'python';
}

/**
 * Writes the files and returns the text to print. Throws a BadInput, before it writes anything, if the stack or an
 * answer is invalid.
 *
 * @param streams undefined to use defaults instead of prompting
 */
export async function initStack(options: Options<'init'>, streams: Streams | undefined): Promise<string> {
  const compose = options.compose?.join(',') ?? findComposeFiles();
  if (compose === undefined) {
    throw BadInput.missingValue('this folder has no compose.yaml or docker-compose.yml: name the file with --compose');
  }
  const workflow = new WorkflowFile();
  refuseToReplace([workflow.path]);
  const stack = await readStackServices(compose.split(','));
  const readService = (text: string): string => {
    stack.check(text.split(','));
    return text;
  };
  const readWorkload = (text: string): string => {
    if (text === 'register' || text === 'tasks') return text;
    throw BadInput.invalidValue(`init writes a client for register or tasks, not for ${JSON.stringify(text)}`);
  };
  const defaults: string[] = [];
  const questions = async (ask: (flag: string) => Ask) => ({
    service:
      options.service === undefined
        ? await ask('service')(
            `${compose === '.' ? 'The stack' : compose} has the services ${stack.names.join(', ')}.\nWhich one do clients call, as name or name:port?`,
            stack.names[0] ?? '',
            readService,
          )
        : readService(options.service.join(',')),
    language:
      options.language ??
      (await ask('language')('Which language for the client: python, go, or javascript?', projectLanguage(), (text) =>
        commandOptions.language.type.parse(text.toLowerCase(), '--language'),
      )),
    workload: readWorkload(
      options.workload ??
        (await ask('workload')(
          'Which workload: register (a key-value store) or tasks (a queue)?',
          'register',
          readWorkload,
        )),
    ),
    audit:
      options.audit ??
      (streams && stack.hasPostgres && !existsSync(auditFile)
        ? await ask('audit')('Check rules in PostgreSQL with an audit?', 'yes', (text) =>
            /^y/i.test(text) ? auditFile : undefined,
          )
        : undefined),
  });
  const { service, language, workload, audit } = await (streams === undefined
    ? questions((flag) => async (_question, defaultAnswer, parse) => {
        defaults.push(`  --${flag} ${defaultAnswer}`);
        return parse(defaultAnswer);
      })
    : interview(streams, (ask) => questions(() => ask)));

  // The project may have a client of its own.
  const template = `client.${extensions[language]}`;
  const client = existsSync(template) ? `ftest_${template}` : template;
  const store = storeFolder();
  refuseToReplace([client]);
  const build = language === 'go' ? `go build -o ${compiledClient} ${client}` : undefined;
  const args = [
    ...['--compose', compose, '--service', service, '--client', `./${build ? compiledClient : client}`],
    ...['--workload', workload, ...(audit === undefined ? [] : ['--audit', audit])],
    ...['--nemesis', 'partition,kill', ...storeOption()],
  ]
    .map(shellWord)
    .join(' ');
  const isInstalled = projectDependencies().includes('ftest');
  workflow.write(jobOf({ args, build, store, isInstalled }));
  write(client, templateOf(template));
  const writesAudit = audit !== undefined && !existsSync(audit);
  if (writesAudit) write(audit, templateOf(auditFile));
  const ignored = ignoreInGit([`/${store}/`, ...(build ? [`/${compiledClient}`] : [])]);

  const rows = [
    [client, 'your client; the comments that start with "Edit" say what to change'],
    ...(writesAudit ? [[audit, 'your rules, as queries that must return no rows']] : []),
    [workflow.path, `a GitHub Actions workflow${isInstalled ? '' : '; edit it to name your copy of ftest'}`],
  ];
  const parts = [
    `Created:\n${indented(table(rows, lineWidth() - 2))}`,
    ...(ignored.length === 0 ? [] : [`Added to .gitignore: ${ignored.join(', ')}`]),
    ...(defaults.length === 0 ? [] : [`Defaults used:\n${defaults.join('\n')}`]),
    `Next, adapt ${client} to the API of ${service} and run:\n${build ? `  ${build}\n` : ''}  ${asTyped(`ftest ${args}`)}`,
    `For a quick first run, omit --nemesis and add --time-limit 10 --settle 2.`,
    simulationOffer(compose, options.service?.join(',') ?? stack.front ?? service),
    `The client supports --workload register for a key-value store, and --workload tasks for a queue.\n${asTyped('ftest list workloads')} shows the others. Change --workload in the workflow too.`,
    ...(stack.hasPostgres && audit === undefined
      ? ['To check rules in PostgreSQL, add --audit FILE. See docs/guides/rules.md in the ftest package.']
      : []),
  ];
  return `${parts.join('\n\n')}\n`;
}

interface Job {
  readonly args: string;
  /** The command that compiles the client, if it needs one. */
  readonly build: string | undefined;
  readonly store: string;
  /** Whether package.json lists ftest. Otherwise the job uses ftest's action, which builds its own copy. */
  readonly isInstalled: boolean;
}

function jobOf({ args, build, store, isInstalled }: Job): string {
  const test = `${args} --time-limit 300`;
  const steps = [
    '- uses: actions/checkout@v7',
    '- run: sudo apt-get update && sudo apt-get install -y nftables iproute2',
    ...(build === undefined ? [] : [`- run: ${build}`]),
    ...(isInstalled
      ? [`- run: npm ${hasLockFile() ? 'ci' : 'install'}`, `- run: npx --no -- ftest ${test}`]
      : [
          "# Edit: the owner and the commit of your copy of ftest's repository.",
          '- uses: OWNER/ftest@COMMIT',
          '  with:',
          `    run: ${test}`,
          "    artifact: ''",
        ]),
    '- uses: actions/upload-artifact@v7',
    '  if: always()',
    `  with: { name: ftest, path: ${store}/ }`,
  ];
  return `name: ftest
on: [push, pull_request]
jobs:
  ftest:
    runs-on: ubuntu-latest
    steps:
${steps.map((step) => `      ${step}\n`).join('')}`;
}

/** `ftest init --devcontainer`: writes a Linux container in which the simulator can run native programs (containers.dev). */
import { existsSync, readdirSync } from 'node:fs';
import type { Options } from '../../../engine/options/table.ts';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { wrap } from '../../../history/display.ts';
import { indented, lineWidth, table } from '../../terminal/layout.ts';
import { baseImageOf, containerUser, dockerfileOf, serversOf } from './devcontainer-image.ts';
import { packFtest, tarballName } from './devcontainer-tarball.ts';
import type { Project } from './project/project.ts';
import { dependsOnFtest, write } from './project-folder.ts';

const folder = '.devcontainer';
const settingsFile = `${folder}/devcontainer.json`;
const dockerfile = `${folder}/Dockerfile`;
const tarball = `${folder}/${tarballName}`;

/** The values of Docker's `--security-opt`. */
const securityOptions = [
  {
    value: 'seccomp=unconfined',
    purpose: 'Lets the supervisor create user namespaces.',
    cost: "Every program in the container can then make any system call, which exposes more of the host's kernel.",
  },
  {
    value: 'systempaths=unconfined',
    purpose: 'Lets it mount /proc.',
    cost: "Docker no longer masks parts of /proc and /sys, so root in the container can change the kernel's settings.",
  },
  {
    value: 'apparmor=unconfined',
    purpose: 'Lets it mount anything on a host with AppArmor, and has no effect elsewhere.',
    cost: "The container loses Docker's AppArmor profile.",
  },
] as const;

const runArgumentOf = (value: string): string => `"--security-opt=${value}"`;

/** Returns a description of the files. Throws a BadInput if the project already has a development container. */
export async function initDevcontainer(project: Project, options: Options<'init'>): Promise<string> {
  refuseOtherOptions(options);
  refuseExistingContainer();
  if (!dependsOnFtest()) write(tarball, await packFtest());
  write(dockerfile, dockerfileOf(project, dependsOnFtest() ? undefined : tarballName));
  write(settingsFile, settingsOf(project));
  return describeContainer(project);
}

function refuseOtherOptions({ devcontainer, yes, ...others }: Options<'init'>): void {
  const [flag] = Object.entries(others).find(([, value]) => value !== undefined && value !== false) ?? [];
  if (flag === undefined) return;
  throw BadInput.conflict(`--devcontainer writes only the container: remove --${flag}, and run init again inside it`);
}

/** The specification allows a settings file in three places. */
function refuseExistingContainer(): void {
  const inSubfolders = (orUndefined(() => readdirSync(folder)) ?? []).map(
    (name) => `${folder}/${name}/devcontainer.json`,
  );
  const existing = [settingsFile, '.devcontainer.json', ...inSubfolders, dockerfile].find((name) => existsSync(name));
  if (existing === undefined) return;
  const runArguments = securityOptions.map(({ value }) => runArgumentOf(value)).join(', ');
  throw BadInput.conflict(
    `${existing} already exists, and init never overwrites a development container: install Node.js and your databases' servers in it, and add ${runArguments} to its runArgs; docs/install.md in the ftest package says what they weaken`,
  );
}

function setUpCommandOf({ language, build }: Project): string {
  // A project in another language may have a package.json that installs ftest.
  const ofFtest = dependsOnFtest() && language.name !== 'Node.js' ? 'npm install' : undefined;
  return [ofFtest, language.toolchain.install, build].filter(Boolean).join(' && ');
}

function settingsOf(project: Project): string {
  const runArguments = securityOptions.map(
    ({ value, purpose, cost }) => `    // ${purpose}\n    // ${cost}\n    ${runArgumentOf(value)}`,
  );
  const setUp = setUpCommandOf(project);
  const fields = [
    '"name": "ftest"',
    '"build": { "dockerfile": "Dockerfile" }',
    `"runArgs": [\n${runArguments.join(',\n')}\n  ]`,
    ...(setUp === '' ? [] : [`"postCreateCommand": ${JSON.stringify(setUp)}`]),
    `"remoteUser": "${containerUser}"`,
  ];
  return `{\n${fields.map((field) => `  ${field}`).join(',\n')}\n}\n`;
}

function describeContainer(project: Project): string {
  const width = lineWidth();
  const paragraph = (text: string): string => wrap(text, width).join('\n');
  const databases = serversOf(project).map(({ name }) => name);
  const files = [
    [settingsFile, 'the options of the container'],
    [dockerfile, [baseImageOf(project), ...databases].join(', ')],
    ...(dependsOnFtest() ? [] : [[tarball, 'this copy of ftest, which the container installs']]),
  ];
  const costs = securityOptions.map(({ value, purpose, cost }) => [value, `${purpose} ${cost}`]);
  const setUp = setUpCommandOf(project);
  const parts = [
    `Created:\n${indented(table(files, width - 2))}`,
    `These options weaken its isolation, so run only code that you trust in it:\n${indented(table(costs, width - 2))}`,
    ...(databases.length > 0
      ? []
      : [paragraph(`Found no client of a database that ftest runs. If you use one, add its server to ${dockerfile}.`)]),
    ...(setUp === ''
      ? []
      : [
          paragraph(
            `The container first runs \`${setUp}\`, which puts files for Linux into the project. Use a separate clone if you also run the project outside the container.`,
          ),
        ]),
    `Next, reopen the project in the container, and check the simulator there:\n  ${dependsOnFtest() ? 'npx ' : ''}ftest doctor`,
  ];
  return `${parts.join('\n\n')}\n`;
}

/** Writes the Dockerfile of a development container, with the project's language and its databases. */

import { allDescriptors } from '../../../harness/systems/databases.ts';
import type { DatabaseName } from './project/frameworks.ts';
import type { LanguageName, Step } from './project/language.ts';
import type { Project } from './project/project.ts';
import { sqlServers } from './project/sql-servers.ts';

interface LanguageImage {
  /** Returns the name of Docker's official image. All of them are based on Debian or Ubuntu. */
  imageOf(version: string | undefined): string;
  readonly packages?: readonly string[];
  readonly instructions?: readonly string[];
}

const defaultNodeMajor = '22';

const majorOf = (version: string | undefined): string | undefined => version?.split('.')[0];

const languageImages: Readonly<Record<LanguageName, LanguageImage>> = {
  // An early release of a major version may be too old for ftest.
  'Node.js': { imageOf: (version) => `node:${majorOf(version) ?? defaultNodeMajor}` },
  Python: { imageOf: (version = '3') => `python:${version}` },
  Go: { imageOf: () => 'golang:1' },
  Ruby: { imageOf: (version = 'latest') => `ruby:${version}` },
  Java: { imageOf: (version) => `maven:3-eclipse-temurin-${majorOf(version) ?? '21'}` },
  PHP: {
    imageOf: (version = '8') => `php:${version}-cli`,
    packages: ['libpq-dev', 'unzip'],
    instructions: [
      'COPY --from=composer:2 /usr/bin/composer /usr/local/bin/',
      `RUN docker-php-ext-install ${[...new Set(Object.values(sqlServers).flatMap((each) => each.phpExtensions))].join(' ')}`,
    ],
  },
};

interface Server {
  readonly name: string;
  readonly debianPackage: string;
}

/** The server for each kind of client. */
const servers: Readonly<Partial<Record<DatabaseName, Server>>> = Object.fromEntries(
  allDescriptors.map(({ title, debianServer }) => [title, debianServer]),
);

const nodeInstructions = [
  '# ftest needs Node.js.',
  `COPY --from=node:${defaultNodeMajor}-slim /usr/local/bin/ /usr/local/bin/`,
  `COPY --from=node:${defaultNodeMajor}-slim /usr/local/lib/node_modules/ /usr/local/lib/node_modules/`,
];

export const containerUser = 'developer';

/** Returns the version that the project's steps for CI would install, if that is a plain number. */
function versionIn(setUp: readonly Step[]): string | undefined {
  const inputs = setUp.flatMap((step) => ('with' in step ? Object.entries(step.with ?? {}) : []));
  return inputs.find(([name, value]) => name.endsWith('-version') && /^\d+(?:\.\d+)*$/.test(value))?.[1];
}

/** Returns the command with which an image gets the package manager that a step installs in CI. */
function managerInstalledBy(step: Step): string | undefined {
  if ('uses' in step) return step.uses.includes('setup-bun') ? 'npm install --global bun' : undefined;
  return /^(?:npm|pipx) install /.test(step.run) ? step.run.replace(/^pipx/, 'pip') : undefined;
}

export const baseImageOf = ({ language }: Project): string =>
  languageImages[language.name].imageOf(versionIn(language.toolchain.setUp));

export const serversOf = ({ databases }: Project): readonly Server[] =>
  databases.flatMap((name) => servers[name] ?? []);

/** @param tarball The file from which the image installs ftest, unless the project installs it. */
export function dockerfileOf(project: Project, tarball: string | undefined): string {
  const { name, toolchain } = project.language;
  const { packages = [], instructions = [] } = languageImages[name];
  const serverPackages = serversOf(project).map(({ debianPackage }) => debianPackage);
  const lines = [
    `ARG IMAGE=${baseImageOf(project)}`,
    'FROM $IMAGE',
    '# ftest starts the servers itself. It needs the C compiler only if its package has no supervisor for this processor.',
    'RUN apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \\',
    `  ${[...serverPackages, 'gcc', 'libc6-dev', 'git', ...packages].join(' ')} && rm -rf /var/lib/apt/lists/*`,
    ...(name === 'Node.js' ? [] : nodeInstructions),
    ...(tarball === undefined ? [] : [`COPY ${tarball} /tmp/`, `RUN npm install --global /tmp/${tarball}`]),
    ...instructions,
    ...toolchain.setUp.flatMap((step) => managerInstalledBy(step) ?? []).map((command) => `RUN ${command}`),
    '# Some images already have a user with the id 1000.',
    `RUN if getent passwd 1000; then userdel "$(id -un 1000)"; fi && useradd --create-home --uid 1000 --shell /bin/bash ${containerUser}`,
    `USER ${containerUser}`,
  ];
  return `${lines.join('\n')}\n`;
}

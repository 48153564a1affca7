/** Go modules. Their programs are built beforehand, because `go run` would compile in every run. */
import { posix } from 'node:path';
import { parseDockerfile } from '../../../../../engine/spec/dockerfile.ts';
import { workerName } from '../declarations.ts';
import { capturesOf } from '../files.ts';
import type { LanguageReader } from '../language.ts';
import { type Command, programOf } from '../shell-commands.ts';

const { basename, dirname } = posix;

/** The folder of the compiled programs. */
export const goOutput = 'ftest-bin';

const withoutVersion = (module: string): string => module.replace(/\/v\d+$/, '');
const packagesOf = (paths: readonly string[]): readonly string[] => [
  ...new Set(paths.map((path) => dirname(`./${path}`))),
];

export const readGo: LanguageReader = (files) => {
  if (!files.has('go.mod')) return undefined;
  const moduleName = basename(withoutVersion(files.capture('go.mod', /^module +(\S+)/m) ?? 'app'));
  const nameOf = (folder: string): string => (folder === '.' ? moduleName : basename(folder));
  const mainFiles = files
    .matching(/^(?!_?examples?\/|tools\/|scripts\/).*\.go$/)
    .filter((path) => /^func main\(/m.test(files.text(path)) && !/^\/\/go:build ignore/m.test(files.text(path)));
  const programs = packagesOf(mainFiles);
  const server =
    programs.find((each) => nameOf(each) === moduleName || /serve|api|web|app/.test(nameOf(each))) ?? programs[0];
  const other = (name: RegExp): string | undefined =>
    programs.find((each) => each !== server && name.test(nameOf(each)));
  const worker = other(workerName);
  const built = [server, worker, other(/migrat/), other(/seed/)].filter((folder) => folder !== undefined);
  const commandOf = (folder: string | undefined, args: Command = []): Command | undefined =>
    folder === undefined ? undefined : [`${goOutput}/${nameOf(folder)}`, ...args];
  const hasMigrateFlag = files.find(/\.go$/, /\bflag\.Bool(?:Var)?\((?:&[\w.]+, *)?"migrate"/) !== undefined;
  const { buildSteps } = parseDockerfile(files.text('Dockerfile'));
  const serverNames = [moduleName, ...capturesOf(buildSteps.join('\n'), /go build.* -o +(?:\S*\/)?(\S+)/g)];

  return {
    name: 'Go',
    sourcePath: /\.go$/,
    dependencies: capturesOf(files.text('go.mod'), /^(?:require)?[ \t]+(\S+) v\S+(?: +\/\/(?! indirect).*)?$/gm).map(
      withoutVersion,
    ),
    indirectDependencies: () => capturesOf(files.text('go.mod'), /(\S+) v\S+ +\/\/ indirect/g).map(withoutVersion),
    toolchain: {
      setUp: [{ uses: 'actions/setup-go@v6', with: { 'go-version-file': 'go.mod' } }],
      install: undefined,
      build: `go build -o ${goOutput}/ ${built.join(' ')}`,
    },
    defaultPort: 8080,
    // lib/pq requires TLS by default.
    variables: { PGSSLMODE: 'disable' },
    conventionalStart: commandOf(server),
    worker: commandOf(worker),
    migrate: hasMigrateFlag ? commandOf(server, ['-migrate']) : undefined,
    localize(command) {
      const program = programOf(command);
      const folder =
        built.find((each) => nameOf(each) === program) ?? (serverNames.includes(program) ? server : undefined);
      return commandOf(folder, command.slice(1));
    },
    testCommand: (paths) => ['go', 'test', '-count=1', ...packagesOf(paths)],
  };
};

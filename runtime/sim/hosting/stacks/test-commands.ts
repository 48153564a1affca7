/** Lets test commands run in simulated containers, and keeps the files to which the SDKs write their assertions. */
import { type CommandHost, commandsFolder } from '../../../compose/command-runner.ts';
import type { OutputFolders } from '../../../compose/sdk-output.ts';
import { readdirSync, readFileSync } from '../../linux/checkpoint/taped-files.ts';
import type { ImageRoot } from '../../linux/containers/image-root.ts';
import { lstatOf } from '../../linux/files/resolve-path.ts';
import { runAs } from '../../machine/running.ts';
import type { SimulatedSandbox } from '../servers/sandbox.ts';

type SandboxFinder = (id: string) => SimulatedSandbox;

/** Disk faults do not affect /dev. */
const outputFolder = '/dev/ftest-output';

const withRoot = async <Result>(sandbox: SimulatedSandbox, use: (root: ImageRoot) => Result): Promise<Result> =>
  runAs(undefined, () => use(sandbox.container!.root));

function namesIn(root: ImageRoot, folder: string): readonly string[] {
  const place = root.placeOf(folder);
  return lstatOf(place)?.isDirectory() ? readdirSync(place).sort() : [];
}

export const simulatedCommands = (sandboxOf: SandboxFinder): CommandHost => ({
  filesOf: (id) =>
    withRoot(sandboxOf(id), (root) =>
      namesIn(root, commandsFolder)
        .flatMap((template) => namesIn(root, `${commandsFolder}/${template}`).map((file) => `${template}/${file}`))
        .flatMap((name) => {
          const stats = lstatOf(root.placeOf(`${commandsFolder}/${name}`));
          return stats?.isDirectory() ? [] : { name, isExecutable: (Number(stats?.mode) & 0o111) !== 0 };
        }),
    ),
  start: ({ id, command, environment, onLine }) => sandboxOf(id).execute(command, environment, onLine),
});

export const simulatedFolders = (sandboxOf: SandboxFinder): OutputFolders => ({
  path: outputFolder,
  create: ({ name, node }, files, content) =>
    withRoot(sandboxOf(node), (root) => {
      root.createFolder(root.resolve(`${outputFolder}/${name}`), 0o777);
      for (const file of files) root.write(`${outputFolder}/${name}/${file}`, content, 0o666);
    }),
  async read({ name, node }, readerOf) {
    const contents = await withRoot(sandboxOf(node), (root) => {
      const place = root.placeOf(`${outputFolder}/${name}`);
      const files = namesIn(root, `${outputFolder}/${name}`).filter((file) => lstatOf(`${place}/${file}`)?.isFile());
      return files.map((file) => [file, readFileSync(`${place}/${file}`)] as const);
    });
    for (const [file, bytes] of contents) {
      const reader = readerOf(file);
      reader.onData(bytes);
      reader.end();
    }
  },
});

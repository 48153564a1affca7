/** Checks that this machine can run a plan, before a node starts. */

import { existsSync } from 'node:fs';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type { NodePlan } from '../../../harness/systems/server-definition.ts';
import { checkPrograms, pathOf, whyTooOld } from '../../installed.ts';
import { startProgram } from '../../os/program.ts';
import { identityOf } from './identity.ts';

/** The exit code of `env` for a program that it finds but may not execute. */
const notExecutable = 126;

/** Rejects if a program or file is missing, if the server is too old, or if the node's user may not run it. */
export async function checkInstallation(id: string, { image, user }: NodePlan): Promise<void> {
  if (image === undefined) return;
  if (!('programs' in image))
    throw SpecError.unsupported(`the plan of ${id} names an image, which needs a container: use --runtime docker`);
  checkPrograms({ image });
  const absent = image.files?.find((path) => !existsSync(path));
  if (absent !== undefined) throw new RuntimeFailed(`the plan of ${id} names ${absent}, which does not exist`);
  const { installation } = image;
  if (installation?.version === undefined) return;
  const { prefix, uid } = await identityOf(user);
  const lines: string[] = [];
  const program = startProgram([...prefix, 'env', ...installation.version.command], (line) => lines.push(line));
  program.end();
  const code = await program.code;
  if (code === notExecutable && user !== undefined) {
    throw new RuntimeFailed(
      `the nodes run as user ${uid}, who cannot execute ${pathOf(installation)}: install it in a folder that every user can read, or use --runtime docker`,
    );
  }
  const reason = code === 0 ? whyTooOld(installation, lines.join('\n')) : undefined;
  if (reason !== undefined)
    throw new RuntimeFailed(`${reason}: select a release with --program-dir, or use --runtime docker`);
}

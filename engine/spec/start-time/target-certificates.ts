/** Finds the certificates that a target's nodes can read: in variables, files, mounts, images, and the project. */

import { relative, resolve } from 'node:path';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import { simulatedImageOf } from '../../../harness/systems/container-settings.ts';
import { databaseOfNode } from '../../../harness/systems/databases.ts';
import type { NodePlan, ServerDefinition } from '../../../harness/systems/server-definition.ts';
import type { UnpackedImage } from '../../../harness/systems/unpacked-image.ts';
import { plansOf } from '../../../harness/systems/validate-target.ts';
import type { StackSystem } from '../../../runtime/compose/stack.ts';
import { readMemo, writeMemo } from '../../../runtime/images/memos.ts';
import { certificatesAt, certificatesInFile, type FoundCertificate } from './certificate-files.ts';
import type { DatedInput } from './start-time.ts';
import { validityPeriodsIn } from './validity-periods.ts';

const inText = (place: string, text: string): readonly FoundCertificate[] =>
  validityPeriodsIn(text).map((period) => ({ ...period, place }));

const inVariables = (environment: NodePlan['environment'] = {}): readonly FoundCertificate[] =>
  Object.entries(environment).flatMap(([name, value]) => inText(`the variable ${name}`, String(value)));

function inImage({ name, digest, root, config }: UnpackedImage): readonly FoundCertificate[] {
  const key = `certificates ${digest}`;
  let found = readMemo<readonly FoundCertificate[]>(key);
  if (found === undefined) {
    found = certificatesAt(root, false).map((each) => ({ ...each, place: each.place.slice(root.length) }));
    writeMemo(key, found);
  }
  return [...found, ...inVariables(config.environment)].map((each) => ({
    ...each,
    place: `${each.place} of the image ${name}`,
  }));
}

const wordsOf = ({ entrypoint = [], command = [], processes = {} }: NodePlan): readonly string[] => [
  ...entrypoint,
  ...command,
  ...Object.values(processes).flatMap((each) => each.command),
];

const inPlan = (plan: NodePlan): readonly FoundCertificate[] => [
  ...inVariables(plan.environment),
  ...inText('a command', wordsOf(plan).join(';')),
  ...Object.entries(plan.files ?? {}).flatMap(([path, file]) =>
    inText(path, typeof file === 'string' ? file : file.text),
  ),
  ...(plan.container?.mounts ?? []).flatMap((mount) => (mount.kind === 'text' ? inText(mount.target, mount.text) : [])),
];

/** Returns the paths in a plan's command and variables, which may be outside the project. */
const mentionedPathsOf = (plan: NodePlan): readonly string[] =>
  [...wordsOf(plan), ...Object.values(plan.environment ?? {})]
    .flatMap((text) => String(text).split(/[\s=:,&'"]/))
    .filter((word) => /^(?:\.\.)?\//.test(word))
    .map((path) => resolve(plan.workingFolder ?? '.', path));

/** @param localPlans The plans whose programs see the files of this machine. */
function onThisMachine(plans: readonly NodePlan[], localPlans: readonly NodePlan[]): readonly FoundCertificate[] {
  const mounts = plans.flatMap(({ container }) => container?.mounts ?? []);
  const sources = new Set(mounts.flatMap((mount) => (mount.kind === 'bind' ? mount.source : [])));
  const folders = new Set(localPlans.flatMap(({ workingFolder = '.' }) => [resolve(), resolve(workingFolder)]));
  folders.delete('/');
  return [
    ...[...sources].flatMap((path) => certificatesAt(path, false)),
    ...[...folders].flatMap((path) => certificatesAt(path, true)),
    ...[...new Set(localPlans.flatMap(mentionedPathsOf))].flatMap(certificatesInFile),
  ].map((each) => ({ ...each, place: relative('.', each.place) }));
}

/** Considers only the certificates that are valid in real time, because the others do not work in any runtime. */
export function newestCertificateOf(
  system: ServerDefinition,
  spec: TestSpec,
  usesProject: boolean,
): DatedInput | undefined {
  const byNode = [...((system as Partial<StackSystem>).resolved?.plans ?? plansOf(system, spec))];
  const plans = byNode.map(([, plan]) => plan);
  const localPlans = byNode.flatMap(([id, plan]) =>
    usesProject && !(plan.container ?? simulatedImageOf(plan) ?? databaseOfNode(system, id)) ? plan : [],
  );
  const images = new Set([
    ...Object.values(system.images ?? {}),
    ...plans.flatMap(({ container }) => container?.image ?? []),
  ]);
  const nowMs = Date.now();
  const [newest] = [...plans.flatMap(inPlan), ...onThisMachine(plans, localPlans), ...[...images].flatMap(inImage)]
    .filter(({ fromMs, untilMs }) => fromMs <= nowMs && nowMs <= untilMs)
    .sort((first, second) => second.fromMs - first.fromMs);
  return newest && { timeMs: newest.fromMs, subject: `the certificate in ${newest.place}` };
}

/** The files that a plan adds to a node's image, with their locations and when each is written. */
import type { NodePlan } from '../../harness/systems/server-definition.ts';

type Plan = Pick<NodePlan, 'files' | 'volumes'>;

export interface PlannedFile {
  /** The absolute path as the node sees it. */
  readonly path: string;
  readonly text: string;
  /** Whether only the node's user may read the file. */
  readonly secret?: true;
  /** The volume that contains the file, if any. */
  readonly volume: string | undefined;
}

/** Returns the files to write before a start. Files marked `once` are written only before the first. */
export function filesToWrite({ files = {}, volumes = [] }: Plan, isFirst: boolean): readonly PlannedFile[] {
  return Object.entries(files).flatMap(([path, file]) => {
    const volume = volumes.find((folder) => path.startsWith(`${folder}/`));
    if (typeof file === 'string') return [{ path, text: file, volume }];
    const { once, ...content } = file;
    return isFirst || !once ? [{ path, ...content, volume }] : [];
  });
}

/** Returns the paths of the files that are outside all volumes. */
export const filesOutsideVolumes = (plan: Plan): readonly string[] =>
  filesToWrite(plan, true).flatMap(({ path, volume }) => (volume === undefined ? [path] : []));

/** Returns the plan for a node that has run before, and so may have changed the files that are marked `once`. */
export function withoutInitialFiles(plan: NodePlan): NodePlan {
  const files = Object.entries(plan.files ?? {}).filter(([, file]) => typeof file === 'string' || !file.once);
  return { ...plan, files: Object.fromEntries(files) };
}

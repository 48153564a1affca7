/** Turns a plan with an image into one that the simulator can start. */

import type { TestSpec } from '../spec/spec.ts';
import { runsOnlyNode } from './node-command.ts';
import { type ImageSource, type NodePlan, namedImage } from './server-definition.ts';
import type { UnpackedImage } from './unpacked-image.ts';

export interface Ownership {
  readonly user: number;
  readonly group: number;
  readonly mode: number;
  /** Whether every user has the rights of the owner, as for the files of a bind mount. */
  readonly isUnrestricted?: boolean;
}

/** A folder of an image. It need not exist. */
export interface ImageFolder {
  readonly image: UnpackedImage;
  readonly path: string;
}

export type MountSource =
  /** The volume starts as a copy of the first of its origins that has files, or else of the last that exists. */
  | { readonly kind: 'volume'; readonly origins: readonly ImageFolder[]; readonly isUnrestricted?: boolean }
  /** A real file or folder, by its real path. Changes stay in memory. */
  | { readonly kind: 'bind'; readonly source: string }
  /** A folder that is empty at each start. */
  | { readonly kind: 'memory'; readonly ownership: Partial<Ownership> }
  | { readonly kind: 'text'; readonly text: string; readonly ownership: Ownership };

export type ContainerMount = MountSource & {
  readonly target: string;
  readonly isReadOnly?: boolean;
  /** Present if other mounts see the changes. It is a path, so that one mount can show a part of another. */
  readonly sharedAs?: string;
};

/** The parts of a container that the fields of a plan do not describe. */
export interface ContainerSettings {
  readonly image: UnpackedImage;
  readonly mounts: readonly ContainerMount[];
  /** The real folder from which the image was built, if it is known. */
  readonly buildContext?: string | undefined;
  readonly hostName?: string | undefined;
  readonly domainName?: string | undefined;
  readonly extraHosts?: readonly (readonly [name: string, address: string])[];
  /** Supplementary groups, by name or number. */
  readonly groups?: readonly string[];
  readonly addedCapabilities?: readonly string[];
  readonly droppedCapabilities?: readonly string[];
  readonly gainsNoPrivileges?: boolean;
  readonly isReadOnly?: boolean;
  readonly keepsInputOpen?: boolean;
  /** If set, the volumes start as a first start leaves them that is stopped once this port is open. */
  readonly firstStartPort?: number | undefined;
}

/** An image that Docker provides, rather than one of this machine's programs. */
export type WholeImage = Exclude<ImageSource, { readonly programs: unknown }>;

/** The images of a test, by `imageKeyOf`. */
export type UnpackedImages = Readonly<Record<string, UnpackedImage>>;

export const imageKeyOf = (source: WholeImage): string => JSON.stringify(source);

/** Returns the image that the simulator needs for a plan. By default, a Node.js program runs from the project instead. */
export function simulatedImageOf(plan: NodePlan): WholeImage | undefined {
  const { image, simulator } = plan;
  if (image === undefined || 'programs' in image) return undefined;
  return simulator === 'image' || !runsOnlyNode(plan) ? image : undefined;
}

/** Applies `--image` or `--dockerfile`. */
export function withNamedImage(plan: NodePlan, spec: Pick<TestSpec, 'options'>): NodePlan {
  const image = namedImage(spec);
  return image === undefined ? plan : { ...plan, image, simulator: 'image' };
}

const withoutTrailingSlash = (path: string): string => path.replace(/(?<=.)\/+$/, '');

/** Fills in the image's defaults as Docker does, and adds a mount for each volume that has none. */
export function containerPlanOf(plan: NodePlan, settings: ContainerSettings): NodePlan {
  const { image } = settings;
  const { config } = image;
  const unmounted = [...new Set([...(plan.volumes ?? []), ...config.volumes].map(withoutTrailingSlash))].filter(
    (path) => !settings.mounts.some(({ target }) => target === path),
  );
  const volumeAt = (target: string): ContainerMount => ({
    kind: 'volume',
    target,
    origins: [{ image, path: target }],
    // A plan's volume must suit whichever user the image chooses.
    isUnrestricted: plan.volumes?.includes(target) ?? false,
  });
  const mounts = [...settings.mounts, ...unmounted.map(volumeAt)];
  const isOwnVolume = ({ kind, sharedAs, isReadOnly }: ContainerMount): boolean =>
    kind === 'volume' && sharedAs === undefined && !isReadOnly;
  return {
    ...plan,
    entrypoint: plan.entrypoint ?? config.entrypoint,
    ...(plan.processes === undefined && {
      command: plan.command?.length || plan.entrypoint !== undefined ? (plan.command ?? []) : config.command,
    }),
    environment: { ...config.environment, ...plan.environment },
    user: plan.user || config.user,
    workingFolder: plan.workingFolder || config.workingFolder || '/',
    volumes: mounts.filter(isOwnVolume).map(({ target }) => target),
    container: { ...settings, mounts },
  };
}

/** Returns the plan as it is unless its image has been unpacked. */
export function withUnpackedImage(plan: NodePlan, images: UnpackedImages = {}): NodePlan {
  const source = simulatedImageOf(plan);
  const image = source && images[imageKeyOf(source)];
  return image === undefined || plan.container !== undefined ? plan : containerPlanOf(plan, { image, mounts: [] });
}

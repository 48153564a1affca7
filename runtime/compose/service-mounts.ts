/** Translates the volumes, secrets, and configs of a stack into mounts, and finds those that containers share. */
import { readdirSync, type Stats } from 'node:fs';
import { posix } from 'node:path';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import type { ContainerMount, ImageFolder, Ownership } from '../../harness/systems/container-settings.ts';
import { statOf } from '../disk/file-tree.ts';
import { isWithin, sourceOf } from './bind-mounts.ts';
import { type FileReference, type Mount, type Project, unescaped } from './project.ts';
import type { StackImages } from './service-plan.ts';
import type { Stack, StackContainer } from './stack.ts';

const targetOf = (path: string, folder = '/'): string => posix.resolve(folder, unescaped(path));

/** Compose prints a mode as a number or as octal digits, depending on its version. */
const modeOf = (mode: number | string): number => (typeof mode === 'number' ? mode : Number.parseInt(mode, 8));

/** Compose creates a service after those that it depends on. */
function inCreationOrder({ services }: Project): readonly string[] {
  const ordered = new Set<string>();
  const add = (name: string): void => {
    if (ordered.has(name) || services[name] === undefined) return;
    for (const other of Object.keys(services[name].depends_on ?? {})) add(other);
    ordered.add(name);
  };
  for (const name of Object.keys(services)) add(name);
  return [...ordered];
}

function originsOf(volume: string, project: Project, images: StackImages): readonly ImageFolder[] {
  return inCreationOrder(project).flatMap((name) => {
    const [image, { volumes = [] }] = [images[name], project.services[name]!];
    const copying = volumes.filter(
      (mount) => mount.type === 'volume' && mount.source === volume && !mount.volume?.nocopy,
    );
    return image === undefined ? [] : copying.map(({ target }) => ({ image, path: targetOf(target) }));
  });
}

/** The simulator gives up root's right to enter the folders of other users. */
const isOpenToSimulator = ({ uid, gid, mode }: Stats): boolean =>
  process.geteuid?.() !== 0 || uid === 0 || (mode & (gid === 0 ? 0o010 : 0o001)) !== 0;

/** A folder that is missing, empty, or unreadable usually holds a server's data, so it is treated as a volume. */
function bindOf(mount: Mount): ContainerMount {
  const source = sourceOf(mount);
  const stats = statOf(source);
  const place = { target: targetOf(mount.target), isReadOnly: mount.read_only === true };
  if (stats?.isCharacterDevice()) return { kind: 'bind', source, ...place };
  const hasFiles =
    stats?.isFile() || (stats && isOpenToSimulator(stats) && orUndefined(() => readdirSync(source))?.length);
  return {
    ...(hasFiles ? { kind: 'bind', source } : { kind: 'volume', origins: [], isUnrestricted: true }),
    ...place,
    sharedAs: source,
  };
}

function volumeOf(mount: Mount, { name }: StackContainer, { project }: Stack, images: StackImages): ContainerMount {
  const { type, source, tmpfs: { mode } = {} } = mount;
  const place = { target: targetOf(mount.target), isReadOnly: mount.read_only === true };
  if (type === 'bind') return bindOf(mount);
  if (type === 'tmpfs') return { kind: 'memory', ownership: mode ? { mode: modeOf(mode) } : {}, ...place };
  if (source)
    return {
      kind: 'volume',
      origins: originsOf(source, project, images),
      ...place,
      sharedAs: `/.ftest-volumes/${source}`,
    };
  return {
    kind: 'volume',
    origins: mount.volume?.nocopy ? [] : [{ image: images[name]!, path: place.target }],
    ...place,
  };
}

/** Parses a text such as `/run:mode=755,uid=1000`. */
function memoryMountOf(text: string): ContainerMount {
  const [path = '', options = ''] = text.split(':');
  const { uid, gid, mode } = Object.fromEntries(options.split(',').map((option) => option.split('=')));
  const ownership: Partial<Ownership> = {
    ...(uid && { user: Number(uid) }),
    ...(gid && { group: Number(gid) }),
    ...(mode && { mode: modeOf(mode) }),
  };
  return { kind: 'memory', target: targetOf(path), ownership, isReadOnly: options.split(',').includes('ro') };
}

/** As in Compose, the owner and the mode apply only if the content does not come from a file. */
function fileMountOf(
  reference: FileReference,
  kind: 'secrets' | 'configs',
  { project, variables }: Stack,
): ContainerMount {
  const { source, uid = '0', gid = '0', mode = 0o444 } = reference;
  const target = targetOf(reference.target ?? source, kind === 'secrets' ? '/run/secrets' : '/');
  const { file, environment, content = '' } = project[kind]?.[source] ?? {};
  if (file !== undefined) return bindOf({ type: 'bind', source: file, target, read_only: true });
  const text = (environment && variables[environment]) ?? unescaped(content);
  return { kind: 'text', target, text, ownership: { user: Number(uid), group: Number(gid), mode: modeOf(mode) } };
}

function declaredMountsOf(container: StackContainer, stack: Stack, images: StackImages): readonly ContainerMount[] {
  const { volumes = [], tmpfs = [], secrets = [], configs = [] } = container.service;
  return [
    ...volumes.map((mount) => volumeOf(mount, container, stack, images)),
    ...[tmpfs].flat().map(memoryMountOf),
    ...secrets.map((each) => fileMountOf(each, 'secrets', stack)),
    ...configs.map((each) => fileMountOf(each, 'configs', stack)),
  ];
}

/**
 * A server's data in `./data` does not count as shared only because another service mounts the whole project. It would lose its
 * disk faults, and each of its writes would be copied.
 */
function sharesFiles(
  outer: ContainerMount,
  inner: ContainerMount,
  isServerData: (mount: ContainerMount) => boolean,
): boolean {
  if (outer === inner || outer.sharedAs === undefined || inner.sharedAs === undefined) return false;
  if (outer.isReadOnly && inner.isReadOnly) return false;
  return outer.sharedAs === inner.sharedAs || (isWithin(inner.sharedAs, outer.sharedAs) && !isServerData(inner));
}

/** Returns the mounts of each container, by its id. */
export function mountsOf(stack: Stack, images: StackImages): ReadonlyMap<string, readonly ContainerMount[]> {
  const declared = stack.containers.map((container) => ({
    ...container,
    mounts: declaredMountsOf(container, stack, images),
  }));
  const all = declared.flatMap(({ mounts }) => mounts);
  const servers = declared.filter(({ isCalled, service }) => !isCalled && !service.build && !service.depends_on);
  const serverData = servers.flatMap(({ name, mounts }) =>
    mounts.filter(({ target }) => images[name]!.config.volumes.some((path) => targetOf(path) === target)),
  );
  const isServerData = (mount: ContainerMount): boolean => serverData.includes(mount);
  const privateUnlessShared = (mount: ContainerMount): ContainerMount => {
    const { sharedAs: _, ...unshared } = mount;
    return all.some((other) => sharesFiles(mount, other, isServerData) || sharesFiles(other, mount, isServerData))
      ? mount
      : unshared;
  };
  return new Map(declared.map(({ id, mounts }) => [id, mounts.map(privateUnlessShared)]));
}

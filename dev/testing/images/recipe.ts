/** The definition of a stand-in image, and the base layers that such images share. */
import { execFileSync } from 'node:child_process';
import { Layer } from './layer.ts';

export interface Recipe {
  /** The paths that must exist on this machine. */
  readonly needs: readonly string[];
  describe(): Image;
}

export interface Image {
  readonly layers: readonly Layer[];
  /** The `config` field of the OCI image configuration. */
  readonly config: Readonly<Record<string, unknown>>;
}

export const defaultPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const busybox = '/bin/busybox';
export const baseNeeds: readonly string[] = [busybox, '/usr/bin/ldd'];

export const outputOf = (program: string, ...args: readonly string[]): string =>
  execFileSync(program, args, { encoding: 'utf8' }).trim();

export const lines = (...texts: readonly string[]): string => `${texts.join('\n')}\n`;

/** Writes /etc/passwd and /etc/group, with root, nobody, and the given lines. */
export const addAccounts = (layer: Layer, users: readonly string[], groups: readonly string[]): Layer =>
  layer
    .file(
      '/etc/passwd',
      lines('root:x:0:0:root:/root:/bin/sh', ...users, 'nobody:x:65534:65534::/nonexistent:/bin/false'),
    )
    .file('/etc/group', lines('root:x:0:', ...groups, 'nogroup:x:65534:'));

/** Returns BusyBox and the standard folders. In Debian's layout, /bin and /lib are links into /usr. */
export function baseLayer(layout: 'debian' | 'alpine'): Layer {
  const layer = addAccounts(new Layer(), [], []);
  for (const name of ['dev', 'home', 'mnt', 'opt', 'proc', 'run', 'sys', 'usr/local/bin']) layer.folder(`/${name}`);
  layer.folder('/root', 0o700).folder('/tmp', 0o1777).folder('/var/tmp', 0o1777).symlink('/var/run', '/run');
  layer.file('/etc/nsswitch.conf', lines('passwd: files', 'group: files', 'hosts: files dns'));
  if (layout === 'debian') {
    for (const name of ['bin', 'sbin', 'lib', 'lib64']) layer.folder(`/usr/${name}`).symlink(`/${name}`, `usr/${name}`);
  }
  const bin = layout === 'debian' ? '/usr/bin' : '/bin';
  for (const applet of outputOf(busybox, '--list').split('\n')) layer.symlink(`${bin}/${applet}`, busybox);
  return layer.symlink('/usr/bin/env', busybox).copy(busybox, `${bin}/busybox`);
}

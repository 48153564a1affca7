/** Keeps the files of the SDKs in a volume that all containers mount. */
import type Docker from 'dockerode';
import type { OutputFolders } from '../../compose/sdk-output.ts';
import { dockerRequest } from '../docker/engine.ts';
import { archiveOf, eachFile, folderEntry } from '../docker/tar.ts';

export const outputFolder = '/ftest-output';

/** @param volumeHolder A stopped container that mounts the volume. Docker can copy files to and from it. */
export const foldersInVolume = (volumeHolder: Docker.Container): OutputFolders => ({
  path: outputFolder,
  async create({ name }, files, content) {
    const entries = files.map((file) => ({ header: { name: `${name}/${file}`, mode: 0o666 }, content }));
    const archive = await archiveOf([folderEntry(name, { uid: 0, gid: 0 }, 0o777), ...entries]);
    await dockerRequest('create a folder for assertions', volumeHolder.putArchive(archive, { path: outputFolder }));
  },
  async read({ name }, readerOf) {
    const archive = await dockerRequest(
      'read assertions',
      volumeHolder.getArchive({ path: `${outputFolder}/${name}` }),
    );
    await eachFile(archive, ({ name: path }) => readerOf(path.slice(name.length + 1)));
  },
});

/** A password-protected image registry on 127.0.0.1 that serves the same image under every name. */
import { createHash } from 'node:crypto';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TarFile, tarOf } from '../real/docker/tar.ts';

const manifestType = 'application/vnd.docker.distribution.manifest.v2+json';

export interface Registry {
  /** For example, `127.0.0.1:41234`. */
  readonly host: string;
  /** The credentials that clients have presented. */
  readonly passwords: ReadonlySet<string>;
  close(): void;
}

/** @param login The valid credentials, as `name:password`. */
export async function openRegistry(login: string, files: readonly TarFile[]): Promise<Registry> {
  const blobs = new Map<string, Buffer>();
  const keep = (mediaType: string, content: Buffer) => {
    const digest = `sha256:${createHash('sha256').update(content).digest('hex')}`;
    blobs.set(digest, content);
    return { mediaType, size: content.length, digest };
  };
  const layer = keep('application/vnd.docker.image.rootfs.diff.tar', await tarOf(files));
  const rootfs = { type: 'layers', diff_ids: [layer.digest] };
  const image = { architecture: process.arch === 'x64' ? 'amd64' : process.arch, os: 'linux', config: {}, rootfs };
  const config = keep('application/vnd.docker.container.image.v1+json', Buffer.from(JSON.stringify(image)));
  const layers = [{ ...layer, mediaType: `${layer.mediaType}.gzip` }];
  const manifest = keep(
    manifestType,
    Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: manifestType, config, layers })),
  );
  const passwords = new Set<string>();
  const server = createServer(({ method, url = '', headers }, response) => {
    const given = Buffer.from(headers.authorization?.slice('Basic '.length) ?? '', 'base64').toString();
    if (given !== '') passwords.add(given);
    if (given !== login) return response.writeHead(401, { 'WWW-Authenticate': 'Basic realm="ftest"' }).end('{}');
    if (url === '/v2/') return response.end('{}');
    const [kind, name = ''] = url.split('/').slice(-2);
    const digest = kind === 'manifests' && !blobs.has(name) ? manifest.digest : name;
    const content = blobs.get(digest);
    if (content === undefined) return response.writeHead(404).end('{}');
    const type = kind === 'manifests' ? manifestType : 'application/octet-stream';
    response.writeHead(200, {
      'Content-Type': type,
      'Content-Length': content.length,
      'Docker-Content-Digest': digest,
    });
    response.end(method === 'HEAD' ? undefined : content);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    host: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    passwords,
    close() {
      server.closeAllConnections();
      server.close();
    },
  };
}

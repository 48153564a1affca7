/** Lists the bundled packages, and collects their licence notices, which must be distributed with their code. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The notices of packages that are published without one. */
const supplied = fileURLToPath(new URL('notices', import.meta.url));

const read = (file) => readFileSync(file, 'utf8').replaceAll('\r\n', '\n').trim();

/** Returns the packages that contain the given files, sorted by name and version. The paths are relative to `root`. */
export function packagesOf(root, files) {
  const folders = files.flatMap((file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []);
  const packages = [...new Set(folders)].map((path) => {
    const folder = resolve(root, path);
    const { name, version, license } = JSON.parse(read(join(folder, 'package.json')));
    return [`${name} ${version}`, { name, version, license, folder }];
  });
  return [...new Map(packages)].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, each]) => each);
}

/** Returns the notices of the packages that contain the given files. Throws if a package has none. */
export function licencesOf(root, files) {
  const texts = packagesOf(root, files).map(({ name, version, folder }) => {
    const names = readdirSync(folder).filter((file) => /^(licen[cs]e|copying|notice)/i.test(file));
    const notices = names.sort().map((file) => join(folder, file));
    if (names.every((file) => /^notice/i.test(file))) {
      const file = join(supplied, `${name.replace('/', '+')}.txt`);
      if (!existsSync(file)) throw new Error(`${name} is bundled, but has no licence file: add its licence as ${file}`);
      notices.unshift(file);
    }
    return [`${name} ${version}`, ...notices.map(read)].join('\n\n');
  });
  return `${texts.join('\n\n\n')}\n`;
}

/** Returns a CycloneDX bill of materials of the packages that contain the given files, which audit tools can read. */
export function billOfMaterials(root, files) {
  const components = packagesOf(root, files).map(({ name, version, license }) => ({
    type: 'library',
    name,
    version,
    purl: `pkg:npm/${name.replace('@', '%40')}@${version}`,
    ...(typeof license === 'string' && { licenses: [{ expression: license }] }),
  }));
  return `${JSON.stringify({ bomFormat: 'CycloneDX', specVersion: '1.5', version: 1, components }, null, 2)}\n`;
}

/** Returns the files of an esbuild metafile that contributed code to its outputs. */
export const embeddedFiles = ({ outputs }) =>
  Object.values(outputs).flatMap(({ inputs }) => Object.keys(inputs).filter((file) => inputs[file].bytesInOutput > 0));

/** Returns a comment for the script of a page, with ftest's licence and those of the packages that the page embeds. */
export function licenceComment(root, files) {
  const own = read(new URL('../../LICENSE', import.meta.url));
  return `/*!\n${`ftest\n\n${own}\n\n\n${licencesOf(root, files)}`.replaceAll('*/', '* /')}*/\n`;
}

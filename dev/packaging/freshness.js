/** Decides whether dist/ was built from the current sources. It compares contents, because git changes the times of files. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The package leaves out dist/dev/. */
const stampFile = 'dist/dev/build-inputs.txt';

/** npm's record of the installed packages. */
const installedPackages = 'node_modules/.package-lock.json';

/** The paths that no build reads. Everything else counts, so that a new kind of input cannot leave a stale build. */
const unusedPaths = [
  /^(?:\.[^/]+|coverage|dist|docs|examples|store)$/,
  /(?:^|\/)(?:node_modules|testdata|__snapshots__|__pycache__)$/,
  /^(?!cli\/templates\/).*\.(?:test\.tsx?|md|tgz)$/,
];

function inputsIn(root, folder = '') {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}${entry.name}`;
    if (unusedPaths.some((pattern) => pattern.test(path))) return [];
    if (entry.isDirectory()) return inputsIn(root, `${path}/`);
    return entry.isFile() ? [path] : [];
  });
}

/**
 * Hashes the names and contents of files, and the description of the tools that build them.
 *
 * @param {string} root
 * @param {readonly string[]} files
 * @param {string} tools
 */
export function digestOf(root, files, tools) {
  const hash = createHash('sha256').update(tools);
  for (const file of files.toSorted()) hash.update(`\0${file}\0`).update(readFileSync(join(root, file)));
  return hash.digest('hex');
}

/**
 * Must be called before a build, so that an edit during the build makes it stale.
 *
 * @param {string} root
 * @param {string} tools
 * @returns {{ isFresh: boolean, markFresh(): void }}
 */
export function checkFreshness(root, tools) {
  const packages = existsSync(join(root, installedPackages)) ? [installedPackages] : [];
  const digest = digestOf(root, [...inputsIn(root), ...packages], tools);
  const stamp = join(root, stampFile);
  return {
    isFresh: existsSync(stamp) && readFileSync(stamp, 'utf8') === digest,
    markFresh() {
      mkdirSync(dirname(stamp), { recursive: true });
      writeFileSync(stamp, digest);
    },
  };
}

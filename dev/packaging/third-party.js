/**
 * Bundles third-party packages. Installed, ink and dockerode would bring 40 MB of dependencies and compile two native
 * add-ons.
 */
import { builtinModules } from 'node:module';
import { build } from 'esbuild';

/**
 * Serves the `require` calls for built-in modules in CommonJS packages, which an ES module cannot make. Commander gets no
 * node:child_process, because that loads Node's networking and ftest has no executable subcommands.
 */
export const requiredBuiltins = {
  name: 'required-builtins',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^[\w:/]+$/ }, ({ path, kind, importer }) => {
      const name = path.replace(/^node:/, '');
      if (kind !== 'require-call' || !builtinModules.includes(name)) return undefined;
      const isUnused = name === 'child_process' && /[\\/]commander[\\/]/.test(importer);
      return { path: isUnused ? 'unused' : `node:${name}`, namespace: 'of-node' };
    });
    // ink loads this only for React's developer tools.
    onResolve({ filter: /^\.\/devtools\.js$/ }, () => ({ path: 'unused', namespace: 'of-node' }));
    onLoad({ filter: /^/, namespace: 'of-node' }, ({ path }) => ({
      contents: `module.exports = ${path === 'unused' ? '{}' : `process.getBuiltinModule('${path}')`}`,
    }));
  },
};

/** The packages for Docker and gRPC, and the exports that ftest uses. They need a real `require`, so they share a CommonJS file. */
const dockerExports = {
  dockerode: ['default'],
  '@balena/dockerignore': ['default'],
  'tar-stream': ['extract', 'pack'],
  '@grpc/grpc-js': ['Server', 'ServerCredentials'],
  '@grpc/proto-loader': ['fromJSON'],
  protobufjs: ['default'],
  'protobufjs/ext/descriptor/index.js': ['default'],
};

/** Redirects the imports of those packages to the file at `url`, relative to the importing bundle. */
export const dockerPackages = (url) => ({
  name: 'docker-packages',
  setup({ onResolve, onLoad }) {
    const filter = new RegExp(`^(${Object.keys(dockerExports).join('|')})$`);
    onResolve({ filter }, ({ path }) => ({ path, namespace: 'docker' }));
    onLoad({ filter: /^/, namespace: 'docker' }, ({ path }) => ({
      contents: [
        `const loaded = process.getBuiltinModule('node:module').createRequire(import.meta.url)('${url}')['${path}']();`,
        ...dockerExports[path].map((name) =>
          name === 'default' ? 'export default loaded;' : `export const { ${name} } = loaded;`,
        ),
      ].join('\n'),
    }));
  },
});

/** Writes that file, and returns the paths of its inputs. */
export async function bundleDocker(root, outfile) {
  const contents = Object.keys(dockerExports)
    .map((name) => `exports['${name}'] = () => require('${name}');`)
    .join('\n');
  const { metafile } = await build({
    absWorkingDir: root,
    stdin: { contents, resolveDir: root },
    outfile,
    bundle: true,
    platform: 'node',
    target: 'node20.20',
    minifyWhitespace: true,
    lineLimit: 200,
    // ssh2 works without its add-ons.
    external: ['*.node', 'cpu-features'],
    metafile: true,
  });
  return Object.keys(metafile.inputs);
}

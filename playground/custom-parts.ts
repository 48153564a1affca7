/** Loads the custom targets, workloads, and nemeses that `ftest playground` embeds in the page. */
import type { CustomParts } from '../harness/run/custom-parts.ts';
import * as library from './library.ts';

interface CustomCode {
  readonly main: string;
  readonly files: Readonly<
    Record<string, (exports: object, require: (name: string) => object, module: object) => void>
  >;
}

/** Evaluates the embedded CommonJS modules. Returns an empty object if the page has none. */
export function loadCustomParts(): CustomParts {
  const { ftestOwnCode: code } = globalThis as { readonly ftestOwnCode?: CustomCode };
  if (code === undefined) return {};
  const loaded = new Map<string, { exports: object }>([['ftest', { exports: browserExports }]]);
  const load = (name: string): object => {
    const cachedModule = loaded.get(name);
    if (cachedModule !== undefined) return cachedModule.exports;
    const module = { exports: {} };
    loaded.set(name, module);
    code.files[name]?.(module.exports, load, module);
    return module.exports;
  };
  return (load(code.main) as { readonly default: CustomParts }).default;
}

const browserExports = new Proxy(library, {
  get(_, name) {
    if (name in library || typeof name === 'symbol' || name === '__esModule') return Reflect.get(library, name);
    throw new Error(`ftest's export ${name} is not available in the playground`);
  },
});

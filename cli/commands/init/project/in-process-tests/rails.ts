/** Finds the integration, controller, and request tests of Rails, under Minitest or RSpec. */
import type { ProjectFiles } from '../files.ts';
import type { Language } from '../language.ts';
import { shellLineOf } from '../shell-commands.ts';

const request = /^\s*(?:expect\s*\{\s*)?(?:get|post|put|patch|delete)(?:\(| +(?![ =|]))/m;

/** Returns folders such as test/integration, because the tests of models would take time and add no request. */
const foldersOf = (paths: readonly string[]): readonly string[] =>
  [...new Set(paths.map((path) => path.split('/', 2).join('/')))].sort();

export function railsTestsOf(files: ProjectFiles, { dependencies }: Language): string | undefined {
  if (!dependencies.some((name) => /^rail(?:tie)?s$/.test(name))) return undefined;
  const sendersAt = (path: RegExp): readonly string[] =>
    files.tests(path).filter((each) => request.test(files.text(each)));
  const specs = sendersAt(/^spec\/.*_spec\.rb$/);
  const tests = sendersAt(/^test\/(?!system\/).*_test\.rb$/);
  if (specs.length + tests.length === 0) return undefined;
  if (specs.length >= tests.length) return shellLineOf(['bundle', 'exec', 'rspec', ...foldersOf(specs)]);
  const rails = files.has('bin/rails') ? ['bin/rails'] : ['bundle', 'exec', 'rails'];
  return shellLineOf([...rails, 'test', ...foldersOf(tests)]);
}

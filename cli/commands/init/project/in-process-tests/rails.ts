/** Finds the integration, controller, and request tests of Rails, under Minitest or RSpec. */
import type { ProjectFiles } from '../files.ts';
import type { Language } from '../language.ts';

const request = /^\s*(?:expect\s*\{\s*)?(?:get|post|put|patch|delete)[ (]/m;

export function railsTestsOf(files: ProjectFiles, { dependencies }: Language): string | undefined {
  if (!dependencies.some((name) => /^rail(?:tie)?s$/.test(name))) return undefined;
  const countOf = (path: RegExp): number => files.tests(path).filter((each) => request.test(files.text(each))).length;
  const specs = countOf(/^spec\/.*_spec\.rb$/);
  const tests = countOf(/^test\/.*_test\.rb$/);
  if (specs + tests === 0) return undefined;
  if (specs >= tests) return 'bundle exec rspec';
  return files.has('bin/rails') ? 'bin/rails test' : 'bundle exec rails test';
}

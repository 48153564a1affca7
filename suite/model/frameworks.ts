/** How the test programs of each framework list their tests, run one of them, and report that it was skipped. */
import { orUndefined } from '../../harness/support/or-undefined.ts';

export interface FrameworkRules {
  /** A text that every executable of the framework contains. */
  readonly marker: string;
  /** Each function takes the arguments with which the suite's command starts the program. */
  listArguments(args: readonly string[]): readonly string[];
  testsIn(listing: readonly string[]): readonly string[];
  runArguments(args: readonly string[], test: string): readonly string[];
  wasSkipped(output: string, test: string): boolean;
}

const escapedPattern = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/** Go also accepts a flag's value as the next argument. */
const withJoinedValues = (args: readonly string[]): readonly string[] =>
  args
    .join('\0')
    .replace(/(^|\0)--?(test\.(?:run|skip|timeout|count))\0/g, '$1-$2=')
    .split('\0')
    .filter((arg) => arg !== '');

/** Splits a pattern at a separator that is neither escaped nor in brackets, as Go's package testing does. */
function splitPattern(pattern: string, separator: string): string[] {
  const parts = [''];
  let depth = 0;
  for (const [token] of pattern.matchAll(/\\.|\[(?:\\.|[^\]])*\]|./gs)) {
    depth += token === '(' ? 1 : token === ')' ? -1 : 0;
    if (token === separator && depth === 0) parts.push('');
    else parts[parts.length - 1] += token;
  }
  return parts;
}

/** Returns the alternatives of `-run`. Each has a pattern for tests, followed by one for each level of subtests. */
function goFilterOf(args: readonly string[]): readonly (readonly string[])[] {
  const flag = '-test.run=';
  const filter = withJoinedValues(args).findLast((arg) => arg.startsWith(flag)) ?? flag;
  return splitPattern(filter.slice(flag.length), '|').map((alternative) => splitPattern(alternative, '/'));
}

/** Returns the pattern that selects a test, with those of its subtests that the user's pattern selects. */
function goPatternFor(args: readonly string[], test: string): string {
  // Go has some syntax that JavaScript lacks.
  const mayMatch = ([pattern]: readonly string[]): boolean =>
    orUndefined(() => new RegExp(pattern!).test(test)) ?? true;
  const alternatives = goFilterOf(args).filter(mayMatch);
  const own = `^${escapedPattern(test)}$`;
  if (alternatives.length === 0 || alternatives.some(({ length }) => length === 1)) return own;
  return alternatives.map(([, ...subtests]) => [own, ...subtests].join('/')).join('|');
}

/**
 * The flags that ftest replaces, and those that name files of the go command. Without the default timeout, the runtime can
 * detect that all goroutines are asleep.
 */
const droppedGoFlags =
  /^-test\.(?:(?:run|list|v|testlogfile|gocoverdir|outputdir|\w*profile|trace|bench\w*|fuzz\w*)(?:=|$)|timeout=10m0s$)/;

const keptGoFlags = (args: readonly string[]): readonly string[] =>
  withJoinedValues(args).filter((arg) => !droppedGoFlags.test(arg));

const go: FrameworkRules = {
  marker: 'test.paniconexit0',
  listArguments(args) {
    const patterns = goFilterOf(args).map(([tests]) => tests || '.');
    return [`-test.list=${patterns.join('|')}`, ...keptGoFlags(args)];
  },
  // The first may follow other output that has no line break.
  testsIn: (listing) =>
    listing.flatMap((line) => /(?<![\p{L}\p{N}_])(?:Test|Example|Fuzz)[\p{L}\p{N}_]*$/u.exec(line) ?? []),
  runArguments: (args, test) => [`-test.run=${goPatternFor(args, test)}`, '-test.v', ...keptGoFlags(args)],
  wasSkipped: (output, test) => output.includes(`--- SKIP: ${test} (`) || !output.includes(`=== RUN   ${test}\n`),
};

const rust: FrameworkRules = {
  marker: 'RUST_TEST_THREADS',
  listArguments: (args) => (args.includes('--list') ? args : [...args, '--list']),
  testsIn: (listing) => listing.flatMap((line) => /^(.+): test$/.exec(line)?.[1] ?? []),
  runArguments: (args, test) => [
    test,
    '--exact',
    '--nocapture',
    ...args.filter((arg) => arg === '--ignored' || arg === '--include-ignored'),
  ],
  wasSkipped: (output) => /^test result: ok\. 0 passed/m.test(output),
};

const googletest: FrameworkRules = {
  marker: 'InitGoogleTest',
  listArguments: (args) => [...args, '--gtest_list_tests'],
  testsIn(listing) {
    let suite: string | undefined;
    return listing.flatMap((line) => {
      const [, indent, name] = /^( {2})?([\w/.]+)(?: +#.*)?$/.exec(line) ?? [];
      if (indent === undefined) suite = name?.endsWith('.') ? name : undefined;
      return indent === undefined || suite === undefined ? [] : `${suite}${name}`;
    });
  },
  runArguments: (args, test) => [...args, `--gtest_filter=${test}`],
  wasSkipped: (output) => /^\[ {2}PASSED {2}\] 0 tests/m.test(output),
};

export const frameworks = { go, rust, googletest } as const;

/** A program of no known framework is a `command`, which counts as one test. */
export type Framework = keyof typeof frameworks | 'command';

/** The lines with which the runtimes of Go, Rust, and C, and GoogleTest, report a crash or a failed assertion. */
const symptoms =
  /^(?:panic: .*|fatal error: .*|\S+:\d+: Failure)$|panicked at \S+:\d+|\S+:\d+: .*Assertion .* failed|^terminate called .*/m;

/** Returns the first such line without its addresses and values, or nothing. It only groups failures. */
export function symptomIn(output: string): string {
  const [line = ''] = symptoms.exec(output) ?? [];
  return line.replace(/ \[recovered.*/, '').replace(/0x[\da-f]+|(?<![:\w])\d+/g, 'N');
}

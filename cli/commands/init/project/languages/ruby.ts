/** Ruby projects with a Gemfile. */
import { capturesOf } from '../files.ts';
import { type LanguageReader, pinnedVersionOf } from '../language.ts';
import { type Command, programOf } from '../shell-commands.ts';

export const readRuby: LanguageReader = (files) => {
  if (!files.has('Gemfile')) return undefined;
  const dependencies = capturesOf(files.text('Gemfile'), /^[ \t]*gem[ (]+['"]([\w-]+)/gm);
  const version =
    pinnedVersionOf(files, 'ruby', '.ruby-version') ?? files.capture('Gemfile', /^ruby +['"][~>= ]*(\d[\d.]*)/m);

  function localize(command: Command): Command | undefined {
    const program = programOf(command);
    if (program === 'bundle') return command[1] === 'exec' ? localize(command.slice(2)) : undefined;
    const isInBundle = ['ruby', 'rake', 'rackup', 'rails', 'rspec', ...dependencies].includes(program);
    return isInBundle ? ['bundle', 'exec', program, ...command.slice(1)] : undefined;
  }

  return {
    name: 'Ruby',
    sourcePath: /\.r[bu]$|^config\/[^/]+\.yml$/,
    dependencies,
    indirectDependencies: () => capturesOf(files.text('Gemfile.lock'), /^ {4}([\w-]+) \(/gm),
    toolchain: {
      setUp: [{ uses: 'ruby/setup-ruby@v1', with: { 'ruby-version': version ?? 'ruby' } }],
      install: 'bundle install',
    },
    defaultPort: 3000,
    conventionalStart: files.has('config.ru') ? (localize(['puma']) ?? localize(['rackup'])) : undefined,
    localize,
    testCommand: (paths) =>
      localize(paths.some((path) => path.startsWith('spec/')) ? ['rspec', ...paths] : ['rake', 'test']),
  };
};

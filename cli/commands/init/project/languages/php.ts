/** PHP projects. They run in PHP's built-in server, which needs no configuration. */
import { posix } from 'node:path';
import type { ProjectFiles } from '../files.ts';
import { type LanguageReader, pinnedVersionOf } from '../language.ts';
import { programOf } from '../shell-commands.ts';

export const readPhp: LanguageReader = (files) => {
  const index = files.firstOf('public/index.php', 'web/index.php', 'index.php');
  if (index === undefined && !files.has('composer.json')) return undefined;
  // Without a front controller, each script in the top folder is a page.
  const page = index ?? files.find(/^[^/.]+\.php$/, /\$_(?:GET|POST|REQUEST|SERVER)\b/);
  const packages = files.json<{ require: Record<string, string> }>('composer.json').require ?? {};
  const version = pinnedVersionOf(files, 'php', '.php-version') ?? /\d+\.\d+/.exec(packages.php ?? '')?.[0];
  // PDO's drivers are extensions, which manifests rarely list. Laravel's config mentions every driver.
  const selectedDriver = files.capture('.env.example', /^DB_CONNECTION=(mysql|mariadb)/m);
  const declaresDriver = Object.keys(packages).some((name) => /^ext-.*(?:pgsql|mysql)/.test(name));
  const usesDriver = (pattern: RegExp): boolean =>
    !declaresDriver && files.find(/\.php$|^config\/.*\.yaml$/, pattern) !== undefined;
  const extensions = [
    ...(!selectedDriver && usesDriver(/pgsql|pg_p?connect|PostgreSQLPlatform/) ? ['ext-pgsql'] : []),
    ...(selectedDriver || usesDriver(/['"]mysql:|mysqli|pdo_mysql/) ? ['ext-mysqli'] : []),
  ];
  const dependencies = [...Object.keys(packages), ...extensions];
  const usesPostgres = dependencies.some((name) => /^ext-.*pgsql/.test(name));
  const usesMysql = dependencies.some((name) => /^ext-.*mysql/.test(name));
  return {
    name: 'PHP',
    sourcePath: /\.php$|^config\/.*\.yaml$/,
    dependencies,
    indirectDependencies: () => lockedRequirementsOf(files),
    toolchain: {
      setUp: [
        {
          uses: 'shivammathur/setup-php@v2',
          with: {
            'php-version': version ?? 'latest',
            extensions: usesMysql && !usesPostgres ? 'mysqli, pdo_mysql' : 'pgsql, pdo_pgsql',
          },
        },
      ],
      install: files.has('composer.json') ? 'composer install' : undefined,
    },
    defaultPort: 8000,
    // Otherwise the server handles one request at a time, which would hide races.
    variables: { PHP_CLI_SERVER_WORKERS: '4' },
    conventionalStart: page === undefined ? undefined : ['php', '-S', '0.0.0.0:$PORT', '-t', posix.dirname(page)],
    localize(command) {
      const [, script = '', action] = command;
      // `artisan serve` does not pass its environment to the server.
      return programOf(command) === 'php' && files.has(script) && action !== 'serve'
        ? ['php', ...command.slice(1)]
        : undefined;
    },
    testCommand: (paths) => ['php', 'vendor/bin/phpunit', ...paths],
  };
};

function lockedRequirementsOf(files: ProjectFiles): readonly string[] {
  const { packages } = files.json<{ packages: readonly { require?: object }[] }>('composer.lock');
  return Array.isArray(packages) ? packages.flatMap((each) => Object.keys(each?.require ?? {})) : [];
}

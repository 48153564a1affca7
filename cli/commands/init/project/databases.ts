/** Decides which databases a project uses. */
import type { Declarations } from './declarations.ts';
import type { ProjectFiles } from './files.ts';
import { type DatabaseName, frameworks } from './frameworks.ts';
import type { Language } from './language.ts';
import { anyServerName, sqlServers } from './sql-servers.ts';

const settingsPath =
  /^\.env\.(?:example|sample|template|dist)$|^config\/database\.yml$|\bsettings(?:\/\w+)?\.py$|\/application[\w-]*\.(?:properties|ya?ml)$/;

/** Direct dependencies decide. Weaker evidence counts only if they name no database, or only Redis, or SQLite, which may be for tests. */
export function databasesOf(
  files: ProjectFiles,
  language: Language,
  declarations: Declarations,
): readonly DatabaseName[] {
  const direct = clientsAmong([...language.dependencies, ...prismaProvidersOf(files, language)], language);
  if (direct.some((name) => name !== 'Redis' && name !== 'SQLite')) return direct;
  if (declarations.hasPostgresAddOn && !direct.includes('SQLite')) return ['PostgreSQL', ...direct];
  const indirect = clientsAmong(language.indirectDependencies?.() ?? [], language);
  const servers = [sqlServers.postgres, sqlServers.mysql];
  const named = servers.filter(({ names }) => isInSettings(files, names));
  const installed = servers.filter(({ client }) => indirect.includes(client));
  const server = direct.includes('SQLite')
    ? named.find((each) => installed.includes(each))
    : (named[0] ?? installed[0]);
  if (server === undefined) return direct.length > 0 ? direct : indirect.filter((name) => name === 'Redis');
  const usesRedis = direct.includes('Redis') || (indirect.includes('Redis') && isInSettings(files, 'rediss?'));
  return usesRedis ? [server.client, 'Redis'] : [server.client];
}

function clientsAmong(dependencies: readonly string[], language: Language): readonly DatabaseName[] {
  const used = frameworks[language.name].filter(({ dependency }) => dependencies.some((name) => dependency.test(name)));
  return [...new Set(used.flatMap(({ database }) => database ?? []))];
}

/** Prisma names its database in its schema, instead of a dependency. */
function prismaProvidersOf(files: ProjectFiles, { dependencies }: Language): readonly string[] {
  if (!dependencies.some((name) => name.includes('prisma'))) return [];
  const provider = new RegExp(String.raw`provider\s*=\s*"(${anyServerName}|mongodb|sqlite)`);
  return files.matching(/\.prisma$/).flatMap((path) => files.capture(path, provider) ?? []);
}

/** Whether a URL, Django's engine, or Rails's adapter names the server, outside a comment. */
function isInSettings(files: ProjectFiles, names: string): boolean {
  const setting = String.raw`(?:${names})[\w+]*://|(?:db\.backends\.|adapter: *)(?:${names})`;
  return files.find(settingsPath, new RegExp(String.raw`^[^#\n]*(?:${setting})`, 'm')) !== undefined;
}

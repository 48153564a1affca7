/** Reads the user's configuration of the `docker` command. */
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

/** The fields of config.json that ftest uses. */
interface Configuration {
  readonly currentContext?: string;
  readonly auths?: Readonly<Record<string, { readonly auth?: string; readonly identitytoken?: string }>>;
  readonly credsStore?: string;
  readonly credHelpers?: Readonly<Record<string, string>>;
}

export const folderOf = ({ DOCKER_CONFIG }: NodeJS.ProcessEnv): string => DOCKER_CONFIG || join(homedir(), '.docker');

export const configurationFor = (environment: NodeJS.ProcessEnv): Configuration =>
  readJson(join(folderOf(environment), 'config.json')) ?? {};

/** Reads a JSON file. Returns undefined if it is missing or malformed. */
export function readJson<Content>(file: string): Content | undefined {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as Content;
  } catch {
    return undefined;
  }
}

/** Runs small stacks of stand-in images in the simulator, without Docker. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { canBuild, standInArchive } from '../../../../../dev/testing/images/stand-ins.ts';
import { defineScenario, defineStack, run } from '../../../../../index.ts';
import { canSimulate, folderWith } from '../../../../../targets/real/databases/testing/target.ts';
import { findCompose } from '../../../../compose/command.ts';

const hasCompose = await findCompose().then(Boolean, () => false);

export const canSimulateImages = (...names) => canSimulate && hasCompose && names.every(canBuild);

export const archivesOf = (...names) => Promise.all(names.map((name) => standInArchive(name)));

export const logOf = ({ store }, node) => readFileSync(join(store, 'nodes', `${node}.log`), 'utf8');

/** Returns a service that runs a line of BusyBox's shell. */
export const shell = (script, settings = {}) => ({
  image: 'ftest-stand-in/musl',
  entrypoint: ['/bin/sh', '-c', script.replaceAll('$', () => '$$')],
  ...settings,
});

const shellServer = `mkdir -p /tmp/www/cgi-bin; printf '#!/bin/sh\\necho; sh -c "$(cat)" 2>&1' > /tmp/www/cgi-bin/sh
  chmod +x /tmp/www/cgi-bin/sh; exec httpd -f -p 8000 -h /tmp/www`;

/** Returns a service in which a scenario can run commands with `sh`. */
export const shellService = (settings = {}, before = ':') =>
  shell(`${before}; ${shellServer}`, { expose: ['8000'], ...settings });

/** The scenario also gets `sh(service, command)`, which resolves with the output. */
export async function runStack(project, steps, { folder = folderWith({}), definition, ...options } = {}) {
  const compose = join(folderWith({ 'compose.yml': JSON.stringify(project) }, folder), 'compose.yml');
  const workload = defineScenario('steps', (context) => {
    const sh = async (service, body) => {
      const response = await fetch(context.url(service, '/cgi-bin/sh'), { method: 'POST', body });
      return (await response.text()).trim();
    };
    return steps({ ...context, sh });
  });
  return run({
    target: defineStack({ name: 'sample', compose, service: 'app', ...definition }),
    imageArchive: await archivesOf('musl'),
    ...{ workload, runtime: 'sim', seed: 1, store: folderWith({}), report: false },
    ...options,
  });
}

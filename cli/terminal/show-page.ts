/** Shows a file in the browser; where there is none, its path says where it is. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';

export async function showPage(path: string): Promise<void> {
  process.stdout.write(`${path}\n`);
  const opener = openerOf(process.platform, process.env);
  if (opener !== undefined && !(await isStarted(opener, path))) {
    process.stderr.write(`${opener} could not be started: open this file in a browser\n`);
  }
}

/** What shows a file as the user likes it; undefined where there is no screen. */
function openerOf(platform: NodeJS.Platform, environment: NodeJS.ProcessEnv): string | undefined {
  if (environment.CI) return undefined;
  if (platform === 'darwin') return 'open';
  if (platform === 'win32') return 'explorer.exe';
  return environment.DISPLAY || environment.WAYLAND_DISPLAY ? 'xdg-open' : undefined;
}

/** Not waited for: it may be the browser itself. */
async function isStarted(opener: string, path: string): Promise<boolean> {
  const child = spawn(opener, [path], { stdio: 'ignore', detached: true, env: process.env });
  try {
    await once(child, 'spawn');
    child.unref();
    return true;
  } catch {
    return false;
  }
}

/** Prints the path of a page, and opens it in the browser if there is one. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';

export async function showPage(path: string): Promise<void> {
  process.stdout.write(`${path}\n`);
  const opener = openerOf(process.platform, process.env);
  if (opener !== undefined && !(await tryLaunch(opener, path))) {
    process.stderr.write(`${opener} could not be started: open this file in a browser\n`);
  }
}

/** Returns the platform's command for opening files, or undefined if there is no display. */
function openerOf(platform: NodeJS.Platform, environment: NodeJS.ProcessEnv): string | undefined {
  if (environment.CI) return undefined;
  if (platform === 'darwin') return 'open';
  if (platform === 'win32') return 'explorer.exe';
  return environment.DISPLAY || environment.WAYLAND_DISPLAY ? 'xdg-open' : undefined;
}

/** Starts the opener without waiting for it to exit, because it may be the browser itself. */
async function tryLaunch(opener: string, path: string): Promise<boolean> {
  const child = spawn(opener, [path], { stdio: 'ignore', detached: true, env: process.env });
  try {
    await once(child, 'spawn');
    child.unref();
    return true;
  } catch {
    return false;
  }
}

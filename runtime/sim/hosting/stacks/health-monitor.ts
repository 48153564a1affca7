/** Runs the health check of a simulated container as Docker does. Its result decides only when dependent services start. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { HealthCheck } from '../../../compose/health-check.ts';
import type { SimulatedSandbox } from '../servers/sandbox.ts';

export class HealthMonitor {
  status: 'starting' | 'healthy' | 'unhealthy' = 'starting';
  /** Describes the latest failure, as a clause. */
  failure = '';
  readonly #check: HealthCheck;
  readonly #sandbox: SimulatedSandbox;
  readonly #log: (line: string) => void;
  #failureCount = 0;
  #startedMs = 0;
  #starts = 0;
  #isStopped = false;

  constructor(check: HealthCheck, sandbox: SimulatedSandbox, log: (line: string) => void) {
    this.#check = check;
    this.#sandbox = sandbox;
    this.#log = log;
  }

  /** Called at each start of the container. Resolves after its next start, or after `stop`. */
  async watch(): Promise<void> {
    const start = ++this.#starts;
    this.status = 'starting';
    this.#failureCount = 0;
    this.#startedMs = performance.now();
    for (;;) {
      await sleep(this.#isInStartPeriod ? this.#check.startIntervalMs : this.#check.intervalMs);
      if (this.#isStopped || start !== this.#starts) return;
      const counts = !this.#isInStartPeriod;
      const hasFailed = await this.probe();
      if (hasFailed && counts && ++this.#failureCount === this.#check.retries) {
        this.status = 'unhealthy';
        this.#log(`the container is unhealthy: ${this.failure}`);
      }
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Runs the check once, and returns whether it has failed. It does neither while the container is down or paused. */
  async probe(): Promise<boolean> {
    const { command, timeoutMs } = this.#check;
    let lastLine = '';
    let hasTimedOut = false;
    const running = this.#sandbox.execute(command, {}, (line) => {
      lastLine = line.trim() || lastLine;
    });
    const timer = setTimeout(() => {
      hasTimedOut = true;
      void running.kill();
    }, timeoutMs);
    const ending = await running.ended;
    clearTimeout(timer);

    if (ending === 0) {
      if (this.status === 'unhealthy') this.#log('the container is healthy again');
      this.status = 'healthy';
      this.#failureCount = 0;
      return false;
    }
    if (hasTimedOut) this.failure = `its check did not end within ${timeoutMs / 1000} s`;
    else if (typeof ending === 'number')
      this.failure = `its check exited with code ${ending}, and printed "${lastLine}"`;
    return hasTimedOut || typeof ending === 'number';
  }

  get #isInStartPeriod(): boolean {
    return this.status === 'starting' && performance.now() - this.#startedMs < this.#check.startPeriodMs;
  }
}

/**
 * Decides when each container of a simulated stack starts for the first time.
 *
 * Computation takes no simulated time, so a program would win races at the start that it loses in Docker. A service therefore also
 * waits for the stack's databases, and until those that it depends on have settled. Docker allows both delays.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { RuntimeFailed } from '../../../../harness/diagnostics/failures.ts';
import { displayMs } from '../../../../history/display.ts';
import { type Stack, startTimeoutMs } from '../../../compose/stack.ts';
import { standsAlone } from '../../../compose/unpacked-stack.ts';
import type { SimulatedService } from './service.ts';

const pollEveryMs = 50;

export class StartOrder {
  readonly #stack: Stack;
  readonly #services: readonly SimulatedService[];
  readonly #deadlineMs = performance.now() + startTimeoutMs;

  constructor(stack: Stack, services: readonly SimulatedService[]) {
    this.#stack = stack;
    this.#services = services;
  }

  /** Rejects with a RuntimeFailed if a required dependency fails. */
  async untilStartable({ container }: SimulatedService): Promise<void> {
    if (standsAlone(this.#stack, container)) return;
    for (const database of this.#services.filter((each) => standsAlone(this.#stack, each.container)))
      await this.#untilSettled(database);
    for (const [name, { condition, required = true }] of Object.entries(container.service.depends_on ?? {})) {
      for (const other of this.#services.filter((each) => each.container.name === name)) {
        const failure = await this.#untilCondition(other, condition);
        if (failure === undefined || !required) continue;
        throw new RuntimeFailed(`${container.id} cannot start, because ${other.id} ${failure}. ${other.quotedLog}`);
      }
    }
  }

  /** Waits until every container has settled and no health check is pending. Resolves with warnings. */
  async untilUp(): Promise<readonly string[]> {
    const nodes = this.#services.filter(({ container }) => container.isNode);
    for (const service of nodes) {
      await this.#untilSettled(service);
      await this.#untilChecked(service);
    }
    const unhealthy = nodes.filter(({ health }) => health?.status === 'unhealthy');
    return unhealthy.map(({ id, health }) => `${id} was unhealthy at the start: ${health?.failure}.`);
  }

  /** Resolves with a clause if the condition has failed. */
  async #untilCondition(service: SimulatedService, condition: string | undefined): Promise<string | undefined> {
    if (condition === 'service_completed_successfully') {
      await this.#until(service, 'has not finished', () => service.finalCode !== undefined);
      return service.finalCode === 0 ? undefined : `exited with code ${service.finalCode}`;
    }
    await this.#untilSettled(service);
    if (condition !== 'service_healthy') return undefined;
    if (service.health === undefined) return 'has no health check';
    await this.#untilChecked(service);
    if (service.health.status === 'healthy') return undefined;
    return service.health.status === 'unhealthy'
      ? `is unhealthy: ${service.health.failure}`
      : `exited with code ${service.lastCode}`;
  }

  #untilSettled(service: SimulatedService): Promise<void> {
    return this.#until(service, 'has not started', () => service.hasSettled);
  }

  #untilChecked(service: SimulatedService): Promise<void> {
    const isDecided = (): boolean =>
      service.health?.status !== 'starting' || service.finalCode !== undefined || service.keepsExiting;
    return this.#until(service, 'has not passed its health check', isDecided);
  }

  async #until(service: SimulatedService, symptom: string, isDone: () => boolean): Promise<void> {
    while (!isDone()) {
      // If it has not started, it is itself waiting, and names the cause.
      if (performance.now() > this.#deadlineMs && service.starts > 0) {
        throw new RuntimeFailed(
          `the stack did not start within ${displayMs(startTimeoutMs)}: ${service.id} ${symptom}. ${service.quotedLog}`,
        );
      }
      await sleep(pollEveryMs);
    }
  }
}

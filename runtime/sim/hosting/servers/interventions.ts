/**
 * Performs the intervention of a run that tests an explanation. The run is unchanged until the intervention first acts.
 *
 * Fault model: a statement or its response is delayed, a fault is left out, or a crash happens at another statement.
 */

import { type Access, AccessReader } from '../../../../application/statements/access.ts';
import type { ProgramStep } from '../../../../harness/recording/program-steps.ts';
import type { Completion } from '../../../../harness/run/interfaces.ts';
import { isFaultOp } from '../../../../harness/spec/fault.ts';
import type { Exclusion, FewerFaults, Intervention, Section } from '../../../../harness/spec/intervention.ts';
import type { Op } from '../../../../history/op.ts';
import { nsPerMs } from '../../../../history/time-units.ts';
import { beginsFault } from '../../../../node-contract/fault.ts';
import type { Holds } from '../../../holds/holds.ts';
import type { OpenStep } from '../../../protocols/conversation.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import type { ConnectionEnd } from '../../machine/network/connection.ts';
import type { Speaker, StepListener } from '../../machine/recording/step-recorder.ts';
import type { World } from '../../machine/world.ts';

interface Setting {
  readonly world: World;
  readonly holds: Holds;
  invoke(op: Op): Promise<Completion>;
}

interface SentStatement extends Access {
  readonly step: OpenStep;
  readonly client: ConnectionEnd;
}

abstract class Intervener<Plan> implements StepListener {
  protected readonly plan: Plan;
  protected readonly setting: Setting;
  readonly #reader = new AccessReader();
  readonly #statements = new WeakMap<ProgramStep, SentStatement>();

  constructor(plan: Plan, setting: Setting) {
    this.plan = plan;
    this.setting = setting;
  }

  stepped(step: OpenStep, program: Incarnation, client?: Speaker): void {
    const access = program === program.world.harness ? undefined : this.#reader.readStep(step);
    if (access === undefined) return;
    const statement = { ...access, step, client: client as ConnectionEnd };
    this.#statements.set(step, statement);
    this.sent(statement);
  }

  responded(step: ProgramStep): void {
    const statement = this.#statements.get(step);
    if (statement !== undefined) this.answered(statement);
  }

  /** Returns the completion of an op that must not be performed. */
  skip(_op: Op): Completion | undefined {
    return undefined;
  }

  protected abstract sent(statement: SentStatement): void;

  protected answered(_statement: SentStatement): void {}
}

/** A statement has reached its server within this time. */
const deliveryNs = 20 * nsPerMs;

interface Execution {
  readonly section: Section;
  readonly first: SentStatement | undefined;
}

class SectionLock extends Intervener<Exclusion> {
  readonly #running = new Set<Execution>();
  readonly #waiting: (Execution & { readonly first: SentStatement })[] = [];
  readonly #withoutStart = this.plan.sections.filter(({ start }) => start === undefined);

  protected sent(first: SentStatement): void {
    const { site, step, transaction, client } = first;
    const section = this.plan.sections.find(
      ({ start, isInTransaction }) => start === site && (transaction !== undefined || !isInTransaction),
    );
    if (section === undefined || step.sentNs / nsPerMs < this.plan.fromMs) return;
    for (const each of this.#withoutStart.splice(0)) this.#start({ section: each, first: undefined });
    if (transaction !== undefined && [...this.#running].some((each) => each.first?.transaction === transaction)) return;
    if (!section.waits || this.#running.size === 0) {
      this.#start({ section, first });
      return;
    }
    step.isDelayed = true;
    this.#receiverFor(client).holdInput(true);
    this.#waiting.push({ section, first });
    // The test may hold the other request until this one has ended.
    this.setting.world.harness.after(deliveryNs, () => this.setting.holds.releaseAll());
  }

  protected override answered({ site, transaction, ends, step }: SentStatement): void {
    const ended = [...this.#running].find(({ section, first }) =>
      section.isInTransaction
        ? first?.transaction === transaction && (section.end === site || ends !== undefined)
        : section.end === site && (first === undefined || first.step.from === step.from),
    );
    if (ended !== undefined) this.#end(ended);
  }

  #receiverFor(client: ConnectionEnd): ConnectionEnd {
    return this.plan.isControl ? client : (client.peer as ConnectionEnd);
  }

  #start(execution: Execution): void {
    if (execution.section.end === undefined) return;
    this.#running.add(execution);
    this.setting.world.harness.after(Math.ceil(this.plan.limitMs * nsPerMs), () => this.#end(execution));
  }

  #end(execution: Execution): void {
    this.#running.delete(execution);
    while (this.#running.size === 0 && this.#waiting.length > 0) {
      const next = this.#waiting.shift()!;
      this.#receiverFor(next.first.client).holdInput(false);
      this.#start(next);
    }
  }
}

/** A crash after a statement waits for the server's response, but not for ever. */
const responseWait = { everyNs: nsPerMs, attemptsMax: 1000 };

class FaultFilter extends Intervener<FewerFaults> {
  override skip(op: Op): Completion | undefined {
    if (!isFaultOp(op) || !beginsFault(op.value.f) || op.time / nsPerMs < this.plan.fromMs) return undefined;
    this.setting.holds.releaseAll();
    return { process: op.process, type: 'info', value: op.value };
  }

  protected sent({ site, step, client }: SentStatement): void {
    const { crash } = this.plan;
    if (crash?.site !== site || crash.node !== step.from || crash.sentMs !== step.sentNs / nsPerMs) return;
    const { world } = this.setting;
    const server = client.peer as ConnectionEnd;
    const crashWhenDue = (attempts: number): void => {
      if (crash.isAfter && step.response === undefined && attempts < responseWait.attemptsMax) {
        world.harness.after(responseWait.everyNs, () => crashWhenDue(attempts + 1));
        return;
      }
      this.setting.holds.waiveAll({ from: step.from, to: step.to!, text: step.text, number: 0, connection: 0 });
      server.discardInput();
      server.holdInput(false);
      this.#restart(crash.node).catch((error) => world.fail(error));
    };
    step.isDelayed = true;
    client.holdInput(true);
    server.holdInput(!crash.isAfter);
    world.at(client.owner.now, world.harness, () => crashWhenDue(0));
  }

  async #restart(node: string): Promise<void> {
    for (const f of ['kill', 'start'])
      await this.setting.invoke({
        index: -1,
        time: 0,
        process: 'nemesis',
        type: 'info',
        f,
        value: { f, nodes: [node] },
      });
  }
}

export const intervenerOf = (plan: Intervention, setting: Setting): Intervener<Intervention> =>
  plan.type === 'exclusion' ? new SectionLock(plan, setting) : new FaultFilter(plan, setting);

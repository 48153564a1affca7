/**
 * Records an any-order run as a schedule's steps. A message that is withheld or duplicated stays in flight until its
 * last delivery, so steps can be classified only after the run has ended.
 */
import { getOrInsert } from '../../../checkers/group-by.ts';
import type { MessageAt, Step, TimedStep } from '../../../harness/schedule/step-syntax.ts';
import type { Message } from '../../../node-contract/message.ts';
import type { ChosenStep } from './stepped-cluster.ts';

type Event =
  | { readonly at: number; readonly left: Message }
  /** `isStep` distinguishes any-order steps from actions that happened in order. */
  | { readonly at: number; readonly act: ChosenStep; readonly isStep: boolean };

export class RecordedSteps {
  readonly #events: Event[] = [];

  leave(at: number, message: Message): void {
    this.#events.push({ at, left: message });
  }

  act(at: number, act: ChosenStep, isStep: boolean): void {
    this.#events.push({ at, act, isStep });
  }

  steps(): readonly TimedStep[] {
    const lastArrivals = new Map<Message, number>();
    this.#events.forEach((event, i) => {
      if ('act' in event && event.act.does === 'deliver') lastArrivals.set(event.act.message, i);
    });
    const inFlight = new InFlight();
    return this.#events.flatMap((event, i) => {
      if ('left' in event) {
        inFlight.add(event.left, event.at);
        return [];
      }
      const step = stepOf(event.act, inFlight, (message) => (lastArrivals.get(message) ?? -1) > i);
      return event.isStep && step !== undefined ? [{ at: event.at, step }] : [];
    });
  }
}

function stepOf(
  act: ChosenStep,
  inFlight: InFlight,
  isDeliveredLater: (message: Message) => boolean,
): Step | undefined {
  if (!('message' in act)) return act;
  const { does, message } = act;
  const found = inFlight.find(message);
  // A copy that is never followed by another delivery was recorded as the delivery, so nothing is left to lose.
  if (found.place === 0) return undefined;
  if (isDeliveredLater(message)) return does === 'lose' ? undefined : { does: 'copy', message: found };
  inFlight.remove(message);
  return { does, message: found };
}

/** The messages in flight, grouped by sender, receiver, and type, oldest first. */
class InFlight {
  readonly #kinds = new Map<string, Message[]>();
  readonly #sentAt = new Map<Message, number>();

  #sameKind({ src, dest, body }: Message): Message[] {
    return getOrInsert(this.#kinds, `${src}>${dest} ${body.type}`, () => []);
  }

  add(message: Message, at: number): void {
    this.#sentAt.set(message, at);
    this.#sameKind(message).push(message);
  }

  find(message: Message): MessageAt {
    const { src, dest, body } = message;
    const since = this.#sentAt.get(message) as number;
    const recent = this.#sameKind(message).filter((other) => (this.#sentAt.get(other) as number) >= since);
    return { from: src, to: dest, type: body.type, place: recent.indexOf(message) + 1, since };
  }

  remove(message: Message): void {
    const sameKind = this.#sameKind(message);
    sameKind.splice(sameKind.indexOf(message), 1);
  }
}

/** Checks the values of a fault that its syntax alone does not restrict. */
import { orList, unknownName } from '../diagnostics/did-you-mean.ts';
import { type Fault, type FieldSyntax, faultWording } from './fault.ts';
import { errorsOfCall, failpointCallNames, kindsOfCall } from './system-calls.ts';

/** Returns the reason why no runtime can inject the fault, if there is one. */
export function problemOfFault(fault: Fault): string | undefined {
  const values: Readonly<Record<string, unknown>> = fault;
  for (const { is, field, range } of faultWording[fault.f].syntax) {
    const value = is === 'duration?' ? (values[field] ?? 0) : values[field];
    const problem = range && problemOfNumber(value as number, range);
    if (problem !== undefined) return problem;
  }
  return fault.f === 'fail-call' ? problemOfError(fault.call, fault.error) : undefined;
}

const durationMsMax = 3_600_000;

function problemOfNumber(value: number, range: NonNullable<FieldSyntax['range']>): string | undefined {
  switch (range) {
    case 'duration':
      return value >= 0 && value <= durationMsMax ? undefined : `expected a duration from 0 to 60 min, got ${value} ms`;
    case 'percent':
      return value >= 0 && value <= 100 ? undefined : `expected 0 to 100 %, got ${value} %`;
    case 'skip':
      return Number.isInteger(value) && value >= 0
        ? undefined
        : `expected a whole number of calls to skip, got ${value}`;
  }
}

function problemOfError(call: string, error: string | undefined): string | undefined {
  if (kindsOfCall(call).length === 0) return unknownName('system call', call.split(' ')[0]!, failpointCallNames);
  const errors = errorsOfCall(call);
  if (errors.length === 0) return `the calls that start with "${call}" have no error in common: name one of them`;
  if (error === undefined || errors.includes(error)) return undefined;
  return `"${call}" cannot fail with ${error}: use ${orList(errors)}`;
}

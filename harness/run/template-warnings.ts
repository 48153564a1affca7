/** Says that a verdict is about the sample code that `init` wrote. */

/** Attaches the warning to a target or a workload. */
export function markAsTemplate(part: object, templateWarning: string): void {
  Object.assign(part, { templateWarning });
}

export const templateWarnings = (...parts: readonly object[]): readonly string[] =>
  parts.flatMap((part) => ('templateWarning' in part ? String(part.templateWarning) : []));

/** Configs may have used these names before they were built in, so a custom workload replaces the built-in one. */
export const replaceableParts: readonly string[] = ['key-value', 'durable', 'lease', 'work-queue'];

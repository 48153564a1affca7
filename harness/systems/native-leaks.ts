/** The sources of real values that the supervisor cannot hide from native programs on some machines. */
export const leaks = {
  'hardware-random': { missingFeature: 'cpuid_fault', description: 'this processor cannot hide RDRAND' },
  'timer-register': {
    missingFeature: 'PR_SET_TSC',
    description: 'Linux before 6.12 cannot hide the timer register CNTVCT_EL0',
  },
} as const;

export type Leak = keyof typeof leaks;

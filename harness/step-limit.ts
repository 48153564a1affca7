/** The CPU seconds for which simulated code may run without yielding. It must exceed the time for 20,000 events. */
export const stepLimitS = Number(process.env.FTEST_STEP_LIMIT) || 30;

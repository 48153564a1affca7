/** The CPU seconds for which simulated code may run without yielding. It must exceed the time for 20,000 events. */
export const stepLimitS = Number(process.env.FTEST_STEP_LIMIT) || 30;

/** Set before the user's code is loaded for a debugger, so that it gets source maps. */
export const debugging = { isOn: false };

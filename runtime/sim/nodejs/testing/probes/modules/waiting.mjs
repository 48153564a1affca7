export const awaited = await new Promise((resolve) => setTimeout(resolve, 1, 'awaited'));
export let count = 0;
export const increment = () => ++count;

// Every server here enables TCP keep-alive. Otherwise a request that the database received just before a power failure
// would wait for hours, and the search would end with that finding.
export const keepAlive = { keepAlive: true, keepAliveInitialDelayMillis: 5000 };

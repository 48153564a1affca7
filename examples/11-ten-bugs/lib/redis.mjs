import { Redis } from 'ioredis';

// After a reconnection, ioredis would otherwise repeat commands that may have taken effect.
export const redis = new Redis(process.env.REDIS_URL, { autoResendUnfulfilledCommands: false, commandTimeout: 5000 });
redis.on('error', () => {});

import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from '../lib/http.mjs';

async function charge(order) {
  const query = new URLSearchParams({ order, reference: randomUUID() });
  const signal = AbortSignal.timeout(1000);
  const response = await fetch(`${process.env.PAYMENTS_URL}/charges?${query}`, { method: 'POST', signal });
  if (!response.ok) throw new Error(`the provider answered ${response.status}`);
}

async function pay({ order }) {
  for (let attempt = 1; ; attempt++) {
    try {
      await charge(order);
      return order;
    } catch (error) {
      if (attempt === 3) throw error;
      await sleep(200 * attempt);
    }
  }
}

serve({ 'POST /pay': pay });

// Tests of `outcry/testcontainers`. They need Docker, with the image loaded.

import { expect, test } from 'vitest';

import { OutcryContainer } from 'outcry/testcontainers';

test('a bot trades with a container', { timeout: 120_000 }, async () => {
  const container = await new OutcryContainer().start();
  try {
    const exchange = await container.server.exchange();
    await exchange.ask('BTCUSDT', 60000, 1);
    await exchange.order('BTCUSDT', 'BUY', '60000.5', 1);
    const [fill] = await exchange.fills('BTCUSDT');
    expect(fill.price).toBe('60000.00000000');
  } finally {
    await container.stop();
  }
});

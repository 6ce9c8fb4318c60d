// Tests of stocks: a test's own ones, ccxt's names, the volatility band and the daily limit.

import { expect } from 'vitest';

import { Server } from 'outcry/testing';
import { test, testWith } from 'outcry/vitest';

const withStocks = testWith({ stocks: true });
const AAPL = { AAPL: { price: 230 } };

const dayOrder = (exchange, symbol, price, quantity) =>
  exchange.call('POST', '/api/v3/order', { symbol, side: 'BUY', type: 'LIMIT', timeInForce: 'DAY', price, quantity });

async function terms(exchange, symbol) {
  const [described] = (await exchange._public('exchangeInfo', { symbol })).symbols;
  const read = (part) => exchange.server.admin('GET', `instruments/${symbol}/${part}`);
  return [{ ...described, symbol: '', baseAsset: '' }, await read('rules'), await read('calendar')];
}

for (const name of ['AAPL', 'AAPL/USD']) {
  const withOwn = testWith({ stocks: true, symbols: { [name]: { price: 230 } } });

  withOwn(`the own stock ${name} has whole shares and day orders`, async ({ exchange }) => {
    expect(await terms(exchange, 'AAPL')).toEqual(await terms(exchange, 'STK001'));
    expect(await exchange.price(name)).toBe('230.00000000');
    await expect(dayOrder(exchange, 'AAPL', 229, '0.5')).rejects.toThrow('LOT_SIZE');
    await exchange.fill(await dayOrder(exchange, 'AAPL', 229, 10));
    expect(await exchange.balance('AAPL')).toBe('10.00000000');
    await dayOrder(exchange, 'AAPL', 228, 1);
    await exchange.endDay();
    expect(await exchange.orders(name)).toMatchObject([{ status: 'FILLED' }, { status: 'EXPIRED' }]);
    expect((await dayOrder(exchange, 'AAPL', 228, 1)).status).toBe('NEW');
  });
}

const generated = testWith({ stocks: true, market: 'generated', symbol: 'STK001/USD', symbols: AAPL });

generated('generated prices play an own stock', async ({ exchange }) => {
  expect(await terms(exchange, 'AAPL')).toEqual(await terms(exchange, 'STK001'));
  await exchange.clock.run('1h');
  const distance = Math.abs(Number(await exchange.price('AAPL')) - 230);
  expect(distance > 0 && distance < 30).toBe(true);
  await expect(exchange.endDay()).rejects.toThrow('exchange.clock');
});

testWith({ stocks: true, bots: true, symbols: AAPL })('bots quote an own stock', async ({ exchange }) => {
  const asks = async () => (await exchange._public('depth', { symbol: 'AAPL' })).asks;
  await exchange.waitFor(asks, { timeout: 30_000 });
});

test.for([
  [{ symbols: AAPL }, 'stocks: true'],
  [{ stocks: true, symbols: { aapl: { price: 1 } } }, 'capital letters'],
  [{ stocks: true, symbols: { AAPL: {} } }, 'and a price'],
  [{ stocks: true, market: 'AAPL.csv', symbols: AAPL }, 'a recording lists its own stocks'],
])('a stock that cannot be listed gets advice: %j', async ([options, advice]) => {
  await expect(Server.start(options)).rejects.toThrow(advice);
});

withStocks('calls take the name that ccxt gives a stock', async ({ exchange }) => {
  const name = 'STK001/USD';
  await exchange.setPrice(name, 21);
  await exchange.setFilters(name, { tickSize: '0.05' });
  await exchange.fault('order.place', { symbol: name, delay: '1ms' });
  const order = await (await exchange.ccxt()).createOrder(name, 'limit', 'buy', 2, 21);
  await exchange.ask(name, 21, 1);
  await exchange.fill(order);
  expect(await exchange.fills(name)).toHaveLength(2);
  expect(await exchange.openOrders(name)).toEqual([]);
  await exchange.halt(name);
  await expect(exchange.order(name, 'BUY', 20, 1)).rejects.toThrow('closed');
  await expect(exchange.price('STK001/EUR')).rejects.toThrow('Invalid symbol');
});

withStocks('the advice for a large move of a stock works', async ({ exchange }) => {
  await expect(exchange.setPrice('STK001', 17)).rejects.toThrow(/resume\('STK001'\).*setVolatilityBand\('STK001', 0\)/);
  await exchange.resume('STK001');
  await exchange.setVolatilityBand('STK001', 0);
  await exchange.setPrice('STK001', 17);
  await expect(exchange.setPrice('STK001', 12)).rejects.toThrow(/allows 14 to 26.*'STK001': \{ price: 12 \}.*endDay\(\)/);
  await exchange.halt('STK002');
  await exchange.endDay();
  await exchange.setPrice('STK001', 12);
  expect(await exchange.price('STK001')).toBe('12.00000000');
  await expect(exchange.setPrice('STK002', 20)).rejects.toThrow('HALT');
});

testWith({ stocks: true, shared: true })('a kept market gets its band back and ends an auction', async ({ server }) => {
  const before = await server.admin('GET', 'instruments/STK001/rules');
  const exchange = await server.exchange();
  await exchange.setVolatilityBand('STK001', 0);
  await exchange.setPrice('STK001', 17);
  await expect(exchange.setPrice('STK002', 17)).rejects.toThrow('volatility band');
  await exchange.close();
  expect(await server.admin('GET', 'instruments/STK001/rules')).toEqual(before);
  expect((await server.admin('GET', 'instruments'))[1].status).toBe('TRADING');
});

test('pairs have no trading days but can have a band', async ({ exchange }) => {
  await expect(exchange.endDay()).rejects.toThrow('stocks: true');
  await exchange.setPrice('LTCUSDT', 100);
  await exchange.setVolatilityBand('LTCUSDT', '0.05');
  await expect(exchange.setPrice('LTCUSDT', 90)).rejects.toThrow('volatility band');
});

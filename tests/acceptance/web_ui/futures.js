// Browser test of a futures contract: funding, the order form, a position and its liquidation.
import { browse, has, hasRow, isAccessible, isInView, isSilent, picture, SIZES } from './browser.js';

const CONTRACT = 'LTCUSDT.P';

/** No bot trades this contract, and its mark is 100. */
export async function checkFutures(exchange) {
  const setMark = (mark) => exchange.admin('PUT', `instruments/${CONTRACT}/prices`, { mark, fundingRate: '0.0001' });
  await exchange.admin('POST', 'accounts', { name: 'futures' });
  await exchange.admin('POST', 'deposits', { account: 'futures', asset: 'USDT.F', amount: '1000' });
  await exchange.admin('PUT', 'order-ids', { next: '8389765519000000001' });
  const page = await browse('desktop', 'dark');
  await page.goto(exchange.link);
  await page.selectOption('#account select', 'futures');
  await page.getByRole('button', { name: /LTC.*Perp/ }).click();
  await setMark('100');
  await has(page, '#funding', /Mark100\.00.*Funding rate0\.0100 %Next fundingin \d\d:\d\d:\d\d/);
  await hasRow(page, '.wallet', /^Available \| 1,000\.00$/);

  await page.selectOption('#leverage', '10');
  await has(page, '#result', /Leverage 10x/);
  await page.fill('[name=price]', '100');
  await page.fill('[name=quantity]', '50');
  await page.check('#reduce-only');
  await has(page, '#sent', /^POST \/fapi\/v1\/order\?symbol=LTCUSDT&.*reduceOnly=true/);
  await page.click('#go');
  await has(page, '#result', /Rejected -2022/);
  await page.uncheck('#reduce-only');
  await page.click('#go');
  await hasRow(page, '#mine', /Buy LTC\/USDT Perp \| Limit \| 50\.000 \| 100\.00 .* Open/);
  await has(page, '#result', /order 8389765519\d{9},/);
  await page.click('#mine .name');
  await page.getByRole('button', { name: 'Cancel the order' }).click();
  await hasRow(page, '#mine', /Buy LTC\/USDT Perp .* Canceled/);
  await page.keyboard.press('Escape');
  await page.click('#go');
  await has(page, '.middle + .bid', /100\.0050\.000/);

  // With a commission of 1, the liquidation price is (5,000 - 999) / (50 * 0.995).
  const sell = { symbol: 'LTCUSDT', side: 'SELL', type: 'MARKET', quantity: '50' };
  await exchange.send('B', 'order', sell, '/fapi/v1');
  await hasRow(page, '#mine', /Buy LTC\/USDT Perp .* Filled \| at 100\.00 on average/);
  await has(page, '#trades', /100\.0050\.000/);
  await setMark('102');
  const position =
    /^Long LTC \| 50\.000 \| \+100\.00 \| 100\.00 \| 80\.42 \| 102\.00 \| 510\.00 \| 25\.50 \| Cross 10x$/;
  await hasRow(page, '.positions', position);

  await page.check('[value=SELL]');
  await page.check('[value=STOP_LOSS]');
  await page.fill('[name=price]', '90');
  await page.click('#go');
  await hasRow(page, '#mine', /Sell LTC\/USDT Perp \| Stop \| 50\.000 \| market \| 90\.00 .* Open/);
  await page.getByRole('link', { name: 'Orders' }).click();
  await has(page, '#performance', /Trading profit\+99\.00.*Fees1\.00Funding0\.00/);
  await hasRow(page, '#all-orders', /Sell LTC\/USDT Perp \| Stop/);
  await picture(page, 'futures-orders-dark');
  await page.getByRole('link', { name: 'Trade', exact: true }).click();
  for (const it of ['#go', '#result', '.positions button', '#mine .name']) await isInView(page, it);
  await picture(page, 'futures-dark');
  await isAccessible(page, 'a contract');
  await page.click('#mine [data-state=open] .cancel button');
  await hasRow(page, '#mine', /Perp \| Stop .* Canceled/);

  await page.setViewportSize(SIZES.phone);
  await page.reload();
  await has(page, '#funding', /Mark102\.00/);
  await hasRow(page, '.positions', position);
  await has(page, '#position-summary', /^Long LTC 50\.000, unrealized \+100\.00 USDT$/);
  for (const it of ['#position-summary', '#last-symbol']) await isInView(page, it);
  await picture(page, 'futures-phone-dark');
  await setMark('80');
  await hasRow(page, '#mine', /Sell LTC\/USDT Perp \| Liquidation/);
  await page.locator('#positions').waitFor({ state: 'hidden' });
  isSilent(page);
  await page.context().close();
  await seeAnOrderFromBeforeTheLogon(exchange);
}

/** The order is the account's first in the contract, and has ended before the page gets the account's events. */
async function seeAnOrderFromBeforeTheLogon(exchange) {
  const page = await browse('desktop', 'dark');
  const order = { symbol: 'LTCUSDT', side: 'BUY', type: 'LIMIT', timeInForce: 'IOC', quantity: '1.234', price: '79' };
  let sent;
  await page.routeWebSocket(/ws-fapi/, async (socket) => {
    sent ??= page.locator('#symbols [data-symbol]').first().waitFor().then(() => exchange.send('A', 'order', order, '/fapi/v1'));
    await sent;
    socket.connectToServer();
  });
  await page.goto(exchange.link);
  await hasRow(page, '#mine', /Buy LTC\/USDT Perp .*1\.234.* Expired/);
  await page.context().close();
}

// Places the form's orders. One that gets no response has an unknown outcome, until the exchange shows it or can no
// longer execute it.
import { sleep } from './base.js';
import { ApiError, NO_RESPONSE, accountCall } from './net.js';
import { BLANK, OWN_PREFIX, changed, isLoaded, storeOrder, unconfirmed } from './orders.js';
import { S, instrument, now } from './state.js';

/** The exchange executes no order later than this after its timestamp. */
const WINDOW_MS = 5000;
/** Covers the error of the exchange's time in this tab, and a node that lags behind its leader. */
const MARGIN_MS = 3000;
const RETRY_MS = 1000;
const NO_SUCH_ORDER = -2013;

/** A client order id, by which an order can be found without its response. */
export const newName = () => OWN_PREFIX + Date.now().toString(36) + Math.random().toString(36).slice(2, 8);

/** @param {Record<string, string>} params @param {string} name its client order id */
export async function place(params, name) {
  const { account } = S;
  const row = { ...BLANK, ...params, key: name, name, status: 'UNKNOWN', time: S.state?.clock?.time ?? now() };
  const expired = sleep(WINDOW_MS + MARGIN_MS);
  const timeout = expired.then(() => Promise.reject(new ApiError('no response', NO_RESPONSE.code)));
  try {
    return await Promise.race([accountCall('order.place', { ...params, newClientOrderId: name, recvWindow: WINDOW_MS }), timeout]);
  } catch (error) {
    if (error instanceof ApiError && error.isUnknown) {
      unconfirmed.set(row, account);
      changed();
      void expired.then(() => query(row));
    }
    throw error;
  }
}

/** Asks for an order that has not appeared by itself, until there is an answer. @param {Order} row */
async function query(row) {
  const { symbol, name, type } = row;
  const isAlgo = type === 'STOP_LOSS' && instrument(symbol).contract;
  const ask = () =>
    isAlgo ? accountCall('algoOrder.status', { clientAlgoId: name }) : accountCall('order.status', { symbol, origClientOrderId: name });
  for (; unconfirmed.has(row) && row.status === 'UNKNOWN'; await sleep(RETRY_MS)) {
    if (unconfirmed.get(row) !== S.account || !isLoaded || !S.isLive) continue;
    try {
      const { result } = await ask();
      if (unconfirmed.get(row) === S.account) storeOrder({ ...result, clientOrderId: name });
    } catch (error) {
      if (error instanceof ApiError && error.code === NO_SUCH_ORDER) row.status = 'NOT_PLACED';
    }
    changed();
  }
}

// Text for failed tests. The exchange writes what it knows, and this adds the fault rules and the bots' output.

/** @typedef {import('./exchange.js').Exchange} Exchange */

const HITS_SHOWN = 10;
const CONTROL_CHARACTERS = /[\x00-\x08\x0b-\x1f\x7f-\x9f]/g;

/**
 * What the bot has done so far.
 * @param {Exchange} exchange
 * @param {{ withOrders: boolean }} options `withOrders` adds the fault rules, the debts and the orders
 */
export async function textOf(exchange, options) {
  const lines = [...exchange._beforeRestarts, ...(await ofExchange(exchange, options)), ...bots(exchange)];
  return lines.join('\n').replace(CONTROL_CHARACTERS, (it) => `\\x${it.charCodeAt(0).toString(16).padStart(2, '0')}`);
}

/**
 * @param {Exchange} exchange
 * @param {{ withOrders: boolean }} options
 * @returns {Promise<string[]>}
 */
export async function ofExchange(exchange, { withOrders }) {
  const lane = exchange._lane?.isOpen ? exchange.name : undefined;
  const wasRestarted = exchange._beforeRestarts.length > 0;
  const wanted = { language: 'node', lane, counterparty: exchange.others.name, withOrders, wasRestarted };
  let report;
  try {
    report = await exchange._admin('POST', `accounts/${encodeURIComponent(exchange.name)}/report`, wanted);
  } catch (error) {
    const { message } = /** @type {Error} */ (error);
    report = { activity: [`cannot read the report of the exchange: ${message}`], orders: [] };
  }
  const activity = exchange._activityAtClose ?? report.activity;
  return [...activity, ...(withOrders ? await faults(exchange) : []), ...report.orders];
}

/** @param {Exchange} exchange */
async function faults(exchange) {
  const lines = [];
  for (const fault of exchange._faults) {
    try {
      const hits = (await fault.hits()).slice(-HITS_SHOWN);
      lines.push(await fault._describe(), ...hits.map((hit) => `  ${hit.summary}`));
    } catch (error) {
      lines.push(`cannot read the rule ${fault.name}: ${/** @type {Error} */ (error).message}`);
    }
  }
  return lines;
}

/** @param {Exchange} exchange */
function bots(exchange) {
  return exchange._bots.flatMap((bot) => {
    const { command, process, output } = bot;
    const status = process.exitCode ?? process.signalCode;
    const state = status === null ? 'is running' : `ended with status ${status}`;
    const lines = output ? output.trimEnd().split('\n') : [];
    const heading = `\`${command}\` ${state}, and printed${output ? ':' : ' nothing'}`;
    const problem = bot.isolationProblem();
    return [heading, ...lines.map((line) => `  ${line}`), ...(problem ? [problem] : [])];
  });
}

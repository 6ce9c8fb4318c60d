// Types of the exchange's messages and of the web UI's state. Only `tsc` reads this file.

/** The fields of a symbol that the web UI uses. */
interface Instrument {
  symbol: string;
  base: string;
  quote: string;
  /** Decimal places. */
  price: number;
  quantity: number;
  /** The filters of exchangeInfo, by type. */
  filters: Record<string, any>;
  status: string;
  orderTypes?: string[];
  /** Present if it is a futures contract. */
  contract?: Contract;
}

/** An entry of `GET /page/contracts`. */
interface Contract {
  /** The stored symbol, which the admin API and the web UI use. */
  symbol: string;
  /** The symbol in the futures API. */
  name: string;
  maxLeverage: number;
  /** The stored name of its margin asset. */
  wallet: string;
}

/** The prices of a contract, its funding rate, and the time of the next funding. */
interface Mark {
  mark: string;
  index: string;
  rate: string;
  next: number;
}

/** What futures.js takes over. Each function returns nothing for a spot symbol. */
interface Futures {
  get(path: string): Promise<any> | undefined;
  call(method: string, params: Record<string, any>): Promise<{ result: any; took: number }> | undefined;
  /** The request that a bot would send for this order. */
  request(order: Record<string, any>): string | undefined;
  /** The kind of the form's conditional order, and the mark price if that triggers it, else 0. */
  trigger(): { isTakeProfit: boolean; mark: number } | undefined;
  /** The entry and liquidation prices of the selected contract. */
  levels(): { price: number; name: string; colour: string }[];
}

interface Ticker {
  last: string;
  open: string;
  high: string;
  low: string;
  volume: string;
}

/** An entry of `GET /page/market`. */
interface MarketRow {
  symbol: string;
  /** Present if the configuration has one. */
  name?: string;
  status: string;
  isDelisted: boolean;
  last: string;
  /** The quantities of the best five levels. */
  bids: string;
  asks: string;
  auction?: { price: string; quantity: string; surplusSide: string; surplus: string };
  tradingDay?: { date: string; phase: string; isHalted: boolean };
  hasClosingAuction?: boolean;
}

/** Price and quantity. */
type Level = [string, string];

interface Book {
  bids: Level[];
  asks: Level[];
}

interface Trade {
  id: number;
  price: string;
  quantity: string;
  time: number;
  isSell: boolean;
}

/** A trade of the selected account. */
interface Fill {
  time: number;
  isBuy: boolean;
  price: number;
  quantity: number;
}

interface Candle {
  time: number;
  open: number;
  high: number;
  low: number;
  close: number;
  volume: number;
}

/** A row of the orders table: an order or a rejected request. */
interface Order {
  key: string;
  /** 0 for a rejected request, and for an order without a response. */
  id: number;
  name: string;
  symbol: string;
  /** Empty for a request that places no order. */
  side: string;
  type: string;
  timeInForce: string;
  price: string;
  stopPrice: string;
  /** In basis points; empty unless it is a trailing stop. */
  trailingDelta: string;
  /** False while it waits for its stop price or for another order of its list. */
  isWorking: boolean;
  /** The id of its order list, or -1. */
  list: number;
  quantity: string;
  filled: string;
  quote: string;
  status: string;
  time: number;
  expireDate?: string | undefined;
  /** Why it was closed or rejected; empty until the exchange's text is loaded. */
  reason: string;
  /** The value and the limit of the filter that has rejected it. */
  figures?: string;
  /** It is a conditional order of a contract. Only those have the next three fields. */
  isAlgo?: boolean;
  isOnMark?: boolean;
  closesPosition?: boolean;
  /** The order that it has placed; empty before its trigger. */
  placedId?: string;
  refusal?: Refusal;
}

type LoginFailure = 'wrong' | 'restarted' | 'remote' | 'unavailable';

interface Refusal {
  E: number;
  number: number;
  account: string | null;
  method: string;
  asked: Record<string, string>;
  code: number;
  msg: string;
  /** The reason, for people. */
  text: string;
  isFutures?: boolean;
  check: string | null;
}

/** An entry of `GET /admin/v1/faults`. */
interface Rule {
  name: string;
  summary: string;
  matched: number;
  hit: number;
  ended: boolean;
}

/** The rules of one name on all nodes. It has ended if all of them have. */
interface ClusterRule extends Rule {
  /** The nodes on which it is in force. */
  nodes: number[];
  /** The running nodes that do not have it, as after a restart. */
  lackingNodes: number[];
}

/** A request or message that a fault rule changed. */
interface Hit {
  /** Set by the web UI; 0 without a cluster. */
  node?: number;
  number: number;
  time: number;
  rule: string;
  summary: string;
  account?: string;
  lane?: string;
  symbol?: string;
  orderId?: number;
  /** Present if it concerns several orders. */
  orderIds?: number[];
  clientOrderId?: string;
  sent?: { status: number; body: unknown };
}

/** The clock of a recording. */
interface Clock {
  time: number;
  /** The span of the current round. */
  from: number;
  /** Null if the end is unknown. */
  to: number | null;
  round: number;
  /** The number of updates so far. */
  played: number;
  /** The length of the recording's candles; 0 if it has none. */
  candle: number;
  running: boolean;
  speed: string;
  /** Why playback ended. */
  end: string | null;
}

interface ClusterNode {
  node: number;
  role: 'leader' | 'follower' | 'learner' | 'down';
  behind?: number;
  address?: string;
}

interface Change {
  time: number;
  node: number;
  role: ClusterNode['role'];
  term: number;
  pauseUs?: number;
}

interface Standby {
  state: string;
  address?: string;
  lagMs: number;
  behindCommands: number;
}

interface Site {
  role: 'primary' | 'standby' | 'fenced';
  takeover?: 'requested' | 'unfinished' | 'finished';
  lagMaxMs: number;
  isSplit: boolean;
  standbys: Standby[];
  problems: string[];
}

/** A message of `!state`. */
interface State {
  E: number;
  /** When the gateway started. */
  startTime: number;
  sequence: number;
  /** Commands in each 100 ms up to `E`. */
  executed: number[];
  statuses: { symbol: string; status: string; opens?: string }[];
  /** Null if the engine is in another process. */
  engine: { isPinned: boolean; isExclusive: boolean; isShared: boolean; cores: number[]; thread: string; threadId: number } | null;
  node?: number;
  term?: number;
  nodes?: ClusterNode[];
  changes?: Change[];
  /** Present with a standby, or after a fence. */
  site?: Site;
  staleness?: 'cutOff' | 'behind' | 'fenced';
  /** Whether the admin API may kill nodes. */
  kills?: boolean;
  /** Present if the exchange plays a recording. */
  clock?: Clock;
  /** Present if fault injection is enabled. */
  faults?: { active: number };
}

/** An entry of `GET /feed/v1/status`. */
interface Source {
  venue: string;
  market: string;
  symbol: string;
  state: string;
  reason: string | null;
  bid: Level | null;
  ask: Level | null;
  obi: { obi: string | null }[];
  /** Of book, trades and mark. The exchange's own book has none. */
  channels?: Record<string, { state: string; reason: string; lagMs: string | null }>;
}

interface VenueHistory {
  venue: string;
  market: string;
  samples: { time: number; mid: string | null; obi5: string | null; obi10: string | null; obi20: string | null }[];
}

/** The events that panels emit, with their payloads. */
interface Events {
  size: null;
  /** Another symbol was selected. */
  symbol: string;
  /** Whether the market data stream is connected. */
  live: boolean;
  /** Another candle interval was selected. */
  interval: null;
  frozen: boolean;
  /** The operator logged in or out, or selected another account. */
  who: null;
  /** The user has selected another account, which is not logged on yet. */
  account: null;
  /** A node of the cluster has sent its status. */
  nodes: null;
  /** The list of accounts was loaded. */
  accounts: null;
  state: State;
  trade: any;
  depth: any;
  candle: any;
  tickers: any[];
  /** `M.rows` was loaded. */
  rows: null;
  mark: Mark;
  /** The account's positions or wallet may have changed. */
  positions: null;
  /** They were loaded. */
  margin: null;
  /** The account's profit and loss was loaded; null if there is none for the selected account and currency. */
  performance: Record<string, any> | null;
  /** The account's cash and stock positions were loaded. */
  stockAccount: null;
  /** An event of the account. */
  user: any;
  /** A conditional order of a contract has changed. It is in the format of a spot order. */
  algo: any;
  /** The user's cancel has ended, with this error or none. */
  canceled: Error | null;
  refusal: Refusal;
  orders: null;
  /** The chart's candles or fills changed. */
  chart: null;
  /** The fault rules were loaded. */
  rules: null;
  /** New hits of fault rules. */
  hits: Hit[];
  /** The order whose audit trail is shown; null closes the panel. */
  chosen: Order | null;
  /** The user clicked a price in the order book. */
  price: string;
  roundTrip: null;
  /** The last price has changed. */
  last: null;
  /** A message of `!latency`. */
  latency: any;
}

/** An entry of `GET /admin/v1/requests`. */
interface LoggedRequest {
  number: number;
  time: number;
  via: 'rest' | 'socket' | 'stream' | 'fix' | 'fault';
  account?: string;
  request: string;
  params: string;
  status?: number;
  code?: number;
  response: string;
  isSilent?: boolean;
  isRejected?: boolean;
}

/** An entry of `GET /admin/v1/problems`. */
interface Problem {
  text: string;
  count: number;
  advice: string;
}

/** An account's cash in one currency, and its stocks that are quoted in that currency. */
interface StockAccount {
  currency: string;
  positions: StockPosition[];
  cash: string;
  longValue: string;
  equity: string;
  buyingPower: string;
  /** Present if the account may sell short. */
  shortSales?: {
    shortValue: string;
    sellingPower: string;
    initialMargin: string;
    maintenanceMargin: string;
    cashDebt: string;
    hasMarginCall: boolean;
  };
}

interface StockPosition {
  symbol: string;
  /** Negative if it is short. */
  quantity: string;
  locked: string;
  lastPrice: string;
  value: string;
  buyIn?: { cause: 'MARGIN_CALL' | 'RECALL'; quantity: string };
}

/** The part of a position that comes from trades, as `performance` reports it. */
interface TradedPosition {
  symbol: string;
  position: string;
  entryPrice: string;
  lastPrice: string;
  unrealized: string;
  fills: number;
}

// What the exchange says to the page, and what the page makes of it. For `tsc` alone: no browser reads this.

/** A symbol, as far as the page shows it. */
interface Instrument {
  symbol: string;
  base: string;
  quote: string;
  /** Digits behind the point. */
  price: number;
  quantity: number;
  status: string;
}

interface Ticker {
  last: string;
  open: string;
  high: string;
  low: string;
  volume: string;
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

/** Of a second, or of several put together. */
interface Candle {
  time: number;
  open: number;
  high: number;
  low: number;
  close: number;
}

/** A line of the table: an order, or a request that was refused. */
interface Order {
  key: string;
  /** 0: it was refused. */
  id: number;
  name: string;
  symbol: string;
  /** Empty: a request that places nothing. */
  side: string;
  type: string;
  price: string;
  quantity: string;
  filled: string;
  quote: string;
  status: string;
  time: number;
  /** Why it ended, or was refused. */
  reason: string;
  refusal?: Refusal;
}

interface Refusal {
  E: number;
  number: number;
  account: string | null;
  method: string;
  asked: Record<string, string>;
  code: number;
  msg: string;
  check: string | null;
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

/** A message of `!state`. */
interface State {
  E: number;
  sequence: number;
  /** Commands in each 100 ms up to `E`. */
  executed: number[];
  statuses: { symbol: string; status: string }[];
  node?: number;
  term?: number;
  nodes?: ClusterNode[];
  changes?: Change[];
  /** Nodes may be killed on request. */
  kills?: boolean;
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
}

/** What panels tell each other. */
interface News {
  size: null;
  /** The chosen symbol is another one. */
  symbol: string;
  /** Whether market data comes. */
  live: boolean;
  held: boolean;
  /** The operator is logged on, or no longer. */
  who: null;
  state: State;
  trade: any;
  depth: any;
  candle: any;
  tickers: any[];
  imbalance: any;
  consolidated: any;
  /** An event of the account. */
  user: any;
  refusal: Refusal;
  orders: null;
  /** An order whose life is to be told; null: none any more. */
  chosen: Order | null;
  /** Somebody chose a price in the book. */
  price: string;
  roundTrip: null;
  /** A message of `!latency`. */
  latency: any;
}

CREATE TABLE orders (
  order_id BIGINT NOT NULL,
  account TEXT COLLATE "C" NOT NULL,
  symbol TEXT COLLATE "C" NOT NULL,
  client_order_id TEXT COLLATE "C" NOT NULL,
  side TEXT COLLATE "C" NOT NULL,
  type TEXT COLLATE "C" NOT NULL,
  time_in_force TEXT COLLATE "C" NOT NULL,
  status TEXT COLLATE "C" NOT NULL,
  price NUMERIC NOT NULL,
  stop_price NUMERIC NOT NULL,
  quantity NUMERIC NOT NULL,
  quote_quantity NUMERIC NOT NULL,
  executed_quantity NUMERIC NOT NULL,
  executed_quote NUMERIC NOT NULL,
  prevented_quantity NUMERIC NOT NULL,
  prevented_match_id BIGINT,
  self_trade_prevention TEXT COLLATE "C" NOT NULL,
  created_ns BIGINT NOT NULL,
  created TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((created_ns / 1000)::float8 / 1000000)) STORED,
  updated_ns BIGINT NOT NULL,
  updated TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((updated_ns / 1000)::float8 / 1000000)) STORED,
  working_since_ns BIGINT,
  working_since TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((working_since_ns / 1000)::float8 / 1000000)) STORED,
  close_reason TEXT COLLATE "C",
  refusal TEXT COLLATE "C",
  order_list_id BIGINT,
  strategy_id BIGINT,
  strategy_type BIGINT,
  iceberg_quantity NUMERIC NOT NULL,
  trailing_delta BIGINT,
  trailing_since_ns BIGINT,
  trailing_since TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((trailing_since_ns / 1000)::float8 / 1000000)) STORED,
  peg TEXT COLLATE "C",
  peg_level BIGINT,
  pegged_price NUMERIC NOT NULL,
  position_side TEXT COLLATE "C",
  is_reduce_only BOOLEAN,
  source TEXT COLLATE "C",
  algo_id BIGINT,
  expire_date TEXT COLLATE "C",
  short_sale TEXT COLLATE "C",
  customer_account TEXT COLLATE "C",
  PRIMARY KEY (order_id)
);
CREATE INDEX orders_by_account ON orders (account, symbol, order_id);
CREATE INDEX orders_open ON orders (order_id) WHERE status IN ('NEW', 'PARTIALLY_FILLED', 'PENDING_NEW');
CREATE TABLE executions (
  account TEXT COLLATE "C" NOT NULL,
  symbol TEXT COLLATE "C" NOT NULL,
  trade_id BIGINT NOT NULL,
  is_maker BOOLEAN NOT NULL,
  order_id BIGINT NOT NULL,
  order_list_id BIGINT,
  execution_id BIGINT NOT NULL,
  side TEXT COLLATE "C" NOT NULL,
  price NUMERIC NOT NULL,
  quantity NUMERIC NOT NULL,
  quote_quantity NUMERIC NOT NULL,
  commission NUMERIC NOT NULL,
  commission_asset TEXT COLLATE "C" NOT NULL,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  sequence BIGINT NOT NULL,
  position_side TEXT COLLATE "C",
  realized_profit NUMERIC,
  PRIMARY KEY (account, symbol, trade_id, execution_id)
);
CREATE INDEX executions_by_order ON executions (order_id);
CREATE TABLE trades (
  symbol TEXT COLLATE "C" NOT NULL,
  trade_id BIGINT NOT NULL,
  aggregate_trade_id BIGINT NOT NULL,
  price NUMERIC NOT NULL,
  quantity NUMERIC NOT NULL,
  quote_quantity NUMERIC NOT NULL,
  taker_side TEXT COLLATE "C" NOT NULL,
  maker_order_id BIGINT NOT NULL,
  taker_order_id BIGINT NOT NULL,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  sequence BIGINT NOT NULL,
  PRIMARY KEY (symbol, trade_id)
);
CREATE TABLE ledger (
  account TEXT COLLATE "C" NOT NULL,
  asset TEXT COLLATE "C" NOT NULL,
  sequence BIGINT NOT NULL,
  line BIGINT NOT NULL,
  cause TEXT COLLATE "C" NOT NULL,
  change NUMERIC NOT NULL,
  free NUMERIC NOT NULL,
  locked NUMERIC NOT NULL,
  symbol TEXT COLLATE "C",
  order_id BIGINT,
  trade_id BIGINT,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (account, asset, sequence, line)
);
CREATE TABLE transfers (
  transfer_id TEXT COLLATE "C" NOT NULL,
  account TEXT COLLATE "C" NOT NULL,
  asset TEXT COLLATE "C" NOT NULL,
  direction TEXT COLLATE "C" NOT NULL,
  amount NUMERIC NOT NULL,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  sequence BIGINT NOT NULL,
  PRIMARY KEY (transfer_id)
);
CREATE INDEX transfers_by_account ON transfers (account, sequence);
CREATE TABLE balances (
  account TEXT COLLATE "C" NOT NULL,
  asset TEXT COLLATE "C" NOT NULL,
  free NUMERIC NOT NULL,
  locked NUMERIC NOT NULL,
  updated_ns BIGINT NOT NULL,
  updated TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((updated_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (account, asset)
);
CREATE TABLE candles (
  symbol TEXT COLLATE "C" NOT NULL,
  interval TEXT COLLATE "C" NOT NULL,
  opened_ns BIGINT NOT NULL,
  opened TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((opened_ns / 1000)::float8 / 1000000)) STORED,
  open NUMERIC NOT NULL,
  high NUMERIC NOT NULL,
  low NUMERIC NOT NULL,
  close NUMERIC NOT NULL,
  volume NUMERIC NOT NULL,
  quote_volume NUMERIC NOT NULL,
  taker_buy_volume NUMERIC NOT NULL,
  taker_buy_quote_volume NUMERIC NOT NULL,
  trades BIGINT NOT NULL,
  first_trade_id BIGINT NOT NULL,
  last_trade_id BIGINT NOT NULL,
  PRIMARY KEY (symbol, interval, opened_ns)
);
CREATE TABLE daily (
  day TEXT COLLATE "C" NOT NULL,
  account TEXT COLLATE "C" NOT NULL,
  symbol TEXT COLLATE "C" NOT NULL,
  orders BIGINT NOT NULL,
  closed BIGINT NOT NULL,
  executions BIGINT NOT NULL,
  bought NUMERIC NOT NULL,
  bought_quote NUMERIC NOT NULL,
  sold NUMERIC NOT NULL,
  sold_quote NUMERIC NOT NULL,
  commission_base NUMERIC NOT NULL,
  commission_quote NUMERIC NOT NULL,
  bought_lowest NUMERIC NOT NULL,
  bought_highest NUMERIC NOT NULL,
  sold_lowest NUMERIC NOT NULL,
  sold_highest NUMERIC NOT NULL,
  realized_profit NUMERIC,
  funding NUMERIC,
  insurance NUMERIC,
  liquidations BIGINT,
  PRIMARY KEY (day, account, symbol)
);
CREATE TABLE daily_rejections (
  day TEXT COLLATE "C" NOT NULL,
  reason TEXT COLLATE "C" NOT NULL,
  count BIGINT NOT NULL,
  PRIMARY KEY (day, reason)
);
CREATE TABLE trading_days (
  day TEXT COLLATE "C" NOT NULL,
  symbol TEXT COLLATE "C" NOT NULL,
  is_current BOOLEAN NOT NULL,
  began_ns BIGINT NOT NULL,
  began TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((began_ns / 1000)::float8 / 1000000)) STORED,
  ended_ns BIGINT,
  ended TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((ended_ns / 1000)::float8 / 1000000)) STORED,
  open NUMERIC,
  close NUMERIC,
  trades BIGINT NOT NULL,
  volume NUMERIC NOT NULL,
  quote_volume NUMERIC NOT NULL,
  first_trade_id BIGINT NOT NULL,
  last_trade_id BIGINT NOT NULL,
  PRIMARY KEY (day, symbol)
);
CREATE TABLE rejections (
  sequence BIGINT NOT NULL,
  part TEXT COLLATE "C" NOT NULL,
  command TEXT COLLATE "C" NOT NULL,
  reason TEXT COLLATE "C" NOT NULL,
  account TEXT COLLATE "C",
  symbol TEXT COLLATE "C",
  client_order_id TEXT COLLATE "C",
  order_id BIGINT,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (sequence, part)
);
CREATE TABLE order_lists (
  order_list_id BIGINT NOT NULL,
  account TEXT COLLATE "C" NOT NULL,
  symbol TEXT COLLATE "C" NOT NULL,
  type TEXT COLLATE "C" NOT NULL,
  list_client_order_id TEXT COLLATE "C" NOT NULL,
  is_done BOOLEAN NOT NULL,
  order_id_1 BIGINT NOT NULL,
  order_id_2 BIGINT NOT NULL,
  order_id_3 BIGINT,
  created_ns BIGINT NOT NULL,
  created TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((created_ns / 1000)::float8 / 1000000)) STORED,
  updated_ns BIGINT NOT NULL,
  updated TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((updated_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (order_list_id)
);
CREATE INDEX order_lists_by_account ON order_lists (account, order_list_id);
CREATE INDEX order_lists_open ON order_lists (order_list_id) WHERE NOT is_done;
CREATE TABLE prevented_matches (
  symbol TEXT COLLATE "C" NOT NULL,
  prevented_match_id BIGINT NOT NULL,
  mode TEXT COLLATE "C" NOT NULL,
  price NUMERIC NOT NULL,
  maker_order_id BIGINT NOT NULL,
  taker_order_id BIGINT NOT NULL,
  maker_account TEXT COLLATE "C" NOT NULL,
  taker_account TEXT COLLATE "C" NOT NULL,
  trade_group BIGINT,
  maker_prevented_quantity NUMERIC NOT NULL,
  taker_prevented_quantity NUMERIC NOT NULL,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  sequence BIGINT NOT NULL,
  PRIMARY KEY (symbol, prevented_match_id)
);
CREATE INDEX prevented_matches_by_maker ON prevented_matches (maker_order_id);
CREATE INDEX prevented_matches_by_taker ON prevented_matches (taker_order_id);
CREATE TABLE amendments (
  order_id BIGINT NOT NULL,
  execution_id BIGINT NOT NULL,
  account TEXT COLLATE "C" NOT NULL,
  symbol TEXT COLLATE "C" NOT NULL,
  quantity_before NUMERIC NOT NULL,
  quantity NUMERIC NOT NULL,
  client_order_id_before TEXT COLLATE "C" NOT NULL,
  client_order_id TEXT COLLATE "C" NOT NULL,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  sequence BIGINT NOT NULL,
  PRIMARY KEY (order_id, execution_id)
);
CREATE TABLE loans (
  account TEXT COLLATE "C" NOT NULL,
  asset TEXT COLLATE "C" NOT NULL,
  borrowed NUMERIC NOT NULL,
  updated_ns BIGINT NOT NULL,
  updated TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((updated_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (account, asset)
);
CREATE TABLE loan_changes (
  account TEXT COLLATE "C" NOT NULL,
  asset TEXT COLLATE "C" NOT NULL,
  sequence BIGINT NOT NULL,
  line BIGINT NOT NULL,
  cause TEXT COLLATE "C" NOT NULL,
  change NUMERIC NOT NULL,
  borrowed NUMERIC NOT NULL,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (account, asset, sequence, line)
);
CREATE TABLE borrow_fees (
  day TEXT COLLATE "C" NOT NULL,
  account TEXT COLLATE "C" NOT NULL,
  symbol TEXT COLLATE "C" NOT NULL,
  sequence BIGINT NOT NULL,
  line BIGINT NOT NULL,
  days BIGINT NOT NULL,
  quantity NUMERIC NOT NULL,
  price NUMERIC NOT NULL,
  fee NUMERIC NOT NULL,
  asset TEXT COLLATE "C" NOT NULL,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (day, account, symbol, sequence, line)
);
CREATE INDEX borrow_fees_by_account ON borrow_fees (account, day);
CREATE TABLE margin_calls (
  day TEXT COLLATE "C" NOT NULL,
  account TEXT COLLATE "C" NOT NULL,
  asset TEXT COLLATE "C" NOT NULL,
  sequence BIGINT NOT NULL,
  equity NUMERIC NOT NULL,
  required NUMERIC NOT NULL,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (day, account, asset, sequence)
);
CREATE TABLE buy_ins (
  day TEXT COLLATE "C" NOT NULL,
  order_id BIGINT NOT NULL,
  account TEXT COLLATE "C" NOT NULL,
  symbol TEXT COLLATE "C" NOT NULL,
  cause TEXT COLLATE "C" NOT NULL,
  quantity NUMERIC NOT NULL,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  sequence BIGINT NOT NULL,
  PRIMARY KEY (day, order_id)
);
CREATE TABLE positions (
  account TEXT COLLATE "C" NOT NULL,
  symbol TEXT COLLATE "C" NOT NULL,
  position_side TEXT COLLATE "C" NOT NULL,
  quantity NUMERIC NOT NULL,
  cost NUMERIC NOT NULL,
  entry_price NUMERIC NOT NULL,
  isolated_wallet NUMERIC NOT NULL,
  realized_profit NUMERIC NOT NULL,
  updated_ns BIGINT NOT NULL,
  updated TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((updated_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (account, symbol, position_side)
);
CREATE TABLE position_changes (
  account TEXT COLLATE "C" NOT NULL,
  symbol TEXT COLLATE "C" NOT NULL,
  sequence BIGINT NOT NULL,
  line BIGINT NOT NULL,
  position_side TEXT COLLATE "C" NOT NULL,
  cause TEXT COLLATE "C" NOT NULL,
  quantity NUMERIC NOT NULL,
  cost NUMERIC NOT NULL,
  realized_profit NUMERIC NOT NULL,
  payment NUMERIC NOT NULL,
  trade_id BIGINT,
  mark_price NUMERIC NOT NULL,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (account, symbol, sequence, line)
);
CREATE TABLE funding (
  account TEXT COLLATE "C" NOT NULL,
  symbol TEXT COLLATE "C" NOT NULL,
  sequence BIGINT NOT NULL,
  line BIGINT NOT NULL,
  position_side TEXT COLLATE "C" NOT NULL,
  quantity NUMERIC NOT NULL,
  mark_price NUMERIC NOT NULL,
  rate NUMERIC NOT NULL,
  amount NUMERIC NOT NULL,
  funding_time_ns BIGINT NOT NULL,
  funding_time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((funding_time_ns / 1000)::float8 / 1000000)) STORED,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (account, symbol, sequence, line)
);
CREATE TABLE liquidations (
  account TEXT COLLATE "C" NOT NULL,
  symbol TEXT COLLATE "C" NOT NULL,
  sequence BIGINT NOT NULL,
  line BIGINT NOT NULL,
  position_side TEXT COLLATE "C" NOT NULL,
  margin_type TEXT COLLATE "C" NOT NULL,
  quantity NUMERIC NOT NULL,
  mark_price NUMERIC NOT NULL,
  bankruptcy_price NUMERIC NOT NULL,
  equity NUMERIC NOT NULL,
  maintenance_margin NUMERIC NOT NULL,
  order_id BIGINT,
  taken_over NUMERIC NOT NULL,
  fee NUMERIC NOT NULL,
  insurance_cover NUMERIC NOT NULL,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (account, symbol, sequence, line)
);
CREATE TABLE algo_orders (
  algo_id BIGINT NOT NULL,
  account TEXT COLLATE "C" NOT NULL,
  symbol TEXT COLLATE "C" NOT NULL,
  client_algo_id TEXT COLLATE "C" NOT NULL,
  side TEXT COLLATE "C" NOT NULL,
  position_side TEXT COLLATE "C" NOT NULL,
  type TEXT COLLATE "C" NOT NULL,
  working_type TEXT COLLATE "C" NOT NULL,
  time_in_force TEXT COLLATE "C" NOT NULL,
  quantity NUMERIC NOT NULL,
  price NUMERIC NOT NULL,
  trigger_price NUMERIC NOT NULL,
  callback_rate BIGINT,
  is_reduce_only BOOLEAN NOT NULL,
  closes_position BOOLEAN NOT NULL,
  status TEXT COLLATE "C" NOT NULL,
  order_id BIGINT,
  refusal TEXT COLLATE "C",
  created_ns BIGINT NOT NULL,
  created TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((created_ns / 1000)::float8 / 1000000)) STORED,
  updated_ns BIGINT NOT NULL,
  updated TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((updated_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (algo_id)
);
CREATE INDEX algo_orders_open ON algo_orders (algo_id) WHERE status IN ('NEW', 'TRIGGERED');
CREATE TABLE mark_prices (
  symbol TEXT COLLATE "C" NOT NULL,
  opened_ns BIGINT NOT NULL,
  opened TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((opened_ns / 1000)::float8 / 1000000)) STORED,
  mark_price NUMERIC NOT NULL,
  index_price NUMERIC NOT NULL,
  funding_rate NUMERIC NOT NULL,
  updated_ns BIGINT NOT NULL,
  updated TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((updated_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (symbol, opened_ns)
);
CREATE TABLE mark_changes (
  symbol TEXT COLLATE "C" NOT NULL,
  sequence BIGINT NOT NULL,
  number BIGINT NOT NULL,
  mark_price NUMERIC NOT NULL,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (symbol, time_ns, sequence, number)
);
CREATE TABLE contracts (
  symbol TEXT COLLATE "C" NOT NULL,
  api_symbol TEXT COLLATE "C" NOT NULL,
  wallet TEXT COLLATE "C" NOT NULL,
  PRIMARY KEY (symbol)
);
CREATE TABLE instruments (
  symbol TEXT COLLATE "C" NOT NULL,
  instrument_id BIGINT NOT NULL,
  base_asset TEXT COLLATE "C" NOT NULL,
  quote_asset TEXT COLLATE "C" NOT NULL,
  status TEXT COLLATE "C" NOT NULL,
  tick_size NUMERIC NOT NULL,
  step_size NUMERIC NOT NULL,
  updated_ns BIGINT NOT NULL,
  updated TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((updated_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (symbol)
);
CREATE TABLE assets (
  asset TEXT COLLATE "C" NOT NULL,
  asset_id BIGINT NOT NULL,
  PRIMARY KEY (asset)
);
CREATE TABLE accounts (
  account TEXT COLLATE "C" NOT NULL,
  account_id BIGINT NOT NULL,
  trade_group BIGINT,
  may_trade BOOLEAN NOT NULL,
  may_deposit BOOLEAN NOT NULL,
  may_withdraw BOOLEAN NOT NULL,
  created_ns BIGINT NOT NULL,
  created TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((created_ns / 1000)::float8 / 1000000)) STORED,
  updated_ns BIGINT NOT NULL,
  updated TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((updated_ns / 1000)::float8 / 1000000)) STORED,
  may_sell_short BOOLEAN,
  PRIMARY KEY (account)
);
CREATE TABLE progress (
  log_id TEXT COLLATE "C" NOT NULL,
  schema_version BIGINT NOT NULL,
  first_sequence BIGINT NOT NULL,
  sequence BIGINT NOT NULL,
  hash TEXT COLLATE "C" NOT NULL,
  time_ns BIGINT NOT NULL,
  time TIMESTAMPTZ GENERATED ALWAYS AS (to_timestamp((time_ns / 1000)::float8 / 1000000)) STORED,
  PRIMARY KEY (log_id)
);

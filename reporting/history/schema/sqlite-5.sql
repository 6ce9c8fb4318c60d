CREATE TABLE stored_orders (
  order_id INTEGER PRIMARY KEY,
  account TEXT NOT NULL,
  symbol TEXT NOT NULL,
  client_order_id TEXT NOT NULL,
  side TEXT NOT NULL,
  type TEXT NOT NULL,
  time_in_force TEXT NOT NULL,
  status TEXT NOT NULL,
  price_e8 INTEGER NOT NULL,
  stop_price_e8 INTEGER NOT NULL,
  quantity_e8 INTEGER NOT NULL,
  quote_quantity_e8 INTEGER NOT NULL,
  executed_quantity_e8 INTEGER NOT NULL,
  executed_quote_e8 ANY NOT NULL,
  prevented_quantity_e8 INTEGER NOT NULL,
  prevented_match_id INTEGER,
  self_trade_prevention TEXT NOT NULL,
  created_ns INTEGER NOT NULL,
  updated_ns INTEGER NOT NULL,
  working_since_ns INTEGER,
  close_reason TEXT,
  refusal TEXT,
  order_list_id INTEGER,
  strategy_id INTEGER,
  strategy_type INTEGER,
  iceberg_quantity_e8 INTEGER NOT NULL,
  trailing_delta INTEGER,
  trailing_since_ns INTEGER,
  peg TEXT,
  peg_level INTEGER,
  pegged_price_e8 INTEGER NOT NULL,
  position_side TEXT,
  is_reduce_only INTEGER,
  source TEXT,
  algo_id INTEGER,
  expire_date TEXT,
  short_sale TEXT,
  customer_account TEXT
) STRICT;
CREATE INDEX orders_by_account ON stored_orders (account, symbol);
CREATE INDEX orders_open ON stored_orders (order_id) WHERE status IN ('NEW', 'PARTIALLY_FILLED', 'PENDING_NEW');
CREATE VIEW orders AS SELECT
  order_id,
  account,
  symbol,
  client_order_id,
  side,
  type,
  time_in_force,
  status,
  price_e8,
  printf('%d.%08d', price_e8 / 100000000, price_e8 % 100000000) AS price,
  stop_price_e8,
  printf('%d.%08d', stop_price_e8 / 100000000, stop_price_e8 % 100000000) AS stop_price,
  quantity_e8,
  printf('%d.%08d', quantity_e8 / 100000000, quantity_e8 % 100000000) AS quantity,
  quote_quantity_e8,
  printf('%d.%08d', quote_quantity_e8 / 100000000, quote_quantity_e8 % 100000000) AS quote_quantity,
  executed_quantity_e8,
  printf('%d.%08d', executed_quantity_e8 / 100000000, executed_quantity_e8 % 100000000) AS executed_quantity,
  executed_quote_e8,
  CASE typeof(executed_quote_e8) WHEN 'text' THEN substr(executed_quote_e8, 1, length(executed_quote_e8) - 8) || '.' || substr(executed_quote_e8, -8) ELSE iif(executed_quote_e8 < 0, '-', '') || printf('%d.%08d', abs(executed_quote_e8) / 100000000, abs(executed_quote_e8) % 100000000) END AS executed_quote,
  prevented_quantity_e8,
  printf('%d.%08d', prevented_quantity_e8 / 100000000, prevented_quantity_e8 % 100000000) AS prevented_quantity,
  prevented_match_id,
  self_trade_prevention,
  created_ns,
  strftime('%Y-%m-%dT%H:%M:%S', created_ns / 1000000000, 'unixepoch') || printf('.%09dZ', created_ns % 1000000000) AS created,
  updated_ns,
  strftime('%Y-%m-%dT%H:%M:%S', updated_ns / 1000000000, 'unixepoch') || printf('.%09dZ', updated_ns % 1000000000) AS updated,
  working_since_ns,
  strftime('%Y-%m-%dT%H:%M:%S', working_since_ns / 1000000000, 'unixepoch') || printf('.%09dZ', working_since_ns % 1000000000) AS working_since,
  close_reason,
  refusal,
  order_list_id,
  strategy_id,
  strategy_type,
  iceberg_quantity_e8,
  printf('%d.%08d', iceberg_quantity_e8 / 100000000, iceberg_quantity_e8 % 100000000) AS iceberg_quantity,
  trailing_delta,
  trailing_since_ns,
  strftime('%Y-%m-%dT%H:%M:%S', trailing_since_ns / 1000000000, 'unixepoch') || printf('.%09dZ', trailing_since_ns % 1000000000) AS trailing_since,
  peg,
  peg_level,
  pegged_price_e8,
  printf('%d.%08d', pegged_price_e8 / 100000000, pegged_price_e8 % 100000000) AS pegged_price,
  position_side,
  is_reduce_only,
  source,
  algo_id,
  expire_date,
  short_sale,
  customer_account
FROM stored_orders;
CREATE TABLE stored_executions (
  account TEXT NOT NULL,
  symbol TEXT NOT NULL,
  trade_id INTEGER NOT NULL,
  is_maker INTEGER NOT NULL,
  order_id INTEGER NOT NULL,
  order_list_id INTEGER,
  execution_id INTEGER NOT NULL,
  side TEXT NOT NULL,
  price_e8 INTEGER NOT NULL,
  quantity_e8 INTEGER NOT NULL,
  quote_quantity_e8 ANY NOT NULL,
  commission_e8 ANY NOT NULL,
  commission_asset TEXT NOT NULL,
  time_ns INTEGER NOT NULL,
  sequence INTEGER NOT NULL,
  position_side TEXT,
  realized_profit_e8 ANY,
  PRIMARY KEY (account, symbol, trade_id, execution_id)
) STRICT, WITHOUT ROWID;
CREATE INDEX executions_by_order ON stored_executions (order_id);
CREATE VIEW executions AS SELECT
  account,
  symbol,
  trade_id,
  is_maker,
  order_id,
  order_list_id,
  execution_id,
  side,
  price_e8,
  printf('%d.%08d', price_e8 / 100000000, price_e8 % 100000000) AS price,
  quantity_e8,
  printf('%d.%08d', quantity_e8 / 100000000, quantity_e8 % 100000000) AS quantity,
  quote_quantity_e8,
  CASE typeof(quote_quantity_e8) WHEN 'text' THEN substr(quote_quantity_e8, 1, length(quote_quantity_e8) - 8) || '.' || substr(quote_quantity_e8, -8) ELSE iif(quote_quantity_e8 < 0, '-', '') || printf('%d.%08d', abs(quote_quantity_e8) / 100000000, abs(quote_quantity_e8) % 100000000) END AS quote_quantity,
  commission_e8,
  CASE typeof(commission_e8) WHEN 'text' THEN substr(commission_e8, 1, length(commission_e8) - 8) || '.' || substr(commission_e8, -8) ELSE iif(commission_e8 < 0, '-', '') || printf('%d.%08d', abs(commission_e8) / 100000000, abs(commission_e8) % 100000000) END AS commission,
  commission_asset,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time,
  sequence,
  position_side,
  realized_profit_e8,
  iif(realized_profit_e8 IS NULL, NULL, CASE typeof(realized_profit_e8) WHEN 'text' THEN substr(realized_profit_e8, 1, length(realized_profit_e8) - 8) || '.' || substr(realized_profit_e8, -8) ELSE iif(realized_profit_e8 < 0, '-', '') || printf('%d.%08d', abs(realized_profit_e8) / 100000000, abs(realized_profit_e8) % 100000000) END) AS realized_profit
FROM stored_executions;
CREATE TABLE stored_trades (
  symbol TEXT NOT NULL,
  trade_id INTEGER NOT NULL,
  aggregate_trade_id INTEGER NOT NULL,
  price_e8 INTEGER NOT NULL,
  quantity_e8 INTEGER NOT NULL,
  quote_quantity_e8 ANY NOT NULL,
  taker_side TEXT NOT NULL,
  maker_order_id INTEGER NOT NULL,
  taker_order_id INTEGER NOT NULL,
  time_ns INTEGER NOT NULL,
  sequence INTEGER NOT NULL,
  PRIMARY KEY (symbol, trade_id)
) STRICT, WITHOUT ROWID;
CREATE VIEW trades AS SELECT
  symbol,
  trade_id,
  aggregate_trade_id,
  price_e8,
  printf('%d.%08d', price_e8 / 100000000, price_e8 % 100000000) AS price,
  quantity_e8,
  printf('%d.%08d', quantity_e8 / 100000000, quantity_e8 % 100000000) AS quantity,
  quote_quantity_e8,
  CASE typeof(quote_quantity_e8) WHEN 'text' THEN substr(quote_quantity_e8, 1, length(quote_quantity_e8) - 8) || '.' || substr(quote_quantity_e8, -8) ELSE iif(quote_quantity_e8 < 0, '-', '') || printf('%d.%08d', abs(quote_quantity_e8) / 100000000, abs(quote_quantity_e8) % 100000000) END AS quote_quantity,
  taker_side,
  maker_order_id,
  taker_order_id,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time,
  sequence
FROM stored_trades;
CREATE TABLE stored_ledger (
  account TEXT NOT NULL,
  asset TEXT NOT NULL,
  sequence INTEGER NOT NULL,
  line INTEGER NOT NULL,
  cause TEXT NOT NULL,
  change_e8 ANY NOT NULL,
  free_e8 ANY NOT NULL,
  locked_e8 ANY NOT NULL,
  symbol TEXT,
  order_id INTEGER,
  trade_id INTEGER,
  time_ns INTEGER NOT NULL,
  PRIMARY KEY (account, asset, sequence, line)
) STRICT, WITHOUT ROWID;
CREATE VIEW ledger AS SELECT
  account,
  asset,
  sequence,
  line,
  cause,
  change_e8,
  CASE typeof(change_e8) WHEN 'text' THEN substr(change_e8, 1, length(change_e8) - 8) || '.' || substr(change_e8, -8) ELSE iif(change_e8 < 0, '-', '') || printf('%d.%08d', abs(change_e8) / 100000000, abs(change_e8) % 100000000) END AS change,
  free_e8,
  CASE typeof(free_e8) WHEN 'text' THEN substr(free_e8, 1, length(free_e8) - 8) || '.' || substr(free_e8, -8) ELSE iif(free_e8 < 0, '-', '') || printf('%d.%08d', abs(free_e8) / 100000000, abs(free_e8) % 100000000) END AS free,
  locked_e8,
  CASE typeof(locked_e8) WHEN 'text' THEN substr(locked_e8, 1, length(locked_e8) - 8) || '.' || substr(locked_e8, -8) ELSE iif(locked_e8 < 0, '-', '') || printf('%d.%08d', abs(locked_e8) / 100000000, abs(locked_e8) % 100000000) END AS locked,
  symbol,
  order_id,
  trade_id,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time
FROM stored_ledger;
CREATE TABLE stored_transfers (
  transfer_id TEXT NOT NULL,
  account TEXT NOT NULL,
  asset TEXT NOT NULL,
  direction TEXT NOT NULL,
  amount_e8 ANY NOT NULL,
  time_ns INTEGER NOT NULL,
  sequence INTEGER NOT NULL,
  PRIMARY KEY (transfer_id)
) STRICT, WITHOUT ROWID;
CREATE INDEX transfers_by_account ON stored_transfers (account, sequence);
CREATE VIEW transfers AS SELECT
  transfer_id,
  account,
  asset,
  direction,
  amount_e8,
  CASE typeof(amount_e8) WHEN 'text' THEN substr(amount_e8, 1, length(amount_e8) - 8) || '.' || substr(amount_e8, -8) ELSE iif(amount_e8 < 0, '-', '') || printf('%d.%08d', abs(amount_e8) / 100000000, abs(amount_e8) % 100000000) END AS amount,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time,
  sequence
FROM stored_transfers;
CREATE TABLE stored_balances (
  account TEXT NOT NULL,
  asset TEXT NOT NULL,
  free_e8 ANY NOT NULL,
  locked_e8 ANY NOT NULL,
  updated_ns INTEGER NOT NULL,
  PRIMARY KEY (account, asset)
) STRICT, WITHOUT ROWID;
CREATE VIEW balances AS SELECT
  account,
  asset,
  free_e8,
  CASE typeof(free_e8) WHEN 'text' THEN substr(free_e8, 1, length(free_e8) - 8) || '.' || substr(free_e8, -8) ELSE iif(free_e8 < 0, '-', '') || printf('%d.%08d', abs(free_e8) / 100000000, abs(free_e8) % 100000000) END AS free,
  locked_e8,
  CASE typeof(locked_e8) WHEN 'text' THEN substr(locked_e8, 1, length(locked_e8) - 8) || '.' || substr(locked_e8, -8) ELSE iif(locked_e8 < 0, '-', '') || printf('%d.%08d', abs(locked_e8) / 100000000, abs(locked_e8) % 100000000) END AS locked,
  updated_ns,
  strftime('%Y-%m-%dT%H:%M:%S', updated_ns / 1000000000, 'unixepoch') || printf('.%09dZ', updated_ns % 1000000000) AS updated
FROM stored_balances;
CREATE TABLE stored_candles (
  symbol TEXT NOT NULL,
  interval TEXT NOT NULL,
  opened_ns INTEGER NOT NULL,
  open_e8 INTEGER NOT NULL,
  high_e8 INTEGER NOT NULL,
  low_e8 INTEGER NOT NULL,
  close_e8 INTEGER NOT NULL,
  volume_e8 ANY NOT NULL,
  quote_volume_e8 ANY NOT NULL,
  taker_buy_volume_e8 ANY NOT NULL,
  taker_buy_quote_volume_e8 ANY NOT NULL,
  trades INTEGER NOT NULL,
  first_trade_id INTEGER NOT NULL,
  last_trade_id INTEGER NOT NULL,
  PRIMARY KEY (symbol, interval, opened_ns)
) STRICT, WITHOUT ROWID;
CREATE VIEW candles AS SELECT
  symbol,
  interval,
  opened_ns,
  strftime('%Y-%m-%dT%H:%M:%S', opened_ns / 1000000000, 'unixepoch') || printf('.%09dZ', opened_ns % 1000000000) AS opened,
  open_e8,
  printf('%d.%08d', open_e8 / 100000000, open_e8 % 100000000) AS open,
  high_e8,
  printf('%d.%08d', high_e8 / 100000000, high_e8 % 100000000) AS high,
  low_e8,
  printf('%d.%08d', low_e8 / 100000000, low_e8 % 100000000) AS low,
  close_e8,
  printf('%d.%08d', close_e8 / 100000000, close_e8 % 100000000) AS close,
  volume_e8,
  CASE typeof(volume_e8) WHEN 'text' THEN substr(volume_e8, 1, length(volume_e8) - 8) || '.' || substr(volume_e8, -8) ELSE iif(volume_e8 < 0, '-', '') || printf('%d.%08d', abs(volume_e8) / 100000000, abs(volume_e8) % 100000000) END AS volume,
  quote_volume_e8,
  CASE typeof(quote_volume_e8) WHEN 'text' THEN substr(quote_volume_e8, 1, length(quote_volume_e8) - 8) || '.' || substr(quote_volume_e8, -8) ELSE iif(quote_volume_e8 < 0, '-', '') || printf('%d.%08d', abs(quote_volume_e8) / 100000000, abs(quote_volume_e8) % 100000000) END AS quote_volume,
  taker_buy_volume_e8,
  CASE typeof(taker_buy_volume_e8) WHEN 'text' THEN substr(taker_buy_volume_e8, 1, length(taker_buy_volume_e8) - 8) || '.' || substr(taker_buy_volume_e8, -8) ELSE iif(taker_buy_volume_e8 < 0, '-', '') || printf('%d.%08d', abs(taker_buy_volume_e8) / 100000000, abs(taker_buy_volume_e8) % 100000000) END AS taker_buy_volume,
  taker_buy_quote_volume_e8,
  CASE typeof(taker_buy_quote_volume_e8) WHEN 'text' THEN substr(taker_buy_quote_volume_e8, 1, length(taker_buy_quote_volume_e8) - 8) || '.' || substr(taker_buy_quote_volume_e8, -8) ELSE iif(taker_buy_quote_volume_e8 < 0, '-', '') || printf('%d.%08d', abs(taker_buy_quote_volume_e8) / 100000000, abs(taker_buy_quote_volume_e8) % 100000000) END AS taker_buy_quote_volume,
  trades,
  first_trade_id,
  last_trade_id
FROM stored_candles;
CREATE TABLE stored_daily (
  day TEXT NOT NULL,
  account TEXT NOT NULL,
  symbol TEXT NOT NULL,
  orders INTEGER NOT NULL,
  closed INTEGER NOT NULL,
  executions INTEGER NOT NULL,
  bought_e8 ANY NOT NULL,
  bought_quote_e8 ANY NOT NULL,
  sold_e8 ANY NOT NULL,
  sold_quote_e8 ANY NOT NULL,
  commission_base_e8 ANY NOT NULL,
  commission_quote_e8 ANY NOT NULL,
  bought_lowest_e8 INTEGER NOT NULL,
  bought_highest_e8 INTEGER NOT NULL,
  sold_lowest_e8 INTEGER NOT NULL,
  sold_highest_e8 INTEGER NOT NULL,
  realized_profit_e8 ANY,
  funding_e8 ANY,
  insurance_e8 ANY,
  liquidations INTEGER,
  PRIMARY KEY (day, account, symbol)
) STRICT, WITHOUT ROWID;
CREATE VIEW daily AS SELECT
  day,
  account,
  symbol,
  orders,
  closed,
  executions,
  bought_e8,
  CASE typeof(bought_e8) WHEN 'text' THEN substr(bought_e8, 1, length(bought_e8) - 8) || '.' || substr(bought_e8, -8) ELSE iif(bought_e8 < 0, '-', '') || printf('%d.%08d', abs(bought_e8) / 100000000, abs(bought_e8) % 100000000) END AS bought,
  bought_quote_e8,
  CASE typeof(bought_quote_e8) WHEN 'text' THEN substr(bought_quote_e8, 1, length(bought_quote_e8) - 8) || '.' || substr(bought_quote_e8, -8) ELSE iif(bought_quote_e8 < 0, '-', '') || printf('%d.%08d', abs(bought_quote_e8) / 100000000, abs(bought_quote_e8) % 100000000) END AS bought_quote,
  sold_e8,
  CASE typeof(sold_e8) WHEN 'text' THEN substr(sold_e8, 1, length(sold_e8) - 8) || '.' || substr(sold_e8, -8) ELSE iif(sold_e8 < 0, '-', '') || printf('%d.%08d', abs(sold_e8) / 100000000, abs(sold_e8) % 100000000) END AS sold,
  sold_quote_e8,
  CASE typeof(sold_quote_e8) WHEN 'text' THEN substr(sold_quote_e8, 1, length(sold_quote_e8) - 8) || '.' || substr(sold_quote_e8, -8) ELSE iif(sold_quote_e8 < 0, '-', '') || printf('%d.%08d', abs(sold_quote_e8) / 100000000, abs(sold_quote_e8) % 100000000) END AS sold_quote,
  commission_base_e8,
  CASE typeof(commission_base_e8) WHEN 'text' THEN substr(commission_base_e8, 1, length(commission_base_e8) - 8) || '.' || substr(commission_base_e8, -8) ELSE iif(commission_base_e8 < 0, '-', '') || printf('%d.%08d', abs(commission_base_e8) / 100000000, abs(commission_base_e8) % 100000000) END AS commission_base,
  commission_quote_e8,
  CASE typeof(commission_quote_e8) WHEN 'text' THEN substr(commission_quote_e8, 1, length(commission_quote_e8) - 8) || '.' || substr(commission_quote_e8, -8) ELSE iif(commission_quote_e8 < 0, '-', '') || printf('%d.%08d', abs(commission_quote_e8) / 100000000, abs(commission_quote_e8) % 100000000) END AS commission_quote,
  bought_lowest_e8,
  printf('%d.%08d', bought_lowest_e8 / 100000000, bought_lowest_e8 % 100000000) AS bought_lowest,
  bought_highest_e8,
  printf('%d.%08d', bought_highest_e8 / 100000000, bought_highest_e8 % 100000000) AS bought_highest,
  sold_lowest_e8,
  printf('%d.%08d', sold_lowest_e8 / 100000000, sold_lowest_e8 % 100000000) AS sold_lowest,
  sold_highest_e8,
  printf('%d.%08d', sold_highest_e8 / 100000000, sold_highest_e8 % 100000000) AS sold_highest,
  realized_profit_e8,
  iif(realized_profit_e8 IS NULL, NULL, CASE typeof(realized_profit_e8) WHEN 'text' THEN substr(realized_profit_e8, 1, length(realized_profit_e8) - 8) || '.' || substr(realized_profit_e8, -8) ELSE iif(realized_profit_e8 < 0, '-', '') || printf('%d.%08d', abs(realized_profit_e8) / 100000000, abs(realized_profit_e8) % 100000000) END) AS realized_profit,
  funding_e8,
  iif(funding_e8 IS NULL, NULL, CASE typeof(funding_e8) WHEN 'text' THEN substr(funding_e8, 1, length(funding_e8) - 8) || '.' || substr(funding_e8, -8) ELSE iif(funding_e8 < 0, '-', '') || printf('%d.%08d', abs(funding_e8) / 100000000, abs(funding_e8) % 100000000) END) AS funding,
  insurance_e8,
  iif(insurance_e8 IS NULL, NULL, CASE typeof(insurance_e8) WHEN 'text' THEN substr(insurance_e8, 1, length(insurance_e8) - 8) || '.' || substr(insurance_e8, -8) ELSE iif(insurance_e8 < 0, '-', '') || printf('%d.%08d', abs(insurance_e8) / 100000000, abs(insurance_e8) % 100000000) END) AS insurance,
  liquidations
FROM stored_daily;
CREATE TABLE daily_rejections (
  day TEXT NOT NULL,
  reason TEXT NOT NULL,
  count INTEGER NOT NULL,
  PRIMARY KEY (day, reason)
) STRICT, WITHOUT ROWID;
CREATE TABLE stored_trading_days (
  day TEXT NOT NULL,
  symbol TEXT NOT NULL,
  is_current INTEGER NOT NULL,
  began_ns INTEGER NOT NULL,
  ended_ns INTEGER,
  open_e8 INTEGER,
  close_e8 INTEGER,
  trades INTEGER NOT NULL,
  volume_e8 ANY NOT NULL,
  quote_volume_e8 ANY NOT NULL,
  first_trade_id INTEGER NOT NULL,
  last_trade_id INTEGER NOT NULL,
  PRIMARY KEY (day, symbol)
) STRICT, WITHOUT ROWID;
CREATE VIEW trading_days AS SELECT
  day,
  symbol,
  is_current,
  began_ns,
  strftime('%Y-%m-%dT%H:%M:%S', began_ns / 1000000000, 'unixepoch') || printf('.%09dZ', began_ns % 1000000000) AS began,
  ended_ns,
  strftime('%Y-%m-%dT%H:%M:%S', ended_ns / 1000000000, 'unixepoch') || printf('.%09dZ', ended_ns % 1000000000) AS ended,
  open_e8,
  iif(open_e8 IS NULL, NULL, printf('%d.%08d', open_e8 / 100000000, open_e8 % 100000000)) AS open,
  close_e8,
  iif(close_e8 IS NULL, NULL, printf('%d.%08d', close_e8 / 100000000, close_e8 % 100000000)) AS close,
  trades,
  volume_e8,
  CASE typeof(volume_e8) WHEN 'text' THEN substr(volume_e8, 1, length(volume_e8) - 8) || '.' || substr(volume_e8, -8) ELSE iif(volume_e8 < 0, '-', '') || printf('%d.%08d', abs(volume_e8) / 100000000, abs(volume_e8) % 100000000) END AS volume,
  quote_volume_e8,
  CASE typeof(quote_volume_e8) WHEN 'text' THEN substr(quote_volume_e8, 1, length(quote_volume_e8) - 8) || '.' || substr(quote_volume_e8, -8) ELSE iif(quote_volume_e8 < 0, '-', '') || printf('%d.%08d', abs(quote_volume_e8) / 100000000, abs(quote_volume_e8) % 100000000) END AS quote_volume,
  first_trade_id,
  last_trade_id
FROM stored_trading_days;
CREATE TABLE stored_rejections (
  sequence INTEGER NOT NULL,
  part TEXT NOT NULL,
  command TEXT NOT NULL,
  reason TEXT NOT NULL,
  account TEXT,
  symbol TEXT,
  client_order_id TEXT,
  order_id INTEGER,
  time_ns INTEGER NOT NULL,
  PRIMARY KEY (sequence, part)
) STRICT, WITHOUT ROWID;
CREATE VIEW rejections AS SELECT
  sequence,
  part,
  command,
  reason,
  account,
  symbol,
  client_order_id,
  order_id,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time
FROM stored_rejections;
CREATE TABLE stored_order_lists (
  order_list_id INTEGER PRIMARY KEY,
  account TEXT NOT NULL,
  symbol TEXT NOT NULL,
  type TEXT NOT NULL,
  list_client_order_id TEXT NOT NULL,
  is_done INTEGER NOT NULL,
  order_id_1 INTEGER NOT NULL,
  order_id_2 INTEGER NOT NULL,
  order_id_3 INTEGER,
  created_ns INTEGER NOT NULL,
  updated_ns INTEGER NOT NULL
) STRICT;
CREATE INDEX order_lists_by_account ON stored_order_lists (account);
CREATE INDEX order_lists_open ON stored_order_lists (order_list_id) WHERE NOT is_done;
CREATE VIEW order_lists AS SELECT
  order_list_id,
  account,
  symbol,
  type,
  list_client_order_id,
  is_done,
  order_id_1,
  order_id_2,
  order_id_3,
  created_ns,
  strftime('%Y-%m-%dT%H:%M:%S', created_ns / 1000000000, 'unixepoch') || printf('.%09dZ', created_ns % 1000000000) AS created,
  updated_ns,
  strftime('%Y-%m-%dT%H:%M:%S', updated_ns / 1000000000, 'unixepoch') || printf('.%09dZ', updated_ns % 1000000000) AS updated
FROM stored_order_lists;
CREATE TABLE stored_prevented_matches (
  symbol TEXT NOT NULL,
  prevented_match_id INTEGER NOT NULL,
  mode TEXT NOT NULL,
  price_e8 INTEGER NOT NULL,
  maker_order_id INTEGER NOT NULL,
  taker_order_id INTEGER NOT NULL,
  maker_account TEXT NOT NULL,
  taker_account TEXT NOT NULL,
  trade_group INTEGER,
  maker_prevented_quantity_e8 INTEGER NOT NULL,
  taker_prevented_quantity_e8 INTEGER NOT NULL,
  time_ns INTEGER NOT NULL,
  sequence INTEGER NOT NULL,
  PRIMARY KEY (symbol, prevented_match_id)
) STRICT, WITHOUT ROWID;
CREATE INDEX prevented_matches_by_maker ON stored_prevented_matches (maker_order_id);
CREATE INDEX prevented_matches_by_taker ON stored_prevented_matches (taker_order_id);
CREATE VIEW prevented_matches AS SELECT
  symbol,
  prevented_match_id,
  mode,
  price_e8,
  printf('%d.%08d', price_e8 / 100000000, price_e8 % 100000000) AS price,
  maker_order_id,
  taker_order_id,
  maker_account,
  taker_account,
  trade_group,
  maker_prevented_quantity_e8,
  printf('%d.%08d', maker_prevented_quantity_e8 / 100000000, maker_prevented_quantity_e8 % 100000000) AS maker_prevented_quantity,
  taker_prevented_quantity_e8,
  printf('%d.%08d', taker_prevented_quantity_e8 / 100000000, taker_prevented_quantity_e8 % 100000000) AS taker_prevented_quantity,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time,
  sequence
FROM stored_prevented_matches;
CREATE TABLE stored_amendments (
  order_id INTEGER NOT NULL,
  execution_id INTEGER NOT NULL,
  account TEXT NOT NULL,
  symbol TEXT NOT NULL,
  quantity_before_e8 INTEGER NOT NULL,
  quantity_e8 INTEGER NOT NULL,
  client_order_id_before TEXT NOT NULL,
  client_order_id TEXT NOT NULL,
  time_ns INTEGER NOT NULL,
  sequence INTEGER NOT NULL,
  PRIMARY KEY (order_id, execution_id)
) STRICT, WITHOUT ROWID;
CREATE VIEW amendments AS SELECT
  order_id,
  execution_id,
  account,
  symbol,
  quantity_before_e8,
  printf('%d.%08d', quantity_before_e8 / 100000000, quantity_before_e8 % 100000000) AS quantity_before,
  quantity_e8,
  printf('%d.%08d', quantity_e8 / 100000000, quantity_e8 % 100000000) AS quantity,
  client_order_id_before,
  client_order_id,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time,
  sequence
FROM stored_amendments;
CREATE TABLE stored_loans (
  account TEXT NOT NULL,
  asset TEXT NOT NULL,
  borrowed_e8 ANY NOT NULL,
  updated_ns INTEGER NOT NULL,
  PRIMARY KEY (account, asset)
) STRICT, WITHOUT ROWID;
CREATE VIEW loans AS SELECT
  account,
  asset,
  borrowed_e8,
  CASE typeof(borrowed_e8) WHEN 'text' THEN substr(borrowed_e8, 1, length(borrowed_e8) - 8) || '.' || substr(borrowed_e8, -8) ELSE iif(borrowed_e8 < 0, '-', '') || printf('%d.%08d', abs(borrowed_e8) / 100000000, abs(borrowed_e8) % 100000000) END AS borrowed,
  updated_ns,
  strftime('%Y-%m-%dT%H:%M:%S', updated_ns / 1000000000, 'unixepoch') || printf('.%09dZ', updated_ns % 1000000000) AS updated
FROM stored_loans;
CREATE TABLE stored_loan_changes (
  account TEXT NOT NULL,
  asset TEXT NOT NULL,
  sequence INTEGER NOT NULL,
  line INTEGER NOT NULL,
  cause TEXT NOT NULL,
  change_e8 ANY NOT NULL,
  borrowed_e8 ANY NOT NULL,
  time_ns INTEGER NOT NULL,
  PRIMARY KEY (account, asset, sequence, line)
) STRICT, WITHOUT ROWID;
CREATE VIEW loan_changes AS SELECT
  account,
  asset,
  sequence,
  line,
  cause,
  change_e8,
  CASE typeof(change_e8) WHEN 'text' THEN substr(change_e8, 1, length(change_e8) - 8) || '.' || substr(change_e8, -8) ELSE iif(change_e8 < 0, '-', '') || printf('%d.%08d', abs(change_e8) / 100000000, abs(change_e8) % 100000000) END AS change,
  borrowed_e8,
  CASE typeof(borrowed_e8) WHEN 'text' THEN substr(borrowed_e8, 1, length(borrowed_e8) - 8) || '.' || substr(borrowed_e8, -8) ELSE iif(borrowed_e8 < 0, '-', '') || printf('%d.%08d', abs(borrowed_e8) / 100000000, abs(borrowed_e8) % 100000000) END AS borrowed,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time
FROM stored_loan_changes;
CREATE TABLE stored_borrow_fees (
  day TEXT NOT NULL,
  account TEXT NOT NULL,
  symbol TEXT NOT NULL,
  sequence INTEGER NOT NULL,
  line INTEGER NOT NULL,
  days INTEGER NOT NULL,
  quantity_e8 ANY NOT NULL,
  price_e8 INTEGER NOT NULL,
  fee_e8 ANY NOT NULL,
  asset TEXT NOT NULL,
  time_ns INTEGER NOT NULL,
  PRIMARY KEY (day, account, symbol, sequence, line)
) STRICT, WITHOUT ROWID;
CREATE INDEX borrow_fees_by_account ON stored_borrow_fees (account, day);
CREATE VIEW borrow_fees AS SELECT
  day,
  account,
  symbol,
  sequence,
  line,
  days,
  quantity_e8,
  CASE typeof(quantity_e8) WHEN 'text' THEN substr(quantity_e8, 1, length(quantity_e8) - 8) || '.' || substr(quantity_e8, -8) ELSE iif(quantity_e8 < 0, '-', '') || printf('%d.%08d', abs(quantity_e8) / 100000000, abs(quantity_e8) % 100000000) END AS quantity,
  price_e8,
  printf('%d.%08d', price_e8 / 100000000, price_e8 % 100000000) AS price,
  fee_e8,
  CASE typeof(fee_e8) WHEN 'text' THEN substr(fee_e8, 1, length(fee_e8) - 8) || '.' || substr(fee_e8, -8) ELSE iif(fee_e8 < 0, '-', '') || printf('%d.%08d', abs(fee_e8) / 100000000, abs(fee_e8) % 100000000) END AS fee,
  asset,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time
FROM stored_borrow_fees;
CREATE TABLE stored_margin_calls (
  day TEXT NOT NULL,
  account TEXT NOT NULL,
  asset TEXT NOT NULL,
  sequence INTEGER NOT NULL,
  equity_e8 ANY NOT NULL,
  required_e8 ANY NOT NULL,
  time_ns INTEGER NOT NULL,
  PRIMARY KEY (day, account, asset, sequence)
) STRICT, WITHOUT ROWID;
CREATE VIEW margin_calls AS SELECT
  day,
  account,
  asset,
  sequence,
  equity_e8,
  CASE typeof(equity_e8) WHEN 'text' THEN substr(equity_e8, 1, length(equity_e8) - 8) || '.' || substr(equity_e8, -8) ELSE iif(equity_e8 < 0, '-', '') || printf('%d.%08d', abs(equity_e8) / 100000000, abs(equity_e8) % 100000000) END AS equity,
  required_e8,
  CASE typeof(required_e8) WHEN 'text' THEN substr(required_e8, 1, length(required_e8) - 8) || '.' || substr(required_e8, -8) ELSE iif(required_e8 < 0, '-', '') || printf('%d.%08d', abs(required_e8) / 100000000, abs(required_e8) % 100000000) END AS required,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time
FROM stored_margin_calls;
CREATE TABLE stored_buy_ins (
  day TEXT NOT NULL,
  order_id INTEGER NOT NULL,
  account TEXT NOT NULL,
  symbol TEXT NOT NULL,
  cause TEXT NOT NULL,
  quantity_e8 ANY NOT NULL,
  time_ns INTEGER NOT NULL,
  sequence INTEGER NOT NULL,
  PRIMARY KEY (day, order_id)
) STRICT, WITHOUT ROWID;
CREATE VIEW buy_ins AS SELECT
  day,
  order_id,
  account,
  symbol,
  cause,
  quantity_e8,
  CASE typeof(quantity_e8) WHEN 'text' THEN substr(quantity_e8, 1, length(quantity_e8) - 8) || '.' || substr(quantity_e8, -8) ELSE iif(quantity_e8 < 0, '-', '') || printf('%d.%08d', abs(quantity_e8) / 100000000, abs(quantity_e8) % 100000000) END AS quantity,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time,
  sequence
FROM stored_buy_ins;
CREATE TABLE stored_positions (
  account TEXT NOT NULL,
  symbol TEXT NOT NULL,
  position_side TEXT NOT NULL,
  quantity_e8 ANY NOT NULL,
  cost_e8 ANY NOT NULL,
  entry_price_e8 ANY NOT NULL,
  isolated_wallet_e8 ANY NOT NULL,
  realized_profit_e8 ANY NOT NULL,
  updated_ns INTEGER NOT NULL,
  PRIMARY KEY (account, symbol, position_side)
) STRICT, WITHOUT ROWID;
CREATE VIEW positions AS SELECT
  account,
  symbol,
  position_side,
  quantity_e8,
  CASE typeof(quantity_e8) WHEN 'text' THEN substr(quantity_e8, 1, length(quantity_e8) - 8) || '.' || substr(quantity_e8, -8) ELSE iif(quantity_e8 < 0, '-', '') || printf('%d.%08d', abs(quantity_e8) / 100000000, abs(quantity_e8) % 100000000) END AS quantity,
  cost_e8,
  CASE typeof(cost_e8) WHEN 'text' THEN substr(cost_e8, 1, length(cost_e8) - 8) || '.' || substr(cost_e8, -8) ELSE iif(cost_e8 < 0, '-', '') || printf('%d.%08d', abs(cost_e8) / 100000000, abs(cost_e8) % 100000000) END AS cost,
  entry_price_e8,
  CASE typeof(entry_price_e8) WHEN 'text' THEN substr(entry_price_e8, 1, length(entry_price_e8) - 8) || '.' || substr(entry_price_e8, -8) ELSE iif(entry_price_e8 < 0, '-', '') || printf('%d.%08d', abs(entry_price_e8) / 100000000, abs(entry_price_e8) % 100000000) END AS entry_price,
  isolated_wallet_e8,
  CASE typeof(isolated_wallet_e8) WHEN 'text' THEN substr(isolated_wallet_e8, 1, length(isolated_wallet_e8) - 8) || '.' || substr(isolated_wallet_e8, -8) ELSE iif(isolated_wallet_e8 < 0, '-', '') || printf('%d.%08d', abs(isolated_wallet_e8) / 100000000, abs(isolated_wallet_e8) % 100000000) END AS isolated_wallet,
  realized_profit_e8,
  CASE typeof(realized_profit_e8) WHEN 'text' THEN substr(realized_profit_e8, 1, length(realized_profit_e8) - 8) || '.' || substr(realized_profit_e8, -8) ELSE iif(realized_profit_e8 < 0, '-', '') || printf('%d.%08d', abs(realized_profit_e8) / 100000000, abs(realized_profit_e8) % 100000000) END AS realized_profit,
  updated_ns,
  strftime('%Y-%m-%dT%H:%M:%S', updated_ns / 1000000000, 'unixepoch') || printf('.%09dZ', updated_ns % 1000000000) AS updated
FROM stored_positions;
CREATE TABLE stored_position_changes (
  account TEXT NOT NULL,
  symbol TEXT NOT NULL,
  sequence INTEGER NOT NULL,
  line INTEGER NOT NULL,
  position_side TEXT NOT NULL,
  cause TEXT NOT NULL,
  quantity_e8 ANY NOT NULL,
  cost_e8 ANY NOT NULL,
  realized_profit_e8 ANY NOT NULL,
  payment_e8 ANY NOT NULL,
  trade_id INTEGER,
  mark_price_e8 INTEGER NOT NULL,
  time_ns INTEGER NOT NULL,
  PRIMARY KEY (account, symbol, sequence, line)
) STRICT, WITHOUT ROWID;
CREATE VIEW position_changes AS SELECT
  account,
  symbol,
  sequence,
  line,
  position_side,
  cause,
  quantity_e8,
  CASE typeof(quantity_e8) WHEN 'text' THEN substr(quantity_e8, 1, length(quantity_e8) - 8) || '.' || substr(quantity_e8, -8) ELSE iif(quantity_e8 < 0, '-', '') || printf('%d.%08d', abs(quantity_e8) / 100000000, abs(quantity_e8) % 100000000) END AS quantity,
  cost_e8,
  CASE typeof(cost_e8) WHEN 'text' THEN substr(cost_e8, 1, length(cost_e8) - 8) || '.' || substr(cost_e8, -8) ELSE iif(cost_e8 < 0, '-', '') || printf('%d.%08d', abs(cost_e8) / 100000000, abs(cost_e8) % 100000000) END AS cost,
  realized_profit_e8,
  CASE typeof(realized_profit_e8) WHEN 'text' THEN substr(realized_profit_e8, 1, length(realized_profit_e8) - 8) || '.' || substr(realized_profit_e8, -8) ELSE iif(realized_profit_e8 < 0, '-', '') || printf('%d.%08d', abs(realized_profit_e8) / 100000000, abs(realized_profit_e8) % 100000000) END AS realized_profit,
  payment_e8,
  CASE typeof(payment_e8) WHEN 'text' THEN substr(payment_e8, 1, length(payment_e8) - 8) || '.' || substr(payment_e8, -8) ELSE iif(payment_e8 < 0, '-', '') || printf('%d.%08d', abs(payment_e8) / 100000000, abs(payment_e8) % 100000000) END AS payment,
  trade_id,
  mark_price_e8,
  printf('%d.%08d', mark_price_e8 / 100000000, mark_price_e8 % 100000000) AS mark_price,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time
FROM stored_position_changes;
CREATE TABLE stored_funding (
  account TEXT NOT NULL,
  symbol TEXT NOT NULL,
  sequence INTEGER NOT NULL,
  line INTEGER NOT NULL,
  position_side TEXT NOT NULL,
  quantity_e8 ANY NOT NULL,
  mark_price_e8 INTEGER NOT NULL,
  rate_e8 ANY NOT NULL,
  amount_e8 ANY NOT NULL,
  funding_time_ns INTEGER NOT NULL,
  time_ns INTEGER NOT NULL,
  PRIMARY KEY (account, symbol, sequence, line)
) STRICT, WITHOUT ROWID;
CREATE VIEW funding AS SELECT
  account,
  symbol,
  sequence,
  line,
  position_side,
  quantity_e8,
  CASE typeof(quantity_e8) WHEN 'text' THEN substr(quantity_e8, 1, length(quantity_e8) - 8) || '.' || substr(quantity_e8, -8) ELSE iif(quantity_e8 < 0, '-', '') || printf('%d.%08d', abs(quantity_e8) / 100000000, abs(quantity_e8) % 100000000) END AS quantity,
  mark_price_e8,
  printf('%d.%08d', mark_price_e8 / 100000000, mark_price_e8 % 100000000) AS mark_price,
  rate_e8,
  CASE typeof(rate_e8) WHEN 'text' THEN substr(rate_e8, 1, length(rate_e8) - 8) || '.' || substr(rate_e8, -8) ELSE iif(rate_e8 < 0, '-', '') || printf('%d.%08d', abs(rate_e8) / 100000000, abs(rate_e8) % 100000000) END AS rate,
  amount_e8,
  CASE typeof(amount_e8) WHEN 'text' THEN substr(amount_e8, 1, length(amount_e8) - 8) || '.' || substr(amount_e8, -8) ELSE iif(amount_e8 < 0, '-', '') || printf('%d.%08d', abs(amount_e8) / 100000000, abs(amount_e8) % 100000000) END AS amount,
  funding_time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', funding_time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', funding_time_ns % 1000000000) AS funding_time,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time
FROM stored_funding;
CREATE TABLE stored_liquidations (
  account TEXT NOT NULL,
  symbol TEXT NOT NULL,
  sequence INTEGER NOT NULL,
  line INTEGER NOT NULL,
  position_side TEXT NOT NULL,
  margin_type TEXT NOT NULL,
  quantity_e8 ANY NOT NULL,
  mark_price_e8 INTEGER NOT NULL,
  bankruptcy_price_e8 INTEGER NOT NULL,
  equity_e8 ANY NOT NULL,
  maintenance_margin_e8 ANY NOT NULL,
  order_id INTEGER,
  taken_over_e8 ANY NOT NULL,
  fee_e8 ANY NOT NULL,
  insurance_cover_e8 ANY NOT NULL,
  time_ns INTEGER NOT NULL,
  PRIMARY KEY (account, symbol, sequence, line)
) STRICT, WITHOUT ROWID;
CREATE VIEW liquidations AS SELECT
  account,
  symbol,
  sequence,
  line,
  position_side,
  margin_type,
  quantity_e8,
  CASE typeof(quantity_e8) WHEN 'text' THEN substr(quantity_e8, 1, length(quantity_e8) - 8) || '.' || substr(quantity_e8, -8) ELSE iif(quantity_e8 < 0, '-', '') || printf('%d.%08d', abs(quantity_e8) / 100000000, abs(quantity_e8) % 100000000) END AS quantity,
  mark_price_e8,
  printf('%d.%08d', mark_price_e8 / 100000000, mark_price_e8 % 100000000) AS mark_price,
  bankruptcy_price_e8,
  printf('%d.%08d', bankruptcy_price_e8 / 100000000, bankruptcy_price_e8 % 100000000) AS bankruptcy_price,
  equity_e8,
  CASE typeof(equity_e8) WHEN 'text' THEN substr(equity_e8, 1, length(equity_e8) - 8) || '.' || substr(equity_e8, -8) ELSE iif(equity_e8 < 0, '-', '') || printf('%d.%08d', abs(equity_e8) / 100000000, abs(equity_e8) % 100000000) END AS equity,
  maintenance_margin_e8,
  CASE typeof(maintenance_margin_e8) WHEN 'text' THEN substr(maintenance_margin_e8, 1, length(maintenance_margin_e8) - 8) || '.' || substr(maintenance_margin_e8, -8) ELSE iif(maintenance_margin_e8 < 0, '-', '') || printf('%d.%08d', abs(maintenance_margin_e8) / 100000000, abs(maintenance_margin_e8) % 100000000) END AS maintenance_margin,
  order_id,
  taken_over_e8,
  CASE typeof(taken_over_e8) WHEN 'text' THEN substr(taken_over_e8, 1, length(taken_over_e8) - 8) || '.' || substr(taken_over_e8, -8) ELSE iif(taken_over_e8 < 0, '-', '') || printf('%d.%08d', abs(taken_over_e8) / 100000000, abs(taken_over_e8) % 100000000) END AS taken_over,
  fee_e8,
  CASE typeof(fee_e8) WHEN 'text' THEN substr(fee_e8, 1, length(fee_e8) - 8) || '.' || substr(fee_e8, -8) ELSE iif(fee_e8 < 0, '-', '') || printf('%d.%08d', abs(fee_e8) / 100000000, abs(fee_e8) % 100000000) END AS fee,
  insurance_cover_e8,
  CASE typeof(insurance_cover_e8) WHEN 'text' THEN substr(insurance_cover_e8, 1, length(insurance_cover_e8) - 8) || '.' || substr(insurance_cover_e8, -8) ELSE iif(insurance_cover_e8 < 0, '-', '') || printf('%d.%08d', abs(insurance_cover_e8) / 100000000, abs(insurance_cover_e8) % 100000000) END AS insurance_cover,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time
FROM stored_liquidations;
CREATE TABLE stored_algo_orders (
  algo_id INTEGER PRIMARY KEY,
  account TEXT NOT NULL,
  symbol TEXT NOT NULL,
  client_algo_id TEXT NOT NULL,
  side TEXT NOT NULL,
  position_side TEXT NOT NULL,
  type TEXT NOT NULL,
  working_type TEXT NOT NULL,
  time_in_force TEXT NOT NULL,
  quantity_e8 INTEGER NOT NULL,
  price_e8 INTEGER NOT NULL,
  trigger_price_e8 INTEGER NOT NULL,
  callback_rate INTEGER,
  is_reduce_only INTEGER NOT NULL,
  closes_position INTEGER NOT NULL,
  status TEXT NOT NULL,
  order_id INTEGER,
  refusal TEXT,
  created_ns INTEGER NOT NULL,
  updated_ns INTEGER NOT NULL
) STRICT;
CREATE INDEX algo_orders_open ON stored_algo_orders (algo_id) WHERE status IN ('NEW', 'TRIGGERED');
CREATE VIEW algo_orders AS SELECT
  algo_id,
  account,
  symbol,
  client_algo_id,
  side,
  position_side,
  type,
  working_type,
  time_in_force,
  quantity_e8,
  printf('%d.%08d', quantity_e8 / 100000000, quantity_e8 % 100000000) AS quantity,
  price_e8,
  printf('%d.%08d', price_e8 / 100000000, price_e8 % 100000000) AS price,
  trigger_price_e8,
  printf('%d.%08d', trigger_price_e8 / 100000000, trigger_price_e8 % 100000000) AS trigger_price,
  callback_rate,
  is_reduce_only,
  closes_position,
  status,
  order_id,
  refusal,
  created_ns,
  strftime('%Y-%m-%dT%H:%M:%S', created_ns / 1000000000, 'unixepoch') || printf('.%09dZ', created_ns % 1000000000) AS created,
  updated_ns,
  strftime('%Y-%m-%dT%H:%M:%S', updated_ns / 1000000000, 'unixepoch') || printf('.%09dZ', updated_ns % 1000000000) AS updated
FROM stored_algo_orders;
CREATE TABLE stored_mark_prices (
  symbol TEXT NOT NULL,
  opened_ns INTEGER NOT NULL,
  mark_price_e8 INTEGER NOT NULL,
  index_price_e8 INTEGER NOT NULL,
  funding_rate_e8 ANY NOT NULL,
  updated_ns INTEGER NOT NULL,
  PRIMARY KEY (symbol, opened_ns)
) STRICT, WITHOUT ROWID;
CREATE VIEW mark_prices AS SELECT
  symbol,
  opened_ns,
  strftime('%Y-%m-%dT%H:%M:%S', opened_ns / 1000000000, 'unixepoch') || printf('.%09dZ', opened_ns % 1000000000) AS opened,
  mark_price_e8,
  printf('%d.%08d', mark_price_e8 / 100000000, mark_price_e8 % 100000000) AS mark_price,
  index_price_e8,
  printf('%d.%08d', index_price_e8 / 100000000, index_price_e8 % 100000000) AS index_price,
  funding_rate_e8,
  CASE typeof(funding_rate_e8) WHEN 'text' THEN substr(funding_rate_e8, 1, length(funding_rate_e8) - 8) || '.' || substr(funding_rate_e8, -8) ELSE iif(funding_rate_e8 < 0, '-', '') || printf('%d.%08d', abs(funding_rate_e8) / 100000000, abs(funding_rate_e8) % 100000000) END AS funding_rate,
  updated_ns,
  strftime('%Y-%m-%dT%H:%M:%S', updated_ns / 1000000000, 'unixepoch') || printf('.%09dZ', updated_ns % 1000000000) AS updated
FROM stored_mark_prices;
CREATE TABLE stored_mark_changes (
  symbol TEXT NOT NULL,
  sequence INTEGER NOT NULL,
  number INTEGER NOT NULL,
  mark_price_e8 INTEGER NOT NULL,
  time_ns INTEGER NOT NULL,
  PRIMARY KEY (symbol, time_ns, sequence, number)
) STRICT, WITHOUT ROWID;
CREATE VIEW mark_changes AS SELECT
  symbol,
  sequence,
  number,
  mark_price_e8,
  printf('%d.%08d', mark_price_e8 / 100000000, mark_price_e8 % 100000000) AS mark_price,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time
FROM stored_mark_changes;
CREATE TABLE contracts (
  symbol TEXT NOT NULL,
  api_symbol TEXT NOT NULL,
  wallet TEXT NOT NULL,
  PRIMARY KEY (symbol)
) STRICT, WITHOUT ROWID;
CREATE TABLE stored_instruments (
  symbol TEXT NOT NULL,
  instrument_id INTEGER NOT NULL,
  base_asset TEXT NOT NULL,
  quote_asset TEXT NOT NULL,
  status TEXT NOT NULL,
  tick_size_e8 INTEGER NOT NULL,
  step_size_e8 INTEGER NOT NULL,
  updated_ns INTEGER NOT NULL,
  PRIMARY KEY (symbol)
) STRICT, WITHOUT ROWID;
CREATE VIEW instruments AS SELECT
  symbol,
  instrument_id,
  base_asset,
  quote_asset,
  status,
  tick_size_e8,
  printf('%d.%08d', tick_size_e8 / 100000000, tick_size_e8 % 100000000) AS tick_size,
  step_size_e8,
  printf('%d.%08d', step_size_e8 / 100000000, step_size_e8 % 100000000) AS step_size,
  updated_ns,
  strftime('%Y-%m-%dT%H:%M:%S', updated_ns / 1000000000, 'unixepoch') || printf('.%09dZ', updated_ns % 1000000000) AS updated
FROM stored_instruments;
CREATE TABLE assets (
  asset TEXT NOT NULL,
  asset_id INTEGER NOT NULL,
  PRIMARY KEY (asset)
) STRICT, WITHOUT ROWID;
CREATE TABLE stored_accounts (
  account TEXT NOT NULL,
  account_id INTEGER NOT NULL,
  trade_group INTEGER,
  may_trade INTEGER NOT NULL,
  may_deposit INTEGER NOT NULL,
  may_withdraw INTEGER NOT NULL,
  created_ns INTEGER NOT NULL,
  updated_ns INTEGER NOT NULL,
  may_sell_short INTEGER,
  PRIMARY KEY (account)
) STRICT, WITHOUT ROWID;
CREATE VIEW accounts AS SELECT
  account,
  account_id,
  trade_group,
  may_trade,
  may_deposit,
  may_withdraw,
  created_ns,
  strftime('%Y-%m-%dT%H:%M:%S', created_ns / 1000000000, 'unixepoch') || printf('.%09dZ', created_ns % 1000000000) AS created,
  updated_ns,
  strftime('%Y-%m-%dT%H:%M:%S', updated_ns / 1000000000, 'unixepoch') || printf('.%09dZ', updated_ns % 1000000000) AS updated,
  may_sell_short
FROM stored_accounts;
CREATE TABLE stored_progress (
  log_id TEXT NOT NULL,
  schema_version INTEGER NOT NULL,
  first_sequence INTEGER NOT NULL,
  sequence INTEGER NOT NULL,
  hash TEXT NOT NULL,
  time_ns INTEGER NOT NULL,
  PRIMARY KEY (log_id)
) STRICT, WITHOUT ROWID;
CREATE VIEW progress AS SELECT
  log_id,
  schema_version,
  first_sequence,
  sequence,
  hash,
  time_ns,
  strftime('%Y-%m-%dT%H:%M:%S', time_ns / 1000000000, 'unixepoch') || printf('.%09dZ', time_ns % 1000000000) AS time
FROM stored_progress;

-- The shop's tables.
CREATE TABLE orders (
  id       integer PRIMARY KEY,
  item     text NOT NULL,
  quantity integer NOT NULL CHECK (quantity > 0)
);

CREATE TABLE outbox (
  position bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  event_id uuid NOT NULL DEFAULT gen_random_uuid(),
  topic    text NOT NULL,
  key      text NOT NULL,
  payload  jsonb NOT NULL
);

-- The warehouse's tables. They share no transaction with the shop's, and could be in another database.
CREATE TABLE shipments (
  order_id integer NOT NULL,  -- Not unique: a repeated event would ship the order twice.
  item     text NOT NULL,
  quantity integer NOT NULL
);

CREATE TABLE processed_events (
  event_id     uuid PRIMARY KEY,
  processed_at timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE orders (id text PRIMARY KEY, cart text NOT NULL, shipped boolean NOT NULL DEFAULT false);

CREATE VIEW mistakes AS
SELECT 'cart ' || cart || ' was never shipped' FROM orders WHERE NOT shipped
UNION ALL
SELECT 'cart ' || cart || ' was ordered ' || count(*) || ' times' FROM orders GROUP BY cart HAVING count(*) > 1;

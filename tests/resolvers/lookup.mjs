// Like lookup.c.
import { lookup } from "node:dns/promises";
import { stdout } from "node:process";
import { setTimeout } from "node:timers/promises";

for (let round = 0; round < 5; round++) {
  const start = Date.now();
  const { address } = await lookup("db").catch(() => ({ address: "error" }));
  stdout.write(`${address} ${Math.round((Date.now() - start) / 1000)}s, `);
  await setTimeout(50_000);
}
stdout.write("end\n");

// Serves a directory on loopback, as a plain static server does.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

/**
 * Returns the address of a directory. The server ends with this process.
 * @param {string} directory
 */
export async function serve(directory) {
  const server = spawn("python3", ["-u", "-m", "http.server", "--bind", "127.0.0.1", "0"], {
    cwd: directory,
    stdio: ["ignore", "pipe", "ignore"],
  });
  process.on("exit", () => server.kill());

  const [line] = await once(createInterface(server.stdout), "line");
  server.unref();
  server.stdout.destroy();
  return `http://127.0.0.1:${/port (\d+)/.exec(line)?.[1]}/`;
}

"""Publishes a number of messages at an interval. Without arguments, it subscribes."""
import asyncio
import sys

import nats


async def ignore(*_):
    pass


async def main():
    connection = await nats.connect("nats://server:4222", max_reconnect_attempts=-1, error_cb=ignore)
    if len(sys.argv) == 1:
        async for message in (await connection.subscribe("readings")).messages:
            print("received", int(message.data))
    await asyncio.sleep(0.1)
    clock = asyncio.get_running_loop().time
    begin = clock()
    for number in range(int(sys.argv[1])):
        await asyncio.sleep(begin + number * float(sys.argv[2]) - clock())
        await connection.publish("readings", b"%d" % number)
        print("published", number)
    await connection.drain()

asyncio.run(main())

"""M/M/1 in SimPy: five loads, ten seeds, a million requests, and a figure of the mean latency."""

import random
import statistics
from collections.abc import Iterator

import matplotlib.pyplot as plt
import simpy

RATES = [10, 30, 50, 70, 90]
SERVICE_RATE = 100
SEEDS = 10
REQUESTS = 20_000
STUDENT = 2.262


def mean_latency(rate: int, seed: int) -> float:
    """Returns milliseconds, without the first tenth of the requests."""
    generator = random.Random(seed)
    environment = simpy.Environment()
    server = simpy.Resource(environment, 1)
    latencies: list[float] = []

    def job() -> Iterator[simpy.Event]:
        arrival = environment.now
        with server.request() as request:
            yield request
            yield environment.timeout(generator.expovariate(SERVICE_RATE))
        latencies.append(environment.now - arrival)

    def source() -> Iterator[simpy.Event]:
        for _ in range(REQUESTS):
            yield environment.timeout(generator.expovariate(rate))
            environment.process(job())

    environment.process(source())
    environment.run()
    return 1000 * statistics.fmean(latencies[REQUESTS // 10 :])


means = [[mean_latency(rate, seed) for seed in range(SEEDS)] for rate in RATES]
margins = [STUDENT * statistics.stdev(own) / SEEDS**0.5 for own in means]
plt.errorbar(RATES, [statistics.fmean(own) for own in means], margins)
plt.xlabel("requests per second")
plt.ylabel("mean latency (ms)")
plt.savefig("simpy.png")

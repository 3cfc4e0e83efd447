"""Arguments: `work PORT`, `feed PORT`, or `add PORT JOBS`."""

import sys

import redis
import rq
from job import double, feed

queue = rq.Queue(connection=redis.Redis("127.0.0.1", int(sys.argv[2])))
if sys.argv[1] == "work":
    rq.SimpleWorker([queue], connection=queue.connection).work()
elif sys.argv[1] == "feed":
    feed(lambda number: queue.enqueue(double, number), redis.RedisError)
else:
    jobs = [queue.enqueue(double, number) for number in range(int(sys.argv[3]))]
    for number, job in enumerate(jobs):
        assert job.latest_result(timeout=60).return_value == 2 * number
    assert (queue.count, queue.failed_job_registry.count) == (0, 0)

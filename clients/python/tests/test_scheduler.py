"""The order in which requests and other lines start."""

import asyncio

from support import until

from plexo_connect._scheduler import Scheduler


async def test_no_request_overtakes_a_held_one():
    scheduler = Scheduler(asyncio.ensure_future)
    started = []
    gates = [asyncio.Future() for _ in range(5)]
    gates[3].set_result(None)
    for number, gate in enumerate(gates):
        scheduler.add_request(started.append, number, gate)
    gates[2].set_result(None)
    gates[0].set_result(None)
    assert await until(lambda: started) == [0]
    gates[1].cancel()
    gates[4].set_result(None)
    await scheduler.finished()
    assert started == [0, 2, 3, 4]


async def test_a_full_backlog_runs_its_oldest_lines():
    scheduler = Scheduler(asyncio.ensure_future)
    started = []
    scheduler.add_message(started.append, 0)
    scheduler.run_in_order(lambda: started.append(1), 40 * 2**20)
    assert started == []
    scheduler.run_in_order(lambda: started.append(2), 40 * 2**20)
    assert started == [0, 1]
    await scheduler.finished()
    assert started == [0, 1, 2]

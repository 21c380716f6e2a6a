"""Handlers beside the connection. The peer has its own thread, so it works while they block."""

import asyncio
import time

import pytest
from brewery import A, B
from support import TOKEN, until

from plexo_connect import NoAnswerError, connect


@pytest.fixture(params=["plain", "async"])
def kind(request):
    def as_async(handler):
        async def run(value):
            return handler(value)

        return run

    return as_async if request.param == "async" else lambda handler: handler


async def test_requests_and_states_follow_a_backlog(client, types):
    seen = []
    state = client.state(types.heat)
    client.react(types.count, lambda _: seen.append(state.fresh("A")) or time.sleep(0.01))
    await client.answer(types.cool, lambda _: "on" if len(seen) == 20 else "off").ready()
    await state.ready()
    for count in range(20):
        await client.transmit(types.count, count)
    await client.transmit(types.heat, A)
    assert await client.ask(types.cool, A) == "on"
    assert seen == [None] * 20


async def test_a_waiting_reply_and_entry_survive_a_disconnect(remote, link, blocking, types):
    seen = []

    def handle(count):
        seen.append(count)
        if remote.is_connected:
            time.sleep(0.02)

    blocking.answer(types.cool, lambda _: "on").ready()
    state = remote.state(types.heat)
    remote.react(types.count, handle)
    await state.ready()
    for count in range(1000):
        await remote.transmit(types.count, count)
    await remote.transmit(types.heat, A)
    receivers = remote._channel.receivers
    reply = asyncio.create_task(remote.ask(types.cool, A, timeout_ms=60_000))
    await asyncio.sleep(0)
    request_id = max(receivers)
    await until(lambda: request_id not in receivers)
    link.cut()
    assert await reply == "on"
    assert len(seen) == 1000
    assert state.entry("A").stale == "connection-lost"


@pytest.mark.parametrize("earlier", [[], [1, 2]])
async def test_a_later_message_does_not_overtake_a_reply(client, types, earlier):
    seen = []
    subscription = client.react(types.count, seen.append)
    await subscription.ready()

    def receive_one_frame():
        receivers = client._channel.receivers
        for count in earlier:
            subscription._receive({"op": "message"}, b"%d" % count)
        receivers[max(receivers)]._receive({"op": "reply"}, b'"on"')
        subscription._receive({"op": "message"}, b"3")

    asyncio.get_running_loop().call_soon(receive_one_frame)
    seen.append(await client.ask(types.cool, A))
    await until(lambda: 3 in seen)
    assert seen == [*earlier, "on", 3]


async def test_a_handler_does_not_wait_for_itself(client, types):
    replies = []

    async def handle(_):
        await client.state(types.heat).ready()
        await client.flush()
        replies.append(await client.ask(types.cool, A))

    client.answer(types.cool, lambda _: "on")
    await client.react(types.count, handle).ready()
    for count in range(3):
        await client.transmit(types.count, count)
    await until(lambda: replies == ["on"] * 3)


async def test_a_reply_leaves_before_the_next_handler(client, blocking, types, kind):
    runs, replies = [], []

    def handle(_):
        while len(replies) < len(runs):
            time.sleep(0.01)
        runs.append(time.sleep(0.1))
        return "on"

    await client.answer(types.cool, kind(handle)).ready()

    def ask():
        replies.append(blocking.ask(types.cool, A))

    await asyncio.gather(*(asyncio.to_thread(ask) for _ in range(4)))
    assert replies == ["on"] * 4


async def test_a_waiting_request_does_not_start_after_its_timeout(client, blocking, types, kind):
    runs, reasons = [], []

    def handle(value):
        runs.append(value)
        while value == A and len(reasons) < 3:
            time.sleep(0.01)
        # After this round trip, the server has sent the cancellations.
        blocking.react(types.note, len).ready()
        return "on"

    def ask():
        with pytest.raises(NoAnswerError) as caught:
            blocking.ask(types.cool, A, timeout_ms=500)
        reasons.append(caught.value.reason)

    client.answer(types.cool, kind(handle))
    await client.ask(types.cool, B)
    await asyncio.gather(*(asyncio.to_thread(ask) for _ in range(3)))
    await client.ask(types.cool, B)
    assert runs.count(A) <= 1


async def test_plain_handlers_keep_the_order_across_types_and_finish_at_close(server, types):
    seen = []
    client = await connect(server.url, token=TOKEN)
    for neuron in (types.count, types.note):
        await client.react(neuron, lambda value: seen.append(value) or time.sleep(0.01)).ready()
    sent = [1, 2, "a", 3, "b", "c"] * 4
    for value in sent:
        await client.transmit(types.note if isinstance(value, str) else types.count, value)
    await client.close()
    assert seen == sent


async def test_a_flush_follows_the_plain_handlers_of_its_messages(client, types):
    seen = []
    with client.react(types.count, lambda count: seen.append(count) or time.sleep(0.002)):
        for count in range(50):
            await client.transmit(types.count, count)
        await client.flush()
    assert seen == list(range(50))


async def test_closing_reports_the_backlog_of_an_async_handler(client, types, caplog):
    await client.react(types.count, lambda _: asyncio.Future()).ready()
    for count in range(3):
        await client.transmit(types.count, count)
    await client.close()
    assert "unhandled: 2" in caplog.text


async def test_a_handler_gets_the_sender_and_the_time(client, remote, link, types):
    seen, defaults = [], []
    for neuron in (types.heat, types.count):
        await client.react(neuron, lambda _, metadata: seen.append(metadata)).ready()
    await client.react(types.count, lambda _, tank="A": defaults.append(tank)).ready()
    link.cut()
    await until(lambda: not remote.is_connected)
    await remote.transmit(types.count, 1)
    await asyncio.sleep(1)
    await remote.transmit(types.heat, A)
    await asyncio.sleep(0.2)
    link.is_up = True
    await until(lambda: len(seen) == 2)
    state = client.state(types.heat)
    entry = await until(lambda: state.entry("A"))
    assert [each.sender for each in seen] == [entry.sender] * 2
    assert seen[1].sent_at_ms - seen[0].sent_at_ms > 500
    assert defaults == ["A"]
